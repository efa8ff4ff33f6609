package acceptance

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// sender is a team's code around a franz-go producer.
type sender struct {
	options []kgo.Opt
	// wrap is called for each new producer, and returns its send function. Nil means that of the client.
	wrap func(client *kgo.Client, send numbered.SendFunc) numbered.SendFunc
	// connectsForEachSend replaces the one client with a new one for each message.
	connectsForEachSend bool
}

func (p sender) open(t *testing.T, kafka *testenv.Kafka, topic string) (numbered.SendFunc, io.Closer, error) {
	if p.connectsForEachSend {
		turn := make(chan struct{}, 1)
		return func(ctx context.Context, value []byte) error {
			turn <- struct{}{}
			defer func() { <-turn }()
			send, client, err := sender{options: p.options}.open(t, kafka, topic)
			if err != nil {
				return err
			}
			defer client.Close()
			return send(ctx, value)
		}, nil, nil
	}
	client, err := casetest.NewClient(t, kafka, append([]kgo.Opt{kgo.DefaultProduceTopic(topic)}, p.options...)...)
	send := func(ctx context.Context, value []byte) error {
		return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr()
	}
	if p.wrap != nil {
		send = p.wrap(client, send)
	}
	return send, testenv.Closer(client.Close), err
}

// onError returns a sender that passes each error of its client to handle, and returns the result.
func onError(handle func(err error, retry func() error) error, options ...kgo.Opt) sender {
	return sender{options: options, wrap: func(_ *kgo.Client, send numbered.SendFunc) numbered.SendFunc {
		return func(ctx context.Context, value []byte) error {
			if err := send(ctx, value); err != nil {
				return handle(err, func() error { return send(ctx, value) })
			}
			return nil
		}
	}}
}

// queuing returns a sender that reports a message as sent once it is in the client's buffer.
func queuing(produce func(*kgo.Client, context.Context, *kgo.Record, func(*kgo.Record, error))) sender {
	return sender{
		options: []kgo.Opt{kgo.MaxBufferedRecords(1000)},
		wrap: func(client *kgo.Client, _ numbered.SendFunc) numbered.SendFunc {
			return func(ctx context.Context, value []byte) error {
				produce(client, ctx, kgo.SliceRecord(value), nil)
				return nil
			}
		},
	}
}

var (
	// givesUpLate are the options of a producer whose retries outlast a short outage.
	givesUpLate = []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(10 * time.Second)}
	// latchesItsError never sends again after one error.
	latchesItsError = sender{wrap: func(_ *kgo.Client, send numbered.SendFunc) numbered.SendFunc {
		var latched atomic.Pointer[error]
		return func(ctx context.Context, value []byte) error {
			if err := latched.Load(); err != nil {
				return *err
			}
			err := send(ctx, value)
			if err != nil {
				latched.Store(&err)
			}
			return err
		}
	}}
	// sendsOneAtATime needs minutes for a burst.
	sendsOneAtATime = sender{wrap: func(_ *kgo.Client, send numbered.SendFunc) numbered.SendFunc {
		turn := make(chan struct{}, 1)
		return func(ctx context.Context, value []byte) error {
			turn <- struct{}{}
			defer func() { <-turn }()
			time.Sleep(100 * time.Millisecond)
			return send(ctx, value)
		}
	}}
	// rejectsWhileFull returns an error in place of waiting for room.
	rejectsWhileFull = sender{
		options: []kgo.Opt{kgo.MaxBufferedRecords(1000)},
		wrap: func(client *kgo.Client, _ numbered.SendFunc) numbered.SendFunc {
			return func(ctx context.Context, value []byte) (err error) {
				var result sync.WaitGroup
				result.Add(1)
				client.TryProduce(ctx, kgo.SliceRecord(value), func(_ *kgo.Record, failure error) {
					err = failure
					result.Done()
				})
				result.Wait()
				return err
			}
		},
	}
)

// deliveryCase is a call of RequireDelivery. It passes unless fails is set.
type deliveryCase struct {
	sender
	spec    numbered.Spec
	trigger func(*testenv.Kafka) testenv.Fault
	// fails is the ID of the failed check, and after the name of the latest fault.
	fails, after string
	// says is a part of the reason of a failure, or else of the log.
	says string
	// warns and omits are parts of the warnings and the omissions of a pass. If one is empty, the case has none.
	warns, omits string
}

