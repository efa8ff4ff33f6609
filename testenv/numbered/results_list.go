package numbered

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// FromFunc returns the results that a function lists. Each call of list returns all values that are stored by then, with
// each copy of a duplicate. It is never called concurrently, unless a call ignores the end of ctx.
//
// If list returns the values in the order in which they were stored, the check of order finds every reordering. In any other
// order, such as that of a map, the check finds only a message that is still missing one read after a later one has appeared.
func FromFunc(list func(ctx context.Context) ([]string, error)) Results {
	return Results{func(*Topic) (source, error) {
		if list == nil {
			return source{}, errors.New("FromFunc got a nil function")
		}
		return source{name: "the function of FromFunc", list: list}, nil
	}}
}

// resultList compares each list of all results with the earlier ones. It is safe for concurrent use.
//
// A list need not be a snapshot: it may lack a value that moves during the read, or have it twice. A further copy of a value,
// and its disappearance, therefore count only once two lists in a row show them.
type resultList struct {
	mu sync.Mutex
	// byNumber has all values that were ever listed. byValue saves decoding them again.
	byNumber, byValue map[string]*result
	// all has the values of byNumber, in the order in which they were first listed.
	all []*result
	// highest is the highest message that was found.
	highest history.ID
}

// result is what the lists have shown of one message, or of a value that is no message.
type result struct {
	number string
	// listed and listedBefore count its copies in the latest list and in the one before.
	listed, listedBefore int
	// isOld says that the value precedes the case.
	isOld bool
	// recorded is the number of copies that the history has, and isGone says that they have all disappeared since.
	recorded int
	isGone   bool
	// position is the index in the latest list of the first copy.
	position int
	// passed counts the copies while [resultList.findNew] goes through the list.
	passed int
}

// readList reads the list. It reads it once more if that may confirm a change, or prove that a message was overtaken.
func (r *results) readList(ctx context.Context) error {
	for range 2 {
		began := r.history.Now()
		values, err := r.fetchList(ctx)
		if err != nil {
			return err
		}
		isOpen := r.list.update(r, values)
		r.endRead(began)
		if !isOpen {
			break
		}
	}
	return nil
}

// fetchList calls the user's function, which may panic, end its goroutine or ignore its context.
func (r *results) fetchList(ctx context.Context) ([]string, error) {
	type outcome struct {
		values []string
		err    error
	}
	returned := make(chan outcome, 1)
	wait := poll.Options{Budget: r.readLimit()}
	_, err := poll.Until(r.dialed.watch(ctx), wait, func(ctx context.Context) error {
		values, err := r.source.list(ctx)
		returned <- outcome{values, err}
		return nil
	})
	select {
	case o := <-returned:
		return o.values, asText(o.err)
	default:
	}
	if poll.IsPanic(err) || errors.Is(err, poll.ErrGoexit) {
		return nil, poll.Stop(asText(err))
	}
	return nil, errNoResponse
}

// update records the changes that a list shows. It reports whether the list leaves a question open that the next one can decide.
func (l *resultList) update(r *results, values []string) (isOpen bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isFirst := l.byNumber == nil
	listed := l.count(r, values)
	if isFirst {
		for _, known := range l.all {
			known.isOld = r.find(known.number) == 0
		}
	}
	found := l.findNew(listed)
	for _, copied := range found {
		r.record(0, copied.number)
	}
	isUnconfirmed := l.noteDisappearances(r)
	leavesGap := l.leavesGap(r, found)
	return isUnconfirmed || leavesGap && !r.spec.AnyOrder
}

// count counts the copies in a list, and returns the result for each of its values.
func (l *resultList) count(r *results, values []string) []*result {
	if l.byNumber == nil {
		l.byNumber = map[string]*result{}
	}
	const slack = 1000
	if l.byValue == nil || len(l.byValue) > 2*len(values)+slack { // The values may have a part that keeps changing.
		l.byValue = map[string]*result{}
	}
	for _, known := range l.all {
		known.listedBefore = known.listed
		known.listed = 0
		known.passed = 0
	}
	listed := make([]*result, len(values))
	for i, value := range values {
		known := l.byValue[value]
		if known == nil {
			known = l.resultOf(r.numberIn(value))
			l.byValue[value] = known
		}
		known.listed++
		listed[i] = known
	}
	return listed
}

