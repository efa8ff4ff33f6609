package rocketmqtest

import (
	"github.com/brokerfault/brokerfault/testenv/internal/engine/claims"
	engine "github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
)

var upgradeClaims = []claim{{
	Claim: claims.Claim{
		Name: claims.RollingUpgrade, Cohort: "upgraded", Heavy: true,
		Text: "after an upgrade of the broker, while name server and proxy keep their version, " + afterwards,
	},
	Setup: setup{prepare: (*driver).withoutRenewal},
	Steps: []engine.Step{start, engine.With((*driver).upgrade)},
}}

func (d *driver) upgrade(r *engine.Run) {
	_, to, _ := claims.Upgrade(d.env, "rocketmq")
	r.Inject(d.broker.BrokerNode().RestartWith(to))
	r.Do(engine.Heal, resumes)
}
