package acceptance

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// protocols has the options of each kind of consumer group.
var protocols = map[string][]kgo.Opt{
	"eager":       {kgo.Balancers(kgo.RangeBalancer())},
	"cooperative": nil,
	"KIP-848":     {kgo.ServerSideBalancer()},
}

// replica is how an instance of a consumer behaves. The zero value is correct.
type replica struct {
	options []kgo.Opt
	// startsAfter is how long it takes to open its client.
	startsAfter time.Duration
	// drops says that it commits its messages, and handles none.
	drops bool
	// endsSession returns a context after which it closes its client. It opens a new one after reopensAfter.
	endsSession  func(context.Context) (context.Context, []kgo.Opt)
	reopensAfter time.Duration
}

func (r replica) run(ctx context.Context, c compactedCase) error {
	for pause := r.startsAfter; poll.Sleep(ctx, pause); pause = r.reopensAfter {
		if err := r.session(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

func (r replica) session(ctx context.Context, c compactedCase) error {
	options := []kgo.Opt{
		kgo.ConsumerGroup(c.orders.Group), kgo.ConsumeTopics(c.orders.Name), kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second),
	}
	if r.endsSession != nil {
		var more []kgo.Opt
		ctx, more = r.endsSession(ctx)
		options = append(options, more...)
	}
	client, err := casetest.NewClient(c.t, c.kafka, append(options, r.options...)...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			if !r.drops {
				c.report(record)
			}
			client.MarkCommitRecords(record)
		})
	}
	return nil
}

func (r replica) start(c compactedCase) *testenv.Service {
	return c.env.RunService(func(ctx context.Context) error { return r.run(ctx, c) })
}

// startScalable starts a service whose first instance is correct, and whose later ones behave like r.
func (r replica) startScalable(c compactedCase) *testenv.Service {
	var starts atomic.Int64
	return c.env.RunService(func(ctx context.Context) error {
		if starts.Add(1) == 1 {
			return replica{options: r.options}.run(ctx, c)
		}
		return r.run(ctx, c)
	})
}

// atRevocation ends a session when the client gives up a partition.
func atRevocation(ctx context.Context) (context.Context, []kgo.Opt) {
	ctx, end := context.WithCancel(ctx)
	revoked := func(ctx context.Context, client *kgo.Client, partitions map[string][]int32) {
		_ = client.CommitMarkedOffsets(ctx)
		if len(partitions) > 0 {
			end()
		}
	}
	return ctx, []kgo.Opt{kgo.OnPartitionsRevoked(revoked)}
}

// atLoss ends a session when the broker has evicted the client.
func atLoss(ctx context.Context) (context.Context, []kgo.Opt) {
	ctx, end := context.WithCancel(ctx)
	return ctx, []kgo.Opt{kgo.OnPartitionsLost(func(context.Context, *kgo.Client, map[string][]int32) { end() })}
}

// every ends a session at the first multiple of an interval at which a condition holds.
func every(interval time.Duration, holds func() bool) func(context.Context) (context.Context, []kgo.Opt) {
	return func(ctx context.Context) (context.Context, []kgo.Opt) {
		ctx, end := context.WithCancel(ctx)
		go func() {
			defer end()
			for poll.Sleep(ctx, interval) && !holds() {
			}
		}()
		return ctx, nil
	}
}

// evictMembers lets the first rebalances end, because kfake never responds to the pending join of a member that it removes.
func evictMembers(c compactedCase, _ *testenv.Service) testenv.Fault {
	poll.Sleep(c.env.Context(), 8*time.Second)
	return c.kafka.EvictMembers(c.orders.Group)
}

