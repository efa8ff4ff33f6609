package numbered

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

func TestHandledMessagesAreListedAsRangesWithTheirRepeats(t *testing.T) {
	// Each step of a script takes a second. The history begins ten seconds after the timeline.
	for script, want := range map[string]string{
		"fault":                   "no message at all",
		"1 2 fault":               "no message since the fault; the last was #2, at 11.0s",
		"1 fault 2":               "1 message since the fault: #2; the last was #2, at 12.0s",
		"fault 3 1 2 7 8":         "5 messages since the fault: #1 to #3, #7 to #8; the last was #8, at 15.0s",
		"1 2 fault 1 2 3":         "3 messages since the fault: #1 to #2 (again), #3; the last was #3, at 15.0s",
		"1 2 3 fault 1 2 1 2 1 2": "2 messages since the fault: #1 to #2 (3 more times); the last was #2, at 19.0s",
		"fault 1 2 2 3":           "3 messages since the fault: #1, #2 (2 times), #3; the last was #3, at 14.0s",
		"fault 1 3 5 7 9 11 13":   "7 messages since the fault: #1, #3, #5, #7, #9, #11 and 1 more; the last was #13, at 17.0s",
	} {
		p := period{name: "since the fault", shift: 10 * time.Second}
		var events []history.Event
		var now time.Duration
		for step := range strings.FieldsSeq(script) {
			if id, err := strconv.Atoi(step); err == nil {
				events = append(events, history.Event{Seq: len(events) + 1, At: now, Span: history.One(history.ID(id))})
			} else {
				p.after = len(events)
			}
			now += time.Second
		}
		assert.Equal(t, want, p.describeHandled(slices.Values(events)), script)
	}
}

func TestMissingMessagesAreCountedInFull(t *testing.T) {
	assert.Empty(t, describeMissing(nil))
	missing := []history.ID{1, 2, 4, 6, 8, 10, 12, 14, 15}
	assert.Equal(t, "; 9 required messages missing: #1 to #2, #4, #6, #8, #10, #12 and 2 more", describeMissing(missing))
}

func TestFailureOfOrderListsTheMessagesAsTheyArrived(t *testing.T) {
	for want, arrivals := range map[string][]history.ID{
		"#1 to #2, #5 to #6, #3 to #4":          {1, 2, 5, 6, 3, 4},
		"#5, #4, #3, #2, #1, #9 and 3 more":     {5, 4, 3, 2, 1, 9, 6, 7, 8},
		"..., #1, #5 to #6, #3 to #4, #7 to #8": {2, 1, 5, 6, 3, 4, 7, 8},
	} {
		messages := placed(slices.Sorted(slices.Values(arrivals))...)
		for i, m := range messages {
			messages[i].Record = &history.Record{Handled: 1 + slices.Index(arrivals, m.ID)}
		}
		assert.Equal(t, "partition 0 in this order: "+want, describeArrivals(messages, 5))
	}
}

func TestMessageHasItsDeliveriesAndWhatHasPassedIt(t *testing.T) {
	batch := func(from, to int64, second int) change {
		return func(f *facts) {
			d := &f.partitions[0].demand
			d.Batches = append(d.Batches, tally.Run{From: from, To: to, Began: at(second)})
		}
	}
	for want, f := range map[string]facts{
		"a fetch from offset 8 at 1.0s": factsOf(onKafka, fetched(0, 3), fetched(8, 9), batch(0, 3, 0)),
		"delivered at 0.0s; a fetch from offset 2 at 1.0s; delivered at 2.0s": factsOf(onKafka,
			fetched(0, 9), fetched(2, 9), batch(0, 9, 0), batch(2, 9, 2)),
		"delivered at 3.0s; acknowledged at 4.0s": factsOf(onPulsar,
			got(5, tally.Message{Deliveries: 1, Delivered: at(3), Acknowledged: at(4)})),
		"": factsOf(onKafka, fetched(0, 9), batch(0, 9, 0), unreadable),
	} {
		assert.Equal(t, want, describeSteps(f.stepsOf(placed(5)[0]), at(0)))
	}
}

func TestMessageIsUndeliveredOnlyIfTheLinksWouldHaveSeenIt(t *testing.T) {
	once := tally.Message{Deliveries: 1}
	forgets := func(f *facts) { f.requests.Forgets = true }
	for name, tt := range map[string]struct {
		facts facts
		want  bool
	}{
		"others were delivered":     {factsOf(onPulsar, got(4, once), got(6, once)), true},
		"it was delivered":          {factsOf(onPulsar, got(5, once)), false},
		"the group is never seen":   {factsOf(onPulsar), false},
		"a connection is encrypted": {factsOf(onPulsar, got(4, once), unreadable), false},
		"the links have forgotten":  {factsOf(onPulsar, got(4, once), forgets), false},
		"Kafka dispatches nothing":  {factsOf(onKafka, got(4, once)), false},
	} {
		assert.Equal(t, tt.want, tt.facts.isUndelivered(placed(5)[0]), name)
	}
}
