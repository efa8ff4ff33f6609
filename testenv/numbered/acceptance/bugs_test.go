package acceptance

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/certificates"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// delivery is a message as a consumer of any broker has it.
type delivery struct {
	value       []byte
	acknowledge func()
}

// bug is what a consumer does with the n-th new message after the fault.
type bug struct {
	// checks are those that notice the bug. A correct consumer has none.
	checks []string
	// budget is short only where the case has to wait until it expires.
	budget time.Duration
	handle func(c *plantedConsumer, n int, d delivery)
}

// bugMessages is the number of messages within which each bug shows. It covers two rounds of four keys.
const bugMessages = 9

var bugs = map[string]bug{
	"none": {nil, budget, func(c *plantedConsumer, _ int, d delivery) { c.finish(d) }},
	"drop": {[]string{"consumer/complete"}, 5 * time.Second, func(c *plantedConsumer, n int, d delivery) {
		if n > 3 {
			c.orders.Handled(d.value)
		}
		d.acknowledge()
	}},
	"replay": {[]string{"consumer/no-rewind", "consumer/no-replay"}, budget, func(c *plantedConsumer, n int, d delivery) {
		if n == 1 {
			c.orders.Handled(c.first)
		}
		c.finish(d)
	}},
	"reorder": {[]string{"consumer/order"}, budget, func(c *plantedConsumer, n int, d delivery) {
		switch n {
		case 1:
			c.held = d.value
		case bugMessages:
			c.orders.Handled(d.value)
			c.orders.Handled(c.held)
		default:
			c.orders.Handled(d.value)
		}
		d.acknowledge()
	}},
	"stop": {[]string{"consumer/complete"}, 5 * time.Second, func(*plantedConsumer, int, delivery) {}},
	"no acknowledgement": {[]string{"consumer/commits"}, 10 * time.Second, func(c *plantedConsumer, _ int, d delivery) {
		c.orders.Handled(d.value)
	}},
}

// plantedConsumer works correctly until it is armed.
type plantedConsumer struct {
	bug    bug
	env    *testenv.Env
	orders *numbered.Topic
	// first is the first value that it has handled, and held one that waits.
	first, held []byte
	isArmed     atomic.Bool
	sinceArmed  atomic.Int64
	// armed is when the first message has reached its bug.
	armed time.Time
	// beforeArmed has the values that it has handled correctly.
	beforeArmed []string
}

func (c *plantedConsumer) finish(d delivery) {
	if c.first == nil {
		c.first = d.value
	}
	c.orders.Handled(d.value)
	d.acknowledge()
}

func (c *plantedConsumer) receive(d delivery) {
	// Dropping or delaying the redelivery of a handled message would be no bug.
	if value := string(d.value); !c.isArmed.Load() || slices.Contains(c.beforeArmed, value) {
		c.beforeArmed = append(c.beforeArmed, value)
		c.finish(d)
		return
	}
	if c.armed.IsZero() {
		c.armed = time.Now()
	}
	c.bug.handle(c, int(c.sinceArmed.Load())+1, d)
	c.sinceArmed.Add(1)
}

// suffer injects a fault into the fed topic's case, and then lets the bug show.
func (c *plantedConsumer) suffer(fault testenv.Fault) {
	c.orders.Feed()
	c.env.Inject(fault)
	c.isArmed.Store(true)
	c.orders.Append(bugMessages)
	c.env.Within("the bug has shown", budget, func(context.Context) error {
		if c.sinceArmed.Load() < bugMessages {
			return errors.New("too few messages have arrived")
		}
		return nil
	})
}

// ownFault is a fault of which the harness knows nothing.
func ownFault() testenv.Fault {
	succeed := func(context.Context) error { return nil }
	return testenv.Fault{Name: "the cache is flushed", Apply: succeed, Bites: succeed, Met: succeed}
}

// setting is a circumstance that may hide a bug from the checks.
type setting struct {
	// run creates the topic, starts the consumer, and lets it suffer.
	run func(t *testing.T, c *plantedConsumer)
	// hides lists the bugs that may pass if the result names their check, and undecided those that may end the case without a
	// verdict. All others have to fail.
	hides, undecided []string
	// why is a part of the reason why such a case has no verdict.
	why string
}

