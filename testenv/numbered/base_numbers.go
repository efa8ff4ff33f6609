package numbered

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// The number of a message is its topic's base plus its place in the topic. It has ten digits, so a request that contains it is
// about that message, and a table's serial key does not pass for it. It fits a signed 32-bit column, and is no recent Unix time.
const (
	lowestBase, highestBase = 1_000_000_000, 1_700_000_000
	// Each base is a multiple of baseUnit, so the number of the message #17 ends with 0017.
	baseUnit = 10_000
	// baseStride separates the bases of successive topics. It exceeds maxMessages, and returns to a base only after all others.
	baseStride = 401 * baseUnit
)

// numberings has the numbers of all topics of this process, because parallel cases may store their results in one table.
var numberings = numberingSet{next: rand.N((highestBase-lowestBase)/baseUnit) * baseUnit}

// numberingSet is safe for concurrent use.
type numberingSet struct {
	mu sync.Mutex
	// next is the distance of the next base from lowestBase.
	next int
	all  []*numbering
}

// numbering is the range of one topic's numbers.
type numbering struct {
	base int
	// count returns how many numbers the topic has used.
	count func() int
}

func (s *numberingSet) newBase() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next = (s.next + baseStride) % (highestBase - lowestBase)
	return lowestBase + s.next
}

// add records the numbers of a history. Calling end releases the history, and keeps its numbers.
func (s *numberingSet) add(h *history.History) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := &numbering{base: h.Promises().Base, count: h.Len}
	s.all = append(s.all, n)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		final := n.count()
		n.count = func() int { return final }
	}
}

// has reports whether any topic has a message with a number.
func (s *numberingSet) has(number string) bool {
	value, err := strconv.Atoi(history.Clip(number))
	s.mu.Lock()
	defer s.mu.Unlock()
	return err == nil && slices.ContainsFunc(s.all, func(n *numbering) bool { return value > n.base && value <= n.base+n.count() })
}

// numberOf returns the number of a message, which need not have been sent yet.
func (b *base) numberOf(id history.ID) string { return history.Promises{Base: b.numberBase}.Value(id) }

// isOfOtherTopic reports whether a number is that of another topic's message.
func (b *base) isOfOtherTopic(number string) bool {
	return b.find(number) == 0 && numberings.has(number)
}
