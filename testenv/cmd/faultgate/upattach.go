package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// startFlags are the flags of up that say how a broker is started.
var startFlags = []string{"nodes", "proxies", "set", "acls", "disk", "runtime", "admin-port", "nameserver-port"}

// parseAttached is parseSpec for --attach.
func (u *upCommand) parseAttached(c *cobra.Command) (err error) {
	for _, name := range startFlags {
		if c.Flags().Changed(name) {
			return fmt.Errorf("--%s is for a broker that up starts, and cannot be used with --attach", name)
		}
	}
	if strings.Contains(u.broker, "=") {
		return errors.New("--broker takes no version with --attach")
	}
	// The number of nodes is not known yet. Ports do not count up, because the next one is often the broker's own.
	s := &u.spec
	s.Nodes = max(1, len(s.Ports))
	wantsTLS := s.TLS
	if u.broker == "rocketmq" { // One that up starts takes no --tls.
		s.Proxies, s.TLS = s.Nodes, false
	}
	if err := u.parseSpec(); err != nil {
		return err
	}
	s.TLS = s.TLS || wantsTLS
	*s, err = s.Attach(u.attach)
	return err
}