func (l *resultList) resultOf(number string) *result {
	if l.byNumber[number] == nil {
		l.byNumber[number] = &result{number: number}
		l.all = append(l.all, l.byNumber[number])
	}
	return l.byNumber[number]
}

// findNew returns a result for each copy that the history lacks, in the order of the list, and counts those as recorded.
func (l *resultList) findNew(listed []*result) (found []*result) {
	for i, known := range listed {
		known.passed++
		if known.passed == 1 {
			known.position = i
		}
		isConfirmed := known.passed == 1 || known.passed <= known.listedBefore
		if known.passed > known.recorded && isConfirmed && !known.isOld {
			known.recorded = known.passed
			found = append(found, known)
		}
	}
	return found
}

// noteDisappearances records the messages whose results are gone or back. It reports whether the next list has to confirm a change.
func (l *resultList) noteDisappearances(r *results) (isUnconfirmed bool) {
	for _, known := range l.all {
		isUnconfirmed = isUnconfirmed || known.listed > known.recorded && !known.isOld
		isGone := known.listed == 0 && known.recorded > 0
		if isGone == known.isGone {
			continue
		}
		if isGone && known.listedBefore > 0 {
			isUnconfirmed = true
			continue
		}
		known.isGone = isGone
		switch id := r.find(known.number); {
		case id == 0:
		case isGone:
			r.history.Append(history.Event{Kind: history.Withdrawn, Span: history.One(id)})
		default: // The copy that is gone and this one are no duplicates.
			r.history.Append(history.Event{Kind: history.Handled, Span: history.One(id)})
		}
	}
	return isUnconfirmed
}

// leavesGap reports whether the new results skip a message.
func (l *resultList) leavesGap(r *results, found []*result) bool {
	former := l.highest
	for _, known := range found {
		l.highest = max(l.highest, r.find(known.number))
	}
	for id := former + 1; id < l.highest; id++ {
		if known := l.byNumber[r.numberOf(id)]; known == nil || known.recorded == 0 {
			return true
		}
	}
	return false
}

// showsOrder reports whether the list can be taken to have the order in which the results were stored. For that, the messages
// of each partition and key must be listed in the order in which the reads have found them. The order of a map or of a random ID
// differs from that, because it puts new results before earlier ones. Nor does a list count that follows the messages' numbers
// where the topic does not, because a query has then sorted it.
func (l *resultList) showsOrder(r *results, topic *check.Topic) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	type lane struct {
		partition int
		key       string
	}
	resultOf := func(p check.Placed) *result { return l.byNumber[r.numberOf(p.ID)] }
	found := topic.Select(func(_ *check.View, p check.Placed) bool {
		return len(p.Deliveries) > 0 && resultOf(p) != nil && resultOf(p).listed > 0
	})
	// follows reports whether the list has each lane in the order of some messages.
	follows := func(messages []check.Placed) bool {
		positions := map[lane]int{}
		for _, p := range messages {
			of, position := lane{p.Partition, p.Texts().OrderKey}, resultOf(p).position
			if position < positions[of] {
				return false
			}
			positions[of] = position
		}
		return true
	}
	if !follows(found) {
		slices.SortFunc(found, func(a, b check.Placed) int { return cmp.Compare(a.ID, b.ID) })
		if follows(found) {
			return false
		}
	}
	slices.SortFunc(found, func(a, b check.Placed) int { return a.Deliveries[0].At - b.Deliveries[0].At })
	return follows(found)
}

// countGone returns how many of the unhandled messages had a result that is gone.
func (l *resultList) countGone(r *results, unhandled []check.Violation) (gone int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range unhandled {
		if known := l.byNumber[r.numberOf(m.ID)]; known != nil && known.isGone {
			gone++
		}
	}
	return gone
}

// errOldMessage returns an error if the list had the number of a message before that was sent, so that its result would not show.
// That takes an earlier run which has chosen the same numbers by chance.
func (l *resultList) errOldMessage(r *results) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, known := range l.all {
		if !known.isOld || r.find(known.number) == 0 {
			continue
		}
		return fmt.Errorf("%s had the number %s before the case, so the run cannot show whether the consumer has stored that message: "+
			"run the case again, or delete the results of earlier runs", r.source.name, known.number)
	}
	return nil
}
