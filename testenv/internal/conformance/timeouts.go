package conformance

import (
	"fmt"
	"time"
)

// SendsTimeOut returns the step that checks that, under a fault, each caller has two calls fail without their
// context ending. The calls exceed the client's limit in bytes, if it has one.
func SendsTimeOut(fault Step) Step {
	return func(r *Run) {
		fault(r)
		if t := r.client.Tuning; t != nil && t.limitsBytes.Load() {
			r.history.setLengths(1, smallBytes/callers, smallBytes/callers+2)
			defer r.shrink()
		}
		for _, c := range r.producer.callers {
			c.returned.Store(0)
		}
		noAcks := r.pulse.noAcksFromNow()
		r.await(r.expect("send/times-out"), "Send returns after its timeout during an outage", 4*shortTimeout,
			r.producer.none(fmt.Sprintf("have a call pending, although the timeout is %v", shortTimeout), func(c *caller) int64 { return max(0, 2-c.returned.Load()) }))
		r.require("producer/withholds-ack").Check("no record is acknowledged during the outage", noAcks)
	}
}

// AcksComeLate returns the step that holds acknowledgements back until a call has timed out. They arrive while
// newer records are on their way and get lost, so a client that takes them for those loses records.
func AcksComeLate(hold Step) Step {
	return func(r *Run) {
		before := r.latestSendError()
		hold(r)
		held := r.latestFault()
		r.rushing.Store(true)
		r.Allow(2*shortTimeout, func() bool { return r.latestSendError() != before })
		r.inject(r.driver.Links().CutToBroker())
		r.latestFault().Last(time.Second)
		r.healOnly(held)
		r.latestFault().Last(time.Second)
	}
}
