//go:build !brokerfault_fallbacks

package ports

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// Port is a port of the loopback address, held from before its server starts until Close, over any
// number of restarts.
//
// The port is bound, but not listened on. Linux assigns such a port to no other program that asks
// for a free one, neither to bind nor to connect from, while a server that sets SO_REUSEADDR, as
// every Java server does, can still bind it and listen.
type Port struct {
	Number int
	fds    []int
}

// Hold holds a free port, and the ports at the given distances from it.
func Hold(also ...int) (*Port, error) {
	for try := 1; ; try++ {
		p := &Port{Number: randomPort()}
		err := p.hold(p.Number)
		for _, distance := range also {
			if err == nil {
				err = p.hold(p.Number + distance)
			}
		}
		if err == nil {
			return p, nil
		}
		p.Close()
		if !errors.Is(err, unix.EADDRINUSE) || try == portTries {
			return nil, err
		}
	}
}

func (p *Port) hold(number int) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("hold a port: %w", err)
	}
	p.fds = append(p.fds, fd)
	// Set the option after bind: a bind without it gets a port that no other process holds.
	if err := unix.Bind(fd, &unix.SockaddrInet4{Port: number, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return fmt.Errorf("hold a port: %w", err)
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		return fmt.Errorf("share the held port: %w", err)
	}
	return nil
}

// Close gives up the ports.
func (p *Port) Close() {
	for _, fd := range p.fds {
		_ = unix.Close(fd)
	}
	p.fds = nil
}