func (tt deliveryCase) run(t *testing.T) {
	o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
		c := startFake(t, &plantedConsumer{env: env}, tt.spec)
		var triggers []testenv.Fault
		if tt.trigger != nil {
			triggers = append(triggers, tt.trigger(c.kafka))
		}
		c.orders.RequireDelivery(func() (numbered.SendFunc, io.Closer, error) { return tt.open(t, c.kafka, c.orders.Name) }, triggers...)
	})
	if tt.fails != "" {
		o.RequireVerdict("not recovered", tt.says)
		assert.True(t, o.HasFailed(tt.fails), o.Text())
		assert.Regexp(t, `(?m)^\s*fault: .*`+tt.after, o.Text())
		return
	}
	o.RequireVerdict("recovered", "")
	assert.Contains(t, o.Text(), tt.says)
	assert.NotContains(t, o.Text(), "a fresh client works", "a witness has replaced the producer")
	assert.Contains(t, o.Attrs["warnings"], tt.warns)
	assert.Equal(t, tt.warns == "", o.Attrs["warnings"] == "", o.Attrs["warnings"])
	assert.Contains(t, o.Omissions().String(), tt.omits)
	assert.Equal(t, tt.omits == "", len(o.Omissions()) == 0, o.Omissions())
}

func TestRequireDeliveryPassesCorrectProducers(t *testing.T) {
	t.Parallel()
	const all = "closed connections; a rejected request; a long outage; a lost response; " +
		"latency with a burst of sends; silent connections"
	for name, tt := range map[string]deliveryCase{
		"default settings":    {says: "was lost in " + all},
		"several partitions":  {spec: numbered.Spec{Partitions: 3}, says: all},
		"an incident's fault": {trigger: (*testenv.Kafka).Cut, says: "are cut; " + all},
		"no idempotence":      {sender: sender{options: []kgo.Opt{kgo.DisableIdempotentWrite()}}, says: all},
		"it retries an error": {sender: onError(func(_ error, retry func() error) error { return retry() }), omits: "no send has failed"},
		"it only queues":      {sender: queuing((*kgo.Client).Produce), spec: numbered.Spec{OnlyQueues: true}},
		"it gives up late":    {sender: sender{options: givesUpLate}, says: all},
		"it is slow":          {sender: sendsOneAtATime, says: all},
		"it rejects a burst":  {sender: rejectsWhileFull, warns: "producer/absorbs-burst"},
		"it connects for each send": {
			sender: sender{connectsForEachSend: true}, omits: "connects for each send",
		},
	} {
		casetest.RunVirtual(t, name, tt.run)
	}
}

func TestRequireDeliveryFindsEachBugAtItsFault(t *testing.T) {
	t.Parallel()
	const loss, stall = "topic/no-loss", "client/recovers"
	swallow := func(error, func() error) error { return nil }
	swallowTransient := func(err error, _ func() error) error {
		if errors.Is(err, kerr.MessageTooLarge) {
			return err
		}
		return nil
	}
	for name, tt := range map[string]deliveryCase{
		"it swallows every error": {sender: onError(swallow), fails: loss, after: "a send is rejected", says: "#"},
		"it swallows the errors of connections": {
			sender: onError(swallowTransient, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.RecordDeliveryTimeout(time.Second)),
			fails:  loss, after: "accepts connections and closes them", says: "#",
		},
		"it hides the error that ends its retries": {
			sender: onError(swallowTransient, givesUpLate...), fails: loss, after: "are cut", says: "#",
		},
		"it drops messages while its buffer is full": {
			sender: queuing((*kgo.Client).TryProduce), spec: numbered.Spec{OnlyQueues: true}, fails: loss, after: "of latency", says: "#",
		},
		"it stores a retry twice, and must not": {
			sender: sender{options: []kgo.Opt{kgo.DisableIdempotentWrite()}}, spec: numbered.Spec{ExactlyOnce: true},
			fails: "topic/no-duplicates", after: "the response to a send is lost", says: "#",
		},
		"it never resumes after an error": {sender: latchesItsError, fails: stall, after: "a send is rejected", says: "MESSAGE_TOO_LARGE"},
		"it has no timeout": {
			sender: sender{options: []kgo.Opt{kgo.ProduceRequestTimeout(time.Hour)}}, fails: stall, after: "go silent",
		},
	} {
		casetest.RunVirtual(t, name, tt.run)
	}
}
