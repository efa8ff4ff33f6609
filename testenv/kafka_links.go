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
	layers := rewrite.Responses(k.lease.plan.cache.Behind(k.wire.Inspect), rewrite.Kafka(k.routes()))
	layers = k.sent.at(l).Watch(layers)
	if k.terminatesTLS = k.shared && k.protocol.TLS(); k.terminatesTLS {
		asBroker, asClient := k.security.LinkTLS()
		layers = rewrite.TLS(layers, asBroker, asClient)
	}
	l.Inspect(layers)
}

// opaque reports whether the links see only encrypted bytes.
func (k *Kafka) opaque() bool { return k.protocol.TLS() && !k.terminatesTLS }

// readableFrames returns the rules of the links, or nil if they are opaque.
func (k *Kafka) readableFrames() *framing.Rules {
	if k.opaque() {
		return nil
	}
	return k.wire
}