// runCell runs a setting with the bug of a name.
func (s setting) runCell(t *testing.T, name string, client any, c testenv.Case) {
	b := bugs[name]
	o := casetest.Run(t, client, func(env *testenv.Env) {
		consumer := &plantedConsumer{bug: b, env: env}
		s.run(t, consumer)
		consumer.orders.RequireHandled(b.budget)
	}, c)
	if slices.Contains(s.undecided, name) && o.Attrs["verdict"] == "environment" {
		o.RequireVerdict("environment", s.why)
		return
	}
	judgeCell(t, o, b, slices.Contains(s.hides, name))
}

// cross runs each bug with each setting on a real broker. The cases mostly wait, so they run concurrently.
func cross(t *testing.T, client any, settings map[string]setting) {
	for name, s := range settings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var cells sync.WaitGroup
			for name := range bugs {
				cells.Go(func() { t.Run(name, func(t *testing.T) { s.runCell(t, name, client, testenv.Case{Concurrent: true}) }) })
			}
			cells.Wait()
		})
	}
}

// crossVirtually runs each bug with each setting on the virtual clock.
func crossVirtually(t *testing.T, settings map[string]setting) {
	for name, s := range settings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for name := range bugs {
				casetest.RunVirtual(t, name, func(t *testing.T) { s.runCell(t, name, kgo.NewClient, testenv.Case{}) })
			}
		})
	}
}

func judgeCell(t *testing.T, o *casetest.Outcome, b bug, mayPass bool) {
	t.Logf("%s: %s; %v", o.Attrs["verdict"], o.Attrs["reason"], o.Omissions())
	switch {
	case b.checks == nil:
		o.RequireVerdict("recovered", "")
		assert.Empty(t, o.Attrs["warnings"])
	case mayPass && o.Attrs["verdict"] == "recovered":
		namesCheck := func(omitted evidence.Omission) bool { return slices.Contains(b.checks, omitted.Check) }
		assert.True(t, slices.ContainsFunc(o.Omissions(), namesCheck), "the pass names no excuse\n%s", o.Text())
	default:
		o.RequireVerdict("not recovered", "")
		assert.True(t, slices.ContainsFunc(b.checks, o.HasFailed), "another check has failed\n%s", o.Text())
	}
}

// onKafka is a case on Kafka. fake is nil if the broker is a real one.
type onKafka struct {
	*plantedConsumer
	t     *testing.T
	fake  *kfake.Cluster
	kafka *testenv.Kafka
	// lastReceived is the offset of the latest message that the consumer is done with.
	lastReceived *atomic.Int64
}

func startFake(t *testing.T, c *plantedConsumer, spec numbered.Spec) onKafka {
	fake, attached := casetest.NewFake(t, kfake.NumBrokers(1))
	kafka := c.env.AttachKafka(attached)
	c.orders = numbered.NewTopic(c.env, kafka, spec)
	return onKafka{c, t, fake, kafka, new(atomic.Int64)}
}

func (f onKafka) join(group string, handle func(*kgo.Client, *kgo.Record), options ...kgo.Opt) {
	options = append(options, kgo.ConsumerGroup(group), kgo.ConsumeTopics(f.orders.Name), kgo.AutoCommitMarks(),
		kgo.HeartbeatInterval(time.Second), kgo.AutoCommitInterval(time.Hour), kgo.FetchMaxWait(time.Second))
	client, err := casetest.NewClient(f.t, f.kafka, options...)
	require.NoError(f.t, err)
	f.env.CloseAtEnd("the consumer of "+group, client.Close)
	f.env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { handle(client, r) })
		}
	})
	// franz-go queues an automatic commit at each tick, so its commits fall ever further behind if one takes longer than that.
	f.env.Go(func(ctx context.Context) {
		for poll.Sleep(ctx, moment) {
			_ = client.CommitMarkedOffsets(ctx) // The next commit makes up for a failed one.
		}
	})
}

func (f onKafka) consume(options ...kgo.Opt) onKafka {
	f.join(f.orders.Group, func(client *kgo.Client, r *kgo.Record) {
		f.receive(delivery{r.Value, func() { client.MarkCommitRecords(r) }})
		f.lastReceived.Store(r.Offset)
	}, options...)
	return f
}

