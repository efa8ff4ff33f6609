//go:build unix

package transport

import (
	"net"
	"syscall"
)

// IsClosedByPeer reports whether the next read of a TCP connection would return EOF. It does not wait, and consumes nothing,
// so another goroutine may be reading.
func IsClosedByPeer(c Conn) (isClosed bool) {
	socket, isTCP := c.(*net.TCPConn)
	if !isTCP {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // It fails only for a connection that this side has closed.
		n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
		isClosed = err == nil && n == 0
	})
	return isClosed
}
