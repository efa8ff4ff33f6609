//go:build !linux

package process

// Only Linux can hold a port for a server that sets SO_REUSEADDR.
type port = probedPort

func holdPort(also ...int) (*port, error) { return probePort(also...) }
