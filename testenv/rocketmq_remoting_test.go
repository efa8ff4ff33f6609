package testenv

import (
	"context"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// TestRemotingClientsStayOnTheLinks asks the name server as a client of the remoting protocol does.
func TestRemotingClientsStayOnTheLinks(t *testing.T) {
	inEveryRuntime(t, map[string]int{"one broker": 1, "two brokers": 2}, func(t *testing.T, _ string, brokers int) {
		if brokers == 1 {
			fullProfile(t)
		}
		e := New(t, Case{Name: "testenv/remoting", Claim: "a route leads to the links of the brokers that run"})
		r := e.StartRocketMQ(RocketMQSpec{Brokers: brokers, Config: map[string]string{"timerFlushIntervalMs": "600000"}})
		require.NoError(t, r.CreateTopic(e.Context(), RocketMQTopic{Name: "orders", Queues: 2}))
		leads := func(ids ...int) Probe {
			return func(ctx context.Context) error { return r.leadsToLinks(ctx, "orders", ids...) }
		}
		all := []int{1, 2}[:brokers]
		e.Within("it leads to each broker", 10*time.Second, leads(all...))

		const getMaxOffset = 30
		response, err := r.Admin(t.Context(), getMaxOffset, RocketMQCommand{Fields: map[string]string{"topic": "orders", "queueId": "1"}})
		require.NoError(t, err)
		require.Equal(t, "0", response.Fields["offset"])
		_, err = r.Admin(t.Context(), 64000, RocketMQCommand{})
		require.ErrorContains(t, err, "not supported")

		cut := e.Inject(r.NameServer().Cut())
		require.Error(t, leads(all...)(t.Context()))
		require.NoError(t, r.control().HasRoute(t.Context(), "orders"), "the harness asks past the link")
		cut.Heal()
		e.Recovers("it leads to each broker again", 10*time.Second, leads(all...))

		killed := e.Inject(r.Node(1).Kill())
		e.Within("it leads to the others", 30*time.Second, leads(all[1:]...))
		killed.Heal()
		e.Recovers("it leads to the same links as before", 30*time.Second, leads(all...))
		e.Within("the proxy reaches the brokers", 30*time.Second, r.roundTrip)
	})
}

// leadsToLinks returns an error unless a topic's route, as clients get it, leads to the links of
// these brokers alone, and each of them answers there.
func (r *RocketMQ) leadsToLinks(ctx context.Context, topic string, ids ...int) error {
	got, err := rocketmq.Server{Address: r.NameServerAddress(), Limit: dial.Limit}.Route(ctx, topic)
	if err != nil && len(ids) > 0 {
		return err
	}
	want := map[string]string{}
	for _, id := range ids {
		want[rocketmq.BrokerName(id)] = r.link(rocketmq.NodeName(id), rocketmq.RemotingPort)
	}
	if !maps.Equal(want, got) {
		return fmt.Errorf("the route of %q leads to %v, not to %v", topic, got, want)
	}
	for _, address := range got {
		if err := handshakeAt(ctx, address, rocketmq.RemotingHandshake); err != nil {
			return err
		}
	}
	return nil
}

func TestRocketMQRefusesWhatItCannotStart(t *testing.T) {
	for want, spec := range map[string]RocketMQSpec{
		"-1 brokers: there can be 1 to 9":       {Brokers: -1},
		"10 brokers: there can be 1 to 9":       {Brokers: 10},
		"ACL with RocketMQ 5.2.0: it needs 5.3": {Version: "5.2.0", ACL: true},
	} {
		d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{}).StartRocketMQ(spec) })
		d.requireVerdict(t, "environment")
		require.Contains(t, d.attrs["reason"], want)
	}
}
