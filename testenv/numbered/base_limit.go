package numbered

import (
	"strconv"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// maxMessages bounds the memory of a topic. It is well below the largest history that faultgate judge accepts.
const maxMessages = 2_000_000

// excessGap precedes the places of the messages beyond the limit, so that they differ from all recorded ones.
const excessGap = 2 * maxMessages

// limit counts the messages that a producer has asked for after its topic was full. It is safe for concurrent use.
//
// Only the test's goroutine can end the case. Until it does, a producer on another goroutine still gets messages, so that
// no wait fails because of the limit. Those messages are not recorded, and so cost no memory.
type limit struct {
	capacity int
	// tester is the function with which the test's goroutine has begun.
	tester string
	excess atomic.Int64
}

func (b *base) isExceeded() bool { return b.excess.Load() > 0 }

// findExcess returns the place of a message beyond the limit, or zero if the text is no such number.
func (b *base) findExcess(number string) int {
	if !b.isExceeded() {
		return 0
	}
	n, err := strconv.Atoi(number)
	beyond := n - b.numberBase - excessGap
	if err != nil || beyond < 1 || int64(beyond) > b.excess.Load() {
		return 0
	}
	return excessGap + beyond
}

// issueExcess returns the value of a message beyond the limit. entry is the caller's [goroutine.Entry]. On the test's
// goroutine, it ends the case.
func (b *base) issueExcess(entry string) []byte {
	id := history.ID(excessGap + b.excess.Add(1))
	if entry == b.tester {
		b.rejectExcess()
	}
	return b.form.Stored(b.numberOf(id))
}

func (b *base) rejectExcess() {
	if b.isExceeded() {
		b.report.T.Helper()
		b.owners.Reject("the producer has exceeded the limit of %d messages for the numbered topic %q: slow it down, "+
			"for example by waiting for a time.Ticker of one millisecond before each call of Send or Next", b.capacity, b.name)
	}
}
