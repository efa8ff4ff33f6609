package rocketmqtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

var sendAnswerLost = claim{
	Claim: claims.Claim{
		Name:       "send-answer-lost",
		Concurrent: true,
		Text:       "after the answer to a send was lost, the same producer goes on within 30 s; each acknowledged message is stored, in order if the client is for ordered topics",
	},
	needs: onlyProducer,
	test: func(s *scene) {
		lost := s.loses("the answer to a send is lost", testenv.RocketMQResponses("SEND_MESSAGE"), testenv.RelayRule{Method: "SendMessage", Swallow: true})
		f := s.flows()
		s.env.Inject(lost)
		f.recovers()
	},
}

var receiveAnswerLost = claim{
	Claim: claims.Claim{
		Name:       "receive-answer-lost",
		Concurrent: true,
		Text:       "after the answer to a receive was lost, the same consumer gets its messages and all further ones within 30 s (45 s without the proxy, where clients wait 30 s for an answer), in order if the client is for ordered topics",
		Issue:      "https://github.com/apache/rocketmq-clients/issues/1321",
	},
	needs: withConsumer,
	test: func(s *scene) {
		// While messages are sent all the time, a pull is answered once there is one.
		lost := s.loses("the answer to a receive is lost", testenv.RocketMQResponses("PULL_MESSAGE"), testenv.RelayRule{
			Method: "ReceiveMessage", Swallow: true,
			Matches: func(c testenv.RelayCall) bool {
				return slices.ContainsFunc(c.Answers, func(answer []byte) bool {
					_, is := rocketmq.ReceivedBody(answer)
					return is
				})
			},
		})
		f := s.flows()
		if s.client.Remoting {
			f.consumesWithin = 45 * time.Second
		}
		s.env.Inject(lost)
		f.recovers()
	},
}

var ackLost = claim{
	Claim: claims.Claim{
		Name:       "ack-lost",
		Concurrent: true,
		Text:       "after an acknowledgement was lost, the same consumer gets all further messages within 30 s, in order if the client is for ordered topics",
	},
	needs: withConsumer,
	test: func(s *scene) {
		lost := s.loses("an acknowledgement is lost", testenv.RocketMQRequests("UPDATE_CONSUMER_OFFSET"), testenv.RelayRule{Method: "AckMessage", Unmade: true, Swallow: true})
		f := s.flows()
		s.env.Inject(lost)
		f.recovers()
		if s.client.Ordered || s.client.Remoting { // the offset of other groups says only what was delivered
			s.env.Named("consumer/commits-all", "consumer/complete").Within("all is acknowledged", 30*time.Second, f.acknowledgesAll)
		}
	},
}

var deadLetter = claim{
	Claim: claims.Claim{
		Name:       "dead-letter",
		Concurrent: true,
		Text:       "a message that is never handled is in the dead-letter queue within 45 s (75 s without the proxy, where clients look for the topic of its further deliveries every 30 s), also if the client's first call that moves it there is lost; the same consumer gets all further messages within 30 s",
		Issue:      "https://github.com/apache/rocketmq-clients/issues/1266",
	},
	needs: withConsumer,
	test: func(s *scene) {
		// Without order, the proxy moves the message, and no call of its client is lost.
		lost := s.loses("the call that moves it is lost", testenv.RocketMQRequests("CONSUMER_SEND_MSG_BACK"),
			testenv.RelayRule{Method: "ForwardMessageToDeadLetterQueue", Unmade: true, Swallow: true})
		s.require(lost.Apply(s.env.Context()))
		s.retries = 1
		f := s.flows()
		s.env.Inject(testenv.Fault{
			Name: "a message is never handled",
			Apply: func(context.Context) error {
				f.refusal.begin()
				return nil
			},
			Bites: func(context.Context) error {
				_, err := f.refusal.refused()
				return err
			},
		})
		f.recovers()
		within := 45 * time.Second
		if s.client.Remoting {
			within = 75 * time.Second
		}
		s.env.Named("consumer/dead-letter").Recovers("the message is in the dead-letter queue", within, func(ctx context.Context) error {
			refused, err := f.refusal.refused()
			if err != nil {
				return err
			}
			dead, err := s.stored(ctx, "%DLQ%"+f.group)
			if err == nil && !slices.Contains(dead, refused) {
				err = fmt.Errorf("message %s is not among the %d of the dead-letter queue", refused, len(dead))
			}
			return err
		})
		if lost.Bites(s.env.Context()) == nil {
			s.env.Note("the first call that moves it was lost")
		}
	},
}

// loses returns the fault that the client's next call is lost, or the answer to it: frames of the remoting
// protocol, or calls at a relay to which the client under test connects from now on.
func (s *scene) loses(name string, frames testenv.RocketMQFrames, calls testenv.RelayRule) testenv.Fault {
	s.t.Helper()
	if s.client.Remoting {
		lost := s.broker.Drop(frames.Only(1))
		heal := lost.Heal
		s.t.Cleanup(func() { s.require(heal(context.Background())) }) // in case that none has come
		lost.Name, lost.Heal = name, nil                              // after one frame it is over
		return lost
	}
	relay := s.broker.Relay()
	s.endpoint = relay.Address()
	return relay.Fault(name, &calls, nil)
}

// refusal is a message that the consumer's handler never handles.
type refusal struct {
	lock  sync.Mutex
	begun bool
	value string
}

// begin refuses the next message that comes, whenever it comes.
func (r *refusal) begin() {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.begun = true
}

// handle returns an error if the message is the one that is refused.
func (r *refusal) handle(value string) error {
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.begun && r.value == "" {
		r.value = value
	}
	if r.value == "" || r.value != value {
		return nil
	}
	return fmt.Errorf("message %s is refused", value)
}

// refused returns the message, or an error if none has come yet.
func (r *refusal) refused() (string, error) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.value == "" {
		return "", errors.New("no message has come since")
	}
	return r.value, nil
}
