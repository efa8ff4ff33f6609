package testenv

import (
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rewrite"
)

// inspect installs the layers of a link. From the client to the broker, they are the record of request
// versions, frame faults, the cache of lookups and the rewriting of addresses.
// Only private links terminate TLS, because they have to rewrite.
func (k *Kafka) inspect(_ string, l *link.Link) {
	layers := rewrite.Responses(k.lease.plan.cache.Behind(k.control.Wire.Inspect), rewrite.Kafka(k.routes()))
	layers = k.sent.at(l).Watch(layers)
	if k.control.TerminatesTLS = k.shared && k.control.Protocol.TLS(); k.control.TerminatesTLS {
		asBroker, asClient := k.control.Security.LinkTLS()
		layers = rewrite.TLS(layers, asBroker, asClient)
	}
	l.Inspect(layers)
}

// readableFrames returns the rules of the links, or nil if they are opaque.
func (k *Kafka) readableFrames() *framing.Rules {
	if k.control.Opaque() {
		return nil
	}
	return k.control.Wire
}
