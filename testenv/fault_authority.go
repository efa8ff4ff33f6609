package testenv

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/network/certificates"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// certified is a broker whose certificates can come from another authority.
type certified struct {
	*Broker
	// replace makes an authority that of the next certificates, and returns the former one.
	replace func(next *certificates.Authority) (former *certificates.Authority)
	// install has the broker use new certificates, which renew makes.
	install func(ctx context.Context, renew func()) error
	// shows is the probe that clients are shown the present ones.
	shows Probe
}

// replaceAuthority is the fault of certificates from another authority. It heals by new ones of the
// former authority.
func (c certified) replaceAuthority(name string) Fault {
	var former *certificates.Authority
	return Fault{
		Name: name,
		Apply: func(ctx context.Context) error {
			return c.install(ctx, func() { former = c.replace(certificates.NewAuthority()) })
		},
		Bites: c.shows,
		Heal: func(ctx context.Context) error {
			if former == nil {
				return nil
			}
			if err := c.install(ctx, func() { c.replace(former) }); err != nil {
				return err
			}
			_, err := poll.Until(ctx, poll.Options{Budget: c.env.scaled(readyAnswers)}, c.shows)
			return err
		},
	}
}