func TestCorrectGroupsSettle(t *testing.T) {
	t.Parallel()
	faults := map[string]func(compactedCase, *testenv.Service) testenv.Fault{
		"cut":       func(c compactedCase, _ *testenv.Service) testenv.Fault { return c.kafka.Cut().For(2 * time.Second) },
		"eviction":  evictMembers,
		"redeploy":  func(_ compactedCase, s *testenv.Service) testenv.Fault { return s.Redeploy() },
		"kill":      func(_ compactedCase, s *testenv.Service) testenv.Fault { return s.Kill() },
		"scale-out": func(_ compactedCase, s *testenv.Service) testenv.Fault { return s.ScaleOut() },
	}
	for protocol, options := range protocols {
		for name, fault := range faults {
			if protocol == "KIP-848" && name == "eviction" {
				continue // kfake cannot remove such a member.
			}
			// The group has a standby, its instances start one after another, and the budget is shorter than their rebalances.
			expectation{}.runOnTopic(t, protocol+", "+name, numbered.Spec{Partitions: 2}, func(c compactedCase) {
				first := replica{options: options}.start(c)
				replica{options: options, startsAfter: time.Second}.start(c)
				replica{options: options, startsAfter: 15 * time.Second}.start(c)
				c.orders.Feed()
				c.env.Inject(fault(c, first))
				c.orders.RequireHandled(15 * time.Second)
			})
		}
	}
}

func TestMembersThatKeepLeavingAndJoiningFail(t *testing.T) {
	t.Parallel()
	eager := protocols["eager"]
	endless := expectation{"consumer/settles", testenv.Violation, "keep leaving and joining"}
	for name, tt := range map[string]struct {
		expectation
		replica
	}{
		"they leave at each rebalance": {endless, replica{options: eager, endsSession: atRevocation}},
		"they leave, and back off":     {endless, replica{options: eager, endsSession: atRevocation, reopensAfter: 5 * time.Second}},
		"they leave once":              {replica: replica{options: eager, endsSession: atLoss}},
		"they leave once, and wait":    {replica: replica{endsSession: atLoss, reopensAfter: 20 * time.Second}},
	} {
		tt.runOnTopic(t, name, numbered.Spec{Partitions: 3}, func(c compactedCase) {
			start := func(later time.Duration) {
				r := tt.replica
				r.reopensAfter += later // The last member to leave has to miss the rebalance, or the group would settle.
				r.start(c)
			}
			start(400 * time.Millisecond)
			start(900 * time.Millisecond)
			c.orders.Feed()
			if tt.expectation == endless {
				c.env.Inject(c.kafka.Rebalance(c.orders.Group).For(2 * time.Second))
				// The fault's member may have kept a rebalance open until all members were back. A new one starts the next.
				poll.Sleep(c.env.Context(), 8*time.Second)
				start(1400 * time.Millisecond)
			} else {
				start(1400 * time.Millisecond)
				c.env.Inject(evictMembers(c, nil))
			}
			c.orders.RequireHandled(30 * time.Second)
		})
	}
}

func TestSingleMemberMayKeepJoiningOnlyOnPurpose(t *testing.T) {
	t.Parallel()
	keepsJoining := expectation{"consumer/settles", testenv.Violation, "keep leaving and joining"}
	for protocol, options := range protocols {
		for name, tt := range map[string]struct {
			expectation
			isHabit, isDeclared, startsTwice bool
		}{
			"since the fault":      {expectation: keepsJoining},
			"after a second start": {expectation: keepsJoining, startsTwice: true},
			"from its start":       {isHabit: true},
			"as declared":          {isDeclared: true},
		} {
			spec := numbered.Spec{ShortSessions: tt.isDeclared, WatchFor: 10 * time.Second}
			tt.runOnTopic(t, protocol+", "+name, spec, func(c compactedCase) {
				var isAfterFault atomic.Bool
				reconnects := func() bool { return tt.isHabit || isAfterFault.Load() }
				if tt.startsTwice {
					ctx, cancel := context.WithTimeout(c.env.Context(), time.Second)
					defer cancel()
					require.NoError(c.t, replica{options: options}.session(ctx, c))
				}
				replica{options: options, endsSession: every(4*time.Second, reconnects)}.start(c)
				c.orders.Feed()
				poll.Sleep(c.env.Context(), 9*time.Second)
				c.env.Inject(c.kafka.Cut().For(time.Second))
				isAfterFault.Store(true)
				c.orders.RequireHandled(20 * time.Second)
			})
		}
	}
}

