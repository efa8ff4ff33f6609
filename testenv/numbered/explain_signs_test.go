package numbered

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

func at(second int) time.Time { return time.Unix(1000+int64(second), 0) }

// placed returns messages of partition 0. The offset of each is its number.
func placed(ids ...history.ID) []check.Placed {
	return seq.Map(ids, func(id history.ID) check.Placed {
		return check.Placed{ID: id, Offset: int64(id)}
	})
}

type change = func(*facts)

var billing = tally.Source{Group: "billing", Topic: "orders"}

var onKafka, onPulsar, onRocketMQ = backend.Traits{Fetches: true}, backend.Traits{Pushes: true}, backend.Traits{RunsAhead: true}

// factsOf returns the facts at second 40 about a topic with one partition, whose fault has lasted from second 10 to 20.
func factsOf(traits backend.Traits, changes ...change) facts {
	f := facts{
		traits: traits, group: billing.Group, hides: traits.RunsAhead, isUndisturbed: true,
		window:     tally.Window{Began: at(10), Ended: at(20), Now: at(40)},
		partitions: []partitionFacts{{source: billing}}, dispatched: backend.Deliveries{ByPlace: map[backend.Place]tally.Message{}},
	}
	for _, change := range changes {
		change(&f)
	}
	return f
}

// fetched adds a fetch of an offset that was followed by deliveries up to another.
func fetched(from, to int64) change {
	return func(f *facts) {
		d := &f.partitions[0].demand
		d.Runs = append(d.Runs, tally.Run{From: from, To: to, IsAsked: true, Began: at(len(d.Runs))})
	}
}

func committed(confirmed, highest int64) change {
	return func(f *facts) {
		d := &f.partitions[0].demand
		d.HasGroup, d.Confirmed, d.Highest = true, confirmed, highest
	}
}

func got(id int64, m tally.Message) change {
	return func(f *facts) { f.dispatched.ByPlace[backend.Place{Offset: id}] = m }
}

var (
	fetch  = tally.Kind{Name: "Fetch", Role: tally.Receive}
	commit = tally.Kind{Name: "OffsetCommit", Role: tally.Acknowledge}
	send   = tally.Kind{Name: "Produce", Role: tally.Send}
)

// succeeded adds a kind of request that has last succeeded in a second.
func succeeded(kind tally.Kind, second int) change {
	return entry(tally.Entry{Kind: kind, Asked: at(second), Succeeded: at(second), Worked: at(second)})
}

func entry(e tally.Entry) change {
	return func(f *facts) { f.requests.Entries = append(f.requests.Entries, e) }
}

func failed(kind tally.Kind, code tally.Code, first, last int) change {
	return func(f *facts) {
		e := tally.Errors{Kind: kind, Code: code}
		for second := first; second <= last; second++ {
			e.Series = append(e.Series, tally.Mark{At: at(second), Count: e.Count() + 1})
		}
		f.requests.Errors = append(f.requests.Errors, e)
	}
}

func unreadable(f *facts)  { f.requests.Unreadable = true }
func usesRetries(f *facts) { f.usesRetries = true }
func disturbed(f *facts)   { f.isUndisturbed = false }
func hasRival(f *facts)    { f.members = 2 }
func hasStranger(f *facts) { f.partitions[0].demand.HasStranger = true }

// accusations maps a name to facts, and to the sentence about the client that a rule must find in them, if any.
type accusations map[string]struct {
	facts facts
	want  string
}

func (rows accusations) run(t *testing.T, rule func(facts) verdict.Signs) {
	t.Helper()
	for name, row := range rows {
		s := rule(row.facts)
		assert.Equal(t, row.want, s.ClientAct+s.Omission, name)
		assert.Empty(t, s.BrokerAct, name)
	}
}

const holdsFive = "it has received message #5, and has not handled it"

