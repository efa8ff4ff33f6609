package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

var memberKilled = claim{
	Claim: claims.Claim{
		Name:       "member-killed",
		Concurrent: true,
		Text:       "when another member of the group is killed, the same member takes over its partition within 45 s; it reads each record, and none again that was committed",
	},
	needs: consumer,
	spec:  threeBrokers,
	test: func(s *scene) {
		coordinator := s.coordinatorOfGroups()
		if s.kafka.Before(2, 3) {
			s.env.Unsupported("Kafka %s has no static members, which end without leaving the group", s.kafka.Version())
		}
		g := s.group(s.next(coordinator))
		s.consumes(s.at("consumer", 1), g.name, g.topic, g.handle, g.ended, g.reads)
		other, err := s.other(kgo.ConsumerGroup(g.name), kgo.ConsumeTopics(g.topic), kgo.DisableAutoCommit(),
			kgo.InstanceID("other"), kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(500*time.Millisecond),
			// What the client under test may ask for.
			kgo.Balancers(kgo.CooperativeStickyBalancer(), kgo.StickyBalancer(), kgo.RangeBalancer(), kgo.RoundRobinBalancer()))
		s.require(err)
		ctx, kill := context.WithCancel(s.env.Context())
		defer kill()
		killed := make(chan struct{})
		s.env.Go(func(context.Context) {
			defer close(killed)
			g.consume(ctx, other)
			other.Close() // a static member does not leave its group
		})
		s.env.Within("another member joins, reads and commits", 30*time.Second, g.isShared)
		s.env.Witness("a member of a fresh group reads both partitions", s.freshReadsBoth(g))
		s.env.Inject(testenv.Fault{
			Name:  "the other member is killed",
			Apply: func(context.Context) error { kill(); <-killed; g.killed(); return nil },
			Bites: s.withOther(func(ctx context.Context, c *kgo.Client) error { return hasMembers(ctx, c, g.name, 2) }),
		})
		for _, p := range g.partitions {
			s.env.Named("consumer/resumes", "producer").Recovers("the same member reads "+p.sent.Name(), p.received.Budget(s.env, 45*time.Second), p.received.GoesOn())
		}
		for _, p := range g.partitions {
			s.env.Named("producer/returns").Check("the last call for "+p.sent.Name()+" returns", p.sent.Stop)
			s.env.Named("consumer/complete").Within("each record of "+p.sent.Name()+" was read", p.received.Budget(s.env, 30*time.Second), p.received.HasAll(ledger.Limits{Repeats: ledger.Anywhere, AnyOrder: s.client.reorders()}))
		}
		s.env.Named("consumer/no-replay").Check("no record was read again that was committed", g.repeatsNothing)
	},
}

// group is a consumer group of two members, with a partition for each.
type group struct {
	name, topic string
	form        traffic.Form
	partitions  []*partition

	lock     sync.Mutex
	isKilled bool  // the other member
	repeated error // a record that was read again although it was committed
}

type partition struct {
	sent      *traffic.Stream
	received  *traffic.Receiver // of both members
	committed int               // the highest number that the other member has committed
}

// group makes a topic of two partitions, which the harness sends to, and names a group.
func (s *scene) group(leader int) *group {
	s.t.Helper()
	g := &group{name: s.env.UniqueName("group"), topic: s.env.UniqueName("orders"), form: s.client.form()}
	s.require(s.kafka.CreateTopicOn(s.env.Context(), g.topic, s.replicas(leader), s.replicas(leader)))
	c, err := s.other()
	s.require(err)
	s.env.CloseAtEnd("the producer", c.Close)
	for i := range int32(2) {
		sent := traffic.Start(s.env, fmt.Sprintf("partition %d", i), func(ctx context.Context, values ...string) error {
			records := make([]*kgo.Record, len(values))
			for n, v := range values {
				records[n] = &kgo.Record{Topic: g.topic, Partition: i, Value: s.client.form().Stored(fmt.Sprintf("%d/%s", i, v))}
			}
			return c.ProduceSync(ctx, records...).FirstErr()
		})
		p := &partition{sent: sent, received: sent.Receiver()}
		sent.WaitFor(p.received)
		g.partitions = append(g.partitions, p)
	}
	return g
}

// freshReadsBoth is the probe "a member of a fresh group reads both partitions".
func (s *scene) freshReadsBoth(g *group) testenv.Probe {
	return func(ctx context.Context) error {
		came := map[*partition]bool{}
		return s.freshConsumes(g.topic, func(value string) {
			p, _ := g.of(value)
			came[p] = true
		}, func(context.Context) error {
			if len(came) < len(g.partitions) {
				return fmt.Errorf("records of %d partitions have come", len(came))
			}
			return nil
		})(ctx)
	}
}

// handle is what the client under test calls.
func (g *group) handle(value string) {
	p, number := g.of(value)
	p.received.Handle(strconv.Itoa(number))
	g.lock.Lock()
	defer g.lock.Unlock()
	if g.isKilled && number <= p.committed && g.repeated == nil {
		g.repeated = fmt.Errorf("record %d of %s was read again, and up to %d were committed", number, p.sent.Name(), p.committed)
	}
}

// ended notes that the client under test has returned.
func (g *group) ended(err error) {
	for _, p := range g.partitions {
		p.received.Ended("Consume", err)
	}
}

// reads is the probe "records of both partitions have come".
func (g *group) reads(ctx context.Context) error {
	return errors.Join(g.partitions[0].received.Reads()(ctx), g.partitions[1].received.Reads()(ctx))
}

func (g *group) of(value string) (*partition, int) {
	i, number, _ := strings.Cut(value, "/")
	n, _ := strconv.Atoi(number)
	if i == "1" {
		return g.partitions[1], n
	}
	return g.partitions[0], n
}

// consume is the other member.
func (g *group) consume(ctx context.Context, c *kgo.Client) {
	for ctx.Err() == nil {
		records := c.PollFetches(ctx).Records()
		for _, r := range records {
			p, number := g.of(g.form.Value(r.Value))
			p.received.Handle(strconv.Itoa(number))
		}
		if len(records) == 0 || c.CommitRecords(ctx, records...) != nil {
			continue
		}
		g.lock.Lock()
		for _, r := range records {
			p, number := g.of(g.form.Value(r.Value))
			p.committed = max(p.committed, number)
		}
		g.lock.Unlock()
	}
}

// isShared is the probe "the other member has committed".
func (g *group) isShared(context.Context) error {
	g.lock.Lock()
	defer g.lock.Unlock()
	if g.partitions[0].committed+g.partitions[1].committed == 0 {
		return errors.New("it has committed nothing")
	}
	return nil
}

func (g *group) killed() {
	g.lock.Lock()
	defer g.lock.Unlock()
	g.isKilled = true
}

func (g *group) repeatsNothing(context.Context) error {
	g.lock.Lock()
	defer g.lock.Unlock()
	return testenv.WithSymptom(testenv.Duplicates, g.repeated)
}
