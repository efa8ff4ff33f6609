package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// topicLimit bounds how long the harness waits for a topic to come or to go.
const topicLimit = 30 * time.Second

// CreateTopic makes a topic, with as many replicas as the cluster's internal topics
// have, and returns once every broker names a leader of each partition and the leaders
// take requests for them.
func (k *Kafka) CreateTopic(ctx context.Context, topic string, partitions int) error {
	k.refreshMembers(ctx)
	return k.createTopicAndWait(ctx, kafka.Topic{Name: topic, Partitions: partitions, Replicas: min(3, len(k.IDs()))}, partitions)
}

// CreateTopicOn is [Kafka.CreateTopic] with a placement: for each partition the IDs of the
// brokers that store it, as many for each. The first of them leads the partition, as long as it
// runs.
func (k *Kafka) CreateTopicOn(ctx context.Context, topic string, partitions ...[]int) error {
	k.refreshMembers(ctx)
	return k.createTopicAndWait(ctx, kafka.Topic{Name: topic, Placement: partitions}, len(partitions))
}

// Leader returns the ID of the broker that leads a partition, as a running broker knows it.
func (k *Kafka) Leader(ctx context.Context, topic string, partition int) (int, error) {
	known, err := k.metadataOf(ctx, k.anyAdmin(), topic)
	if err != nil {
		return 0, fmt.Errorf("find the leader of partition %d of %q: %w", partition, topic, err)
	}
	p := kafka.FindPartition(known, topic, partition)
	if p == nil || p.Leader < 0 {
		return 0, fmt.Errorf("partition %d of %q has no leader", partition, topic)
	}
	return int(p.Leader), nil
}

// Leaderless is the probe that every running broker reports a partition without a leader. The
// brokers learn this one after the other.
func (k *Kafka) Leaderless(topic string, partition int) Probe {
	return func(ctx context.Context) error {
		for _, id := range k.runningBrokers() {
			known, err := k.metadataOf(ctx, k.admin(id), topic)
			if err != nil {
				return err
			}
			p := kafka.FindPartition(known, topic, partition)
			if p == nil {
				return fmt.Errorf("broker %d does not know partition %d of %q", id, partition, topic)
			}
			if p.Leader >= 0 {
				return fmt.Errorf("broker %d reports broker %d as the leader of partition %d of %q", id, p.Leader, partition, topic)
			}
		}
		return nil
	}
}

// GroupCoordinator returns the ID of the broker that coordinates a consumer group, as a running
// broker knows it. The tests' clusters have one coordinator for all groups, unless
// offsets.topic.num.partitions says otherwise.
func (k *Kafka) GroupCoordinator(ctx context.Context, group string) (int, error) {
	id, err := kafka.FindCoordinator(ctx, k.anyAdmin(), kafka.GroupCoordinator, group)
	if err != nil {
		return 0, fmt.Errorf("find the coordinator of group %q: %w", group, err)
	}
	return id, nil
}

// TransactionCoordinator returns the ID of the broker that coordinates the transactions of a
// transactional ID, in the same way.
func (k *Kafka) TransactionCoordinator(ctx context.Context, id string) (int, error) {
	broker, err := kafka.FindCoordinator(ctx, k.anyAdmin(), kafka.TransactionCoordinator, id)
	if err != nil {
		return 0, fmt.Errorf("find the coordinator of transactional ID %q: %w", id, err)
	}
	return broker, nil
}

