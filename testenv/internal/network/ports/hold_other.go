//go:build !linux || brokerfault_fallbacks

package ports

// Port is only known to have been free: Linux alone can hold a port for a server that sets SO_REUSEADDR.
type Port = probedPort

// Hold finds a free port, and the ports at the given distances from it.
func Hold(also ...int) (*Port, error) { return probePort(also...) }