func TestLossIsTheClientsIfItHasReceivedOrSkippedTheMessage(t *testing.T) {
	replaced := func(isAtEnd bool, source tally.Source, lastStored history.ID) change {
		return func(f *facts) {
			f.requests.Deletions = []tally.Deletion{{Source: source, Highest: 4, IsAtEnd: isAtEnd}}
			f.lastStored = []history.ID{lastStored}
		}
	}
	acknowledged := got(5, tally.Message{Deliveries: 1, Acknowledged: at(25)})
	accusations{
		"Kafka has delivered it":     {factsOf(onKafka, fetched(0, 9)), holdsFive},
		"it is asked for again":      {factsOf(onKafka, fetched(0, 9), fetched(3, 3)), ""},
		"its offset may be reused":   {factsOf(onKafka, fetched(0, 9), func(f *facts) { f.firstGone = 1 }), ""},
		"a connection is unreadable": {factsOf(onKafka, fetched(0, 9), unreadable), ""},
		"another reader may have it": {factsOf(onKafka, fetched(0, 9), hasStranger), ""},
		"a fetch has skipped it": {
			factsOf(onKafka, fetched(0, 3), fetched(8, 9)), "it has fetched offset 8 of partition 0 instead of 3",
		},
		"the first fetch is later":       {factsOf(onKafka, fetched(8, 9)), ""},
		"it is acknowledged":             {factsOf(onPulsar, acknowledged), holdsFive},
		"it may be in the retry topic":   {factsOf(onPulsar, acknowledged, usesRetries), ""},
		"only later ones were delivered": {factsOf(onPulsar, got(6, tally.Message{Deliveries: 1, Delivered: at(25)})), ""},
		"RocketMQ has its confirmation":  {factsOf(onRocketMQ, acknowledged), holdsFive},
		"RocketMQ may deliver it again":  {factsOf(onRocketMQ, got(5, tally.Message{Deliveries: 1, Delivered: at(25), Due: at(35)})), ""},
		"the subscription is replaced": {
			factsOf(onPulsar, replaced(true, billing, 5)), "it has deleted its subscription, and subscribed again at the latest message",
		},
		"the new one begins at the start":  {factsOf(onPulsar, replaced(false, billing, 5)), ""},
		"the new one precedes the message": {factsOf(onPulsar, replaced(true, billing, 4)), ""},
		"another one is replaced":          {factsOf(onPulsar, replaced(true, tally.Source{Group: "audit", Topic: "orders"}, 5)), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofLoss(placed(5)) })
}

func TestMissingMessagesAreConsumedOnlyIfTheBrokerHasDeliveredThem(t *testing.T) {
	for name, tt := range map[string]struct {
		facts    facts
		position int64
		want     bool
	}{
		"fetched and committed":             {factsOf(onKafka, fetched(0, 9)), 9, true},
		"fetched, and not committed yet":    {factsOf(onKafka, fetched(0, 9)), 0, true},
		"the broker has skipped them":       {factsOf(onKafka, fetched(0, 5), fetched(7, 9)), 9, false},
		"the broker withholds one":          {factsOf(onKafka, fetched(0, 6)), 6, false},
		"committed, and hidden by TLS":      {factsOf(onKafka, unreadable), 9, true},
		"not committed, and hidden by TLS":  {factsOf(onKafka, unreadable), 6, false},
		"a pop has passed over them":        {factsOf(onRocketMQ, got(7, tally.Message{Acknowledged: at(30)})), 9, false},
		"the position of a pop runs ahead":  {factsOf(onRocketMQ, unreadable), 9, false},
		"Pulsar has dispatched a later one": {factsOf(onPulsar, got(7, tally.Message{Delivered: at(30)})), 9, false},
	} {
		assert.Equal(t, tt.want, tt.facts.hasConsumed(placed(5, 6), []int64{tt.position}), name)
	}
}

func TestStallIsTheClientsIfNothingKeepsItFromAsking(t *testing.T) {
	consumers := func(group string, n int) change {
		return func(f *facts) { f.requests.Consumers, f.requests.Resumed = map[string]int{group: n}, at(5) }
	}
	lacksPermits := func(source tally.Source) change {
		return func(f *facts) { f.requests.WithoutPermits = map[tally.Source]time.Time{source: at(25)} }
	}
	assigned := func(asked int) change {
		return func(f *facts) {
			f.partitions[0] = partitionFacts{demand: tally.Demand{Assigned: at(1), Asked: at(asked), Offset: 2}, start: 5}
		}
	}
	stopped, polls := succeeded(fetch, 9), succeeded(fetch, 40)
	outOfRange := failed(fetch, tally.Code{Name: "OFFSET_OUT_OF_RANGE"}, 21, 40)
	accusations{
		"it has all messages":             {factsOf(onKafka, fetched(0, 7), polls), holdsFive},
		"it may await the rest":           {factsOf(onKafka, fetched(0, 6), polls), ""},
		"it has stopped":                  {factsOf(onKafka, stopped), "it has not asked for messages for 31s"},
		"a fault may have stopped it":     {factsOf(onKafka, stopped, disturbed), ""},
		"another member may be in charge": {factsOf(onKafka, stopped, hasRival), ""},
		"it was fenced during the fault": {
			factsOf(onKafka, stopped, failed(tally.Kind{Name: "Heartbeat"}, tally.Code{Final: true}, 15, 15)), "",
		},
		"it leaves the partition out": {factsOf(onKafka, polls, assigned(9)), "it does not fetch partition 0, which is assigned to it"},
		"it fetches in vain":          {factsOf(onKafka, polls, assigned(40)), ""},
		"its offset has expired": {
			factsOf(onKafka, polls, assigned(40), outOfRange),
			"it keeps fetching offset 2 of partition 0, whose first message now has offset 5",
		},
		"it looks for a new offset": {
			factsOf(onKafka, polls, assigned(40), outOfRange, succeeded(tally.Kind{Name: "ListOffsets"}, 30)), "",
		},
		"it has left": {
			factsOf(onPulsar, consumers("billing", 0)), `it has no consumer of "billing" left, and has sent no SUBSCRIBE for 35s`,
		},
		"another subscription has left": {factsOf(onPulsar, consumers("audit", 0)), ""},
		"it grants no permits": {
			factsOf(onPulsar, lacksPermits(billing)), "it has subscribed, and has not asked for a message of partition 0 since",
		},
		"another subscription grants none": {factsOf(onPulsar, lacksPermits(tally.Source{Group: "audit", Topic: "orders"})), ""},
		"RocketMQ has delivered it once":   {factsOf(onRocketMQ, polls, got(5, tally.Message{Deliveries: 1, Due: at(15)})), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofStall(placed(5, 6)) })
}