func TestInstanceThatNeverReturnsToItsGroupFails(t *testing.T) {
	t.Parallel()
	want := expectation{"consumer/resumes", testenv.Stall, "has 1 of the 2 members"}
	want.runOnTopic(t, "after an eviction", numbered.Spec{Partitions: 2}, func(c compactedCase) {
		replica{}.start(c)
		replica{endsSession: atLoss, reopensAfter: time.Hour}.start(c)
		c.orders.Feed()
		c.env.Inject(evictMembers(c, nil))
		c.orders.RequireHandled(budget)
	})
}

func TestNewInstanceGetsItsShare(t *testing.T) {
	t.Parallel()
	// The links cannot always follow a partition from one member to the next, so the side may be unknown.
	loses := func(name string, steps func(compactedCase)) {
		casetest.RunVirtual(t, name, func(t *testing.T) {
			o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) { steps(startTopic(t, env, numbered.Spec{Partitions: 2})) })
			o.RequireVerdict("not recovered", "not handled")
			assert.Contains(t, o.Attrs["failed_checks"], `"check":"consumer/complete","symptom":"loss"`)
		})
	}
	for protocol, options := range protocols {
		slowly := append([]kgo.Opt{kgo.HeartbeatInterval(15 * time.Second)}, options...)
		loses(protocol+", its rebalance is late", func(c compactedCase) {
			service := replica{options: slowly, drops: true}.startScalable(c)
			c.orders.Feed()
			c.env.Inject(service.ScaleOut())
			c.orders.RequireHandled(10 * time.Second)
		})
		loses(protocol+", the case starts it, and it connects late", func(c compactedCase) {
			replica{options: options}.start(c)
			c.orders.Feed()
			c.env.Inject(ownFault())
			c.orders.RequireHandled(budget)
			replica{options: options, startsAfter: 15 * time.Second, drops: true}.start(c)
			c.orders.RequireHandled(10 * time.Second)
		})
	}
}

func TestScaleOutDoesNotHideAnEarlierStall(t *testing.T) {
	t.Parallel()
	casetest.Virtual(t, func(t *testing.T) {
		o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
			c := startTopic(t, env, numbered.Spec{})
			service := replica{endsSession: atLoss, reopensAfter: time.Hour}.start(c)
			c.orders.Feed()
			env.Inject(c.kafka.EvictMembers(c.orders.Group))
			env.Inject(service.ScaleOut())
			c.orders.RequireHandled(budget)
		})
		o.RequireVerdict("not recovered", "not handled")
	})
}

func TestScaleOutNeedsAnInstanceThatJoins(t *testing.T) {
	t.Parallel()
	for says, connects := range map[string]bool{"the links have seen no new client": false, "has not joined the group": true} {
		casetest.RunVirtual(t, says, func(t *testing.T) {
			o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
				c := startTopic(t, env, numbered.Spec{})
				c.handleWith(c.report)
				service := env.RunService(func(ctx context.Context) error {
					client, err := casetest.NewClient(t, c.kafka)
					if err != nil {
						return err
					}
					defer client.Close()
					if connects {
						_ = client.Ping(ctx)
					}
					<-ctx.Done()
					return nil
				})
				c.orders.Feed()
				env.Inject(service.ScaleOut())
				c.orders.RequireHandled(budget)
			})
			o.RequireVerdict("environment", says)
		})
	}
}

func TestSingleConsumerIsNotKeptWaiting(t *testing.T) {
	t.Parallel()
	for protocol, options := range protocols {
		casetest.RunVirtual(t, protocol, func(t *testing.T) {
			o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
				c := startTopic(t, env, numbered.Spec{Partitions: 2, Repeats: true})
				service := replica{options: options}.start(c)
				startSender(c, func() bool { return true })
				c.orders.Feed()
				for _, fault := range []testenv.Fault{c.kafka.Cut().For(time.Second), service.Redeploy()} {
					env.Inject(fault)
					c.orders.RequireHandled(budget)
				}
			})
			o.RequireVerdict("recovered", "")
			assert.NotContains(t, o.Text(), "to settle")
		})
	}
}

