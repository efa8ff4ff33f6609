package rocketmqpop

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// fixture is a RocketMQ with a topic of one queue and a group that consumes it.
type fixture struct {
	env    *testenv.Env
	broker *testenv.RocketMQ
	topic  *rocketmqkit.Topic
	group  string
	fifo   bool
}

// fixtureSpec has the parameters of a fixture. The zero value means a FIFO topic, an orderly group, and
// the broker's PopKv path.
type fixtureSpec struct {
	// spec selects the versions, and has further settings of broker and proxy.
	spec testenv.RocketMQSpec
	// withoutKV selects the broker's default, the older path without PopKv.
	withoutKV bool
	// normal selects a topic and a group without order.
	normal bool
}

// popKV makes the broker keep popped messages in its key-value store, as in the incident.
var popKV = map[string]string{
	"popConsumerKVServiceInit":   "true",
	"popConsumerKVServiceEnable": "true",
	"popConsumerKVServiceLog":    "true",
}

// proxySettings allows polls and invisible times of a second, and limits the polls of consumers
// to 2 s instead of 20.
//
// The settings also avoid two effects of a broker outage. First, the proxy forgets no group and no topic meanwhile;
// groupforgotten_test.go covers that. Second, messages that a push consumer has received are invisible for ten seconds
// instead of a minute, and are renewed in the last six of them, so a receive that the outage interrupts blocks its queue
// only briefly.
var proxySettings = map[string]string{
	"grpcClientConsumerMinLongPollingTimeoutMillis": "1000",
	"grpcClientConsumerMaxLongPollingTimeoutMillis": "2000",
	"minInvisibleTimeMillsForRecv":                  "1000",
	"subscriptionGroupConfigCacheRefreshSeconds":    "3600",
	"topicConfigCacheRefreshSeconds":                "3600",
	"defaultInvisibleTimeMills":                     "10000",
	"renewAheadTimeMillis":                          "6000",
}

// longPollsFastRenewal are additional settings of the proxy for some tests. Polls may take 20 s, and
// messages that are invisible for 4 s are renewed every half second if their receive requests
// that. Groups are refreshed at the default interval. All are in one map so that these tests share a broker.
var longPollsFastRenewal = map[string]string{
	"grpcClientConsumerMaxLongPollingTimeoutMillis": "20000",
	"defaultInvisibleTimeMills":                     "4000",
	"renewAheadTimeMillis":                          "3000",
	"renewSchedulePeriodMillis":                     "500",
	"subscriptionGroupConfigCacheRefreshSeconds":    "20",
}

// mergeSettings merges maps of settings; for equal names the last one wins.
func mergeSettings(all ...map[string]string) map[string]string {
	settings := map[string]string{}
	for _, some := range all {
		maps.Copy(settings, some)
	}
	return settings
}

func newFixture(t *testing.T, env *testenv.Env, o fixtureSpec) *fixture {
	t.Helper()
	kv := popKV
	if o.withoutKV {
		kv = nil
	}
	o.spec.Config = mergeSettings(kv, o.spec.Config)
	o.spec.ProxyConfig = mergeSettings(proxySettings, o.spec.ProxyConfig)
	f := &fixture{env: env, broker: env.StartRocketMQ(o.spec), fifo: !o.normal}
	kind := "FIFO"
	if o.normal {
		kind = "NORMAL"
	}
	f.topic = rocketmqkit.NewTopic(t, env, f.broker, testenv.RocketMQTopic{Type: kind})
	f.group = f.topic.NewGroup(t, testenv.RocketMQGroup{Orderly: f.fifo, Backoff: time.Second})
	return f
}

// resetTo returns the one-shot fault in which an operator resets the group to the message with this offset.
func (f *fixture) resetTo(offset int) testenv.Fault {
	return testenv.Fault{
		Name:  fmt.Sprintf("the group is reset to message %d", offset),
		Apply: func(ctx context.Context) error { return f.topic.ResetOffset(ctx, f.group, offset) },
		Bites: func(ctx context.Context) error {
			at, err := f.broker.ConsumerOffset(ctx, f.group, f.topic.Name, 0)
			if err == nil && at != int64(offset) {
				return fmt.Errorf("the group is at offset %d", at)
			}
			return err
		},
	}
}

// allConsumed is the probe "the group is at the end of the queue", so no message is missing.
func (f *fixture) allConsumed(ctx context.Context) error { return f.consumedBy(f.group)(ctx) }

func (f *fixture) consumedBy(group string) testenv.Probe {
	return func(ctx context.Context) error {
		end, err := f.broker.MaxOffset(ctx, f.topic.Name, 0)
		if err != nil {
			return err
		}
		at, err := f.broker.ConsumerOffset(ctx, group, f.topic.Name, 0)
		if err != nil {
			return err
		}
		if at != end {
			return fmt.Errorf("the group %q is at offset %d of %d", group, at, end)
		}
		return nil
	}
}

func same(want, got []int) error {
	if !slices.Equal(want, got) {
		return fmt.Errorf("the messages are %v, not %v", got, want)
	}
	return nil
}
