package rocketmqpop

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// deliveries is a consumer's record of messages whose bodies are numbers.
type deliveries struct{ rocketmqkit.Consumer }

// listener returns a listener that consumes a message if takes returns true for its number and
// the count of its deliveries so far.
func (d *deliveries) listener(takes func(number, times int) bool) func(*rmq.MessageView) rmq.ConsumerResult {
	return func(m *rmq.MessageView) rmq.ConsumerResult {
		d.Record(m)
		if n := numberOf(string(m.GetBody())); takes(n, d.count(n)) {
			return rmq.SUCCESS
		}
		return rmq.FAILURE
	}
}

// numberOf returns the number in a message's body, or -1 if there is none.
func numberOf(body string) int {
	n, err := strconv.Atoi(body)
	if err != nil {
		return -1
	}
	return n
}

// all returns the numbers of all deliveries so far, in order.
func (d *deliveries) all() []int {
	var all []int
	for _, body := range d.Values() {
		all = append(all, numberOf(body))
	}
	return all
}

// count returns how often message n was delivered.
func (d *deliveries) count(n int) int {
	return len(slices.DeleteFunc(d.all(), func(other int) bool { return other != n }))
}

// upTo returns the probe "every message below end was delivered".
func (d *deliveries) upTo(end int) testenv.Probe {
	var bodies []string
	for n := range end {
		bodies = append(bodies, strconv.Itoa(n))
	}
	return d.HasRead(bodies...)
}

// inOrder returns the probe "each message arrived after the one before it, and only messages from
// number acknowledged on arrived more than once".
func (d *deliveries) inOrder(acknowledged int) testenv.Probe {
	return func(context.Context) error {
		var sent ledger.Ledger
		got, read := d.all(), sent.Reader()
		for n := range slices.Max(append(got, 0)) + 1 {
			sent.Acknowledged("", n)
		}
		for _, n := range got {
			if read.Read("", n); n < acknowledged {
				read.Committed("", n)
			}
		}
		return read.Check(ledger.Limits{Repeats: ledger.Anywhere})
	}
}

// times returns the probe "message n was delivered exactly this often".
func (d *deliveries) times(n, want int) testenv.Probe {
	return func(context.Context) error {
		if times := d.count(n); times != want {
			return fmt.Errorf("message %d was delivered %d times, not %d: %v", n, times, want, d.all())
		}
		return nil
	}
}
