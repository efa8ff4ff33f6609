package testenv

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestNetworkFaultIsBypassedUnlessAClientUsesTheLinks(t *testing.T) {
	for name, tt := range map[string]struct{ offered, before, after, want bool }{
		"no client":                     {offered: true, want: true},
		"no other address":              {},
		"a client before the fault":     {offered: true, before: true},
		"a client only after the fault": {offered: true, after: true},
	} {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			b := echoBroker(t, e, "one")
			if tt.offered {
				e.leases.OfferBypass()
			}
			if tt.before {
				connected(t, b, "one")
			}
			e.Inject(b.Cut()).Heal()
			if tt.after {
				connected(t, b, "one")
			}
			e.Recovers("it sends", time.Minute, succeeds)
		})
		assert.Equal(t, tt.want, strings.Contains(d.attrs["reason"], "no client has connected through the links"), name)
	}
}
