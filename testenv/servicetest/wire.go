package servicetest

import (
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

// tapRequests decodes the service's requests until report is called, which records their fields for a comparison.
func (r *run) tapRequests() (report func()) {
	wire, stop := observed.Tap(hooks.OfBroker(r.broker.links()).Frames(), observed.Decoders[r.Broker])
	r.t.Cleanup(stop)
	wire.SetPart("service")
	return func() {
		stop()
		for _, t := range wire.Traits() {
			hooks.Of(r.env).Record.ReportTrait(t)
		}
	}
}
