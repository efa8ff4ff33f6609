//go:build !unix

package transport

// IsClosedByPeer reports false, because this platform cannot look at a connection without reading it.
func IsClosedByPeer(Conn) bool { return false }
