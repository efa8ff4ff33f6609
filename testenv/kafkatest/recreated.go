package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

var topicRecreated = claim{
	Claim: claims.Claim{
		Name:       "topic-recreated",
		Concurrent: true,
		Text:       "after a topic was deleted and created again under the same name, the same producer sends to the new one and the same member reads it, from its first record on, within 45 s",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		if s.kafka.Before(0, 10, 1) {
			s.env.Unsupported("Kafka %s has no request that deletes a topic", s.kafka.Version())
		}
		leader := s.next(s.coordinator())
		orders := s.topic("orders", leader)
		send := s.producer(s.at("producer", 1))
		old := s.sends(send, orders)
		m := s.joins(old, s.at("consumer", 1))
		s.env.Check("the last calls for the old topic return", func(ctx context.Context) error {
			if err := old.control.Stop(ctx); err != nil {
				return err
			}
			return old.Stop(ctx)
		})
		s.handlesAll(m)
		// More than the old topic had: a consumer that goes on where it was skips some of them.
		first := traffic.Acknowledged("the first records of the new topic", old.Totals().Sent+old.control.Totals().Sent+100)
		reads := m.begins(first)
		s.env.Inject(testenv.Fault{
			Name:  "the topic is deleted and created again",
			Apply: func(ctx context.Context) error { return s.recreates(ctx, orders, leader, first) },
			Bites: func(ctx context.Context) error {
				values, err := s.stored(ctx, orders)
				if err == nil && values[0] != ofBeginning+"1" {
					err = fmt.Errorf("%q begins with %q", orders, values[0])
				}
				return err
			},
			BitesWithin: time.Minute,
		})
		s.judges(orders, true)
		st := s.starts(send, orders, "recreated orders")
		s.controls(st)
		m.follows(st)
		s.sendsOn(st, "the same producer sends to the new topic", 45*time.Second)
		s.readsOn(m, "the same member reads the new topic", 45*time.Second)
		if m != nil {
			s.env.Named("consumer/first-records", "producer").Check("it has read the first records of the new topic", func(context.Context) error {
				return reads.Check(ledger.Limits{Repeats: ledger.Anywhere, AnyOrder: s.client.reorders()})
			})
		}
		s.storesAll(st)
		s.handlesAll(m)
	},
}

// ofBeginning begins the values of the first records of a new topic.
const ofBeginning = "first "

// recreates deletes a topic, creates it again and fills it. Consumers get no answer meanwhile: one
// that sees the new topic while it is nearly empty is told that its offset is out of range, and
// begins at the start by chance.
func (s *scene) recreates(ctx context.Context, topic string, leader int, first *traffic.Stream) error {
	unseen := s.kafka.Hold(testenv.KafkaResponses(kmsg.Fetch.Int16()))
	if err := unseen.Apply(ctx); err != nil {
		return err
	}
	err := s.kafka.DeleteTopic(ctx, topic)
	if err == nil {
		err = s.kafka.CreateTopicOn(ctx, topic, s.replicas(leader))
	}
	if err == nil {
		err = s.withOther(func(ctx context.Context, c *kgo.Client) error {
			values := make([]string, first.Totals().Acknowledged)
			for i := range values {
				values[i] = ofBeginning + strconv.Itoa(i+1)
			}
			return s.sendWith(c)(ctx, topic, values...)
		})(ctx)
	}
	return errors.Join(err, unseen.Heal(ctx))
}