func TestMessageThatAnotherReaderMayHaveFetchedIsNotTheGroups(t *testing.T) {
	f := factsOf(onKafka, fetched(0, 3), fetched(4, 9), hasStranger)
	assert.Zero(t, f.ofStall(placed(5)))
	assert.Empty(t, f.stepsOf(placed(3)[0]))
}

func TestRepeatIsTheClientsIfItHasCausedIt(t *testing.T) {
	again, once := fetched(0, 9), got(5, tally.Message{Deliveries: 1})
	const handledTwice = "it has handled message #5 more often (2 times) than its group has received it (1)"
	accusations{
		"Kafka has delivered it once":      {factsOf(onKafka, fetched(0, 9)), handledTwice},
		"Pulsar has delivered it once":     {factsOf(onPulsar, once), handledTwice},
		"it may come from the retry topic": {factsOf(onPulsar, once, usesRetries), ""},
		"the links have seen no delivery":  {factsOf(onKafka), ""},
		"it is fetched again":              {factsOf(onKafka, fetched(0, 9), again, committed(9, 9)), "it has fetched message #5 again"},
		"its commit is not confirmed":      {factsOf(onKafka, fetched(0, 9), again, committed(3, 9)), ""},
		"commits fail after the fault":     {factsOf(onKafka, fetched(0, 9), again, failed(commit, tally.Code{}, 30, 30)), ""},
		"it had been acknowledged":         {factsOf(onPulsar, got(5, tally.Message{Deliveries: 2, IsRepeatedUnasked: true})), ""},
		"it had not been acknowledged then": {
			factsOf(onRocketMQ, got(5, tally.Message{Deliveries: 2})),
			"it has handled message #5 again, and no acknowledgement of its earlier delivery had succeeded",
		},
	}.run(t, func(f facts) verdict.Signs { return f.ofRepeat(placed(5)[0], 2) })
}

func TestSetbackIsTheClientsIfTheLinksHaveSeenItsCommit(t *testing.T) {
	assert.NotEmpty(t, ofSetback([]check.Setback{{Kind: history.CommitSent}}).ClientAct)
	assert.Zero(t, ofSetback([]check.Setback{{Kind: history.Committed}}))
}

func TestOrderIsTheClientsIfItHasReceivedTheMessagesInOrder(t *testing.T) {
	const swapped = "it has received message #5 in order, and has handled it before an earlier one"
	in := func(id int64, second int) change { return got(id, tally.Message{Deliveries: 1, Delivered: at(second)}) }
	shared := func(f *facts) { f.requests.Consumers = map[string]int{"billing": 2} }
	accusations{
		"one fetch has both":         {factsOf(onKafka, fetched(0, 9)), swapped},
		"the later one is fetched":   {factsOf(onKafka, fetched(5, 9), fetched(0, 5)), ""},
		"Pulsar has kept the order":  {factsOf(onPulsar, in(4, 1), in(5, 2)), swapped},
		"Pulsar has swapped them":    {factsOf(onPulsar, in(4, 2), in(5, 1)), ""},
		"the earlier one is unseen":  {factsOf(onPulsar, in(5, 2)), ""},
		"two consumers have got one": {factsOf(onPulsar, in(4, 1), in(5, 2), shared), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofOrder(placed(5)[0], placed(4)) })
}

