package testenv

import (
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
		e := new(Env)
		e.faults.Begin(e.stepsOf(Fault{ofLinks: true}, false))
		b := echoBroker(t, e, "one")
		e.offersBypass.Store(tt.offered)
		if tt.before {
			connected(t, b, "one")
		}
		e.faults.Clock.Restart(time.Now(), "healing")
		if tt.after {
			connected(t, b, "one")
		}
		assert.Equal(t, tt.want, e.isBypassed(), name)
		assert.NoError(t, b.links["one/client"].Close())
	}
}
