package pulsartest

import (
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/features"
)

// featureClaims returns the claims without a fault.
func featureClaims() []claim {
	wholeAPI := conformance.WholeAPIClaim(setup{partitions: 3}, conformance.With((*driver).callWholeAPI))
	situations := conformance.SituationsClaim(setup{partitions: episodePartitions}, conformance.With((*driver).playSituations))
	return append(append(conformance.Features(setup{partitions: 3}, features.CodecCosts), wholeAPI, situations), recordClaims()...)
}

func (d *driver) callWholeAPI(r *conformance.Run) {
	at := d.cluster()
	kept := new(closers)
	at.CloseAtEnd = kept.add
	d.env.CloseAtEnd("the client", kept.closeAll)
	r.CallWholeAPI(conformance.BindWholeAPI(d.client.API, func() Cluster { return at }),
		episode.Setup{Topic: d.topic, Group: d.subscription, OutputTopic: d.outputOf(d.subscription)})
}
