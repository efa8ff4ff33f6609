package pulsartest_test

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

// The suite runs in a subprocess because it must fail.
func TestValuesHaveToBeReadAsTheyAreStored(t *testing.T) {
	const itself = "PULSARTEST_HALF_A_FORM"
	if os.Getenv(itself) == "1" {
		pulsartest.Test(t, halfAForm)
		return
	}
	self := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	self.Env = append(os.Environ(), itself+"=1", "BROKERFAULT_LIST=")
	out, err := self.CombinedOutput()
	var failed *exec.ExitError
	require.ErrorAs(t, err, &failed, "it was accepted:\n%s", out)
	require.Contains(t, string(out), "verdict  inconclusive")
	require.Contains(t, strings.Join(strings.Fields(string(out)), " "),
		`Client.Decode undoes what Client.Encode does: Decode("{\"id\":\"17\"}") returns`)
}

// givesUp is a wrapper that treats two seconds without a message as the end of its topic. No broker restarts that
// quickly, regardless of how the client retries.
var givesUp = pulsartest.Client{
	Client: clientGo.Client, Name: "gives-up", Produce: produce,
	Consume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
		ctx, giveUp := context.WithCancel(ctx)
		defer giveUp()
		silence := time.AfterFunc(time.Hour, giveUp)
		defer silence.Stop()
		return consume(ctx, at, topic, subscription, func(value string) {
			silence.Reset(2 * time.Second)
			handle(value)
		})
	},
}

// slow is a wrapper that sends one message per second and handles 30 per second. It encodes values as JSON.
var slow = pulsartest.Client{
	Client: clientGo.Client, Name: "slow", Encode: claimstest.InJSON, Decode: claimstest.OfJSON,
	Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		send, stop, err := produce(at, topic)
		return func(ctx context.Context, values ...string) error {
			for _, v := range values {
				time.Sleep(time.Second)
				if err := send(ctx, string(claimstest.InJSON(v))); err != nil {
					return err
				}
			}
			return nil
		}, stop, err
	},
	Consume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
		ctx, fail := context.WithCancelCause(ctx)
		err := consume(ctx, at, topic, subscription, func(stored string) {
			time.Sleep(time.Second / 30)
			value, err := claimstest.OfJSON([]byte(stored))
			if err != nil {
				fail(err)
			}
			handle(value)
		})
		return errors.Join(err, context.Cause(ctx))
	},
}

// halfAForm is a wrapper that sets Encode but not Decode.
var halfAForm = pulsartest.Client{
	Client: clientGo.Client, Name: "half-a-form", Produce: produce, Encode: claimstest.InJSON, Claims: []string{"unloaded"},
}

// severalAtATime is a wrapper that handles four messages at the same time.
var severalAtATime = pulsartest.Client{
	Client: clientGo.Client, Name: "several-at-a-time", Produce: produce, AnyOrder: true,
	Consume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
		c, err := connect(at)
		if err != nil {
			return err
		}
		consumer, err := c.Subscribe(pulsar.ConsumerOptions{
			Topic: topic, SubscriptionName: subscription, Type: pulsar.Shared, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
		})
		if err != nil {
			return err
		}
		defer consumer.Close()
		var workers errgroup.Group
		for range 4 {
			workers.Go(func() error {
				for {
					m, err := consumer.Receive(ctx)
					if err != nil {
						return err
					}
					handle(string(m.Payload()))
					if err := consumer.Ack(m); err != nil {
						return err
					}
				}
			})
		}
		return workers.Wait()
	},
}

// consumer returns a wrapper with changed options, which acknowledges each message before or after it is
// handled. It ignores errors, and then stays idle. Its key keeps the reference client from batching.
func consumer(acksFirst bool, change func(*pulsar.ConsumerOptions)) pulsartest.Client {
	return pulsartest.Client{
		Shared: true, Key: func(string) string { return "key" },
		Consume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
			defer func() { <-ctx.Done() }()
			c, err := connect(at)
			if err != nil {
				return err
			}
			options := pulsar.ConsumerOptions{
				Topic: topic, SubscriptionName: subscription, Type: pulsar.Failover, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
				AutoDiscoveryPeriod: at.MetadataRefresh(time.Minute), ReceiverQueueSize: at.BufferLimit(1000),
			}
			change(&options)
			consumer, err := c.Subscribe(options)
			if err != nil {
				return err
			}
			defer consumer.Close()
			for {
				m, err := consumer.Receive(ctx)
				if err != nil {
					return err
				}
				if acksFirst {
					_ = consumer.Ack(m)
				}
				handle(string(m.Payload()))
				_ = consumer.Ack(m)
			}
		},
	}
}

// producer returns a wrapper with these options. If set, options.Topic overrides the topic argument.
func producer(options pulsar.ProducerOptions) pulsartest.Client {
	return pulsartest.Client{Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		own := options
		own.Topic = cmp.Or(own.Topic, topic)
		return produceWith(at, own)
	}}
}

// impatient returns a wrapper that, after a second without a receipt, sends again or reports success.
func impatient(resends bool) pulsartest.Client {
	return pulsartest.Client{Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		send, stop, err := produce(at, topic)
		return func(ctx context.Context, values ...string) error {
			first := make(chan error, 1)
			go func() { first <- send(ctx, values...) }()
			select {
			case err := <-first:
				return err
			case <-time.After(time.Second):
			}
			if resends {
				return send(ctx, values...)
			}
			return nil
		}, stop, err
	}}
}