func TestEachBugIsNoticedOnKafka(t *testing.T) {
	t.Parallel()
	keys := numbered.Spec{Keys: 4}
	crossVirtually(t, map[string]setting{
		"an ordinary topic": {run: func(t *testing.T, c *plantedConsumer) {
			c.suffer(startFake(t, c, numbered.Spec{}).consume().kafka.ResetConnections())
		}},
		"a fault of the case's own": {run: func(t *testing.T, c *plantedConsumer) {
			startFake(t, c, numbered.Spec{}).consume().suffer(ownFault())
		}},
		"compaction": {run: func(t *testing.T, c *plantedConsumer) {
			f := startFake(t, c, keys).configure("cleanup.policy", "compact").consume()
			c.suffer(f.kafka.ResetConnections())
			c.orders.Append(keys.Keys + 1)
			f.fake.Compact()
		}},
		"compaction and a second group": {undecided: []string{"drop"}, why: "cannot tell", run: func(t *testing.T, c *plantedConsumer) {
			f := startFake(t, c, keys).configure("cleanup.policy", "compact").consume()
			f.join("auditors", func(*kgo.Client, *kgo.Record) {})
			c.suffer(f.kafka.ResetConnections())
			f.fake.Compact()
		}},
		"retention": {run: func(t *testing.T, c *plantedConsumer) {
			f := startFake(t, c, numbered.Spec{}).consume()
			c.suffer(f.kafka.ResetConnections())
			require.NoError(t, f.fake.DeleteRecords(c.orders.Name, 0, f.lastReceived.Load()))
		}},
		"a start at the end": {run: func(t *testing.T, c *plantedConsumer) {
			f := startFake(t, c, numbered.Spec{}).consume(kgo.ConsumeStartOffset(kgo.NewOffset().At(1)))
			c.suffer(f.kafka.ResetConnections())
		}},
		"an active fault": {undecided: []string{"no acknowledgement"}, why: "is still active", run: func(t *testing.T, c *plantedConsumer) {
			fault := ownFault()
			fault.Heal = fault.Apply
			startFake(t, c, numbered.Spec{}).consume().suffer(fault.Lasting())
		}},
		"mutual TLS": {run: func(t *testing.T, c *plantedConsumer) {
			ca := certificates.NewAuthority()
			server := &tls.Config{Certificates: []tls.Certificate{ca.Server().TLS()}}
			server.ClientAuth, server.ClientCAs = tls.RequireAndVerifyClientCert, ca.ClientConfig().RootCAs
			fake, attached := casetest.NewFake(t, kfake.NumBrokers(1), kfake.TLS(server))
			attached.TLS = ca.ClientConfig(ca.Client("team"))
			attached.TLS.ServerName = "localhost"
			kafka := c.env.AttachKafka(attached)
			c.orders = numbered.NewTopic(c.env, kafka, numbered.Spec{})
			onKafka{c, t, fake, kafka, new(atomic.Int64)}.consume().suffer(kafka.ResetConnections())
		}},
	})
}

func TestEachBugIsNoticedOnRealKafka(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	cross(t, kgo.NewClient, map[string]setting{
		// An attached broker takes no such fault.
		"ExpireRecords": {hides: []string{"drop"}, run: func(t *testing.T, c *plantedConsumer) {
			kafka := c.env.StartKafka(testenv.KafkaSpec{})
			c.orders = numbered.NewTopic(c.env, kafka, numbered.Spec{})
			onKafka{c, t, nil, kafka, new(atomic.Int64)}.consume().suffer(kafka.ResetConnections())
			outage := c.env.Inject(kafka.Cut())
			c.orders.Append(3)
			c.env.Inject(kafka.ExpireRecords(c.orders.Name))
			outage.Heal()
		}},
	})
}

// onPulsar is a case on a real Pulsar, which alone knows a subscription's type and the compacted view.
type onPulsar struct {
	*plantedConsumer
	t      *testing.T
	broker *testenv.Pulsar
	client pulsar.Client
}

func newPulsarCase(t *testing.T, c *plantedConsumer, spec numbered.Spec) onPulsar {
	broker := c.env.StartPulsar(testenv.PulsarSpec{})
	c.orders = numbered.NewTopic(c.env, broker, spec)
	client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
	require.NoError(t, err)
	c.env.CloseAtEnd("the client", client.Close)
	return onPulsar{c, t, broker, client}
}

func (p onPulsar) consume(options pulsar.ConsumerOptions) onPulsar {
	options.Topic, options.SubscriptionName = p.orders.Name, p.orders.Group
	options.SubscriptionInitialPosition = pulsar.SubscriptionPositionEarliest
	consumer, err := p.client.Subscribe(options)
	require.NoError(p.t, err)
	acknowledge := consumer.Ack
	if options.ReadCompacted { // The position has to pass the messages that the view leaves out.
		acknowledge = consumer.AckCumulative
	}
	p.env.Go(func(ctx context.Context) {
		for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
			p.receive(delivery{m.Payload(), func() { _ = acknowledge(m) }}) // If this fails, the message is redelivered.
		}
	})
	return p
}

