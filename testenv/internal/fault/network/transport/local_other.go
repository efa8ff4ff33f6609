//go:build !unix

package transport

// LocalAddresses returns no address, because this platform does not list the sockets of a process.
func LocalAddresses() map[string]bool { return nil }
