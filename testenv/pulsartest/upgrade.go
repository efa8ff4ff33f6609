package pulsartest

import (
	"github.com/brokerfault/brokerfault/testenv/internal/engine/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
)

var upgradeClaims = []claim{{
	Claim: claims.Claim{
		Name: claims.RollingUpgrade, Cohort: "upgraded", Heavy: true,
		Text: "the same producer and the same consumer resume after each step of a rolling upgrade of the brokers",
	},
	Setup: setup{clustered: true, partitions: 3},
	Steps: running(conformance.With((*driver).upgrade)),
}}

// upgrade leaves the bookie and ZooKeeper alone: each is the only one, so its restart would be an outage.
func (d *driver) upgrade(r *conformance.Run) {
	_, to, _ := claims.Upgrade(d.env, "pulsar")
	for id := 1; id <= clusterSize; id++ {
		r.Inject(d.broker.Node(id).RestartWith(to))
		r.Do(conformance.Heal, resume(failoverPatience))
	}
}
