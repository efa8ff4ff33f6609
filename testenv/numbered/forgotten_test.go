package numbered_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// consumeWithGaps runs a consumer that never acknowledges a message whose number ends with 5.
func consumeWithGaps(t testing.TB, env *testenv.Env, broker *testenv.Pulsar) *numbered.Topic {
	t.Helper()
	isGap := func(number string) bool { return strings.HasSuffix(number, "5") }
	orders := numbered.NewTopic(env, broker, numbered.Spec{Poison: isGap, NoDeadLetters: true, AnyOrder: true})
	client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
	require.NoError(t, err)
	env.CloseAtEnd("the client", client.Close)
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: orders.Name, SubscriptionName: orders.Group, Type: pulsar.Shared})
	require.NoError(t, err)
	env.Go(func(ctx context.Context) {
		for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
			if !isGap(string(m.Payload())) {
				orders.Handled(m.Payload())
				_ = consumer.Ack(m)
			}
		}
	})
	return orders
}

func TestBrokerUnderTestKeepsAcknowledgementsOverAGracefulFault(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	forgetful := map[string]string{"managedLedgerMaxUnackedRangesToPersist": "1"}
	unload := (*testenv.Pulsar).Unload
	for name, tt := range map[string]struct {
		config map[string]string
		fault  func(broker *testenv.Pulsar, topic string) testenv.Fault
		fails  bool
	}{
		"unload that forgets": {forgetful, unload, true},
		"kill that forgets":   {forgetful, func(p *testenv.Pulsar, _ string) testenv.Fault { return p.Kill().For(time.Second) }, false},
		"unload":              {nil, unload, false},
		"restart":             {nil, func(p *testenv.Pulsar, _ string) testenv.Fault { return p.Restart() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := testdouble.Run(t, func(d *testdouble.T) {
				env := testenv.New(d, testenv.Case{Client: testenv.NoClient, Shares: true})
				broker := env.StartPulsar(testenv.PulsarSpec{Config: tt.config})
				orders := consumeWithGaps(d, env, broker)
				orders.Append(100)
				orders.RequireHandled(time.Minute)
				env.Inject(tt.fault(broker, orders.Name))
				orders.RequireHandled(time.Minute)
			})
			if !tt.fails {
				d.RequireVerdict(t, "recovered")
				return
			}
			d.RequireVerdict(t, "not recovered")
			assert.Equal(t, "broker", d.Attrs()["at_fault"])
			assert.Contains(t, d.Text(), "[check consumer/no-rewind]")
			assert.Contains(t, d.Attrs()["reason"], "although it had accepted its acknowledgement")
		})
	}
}
