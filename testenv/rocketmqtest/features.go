package rocketmqtest

import (
	"github.com/brokerfault/brokerfault/testenv/episode"
	engine "github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
)

// featureClaims returns the claims without a fault.
func featureClaims() []claim {
	prepared := setup{prepare: (*driver).prepareShared}
	all := append(engine.Features(prepared),
		engine.WholeAPIClaim(prepared, engine.With((*driver).callWholeAPI)),
		engine.SituationsClaim(setup{}, engine.With((*driver).playSituations)))
	return append(all, recordClaims()...)
}

func (d *driver) callWholeAPI(r *engine.Run) {
	r.CallWholeAPI(engine.BindWholeAPI(d.client.API, d.at), episode.Setup{Topic: d.topic, Group: d.group})
}
