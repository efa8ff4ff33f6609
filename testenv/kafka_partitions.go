package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// partitionLimit bounds a reassignment or an election.
const partitionLimit = time.Minute

// Reassign returns a one-shot fault: the partitions of a topic, from 0 on, move to these brokers. It
// takes effect once every broker reports the new replicas with a full ISR, and the former leaders reject requests.
// A leader that remains a replica keeps leading until [Kafka.ElectPreferred]. It needs Kafka 2.4.
func (k *Kafka) Reassign(topic string, partitions ...[]int) Fault {
	k.requireOwn("Reassign")
	want := make([]kafka.Partition, len(partitions))
	for i, replicas := range partitions {
		want[i] = kafka.Partition{Topic: topic, Index: int32(i), Replicas: replicas}
	}
	return Fault{
		Name: fmt.Sprintf("%q is reassigned to %v%s", topic, partitions, k.suffix), BitesWithin: partitionLimit, causesErrors: !k.opaque(),
		Apply: func(ctx context.Context) error {
			now, err := k.partitions(ctx, topic)
			if err != nil {
				return err
			}
			if len(want) > len(now) {
				return fmt.Errorf("%q has no partition %d", topic, len(now))
			}
			for _, p := range want {
				if err := k.checkRunning(p.Replicas...); err != nil {
					return err
				}
			}
			if !slices.ContainsFunc(want, func(p kafka.Partition) bool { return !slices.Equal(p.Replicas, now[p.Index].Replicas) }) {
				return errors.New("no replica would change")
			}
			return k.reassign(ctx, want)
		},
		Bites: inOrder(k.brokersAgree(want, hasReplicas), k.onlyLeadersServe(topic)),
	}
}

// ElectPreferred returns a one-shot fault: the first replica of each of a topic's partitions becomes
// its leader, as it does some minutes after a restart. At least one leader must change. It needs
// Kafka 2.4.
func (k *Kafka) ElectPreferred(topic string) Fault {
	k.requireOwn("ElectPreferred")
	var want []kafka.Partition
	return Fault{
		Name: fmt.Sprintf("the preferred leaders of %q are elected%s", topic, k.suffix), BitesWithin: partitionLimit, causesErrors: !k.opaque(),
		Apply: func(ctx context.Context) error {
			now, err := k.partitions(ctx, topic)
			want = slices.DeleteFunc(now, func(p kafka.Partition) bool { return p.Leader == p.Replicas[0] })
			for i := range want {
				want[i].Leader = want[i].Replicas[0]
				if err := k.elect(ctx, want[i], kafka.Preferred); err != nil {
					return err
				}
			}
			return err
		},
		Bites: func(ctx context.Context) error {
			if len(want) == 0 {
				return Permanent(errors.New("the preferred replicas were leading already"))
			}
			return inOrder(k.brokersAgree(want, hasLeader), k.onlyLeadersServe(topic))(ctx)
		},
	}
}

// ElectUnclean returns a one-shot fault that loses acknowledged records of a partition with two
// replicas. It sets the topic's min.insync.replicas to 1, stops the follower, and calls write, which
// must append to the partition. Then it kills the leader, starts and elects the follower, and starts
// the former leader. It takes effect if the new leader's log was shorter than the old one's. A nil
// write waits for a running producer. It needs three brokers and Kafka 2.4.
func (k *Kafka) ElectUnclean(topic string, partition int, write func(ctx context.Context) error) Fault {
	k.requireOwn("ElectUnclean")
	u := &uncleanElection{k: k, write: write, old: kafka.Partition{Topic: topic, Index: int32(partition)}}
	return Fault{
		Name: fmt.Sprintf("%v is truncated by an unclean election", u.old), ofBroker: true, BitesWithin: 2 * changeLimit,
		Apply: inOrder(u.check, u.dropFollower, u.diverge, u.failOver),
		Bites: inOrder(u.truncated, k.InSync),
	}
}

type uncleanElection struct {
	k        *Kafka
	write    func(context.Context) error
	old      kafka.Partition // before the election
	oldEnd   int64
	follower int
}

func (u *uncleanElection) refresh(ctx context.Context) error {
	all, err := u.k.partitions(ctx, u.old.Topic)
	if err == nil {
		u.old, err = findPartition(all, u.old)
	}
	return err
}

func (u *uncleanElection) check(ctx context.Context) error {
	if len(u.k.IDs()) < 3 {
		return errors.New("two brokers are down during the fault, so it needs three")
	}
	if err := errors.Join(u.k.checkRunning(u.k.IDs()...), u.refresh(ctx)); err != nil {
		return err
	}
	if len(u.old.Replicas) != 2 {
		return fmt.Errorf("%v has the replicas %v: give it exactly two with CreateTopicOn", u.old, u.old.Replicas)
	}
	return u.k.await(ctx, inOrder(u.k.InSync, u.refresh))
}

