package testenv

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

func TestRocketMQVersions(t *testing.T) {
	tests := []struct {
		setting             string
		spec                RocketMQSpec
		wantRest, wantOwner string
	}{
		{"5.5.1", RocketMQSpec{}, "5.5.0", "5.5.1"},
		{"5.5.0", RocketMQSpec{}, "5.5.0", "5.5.0"},
		{"5.5.0-broker-5.5.1", RocketMQSpec{}, "5.5.0", "5.5.1"},
		{"5.5.1-broker-5.5.1", RocketMQSpec{}, "5.5.1", "5.5.1"},
		{"5.5.0-broker-", RocketMQSpec{}, "5.5.0", "5.5.0"},
		{"5.5.1", RocketMQSpec{Version: "5.4.0"}, "5.4.0", "5.4.0"},
		{"5.5.0", RocketMQSpec{Version: "5.5.1"}, "5.5.0", "5.5.1"},
		{"5.5.0", RocketMQSpec{Version: "5.5.1", BrokerVersion: "5.5.1"}, "5.5.1", "5.5.1"},
		{"5.5.0", RocketMQSpec{BrokerVersion: "5.5.1"}, "5.5.0", "5.5.1"},
		{"5.5.0", RocketMQSpec{Version: "5.4.0", BrokerVersion: "5.5.1"}, "5.4.0", "5.5.1"},
	}
	for _, test := range tests {
		rest, owner := test.spec.versions(test.setting)
		require.Equal(t, test.wantRest, rest, "%+v with %q", test.spec, test.setting)
		require.Equal(t, test.wantOwner, owner, "%+v with %q", test.spec, test.setting)
	}
}

func TestNothingIsAskedOfBrokersThatAreDown(t *testing.T) {
	r := &RocketMQ{Broker: fakeBroker(nil, "rocketmq", plan{}), brokers: 2, users: rocketmq.NewUsers()}
	r.state.markDown("broker")
	require.ErrorContains(t, r.ChangeSecret().Apply(t.Context()), "1 of 2 brokers run")
	r.state.markDown("broker-2")
	require.ErrorContains(t, r.CreateGroup(t.Context(), RocketMQGroup{Name: "billing"}), "no broker runs")
	require.ErrorContains(t, r.CreateTopic(t.Context(), RocketMQTopic{Name: "orders"}), "no broker runs")
}

func TestRocketMQRejectsAMasterThatIsConfiguredAsAReplica(t *testing.T) {
	planWith := func(key, value string) error {
		_, err := new(RocketMQ).plan(RocketMQSpec{Version: "5.5.0", BrokerVersion: "5.5.0", Brokers: 2, Config: map[string]string{key: value}})
		return err
	}
	require.ErrorContains(t, planWith("brokerRole", "SLAVE"), "RocketMQSpec.Replicated")
	require.ErrorContains(t, planWith("brokerId", "1"), "RocketMQSpec.Replicated")
	require.ErrorContains(t, planWith("brokerName", "a"), "same name")
	require.NoError(t, planWith("brokerRole", "SYNC_MASTER"))
}
