package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// MoveLeaders returns a one-shot fault: every partition of a topic gets another leader, as before a broker's
// maintenance. Without placements, the next replica leads, or another broker if there is only one replica. Otherwise
// the partitions, from 0 on, get these replicas, of which the first leads. The fault takes effect once the new leaders
// serve clients and the former ones reject them. It needs two brokers and Kafka 2.4.
func (k *Kafka) MoveLeaders(topic string, placements ...[]int) Fault {
	k.requireOwn("MoveLeaders")
	return k.moveLeaders("every partition gets another leader", topic, func(ctx context.Context) (int, [][]int, error) {
		if len(placements) > 0 {
			return 0, placements, nil
		}
		now, err := k.partitions(ctx, topic)
		next := make([][]int, len(now))
		for i, p := range now {
			var noOther error
			next[i], noOther = k.nextReplicas(p)
			err = cmp.Or(err, noOther)
		}
		return 0, next, err
	})
}

// MoveCoordinator returns a one-shot fault: another broker becomes the coordinator of a group, and of the groups that
// share its partition of __consumer_offsets. It takes effect once the new coordinator has loaded the group and the former
// one rejects its requests. It needs two brokers and Kafka 2.4.
func (k *Kafka) MoveCoordinator(group string) Fault {
	k.requireOwn("MoveCoordinator")
	var lookups int
	f := k.moveLeaders(fmt.Sprintf("the coordinator of group %q moves", group), kafka.OffsetsTopic, func(ctx context.Context) (int, [][]int, error) {
		now, err := k.partitions(ctx, kafka.OffsetsTopic)
		if err != nil {
			return 0, nil, err
		}
		lookups = k.Requests(kmsg.FindCoordinator.Int16())
		index := kafka.CoordinatorPartition(group, len(now))
		next, err := k.nextReplicas(now[index])
		return index, [][]int{next}, err
	})
	f.ofBroker = true
	// A client that looks its coordinator up for each request gets no error.
	f.effect = func() string {
		return effectIf(k.Requests(kmsg.FindCoordinator.Int16()) > lookups, "looked up a coordinator")
	}
	return f
}

// nextReplicas returns a placement of a partition in which another running broker comes first.
func (k *Kafka) nextReplicas(p kafka.Partition) ([]int, error) {
	running := k.runningBrokers()
	isCandidate := func(id int) bool { return id != p.Leader && slices.Contains(running, id) }
	if i := slices.IndexFunc(p.Replicas, func(id int) bool { return isCandidate(id) && slices.Contains(p.ISR, id) }); i >= 0 {
		return slices.Concat(p.Replicas[i:], p.Replicas[:i]), nil
	}
	if i := slices.IndexFunc(running, isCandidate); i >= 0 && len(p.Replicas) == 1 {
		return []int{running[i]}, nil
	}
	return nil, fmt.Errorf("no other broker can lead %v, whose ISR is %v: set KafkaSpec.Brokers to 3", p, p.ISR)
}

// moveLeaders reorders the replicas of consecutive partitions (KIP-455), and elects their preferred leaders.
func (k *Kafka) moveLeaders(name, topic string, choose func(context.Context) (first int, placements [][]int, err error)) Fault {
	var first int
	var placements [][]int
	return Fault{
		Name: name + k.suffix, causesErrors: !k.opaque(),
		Apply: func(ctx context.Context) (err error) {
			if err := k.checkReassigns(); err != nil {
				return err
			}
			if first, placements, err = choose(ctx); err != nil {
				return err
			}
			if slices.ContainsFunc(placements, func(replicas []int) bool { return len(replicas) == 0 }) {
				return errors.New("a placement has no broker")
			}
			return k.reference.Reassign(ctx, topic, first, placements...)
		},
		// An election has no effect until the reassignment is complete, so it is repeated.
		Bites: func(ctx context.Context) error {
			var partitions []int32
			for i := range placements {
				partitions = append(partitions, int32(first+i))
			}
			rejected := k.reference.Elect(ctx, topic, partitions...)
			for i, replicas := range placements {
				leader, err := k.Leader(ctx, topic, first+i)
				if err != nil {
					return err
				}
				if leader != replicas[0] {
					return found("broker %d still leads partition %d: %w", leader, first+i, cmp.Or(rejected, errElectionPending))
				}
			}
			return k.onlyLeadersServe(topic)(ctx)
		},
	}
}

var errElectionPending = errors.New("the election is not complete")

// onlyLeadersServe returns the probe that clients can see who leads a topic's partitions: each leader serves them, and
// the other brokers reject them. The metadata changes earlier, so a client's first request could still succeed at the
// former leader.
func (k *Kafka) onlyLeadersServe(topic string) Probe {
	return func(ctx context.Context) error {
		all, err := k.partitions(ctx, topic)
		if err != nil {
			return err
		}
		running := k.runningBrokers()
		for _, p := range all {
			for _, id := range running {
				switch err := p.Serves(ctx, k.admin(id), k.version, len(all)); {
				case err != nil && !errors.As(err, new(*kerr.Error)):
					return err
				case err != nil && id == p.Leader:
					return found("broker %d does not serve %v yet: %w", id, p, err)
				case err == nil && id != p.Leader:
					return fmt.Errorf("broker %d still serves %v", id, p)
				}
			}
		}
		return nil
	}
}