func (p onPulsar) compact() {
	path := "/admin/v2/persistent/public/default/" + p.orders.Name + "/compaction"
	require.NoError(p.t, p.broker.Admin(p.env.Context(), http.MethodPut, path, nil, nil))
	p.env.Within("the topic is compacted", budget, func(ctx context.Context) error {
		var state struct{ Status string }
		if err := p.broker.Admin(ctx, http.MethodGet, path, nil, &state); err != nil || state.Status == "SUCCESS" {
			return err
		}
		return errors.New("the status is " + state.Status)
	})
}

func TestEachBugIsNoticedOnPulsar(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	shared := pulsar.ConsumerOptions{Type: pulsar.Shared}
	cross(t, pulsar.NewClient, map[string]setting{
		"Shared": {hides: []string{"reorder"}, run: func(t *testing.T, c *plantedConsumer) {
			c.suffer(newPulsarCase(t, c, numbered.Spec{}).consume(shared).broker.ResetConnections())
		}},
		"Shared and Ordered": {run: func(t *testing.T, c *plantedConsumer) {
			newPulsarCase(t, c, numbered.Spec{Ordered: true}).consume(shared).suffer(ownFault())
		}},
		"other subscriptions are Shared": {run: func(t *testing.T, c *plantedConsumer) {
			p := newPulsarCase(t, c, numbered.Spec{}).consume(pulsar.ConsumerOptions{})
			for topic, name := range map[string]string{c.orders.Name: "auditors", c.env.UniqueName("mails"): c.orders.Group} {
				_, err := p.client.Subscribe(pulsar.ConsumerOptions{Topic: topic, SubscriptionName: name, Type: pulsar.Shared})
				require.NoError(t, err)
			}
			c.suffer(p.broker.ResetConnections())
		}},
		"ReadCompacted": {run: func(t *testing.T, c *plantedConsumer) {
			p := newPulsarCase(t, c, numbered.Spec{Keys: 4})
			c.orders.Append(20)
			p.compact()
			// After a reconnect, Pulsar 3.0.2 would deliver the view again (apache/pulsar#21074).
			p.consume(pulsar.ConsumerOptions{ReadCompacted: true}).suffer(ownFault())
			p.compact()
		}},
	})
}

func TestRequireHandledWatchesAsLongAsTheSpecSays(t *testing.T) {
	t.Parallel()
	casetest.Virtual(t, func(t *testing.T) {
		// The bug needs more time than RequireHandled takes unless it watches.
		const longWatch = 8 * time.Second
		var dropped atomic.Int64
		late := bug{handle: func(c *plantedConsumer, n int, d delivery) {
			isLate := time.Since(c.armed) > longWatch-2*time.Second
			if !isLate || !dropped.CompareAndSwap(0, int64(n)) {
				c.orders.Handled(d.value)
			}
			d.acknowledge()
		}}
		o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
			f := startFake(t, &plantedConsumer{bug: late, env: env}, numbered.Spec{WatchFor: longWatch})
			f.isArmed.Store(true)
			f.consume()
			env.Inject(ownFault())
			f.orders.RequireHandled(10 * time.Second)
		})
		o.RequireVerdict("not recovered", fmt.Sprintf("not handled: #%d ", dropped.Load()))
	})
}

func TestContradictorySpecIsRejected(t *testing.T) {
	t.Parallel()
	for says, spec := range map[string]numbered.Spec{
		"Spec.Ordered and Spec.AnyOrder":          {Ordered: true, AnyOrder: true},
		"Spec.OwnOffsets and Spec.CommitsAtClose": {OwnOffsets: true, CommitsAtClose: true},
		"Spec.WatchFor is -1s":                    {WatchFor: -time.Second},
	} {
		requireRejected(t, spec, says)
	}
}

// requireRejected checks that a spec ends the case, with a reason that contains the given text.
func requireRejected(t *testing.T, spec numbered.Spec, says string) {
	casetest.Virtual(t, func(t *testing.T) {
		o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) { startFake(t, &plantedConsumer{env: env}, spec) })
		o.RequireVerdict("environment", says)
	})
}
