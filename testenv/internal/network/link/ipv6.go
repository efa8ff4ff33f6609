package link

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
)

// ListenOnIPv6 opens the link's port on ::1 too, for clients that resolve localhost to that address. Every fault applies to
// both addresses. It does nothing on a machine without IPv6. The link must accept connections.
func (l *Link) ListenOnIPv6() error {
	l.host.mu.Lock()
	defer l.host.mu.Unlock()
	p := l.host.port.Load()
	var config net.ListenConfig
	config.SetMultipathTCP(false) // Its sockets treat shutdown and listen differently.
	address := &net.TCPAddr{IP: net.IPv6loopback, Port: p.address.Port}
	listener, err := config.Listen(context.Background(), "tcp6", address.String())
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("listen for link %q: %w", l.name, err)
	}
	if err == nil {
		p.ipv6 = newPort(listener.(*net.TCPListener), func(c *net.TCPConn, own bool) { p.handle(c, own) })
		p.ipv6.loop.Go(p.ipv6.accept)
	}
	return nil
}
