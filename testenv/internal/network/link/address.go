package link

import (
	"errors"
	"fmt"
)

// Move gives a link that is down a new address. It returns a link at the former address, which is
// down and has no target. The caller must close it.
func (l *Link) Move() (former *Link, err error) {
	if former, err = Listen(l.name); err != nil {
		return nil, err
	}
	return l.swapPorts(former)
}

// swapPorts exchanges the addresses of a link that is down and a new one, which it returns, or closes after an error.
func (l *Link) swapPorts(former *Link) (_ *Link, err error) {
	moved := false
	if err = former.SetDown(true); err == nil {
		err = l.changeHost(func(h *host) {
			old, next := h.port.Load(), former.host.port.Load()
			if moved = old.state != accepting; moved {
				old.handle, next.handle = next.handle, old.handle
				h.port.Store(next)
				former.host.port.Store(old)
			}
		})
	}
	if err == nil && !moved {
		err = errors.New("it accepts connections")
	}
	if err = errors.Join(err, former.SetDown(true)); err != nil {
		return nil, errors.Join(fmt.Errorf("move link %q: %w", l.name, err), former.Close())
	}
	return former, nil
}

// Redirect resets the open connections, and gives new ones the target and the filters of another
// link, even while this one is down. Nil ends the redirection.
func (l *Link) Redirect(to *Link) error {
	err := l.changeHost(func(h *host) { h.redirect.Store(to) })
	l.Reset()
	return err
}

// Redirected reports whether the address leads to another link's target.
func (l *Link) Redirected() bool { return l.host.redirect.Load() != nil }

// Upstream returns the address that the connection from a client address is forwarded to, or "".
func (l *Link) Upstream(client string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	for s := range l.sessions {
		if s.client.RemoteAddr().String() == client && s.connected() {
			return s.target.RemoteAddr().String()
		}
	}
	return ""
}