func TestDebtIsTheClientsIfItDoesNotTryToCommit(t *testing.T) {
	const untried = "it has handled message #5, and has not tried to commit it since its delivery"
	commits, owed := succeeded(commit, 39), got(5, tally.Message{Deliveries: 1, IsOwed: true})
	waits := entry(tally.Entry{Kind: commit, Asked: at(30), Unanswered: at(30)})
	accusations{
		"it sends no commit": {
			factsOf(onKafka, succeeded(commit, 9)), "it keeps handling messages, and has sent no commit for 31s",
		},
		"it commits an old offset":     {factsOf(onKafka, commits, committed(5, 5)), untried},
		"it has tried":                 {factsOf(onKafka, commits, committed(5, 6)), ""},
		"it awaits a slow response":    {factsOf(onKafka, waits, committed(5, 5)), ""},
		"the links have seen none":     {factsOf(onKafka), ""},
		"it leaves a gap":              {factsOf(onPulsar, commits, owed, got(6, tally.Message{Acknowledged: at(30)})), untried},
		"a partial one may cover it":   {factsOf(onPulsar, commits, owed, got(6, tally.Message{})), ""},
		"its acknowledgement may fail": {factsOf(onPulsar, commits, owed, failed(commit, tally.Code{}, 30, 30)), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofDebt(placed(5)) })

	sending := entry(tally.Entry{Kind: commit, Asked: at(40), Succeeded: at(39), Unanswered: at(40)})
	hangs := entry(tally.Entry{Kind: commit, Asked: at(40), Succeeded: at(39), Unanswered: at(38)})
	first := entry(tally.Entry{Kind: commit, Asked: at(40), Succeeded: at(9), Unanswered: at(40)})
	inFlight := got(7, tally.Message{IsInDoubt: true})
	accusations{
		"another one is on its way":    {factsOf(onRocketMQ, sending, owed, inFlight), untried},
		"another one has just arrived": {factsOf(onRocketMQ, commits, owed, inFlight), untried},
		"another one hangs":            {factsOf(onRocketMQ, hangs, owed, inFlight), ""},
		"another group commits":        {factsOf(onKafka, sending, committed(5, 5)), untried},
		"its commit is on its way":     {factsOf(onKafka, sending, committed(5, 6)), ""},
		"none has succeeded since":     {factsOf(onKafka, first, committed(5, 5)), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofDebt(placed(5)) })

	batch := placed(5, 6, 7)
	batch[1].Offset = batch[0].Offset
	accusations{
		"any message of a batch may be forgotten": {
			factsOf(onPulsar, commits, owed), "it has sent no acknowledgement that completes the batch with message #5",
		},
	}.run(t, func(f facts) verdict.Signs { return f.ofDebt(batch) })
}

func TestProducerIsAccusedByItsOwnCounts(t *testing.T) {
	confirmed := func(n int64) change { return func(f *facts) { f.requests.Confirmed = n } }
	accusations{
		"fewer are confirmed": {
			factsOf(onKafka, confirmed(8)), "it has reported 10 messages as sent, and the broker has confirmed only 8",
		},
		"all are confirmed":      {factsOf(onKafka, confirmed(10)), ""},
		"it awaits no responses": {factsOf(onKafka), ""},
		"a batch counts as one":  {factsOf(onRocketMQ, confirmed(8), func(f *facts) { f.requests.MiscountsSends = true }), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofLostSends(10, 10, 2) })

	const withoutCounts = "it has reported more messages as sent than the broker has confirmed"
	queues := func(f *facts) { f.onlyQueues = true }
	accusations{
		"it is still sending":          {factsOf(onKafka, confirmed(19)), withoutCounts},
		"its queue is short":           {factsOf(onKafka, confirmed(19), queues), ""},
		"its queue has lost that many": {factsOf(onKafka, confirmed(15), queues), withoutCounts},
	}.run(t, func(f facts) verdict.Signs { return f.ofLostSends(20, 10, 5) })

	accusations{
		"it sends more": {
			factsOf(onKafka), "it was given 10 messages, and has sent 12, not counting retries with the same sequence number",
		},
		"it has to start over": {factsOf(onKafka, failed(send, tally.Code{Final: true}, 15, 15)), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofRepeatedSends(10, 12) })
	assert.Zero(t, factsOf(onKafka).ofRepeatedSends(10, 10))

	accusations{
		"it has stopped":              {factsOf(onKafka, succeeded(send, 9)), "it has sent no message for 31s"},
		"it still sends":              {factsOf(onKafka, succeeded(send, 38)), ""},
		"it may await a receipt":      {factsOf(onPulsar, entry(tally.Entry{Kind: send, Asked: at(9), Succeeded: at(8)})), ""},
		"one partition awaits one":    {factsOf(onPulsar, succeeded(send, 9), func(f *facts) { f.awaitsReceipt = true }), ""},
		"it was fenced":               {factsOf(onKafka, succeeded(send, 9), failed(send, tally.Code{Final: true}, 15, 15)), ""},
		"a fault may have stopped it": {factsOf(onKafka, succeeded(send, 9), disturbed), ""},
	}.run(t, func(f facts) verdict.Signs { return f.ofStoppedProducer(false) })
}
