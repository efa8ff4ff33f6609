//go:build !brokerfault_fallbacks

package ports

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// hold binds a port, but does not listen on it. Linux assigns such a port to no other program that asks
// for a free one, neither to bind nor to connect from, while a server that sets SO_REUSEADDR, as
// every Java server does, can still bind it and listen.
func hold(p *Port, number int) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("hold a port: %w", err)
	}
	p.releases = append(p.releases, func() { _ = unix.Close(fd) })
	// Set the option after bind: a bind without it gets a port that no other process holds.
	if err := unix.Bind(fd, &unix.SockaddrInet4{Port: number, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return fmt.Errorf("hold a port: %w", err)
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		return fmt.Errorf("share the held port: %w", err)
	}
	return nil
}