// startSender starts a service that sends a message in each moment at which a condition holds.
func startSender(c compactedCase, sends func() bool) *testenv.Service {
	return c.env.RunService(func(ctx context.Context) error {
		client, err := casetest.NewClient(c.t, c.kafka, kgo.DefaultProduceTopic(c.orders.Name))
		if err != nil {
			return err
		}
		defer client.Close()
		for poll.Sleep(ctx, moment) {
			if sends() {
				_ = c.orders.Send(func(value []byte) error { return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr() })
			}
		}
		return nil
	})
}

func TestEachServicesProducerHasToResume(t *testing.T) {
	t.Parallel()
	stopped := expectation{"producer/resumes", testenv.Stall, "2 services sent steadily until the fault"}
	for name, tt := range map[string]struct {
		expectation
		// In a script, each service has a character for each of the times long before, just before and after the fault. It
		// sends if that is an x.
		scripts  []string
		isFinite bool
	}{
		"both resume":                    {scripts: []string{"xxx", "xxx"}},
		"one stops":                      {expectation: stopped, scripts: []string{"xx-", "xxx"}},
		"one is finite":                  {scripts: []string{"xx-", "xxx"}, isFinite: true},
		"one has ended before the fault": {scripts: []string{"x--", "xxx"}},
		"a standby takes over":           {scripts: []string{"xx-", "xxx", "--x"}},
		"a standby has taken over":       {scripts: []string{"x--", "-xx"}},
	} {
		tt.runOnTopic(t, name, numbered.Spec{Finite: tt.isFinite}, func(c compactedCase) {
			var phase atomic.Int64
			for _, script := range tt.scripts {
				startSender(c, func() bool { return script[phase.Load()] == 'x' })
			}
			for range 2 {
				poll.Sleep(c.env.Context(), 2*time.Second)
				phase.Store(1)
			}
			cut := c.env.Inject(c.kafka.Cut())
			phase.Store(2)
			cut.Last(time.Second)
			cut.Heal()
			c.orders.RequireStored()
		})
	}
	expectation{}.runOnTopic(t, "one is redeployed, and one is added", numbered.Spec{Repeats: true}, func(c compactedCase) {
		always := func() bool { return true }
		first, second := startSender(c, always), startSender(c, always)
		poll.Sleep(c.env.Context(), 2*time.Second)
		c.env.Inject(first.Redeploy())
		c.env.Inject(second.ScaleOut())
		c.orders.RequireStored()
	})
}

func TestTopicsCannotShareDeadLettersThatDoNotNameThem(t *testing.T) {
	t.Parallel()
	casetest.Virtual(t, func(t *testing.T) {
		o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
			spec := numbered.Spec{Poison: isPoison, DeadLetters: "rejected"}
			numbered.NewTopic(env, startTopic(t, env, spec).kafka, spec)
		})
		require.Contains(t, o.Attrs["reason"], "do not say which topic they come from")
	})
}

// A broker does not show the subscriptions of a group that is rebalancing.
func TestMemberIsAddedToAGroupThatIsRebalancing(t *testing.T) {
	t.Parallel()
	slow := []kgo.Opt{kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(35 * time.Second)}
	expectation{}.runOnTopic(t, "slow heartbeat", numbered.Spec{Partitions: 2}, func(c compactedCase) {
		replica{options: slow}.start(c)
		replica{options: protocols["eager"], startsAfter: 2 * time.Second}.start(c)
		c.orders.Feed()
		poll.Sleep(c.env.Context(), 3*time.Second)
		c.env.Inject(c.kafka.Rebalance(c.orders.Group).For(2 * time.Second))
		c.orders.RequireHandled(2 * time.Minute)
	})
}
