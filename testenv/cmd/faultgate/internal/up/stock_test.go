package up

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEachChangedSettingIsKnownAndTheRiskyOnesAreNamed(t *testing.T) {
	const replicas, inactive = "default.replication.factor", "brokerDeleteInactiveTopicsEnabled"
	for _, c := range []struct {
		spec Spec
		want []string
	}{
		{Spec{Broker: "kafka", Nodes: 1}, nil},
		{Spec{Broker: "kafka", Nodes: 2}, []string{replicas}},
		{Spec{Broker: "kafka", Nodes: 3}, []string{replicas, "min.insync.replicas"}},
		{Spec{Broker: "kafka", Nodes: 3, Settings: map[string]string{"min.insync.replicas": "3", "secret": "a"}}, []string{replicas}},
		{Spec{Broker: "pulsar", Nodes: 1}, []string{inactive}},
		{Spec{Broker: "pulsar", Nodes: 3}, []string{inactive, "systemTopicEnabled", "topicLevelPoliciesEnabled"}},
		{Spec{Broker: "rocketmq", Nodes: 1}, []string{"brokerFastFailureEnable"}},
	} {
		var risky []string
		for _, d := range c.spec.Differences() {
			assert.NotEmpty(t, d.Stock, "add %s to stock.tsv", d.Name)
			if d.Risk != "" {
				risky = append(risky, d.Name)
			}
		}
		assert.Equal(t, c.want, risky, c.spec)
	}
}
