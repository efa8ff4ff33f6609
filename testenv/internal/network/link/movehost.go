package link

import (
	"context"
	"errors"
	"fmt"
	"net"
)

// MoveHost gives a link the next free loopback IP address, with the same port, and resets its connections. It returns a
// link at the former address, which is down and has no target. The caller must close it. Only Linux has further
// loopback addresses without configuration.
func (l *Link) MoveHost() (former *Link, err error) {
	listener, err := listenAfter(l.host.port.Load().address)
	if err != nil {
		return nil, fmt.Errorf("move link %q: %w", l.name, err)
	}
	if former, err = Listen(l.name); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	next := newPort(listener, former.accept)
	if err := errors.Join(former.host.port.Swap(next).close(), l.SetDown(true)); err != nil {
		return nil, errors.Join(err, former.Close())
	}
	former, err = l.swapPorts(former)
	l.Reset()
	return former, errors.Join(err, l.SetDown(false))
}

func listenAfter(current *net.TCPAddr) (_ *net.TCPListener, err error) {
	var config net.ListenConfig
	config.SetMultipathTCP(false) // Its sockets treat shutdown and listen differently.
	for last := int(current.IP.To4()[3]) + 1; last < 255; last++ {
		address := net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(last)), Port: current.Port}
		var listener net.Listener
		if listener, err = config.Listen(context.Background(), "tcp4", address.String()); err == nil {
			return listener.(*net.TCPListener), nil
		}
	}
	return nil, errors.Join(errors.New("there is no further loopback address"), err)
}