func (k *Kafka) createTopicAndWait(ctx context.Context, t kafka.Topic, partitions int) error {
	topic := t.Name
	select {
	case creatingTopics <- struct{}{}:
		defer func() { <-creatingTopics }()
	case <-ctx.Done():
		return fmt.Errorf("create topic %q: %w", topic, context.Cause(ctx))
	}
	create := k.createTopic
	if k.isAttached() {
		create = k.createOwnTopic
	}
	if err := create(ctx, t); err != nil {
		return fmt.Errorf("create topic %q: %w", topic, err)
	}
	err := k.awaitTopic(ctx, topic, func(seen int) error {
		if seen != partitions {
			return fmt.Errorf("it has %d partitions with a leader, not %d", seen, partitions)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return k.awaitLeaders(ctx, topic)
}

// creatingTopics limits concurrent creations. Dozens of them make a busy controller miss the deadline
// of each request, and the retries keep it busy.
var creatingTopics = make(chan struct{}, 6)

// metadataOf asks for one topic where that cannot create it, and for all topics otherwise.
func (k *Kafka) metadataOf(ctx context.Context, address, topic string) (*kmsg.MetadataResponse, error) {
	if k.Before(0, 11) {
		return kafka.Metadata(ctx, address)
	}
	response, err := kafka.RoundTrip(ctx, address, &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}})
	if err != nil {
		return nil, err
	}
	return response.(*kmsg.MetadataResponse), nil
}

// DeleteTopic deletes a topic and returns once no broker knows it. Brokers before
// 0.10.1 have no such request.
func (k *Kafka) DeleteTopic(ctx context.Context, topic string) error {
	if k.isAttached() && !k.attached.Created.Has(topic) {
		return fmt.Errorf("delete topic %q: the broker is attached, and CreateTopic has not created this topic", topic)
	}
	k.refreshMembers(ctx)
	err := k.changeTopic(ctx, topic, kerr.UnknownTopicOrPartition, func(ctx context.Context, address string) error {
		return kafka.DeleteTopic(ctx, address, k.version, topic)
	})
	if err != nil {
		return fmt.Errorf("delete topic %q: %w", topic, err)
	}
	if k.isAttached() {
		k.attached.Created.Forget(topic)
	}
	return k.awaitTopic(ctx, topic, func(seen int) error {
		if seen > 0 {
			return fmt.Errorf("it still has %d partitions", seen)
		}
		return nil
	})
}

func (k *Kafka) createTopic(ctx context.Context, t kafka.Topic) error {
	if !k.Before(0, 10, 1) {
		return k.changeTopic(ctx, t.Name, kerr.TopicAlreadyExists, func(ctx context.Context, address string) error {
			return kafka.CreateTopic(ctx, address, k.version, t)
		})
	}
	address, err := k.address(kafka.ZooKeeper, kafka.ZooKeeper)
	if err != nil {
		return err
	}
	return kafka.RegisterTopic(ctx, address, t, k.topology.Brokers)
}

// changeTopic is askController for a creation or a deletion. A broker that loses its controller forwards a request
// again, so even the first attempt can get done. That is an error only if it was already true before.
func (k *Kafka) changeTopic(ctx context.Context, topic string, done *kerr.Error, ask func(ctx context.Context, address string) error) error {
	before, lookupErr := k.metadataOf(ctx, k.anyAdmin(), topic)
	err := k.askController(ctx, done, ask)
	if lookupErr == nil && errors.Is(err, done) {
		if existed, creates := kafka.FindPartition(before, topic, 0) != nil, done == kerr.TopicAlreadyExists; existed != creates {
			return nil
		}
	}
	return err
}

// askController asks the brokers in turn, for without KRaft only the controller answers.
func (k *Kafka) askController(ctx context.Context, done *kerr.Error, ask func(ctx context.Context, address string) error) error {
	_, err := poll.Until(ctx, poll.Options{Budget: k.env.scaled(topicLimit)}, doneByOneOf(k.IDs(), done, func(ctx context.Context, id int) error {
		return ask(ctx, k.admin(id))
	}))
	return err
}

// doneByOneOf returns the probe "one of the brokers has done it". It ends the wait at the
// first error that a retry does not change. While the controller changes, an attempt may
// succeed whose response never comes: done is the error that a later attempt returns then.
func doneByOneOf(brokers []int, done *kerr.Error, ask func(ctx context.Context, id int) error) poll.Probe {
	unanswered := false
	return func(ctx context.Context) error {
		var errs error
		final := false
		for _, id := range brokers {
			err := ask(ctx, id)
			if err == nil || unanswered && errors.Is(err, done) {
				return nil
			}
			if code := new(kerr.Error); !errors.As(err, &code) {
				unanswered = true
			} else if code == done || !code.Retriable {
				final = true
			}
			errs = errors.Join(errs, fmt.Errorf("ask kafka-%d: %w", id, err))
		}
		if final {
			return poll.Stop(errs)
		}
		return errs
	}
}

// awaitTopic waits until each broker's number of partitions with a leader is as wanted.
func (k *Kafka) awaitTopic(ctx context.Context, topic string, wanted func(partitions int) error) error {
	_, err := poll.Until(ctx, poll.Options{Budget: k.env.scaled(topicLimit)}, func(ctx context.Context) error {
		for _, id := range k.IDs() {
			known, err := k.metadataOf(ctx, k.admin(id), topic)
			if err != nil {
				return err
			}
			seen := 0
			for _, t := range known.Topics {
				for _, p := range t.Partitions {
					if *t.Topic == topic && p.Leader >= 0 {
						seen++
					}
				}
			}
			if err := wanted(seen); err != nil {
				return fmt.Errorf("ask kafka-%d: %w", id, err)
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("wait for topic %q: %w", topic, err)
	}
	return nil
}

// awaitLeaders waits until the leader of each partition takes requests for it. With
// KRaft metadata names a leader before that broker has taken the partition over; till
// then it answers NOT_LEADER_FOR_PARTITION, and a client's second try waits for new
// metadata, for 5 s in franz-go.
func (k *Kafka) awaitLeaders(ctx context.Context, topic string) error {
	_, err := poll.Until(ctx, poll.Options{Budget: k.env.scaled(topicLimit)}, func(ctx context.Context) error {
		known, err := k.metadataOf(ctx, k.anyAdmin(), topic)
		if err != nil {
			return err
		}
		for _, t := range known.Topics {
			if *t.Topic != topic {
				continue
			}
			for _, p := range t.Partitions {
				if !slices.Contains(k.IDs(), int(p.Leader)) {
					return fmt.Errorf("partition %d: %w", p.Partition, kerr.LeaderNotAvailable)
				}
				if err := kafka.Leads(ctx, k.admin(int(p.Leader)), k.version, topic, p.Partition); err != nil {
					return fmt.Errorf("ask kafka-%d for the end of partition %d: %w", p.Leader, p.Partition, err)
				}
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("wait for the leaders of topic %q: %w", topic, err)
	}
	return nil
}
