package servicetest

import (
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

// tapRequests decodes the service's requests until report is called, which records their fields for a comparison.
func (r *run) tapRequests() (report func()) {
	var rules *framing.Rules
	var decode observed.Decoder
	switch b := r.broker.(type) {
	case *kafkaBroker:
		rules, decode = hooks.OfBroker(b.Kafka).Frames(), observed.Kafka
	case *pulsarBroker:
		rules, decode = hooks.OfBroker(b.Pulsar).Frames(), observed.Pulsar
	case *rocketMQBroker:
		rules, decode = hooks.OfBroker(b.RocketMQ).Frames(), observed.RocketMQ
	}
	if rules == nil {
		return func() {}
	}
	wire, stop := observed.Tap(rules, decode)
	r.t.Cleanup(stop)
	wire.SetPart("service")
	return func() {
		stop()
		for _, t := range wire.Traits() {
			hooks.Of(r.env).Record.ReportTrait(t)
		}
	}
}