func (u *uncleanElection) dropFollower(ctx context.Context) error {
	if u.follower = u.old.Replicas[0]; u.follower == u.old.Leader {
		u.follower = u.old.Replicas[1]
	}
	if err := kafka.AlterTopic(ctx, u.k.anyAdmin(), u.old.Topic, map[string]string{"min.insync.replicas": "1"}); err != nil {
		return err
	}
	if err := u.k.nodesOf(u.follower).shutDown(ctx); err != nil {
		return err
	}
	return u.k.await(ctx, func(ctx context.Context) (err error) {
		if err := u.refresh(ctx); err != nil {
			return err
		}
		if slices.Contains(u.old.ISR, u.follower) || u.old.Leader < 0 {
			return fmt.Errorf("%v has the leader %d and the ISR %v", u.old, u.old.Leader, u.old.ISR)
		}
		if u.oldEnd, err = u.old.EpochEnd(ctx, u.k.admin(u.old.Leader)); err == nil && u.oldEnd < 0 {
			err = fmt.Errorf("the leader has not begun epoch %d", u.old.Epoch)
		}
		return err
	})
}

func (u *uncleanElection) diverge(ctx context.Context) error {
	if u.write != nil {
		if err := u.write(ctx); err != nil {
			return fmt.Errorf("write to the leader: %w", err)
		}
	}
	before := u.oldEnd
	return u.k.await(ctx, inOrder(u.refresh, func(ctx context.Context) (err error) {
		if u.old.Leader < 0 {
			return fmt.Errorf("%v has no leader", u.old)
		}
		if u.oldEnd, err = u.old.EpochEnd(ctx, u.k.admin(u.old.Leader)); err == nil && u.oldEnd <= before {
			err = fmt.Errorf("nothing was written to %v while its follower was down", u.old)
		}
		return err
	}))
}

func (u *uncleanElection) failOver(ctx context.Context) error {
	leader, want := u.k.nodesOf(u.old.Leader), u.old
	want.Leader = u.follower
	elect := func(ctx context.Context) error { return u.k.elect(ctx, want, kafka.Unclean) }
	return inOrder(leader.Kill().Apply, u.k.nodesOf(u.follower).startUp, elect, leader.startUp)(ctx)
}

func (u *uncleanElection) truncated(ctx context.Context) error {
	leader, err := u.k.Leader(ctx, u.old.Topic, int(u.old.Index))
	if err != nil {
		return err
	}
	end, err := u.old.EpochEnd(ctx, u.k.admin(leader))
	if err == nil && end >= u.oldEnd {
		return Permanent(fmt.Errorf("%v still has the former leader's records up to offset %d", u.old, end))
	}
	return err
}

func (k *Kafka) checkReassigns() error {
	if k.Before(2, 4) {
		return fmt.Errorf("the fault needs requests of Kafka 2.4, and the brokers have %s", k.version)
	}
	return nil
}

// partitions returns the partitions of a topic, or of all topics if it is empty.
func (k *Kafka) partitions(ctx context.Context, topic string) ([]kafka.Partition, error) {
	if err := k.checkReassigns(); err != nil {
		return nil, err
	}
	return kafka.Partitions(ctx, k.anyAdmin(), topic)
}

func (k *Kafka) reassign(ctx context.Context, want []kafka.Partition) error {
	for _, p := range want {
		if err := k.askController(ctx, nil, p.Reassign); err != nil {
			return fmt.Errorf("reassign %v: %w", p, err)
		}
	}
	return nil
}

// elect repeats an election until the wanted broker leads: the controller may not yet know that the
// broker is eligible, or that the former leader is dead.
func (k *Kafka) elect(ctx context.Context, want kafka.Partition, election kafka.Election) error {
	if err := k.checkRunning(want.Leader); err != nil {
		return err
	}
	return k.await(ctx, func(ctx context.Context) error {
		var rejected error
		for _, id := range k.runningBrokers() { // with ZooKeeper, only the controller accepts the request
			if rejected = want.Elect(ctx, k.admin(id), election); rejected == nil {
				break
			}
		}
		return errors.Join(rejected, k.brokersAgree([]kafka.Partition{want}, hasLeader)(ctx))
	})
}

func (k *Kafka) await(ctx context.Context, probe Probe) error {
	_, err := poll.Until(ctx, poll.Options{Budget: k.env.scaled(partitionLimit), Every: 100 * time.Millisecond}, probe)
	return err
}

// brokersAgree returns the probe that every running broker's view of the partitions matches.
func (k *Kafka) brokersAgree(want []kafka.Partition, matches func(got, want kafka.Partition) bool) Probe {
	return func(ctx context.Context) error {
		for _, id := range k.runningBrokers() {
			all, err := kafka.Partitions(ctx, k.admin(id), "")
			if err != nil {
				return err
			}
			for _, p := range want {
				got, err := findPartition(all, p)
				if err != nil {
					return err
				}
				if !matches(got, p) {
					return fmt.Errorf("broker %d reports %v with leader %d, replicas %v and ISR %v", id, p, got.Leader, got.Replicas, got.ISR)
				}
			}
		}
		return nil
	}
}

func hasLeader(got, want kafka.Partition) bool { return got.Leader == want.Leader }

func hasReplicas(got, want kafka.Partition) bool {
	return slices.Equal(got.Replicas, want.Replicas) && len(got.ISR) == len(got.Replicas) && slices.Contains(got.Replicas, got.Leader)
}

func findPartition(all []kafka.Partition, want kafka.Partition) (kafka.Partition, error) {
	for _, p := range all {
		if p.Topic == want.Topic && p.Index == want.Index {
			return p, nil
		}
	}
	return want, fmt.Errorf("%q has no partition %d", want.Topic, want.Index)
}
