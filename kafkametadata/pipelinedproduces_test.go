package kafkametadata

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// An idempotent producer has several Produce requests in flight on one connection. If a request or a response in the
// middle of that pipeline is late or lost, the producer must neither duplicate nor reorder records when it retries.
func TestPipelinedRecordsAreStoredOnceAndInOrder(t *testing.T) {
	t.Parallel()
	const records = 1000
	env := testenv.Incident(t, "", kgo.NewClient, pipelined)

	// Setup: a producer sends bursts of 1,000 records to one partition, in small batches.
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := franzkit.NewTopic(t, env, kafka).Name
	env.Witness("a fresh client sends", freshSends(env, kafka, orders))
	// Small batches make the client pipeline requests; with a short timeout it soon detects a
	// dropped response.
	c := newClient(t, env, kafka, "client", kgo.ProducerLinger(0), kgo.ProducerBatchMaxBytes(512),
		kgo.ProduceRequestTimeout(time.Second), kgo.RequestTimeoutOverhead(time.Second))
	b := &burst{topic: orders}
	b.start(env.Context(), c, records)
	env.Within("the burst before the fault is acknowledged", 20*time.Second, b.acknowledged)

	// Fault: the responses are held until four requests are in flight.
	before := kafka.Requests(kmsg.Produce.Int16())
	held := env.Inject(kafka.Hold(testenv.KafkaResponses(kmsg.Produce.Int16())).Then(func(context.Context) error {
		b.start(env.Context(), c, records)
		return nil
	}))
	env.Within("four Produce requests are in flight", 5*time.Second, func(context.Context) error {
		if n := kafka.Requests(kmsg.Produce.Int16()) - before; n < 4 {
			return fmt.Errorf("%d requests are in flight", n)
		}
		return nil
	})
	held.Heal()
	env.Recovers("all records are acknowledged after the responses are released", 20*time.Second, b.acknowledged)

	// Fault: during each further burst, the responses are delayed, or the third response or request is held, dropped,
	// or lost with its connection. Each burst has to be acknowledged within 20 s.
	third := testenv.KafkaResponses(kmsg.Produce.Int16()).Only(3)
	for _, fault := range []testenv.Fault{
		kafka.Hold(third),
		kafka.Delay(testenv.KafkaResponses(kmsg.Produce.Int16()), 50*time.Millisecond),
		kafka.Drop(third),
		kafka.Lose(third),
		kafka.Lose(testenv.KafkaRequests(kmsg.Produce.Int16()).Only(3)),
		kafka.Drop(testenv.KafkaRequests(kmsg.Produce.Int16()).Only(3)),
	} {
		injected := env.Inject(fault.Then(func(context.Context) error {
			b.start(env.Context(), c, records)
			return nil
		}))
		injected.Heal()
		env.Recovers("all records are acknowledged, though "+fault.Name, 20*time.Second, b.acknowledged)
	}

	// Expectation: the topic has every record once, and in order.
	env.Within("all records are there, once and in order", 20*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		read, err := readAll(ctx, env, kafka, orders)
		if err != nil {
			return err
		}
		return checkStored(&b.records, orders, 0, read, true)
	}))
}

var pipelined = testenv.Case{
	Name:       "kafkametadata/pipelined-produces",
	Claim:      "pipelined produce requests whose responses are held, delayed, dropped or lost are stored exactly once, in order",
	Concurrent: true,
}

// burst sends many records concurrently to one partition, in small batches.
type burst struct {
	topic   string
	records ledger.Ledger
	lock    sync.Mutex
	next    int
	open    int
	err     error
}

// start sends this many records without waiting.
func (b *burst) start(ctx context.Context, c client, records int) {
	for range records {
		b.lock.Lock()
		b.next++
		b.open++
		n := b.next
		b.lock.Unlock()
		c.Produce(ctx, &kgo.Record{Topic: b.topic, Value: []byte(strconv.Itoa(n))}, func(_ *kgo.Record, err error) {
			b.lock.Lock()
			defer b.lock.Unlock()
			b.open--
			if err != nil {
				b.err = fmt.Errorf("record %d: %w", n, err)
				return
			}
			b.records.Acknowledged(b.topic, n)
		})
	}
}

// acknowledged is the probe "all records are acknowledged".
func (b *burst) acknowledged(context.Context) error {
	b.lock.Lock()
	defer b.lock.Unlock()
	if b.err != nil {
		return testenv.Permanent(b.err)
	}
	if b.open > 0 {
		return fmt.Errorf("%d of %d records are not acknowledged", b.open, b.next)
	}
	return nil
}
