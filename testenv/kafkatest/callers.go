package kafkatest

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

var callersGiveUp = claim{
	Claim: claims.Claim{
		Name: "callers-give-up",
		Text: "while a follower hangs, the contexts of calls end after 2 s, as those of a service's requests do; the same producer goes on within 30 s, and each acknowledged record is stored once and in order",
	},
	needs: producer,
	spec:  threeBrokers,
	test: func(s *scene) {
		const leader, follower = 1, 2
		orders := s.env.UniqueName("orders")
		s.require(s.kafka.CreateTopicOn(s.env.Context(), orders, []int{leader, follower}))
		callers := patientCallers()
		st := s.sends(callers.of(s.producer(s.at("producer", leader))), orders)
		callers.loseIt(st.Budget(s.env, 2*time.Second))
		hang := s.env.Inject(s.kafka.Node(follower).Pause())
		s.env.WitnessUnderFault("the records of another client wait for the follower", st.control.AcknowledgesNothing())
		// Most clients have the leader answer after 10 s at the latest: then with an error, although it has
		// stored the records.
		s.waitsForISR = s.env.Named("producer/withholds-ack").Holds("no record is acknowledged", 15*time.Second, st.AcknowledgesNothing())
		hang.Heal()
		s.judges(orders, false)
		s.sendsOn(st, "records are acknowledged when the follower goes on", 30*time.Second)
		s.storesAll(st)
	},
}

// callers call a producer with contexts of their own. These end with the call, until the callers lose
// their patience.
type callers struct {
	impatient context.Context
	lose      context.CancelFunc
	wait      time.Duration // set before the patience is lost
}

func patientCallers() *callers {
	c := &callers{}
	c.impatient, c.lose = context.WithCancel(context.Background())
	return c
}

// loseIt ends the context of each call after a time: of the one that is on its way, and of those to come.
func (c *callers) loseIt(after time.Duration) {
	c.wait = after
	c.lose()
}

func (c *callers) of(send Send) Send {
	return func(ctx context.Context, topic string, values ...string) error {
		ctx, giveUp := context.WithCancel(ctx)
		defer giveUp()
		stop := context.AfterFunc(c.impatient, func() {
			select {
			case <-ctx.Done():
			case <-time.After(c.wait):
				giveUp()
			}
		})
		defer stop()
		return send(ctx, topic, values...)
	}
}
