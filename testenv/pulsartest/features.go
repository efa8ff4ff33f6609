package pulsartest

import (
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

// featureClaims returns the claims without a fault.
func featureClaims() []claim {
	return append(conformance.Features(setup{partitions: 3}), recordClaims()...)
}

func (d *driver) Frames() (*framing.Rules, observed.Decoder) {
	return hooks.Frames(d.broker), observed.Pulsar
}
