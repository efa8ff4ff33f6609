package commits

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
)

var epoch = time.Unix(0, 0)

// observe builds an observation of one partition from a script. The steps are 10 ms apart:
//
//   - "h3" handles offset 3, and "n3" handles a new message that has replaced those from offset 3 on.
//   - "c4" reads committed offset 4, and "b4" is the client's commit of offset 4 below an earlier one.
//   - "o4" is a commit of offset 4 that a later one overtakes, and "x4" one below an earlier one that names no member.
//   - "s9>4" is a member's successful commit of offset 4 after one of offset 9, and "y9>4" one that names no member.
//   - "p4" tells the consumer that its position is 4, from which it fetches again all that it has handled.
//   - "a3" says that the broker has delivered offset 3 again after its acknowledgement.
//   - "wait" takes five seconds, "unconfirmed" means that the latest commit has no successful response, "unread" that a
//     handler could not read the position, and "tls" that the links cannot read the client.
//   - "read" is a read of the harness, for which the handler waits five seconds.
//   - "fault", "reset", "truncation", "kill" and "delay" are faults that end immediately.
func observe(script string) Observation {
	o := Observation{Began: epoch, Partitions: make([][]Message, 1), Moves: make([]tally.Moves, 1), CommitsOffsets: true}
	moves := &o.Moves[0]
	now := epoch
	for step := range strings.FieldsSeq(script) {
		now = now.Add(10 * time.Millisecond)
		step, lower, _ := strings.Cut(step, ">")
		kind := strings.TrimRight(step, "-0123456789")
		n, _ := strconv.Atoi(step[len(kind):])
		switch kind {
		case "h", "n":
			if kind == "n" || n == len(o.Partitions[0]) {
				o.Partitions[0] = append(o.Partitions[0][:n], Message{Number: n, Offset: int64(n), Sent: now})
			}
			o.Partitions[0][n].Handled = append(o.Partitions[0][n].Handled, now)
		case "c":
			o.Readings = append(o.Readings, Reading{After: now.Add(-15 * time.Millisecond), At: now, Offsets: []int64{int64(n)}})
		case "b":
			moves.Rewinds = append(moves.Rewinds, tally.Move{Offset: int64(n), At: now})
		case "x":
			moves.Anonymous = append(moves.Anonymous, tally.Move{Offset: int64(n), At: now})
		case "o":
			moves.Overtaken = append(moves.Overtaken, tally.Move{Offset: int64(n), At: now})
		case "s", "y":
			to, _ := strconv.ParseInt(lower, 10, 64)
			seen := tally.Setback{From: int64(n), To: to, After: now.Add(-time.Millisecond), At: now, IsOfMember: kind == "s"}
			if i := slices.IndexFunc(o.Readings, func(r Reading) bool { return r.Offsets[0] == seen.From }); i >= 0 {
				seen.After = o.Readings[i].After
			}
			moves.Setbacks = append(moves.Setbacks, seen)
		case "p":
			moves.Resumptions = append(moves.Resumptions, tally.Resumption{From: int64(n), To: int64(len(o.Partitions[0])), At: now})
		case "a":
			o.Partitions[0][n].IsRedelivered = true
		case "unconfirmed":
			o.Unconfirmed = append(o.Unconfirmed, now)
		case "unread":
			o.Unread = append(o.Unread, now)
		case "tls":
			o.IsUnreadable = true
		case "read":
			o.Reads = append(o.Reads, Read{Began: now, Ended: now.Add(5 * time.Second)})
			now = now.Add(5 * time.Second)
		case "wait":
			now = now.Add(5 * time.Second)
		default:
			o.Faults = append(o.Faults, Fault{
				Began: now, Ended: now, MayReset: kind == "reset" || kind == "truncation", MayTruncate: kind == "truncation",
				MayForget: kind == "kill", MayDelay: kind == "delay",
			})
		}
	}
	return o
}

func hasReplay(o Observation) bool {
	return slices.ContainsFunc(o.Repeats(), func(r Repeat) bool { return r.Excuse == None })
}

func TestMessageBelowAConfirmedCommitMustNotArriveAgain(t *testing.T) {
	for name, tt := range map[string]struct {
		script                 string
		sequential, concurrent bool
	}{
		"committed before the fault":      {"h0 h1 c2 fault h1", true, true},
		"committed between two faults":    {"fault h0 h1 c2 fault h0", true, true},
		"committed after the fault":       {"h0 fault h1 h2 c3 h0 h1 h2 h3", true, false},
		"the latest one, much later":      {"fault h0 c1 wait h0", true, false},
		"the latest one, again and again": {"fault h0 c1 h0 h1 c2 h1", true, false},
		"a copy from the earlier fault":   {"h0 h1 fault c2 fault h0", true, false},
		"not committed":                   {"h0 c1 h1 h2 fault h1 h2 c3", false, false},
		"never commits":                   {"h0 c-1 fault h0", false, false},
		"commits before it handles":       {"h0 h1 fault c2 h0 h1 c4 h2 h3", false, false},
		"a timer commits this message":    {"h0 h1 fault c1 h0 h1", false, false},
		"a timer commits the repeats":     {"h0 h1 h2 h3 fault h0 c4 h1 h2 h3", false, false},
		"the commit was undone":           {"h0 h1 c2 reset c0 h0 h1", false, false},
		"the commit's response was lost":  {"fault h0 h1 c2 unconfirmed h0 h1", false, false},
		"an earlier response was lost":    {"fault h0 unconfirmed h0 h1 c2 h0 h1", true, false},
		"confirmed before a lost one":     {"h0 h1 c2 fault h2 c3 unconfirmed h0", true, true},
		"a timer during a slow read":      {"h0 h1 fault c1 read h0 h1", false, false},
		"a replay and a slow read":        {"fault h0 c1 wait read h0", true, false},
		"a slow read before the commit":   {"fault h0 read c1 wait h0", true, false},
		"a slow read after the replay":    {"fault h0 c1 wait h0 read h1", true, false},
		"replays and slow reads":          {"fault h0 c1 read h0 h1 c2 read h1", true, false},
		"before any fault":                {"h0 h1 c2 h0 fault", false, false},
	} {
		o := observe(tt.script)
		assert.Equal(t, tt.concurrent, hasReplay(o), "%s, concurrent", name)
		o.Sequential = true
		assert.Equal(t, tt.sequential, hasReplay(o), "%s, sequential", name)
	}
}

func TestRepeatIsExcusedOnlyByEvidenceAboutItsMessage(t *testing.T) {
	const committed = "h0 h1 h2 h3 c4 "
	for name, tt := range map[string]struct {
		script string
		want   map[int]Excuse
	}{
		"a reset":                         {"reset c2 h2 h3", map[int]Excuse{2: Undone, 3: Undone}},
		"a commit without a member":       {"reset x2 c2 h2 h3", map[int]Excuse{2: Anonymous, 3: Anonymous}},
		"a deleted group":                 {"reset c-1 h0", map[int]Excuse{0: Undone}},
		"a reset that only the links saw": {"reset p2 h2 h3", map[int]Excuse{2: Undone, 3: Undone}},
		"a replay under a fault":          {"reset h0 b1 c1", map[int]Excuse{0: None}},
		"a replay beyond the reset":       {"reset c3 h0", map[int]Excuse{0: None}},
		"a second replay after a reset":   {"reset c2 h2 h3 c4 h2", map[int]Excuse{2: None, 3: Undone}},
		"a kill that undoes commits":      {"kill c2 h2", map[int]Excuse{2: Undone}},
		"a kill that undoes nothing":      {"kill h2", map[int]Excuse{2: None}},
		"a kill and a redelivery":         {"kill a2 h2 h3", map[int]Excuse{2: Forgotten, 3: None}},
		"a redelivery without a kill":     {"reset a2 h2", map[int]Excuse{2: None}},
		"an unknown position":             {"kill unread h2", map[int]Excuse{2: Unseen}},
		"an unknown position and a cut":   {"fault unread h2", map[int]Excuse{2: None}},
		"a truncation":                    {"truncation n3 h0", map[int]Excuse{0: Truncated}},
		"no truncation":                   {"truncation h4 h0", map[int]Excuse{0: None}},
		"the position is fetched first":   {"fault h4 h5 p4 c6 h4 h5", map[int]Excuse{4: Resumed, 5: Resumed}},
		"two positions are fetched first": {"fault h4 h5 p4 p4 c6 h4 h4", map[int]Excuse{4: Resumed}},
		"one position and two repeats":    {"fault h4 h5 p4 c6 h4 h4", map[int]Excuse{4: None}},
		"a replay below that position":    {"fault h4 h5 p5 c6 h4", map[int]Excuse{4: None}},
		"a replay of later messages":      {"fault h4 p4 h5 h6 c7 h5", map[int]Excuse{5: None}},
		"the broker has lost the commit":  {"fault p2 h2", map[int]Excuse{2: None}},
		"the links cannot tell":           {"tls fault h4 h5 c6 h4", map[int]Excuse{4: InFlight}},
		"a replay under TLS":              {"tls fault h0", map[int]Excuse{0: None}},
	} {
		o := observe(committed + tt.script)
		o.Sequential = true
		got := map[int]Excuse{}
		for _, r := range o.Repeats() {
			got[r.Number] = r.Excuse
		}
		assert.Equal(t, tt.want, got, name)
	}
}

func TestSetbackIsTheClientsUnlessAFaultExplainsIt(t *testing.T) {
	for script, want := range map[string][]Setback{
		"c-1 c0 c5 fault c6":           nil,
		"c5 fault c-1 c5":              nil,
		"c-1 reset c-1":                nil,
		"c5 fault c0":                  {{From: 5}},
		"c5 fault c-1 c3":              {{From: 5, To: 3}},
		"c5 c3 reset":                  {{From: 5, To: 3}},
		"c5 reset wait c3":             {{From: 5, To: 3}},
		"c5 reset c3":                  {{From: 5, To: 3, Excuse: Undone}},
		"c5 reset x3 c3":               {{From: 5, To: 3, Excuse: Anonymous}},
		"tls c5 reset c3":              {{From: 5, To: 3, Excuse: Anonymous}},
		"x1 wait c5 reset c3":          {{From: 5, To: 3, Excuse: Undone}},
		"c5 fault x3 c3":               {{From: 5, To: 3}},
		"c5 reset b1 c3":               {{From: 5, To: 3}},
		"b1 wait c5 reset c3":          {{From: 5, To: 3, Excuse: Undone}},
		"c5 reset c3 b1 c1":            {{From: 5, To: 3, Excuse: Undone}, {From: 3, To: 1}},
		"c5 reset c-1 wait c1":         {{From: 5, To: -1, Excuse: Undone}},
		"c5 truncation wait c3":        {{From: 5, To: 3, Excuse: Undone}},
		"c5 truncation wait b3 c3":     {{From: 5, To: 3}},
		"h0 c5 truncation n1 b2 c2":    {{From: 5, To: 2, Excuse: Truncated}},
		"c5 kill wait c3":              {{From: 5, To: 3, Excuse: Undone}},
		"c5 kill b0 c3":                {{From: 5, To: 3}},
		"c5 delay o6 c9 c6":            {{From: 9, To: 6, Excuse: Overwritten}},
		"c5 delay o7 c9 c6":            {{From: 9, To: 6}},
		"c5 fault c9 b6 c6":            {{From: 9, To: 6, IsSmall: true}},
		"c5 fault c9 b4 c4":            {{From: 9, To: 4}},
		"c5 fault c9 c6":               {{From: 9, To: 6}},
		"tls c5 fault c9 c6":           {{From: 9, To: 6, IsSmall: true}},
		"c5 c9 b6 c6 fault":            {{From: 9, To: 6}},
		"c5 fault c9 fault b6 c6":      {{From: 9, To: 6}},
		"h0 h1 h2 c1 p1 c3 b2 c2 wait": {{From: 3, To: 2, IsSmall: true}},
	} {
		got := observe(script).Setbacks()
		for i := range got {
			got[i].After, got[i].At = time.Time{}, time.Time{}
		}
		assert.Equal(t, want, got, script)
	}
}

func TestCommitThatTheLinksSawGoBackIsASetback(t *testing.T) {
	small := func(from, to int64) Setback { return Setback{From: from, To: to, IsSmall: true} }
	const thrice = "c5 fault s7>6 s8>6 s9>6 "
	for name, tt := range map[string]struct {
		script string
		want   []Setback
	}{
		"between two readings":          {"c5 fault s9>6 c10", []Setback{small(9, 6)}},
		"below the fault's position":    {"c5 fault s9>4 c10", []Setback{{From: 9, To: 4}}},
		"before the fault":              {"c5 s9>6 c10 fault", []Setback{{From: 9, To: 6}}},
		"a reading shows it too":        {"c5 fault c9 s9>6 c6", []Setback{small(9, 6)}},
		"a reading shows a part":        {"c5 fault c8 s9>4 c6", []Setback{{From: 9, To: 4}}},
		"a reading shows another":       {"c5 fault s7>6 c9 wait c8", []Setback{small(7, 6), {From: 9, To: 8}}},
		"a rejected commit":             {"c5 fault b4 c9", nil},
		"a delayed commit":              {"c5 delay o6 c9 c6", []Setback{{From: 9, To: 6, Excuse: Overwritten}}},
		"a member during a delay":       {"c5 delay o4 s9>4 c10", []Setback{{From: 9, To: 4}}},
		"a member during a reset":       {"c5 reset s9>3 c10", []Setback{{From: 9, To: 3}}},
		"an operator during a reset":    {"c5 reset y9>3 c10", []Setback{{From: 9, To: 3, Excuse: Anonymous}}},
		"no member and no reset":        {"c5 fault y9>6 c10", []Setback{{From: 9, To: 6}}},
		"after the position was gone":   {"c5 reset c-1 s5>1 c1", []Setback{{From: 5, To: -1, Excuse: Undone}}},
		"after a truncation":            {"h0 c5 truncation n1 s5>2 c6", []Setback{{From: 5, To: 2, Excuse: Truncated}}},
		"a batch from the former owner": {"h0 h1 h2 c1 p1 s7>3 c8 fault", []Setback{small(7, 3)}},
		"that batch after a fault":      {"h0 h1 h2 c1 p1 c7 fault s7>3", []Setback{{From: 7, To: 3}}},
		"a later message than those":    {"h0 h1 h2 c1 p1 s7>4 c8 fault", []Setback{{From: 7, To: 4}}},
		"a former owner catches up": {
			"c5 fault s9>6 s10>7 s11>8 s12>9", []Setback{small(9, 6), small(10, 7), small(11, 8), small(12, 9)},
		},
		"one offset again and again": {thrice + "s10>6", []Setback{small(7, 6), small(8, 6), small(9, 6), {From: 10, To: 6}}},
		"one offset, delivered again": {
			"h0 h1 h2 h3 h4 h5 " + thrice + "p5 s10>6", []Setback{small(7, 6), small(8, 6), small(9, 6), small(10, 6)},
		},
		"one offset under TLS": {
			"tls c5 fault c7 c6 c8 c6 c9 c6 c10 c6", []Setback{small(7, 6), small(8, 6), small(9, 6), {From: 10, To: 6}},
		},
	} {
		got := observe(tt.script).Setbacks()
		for i := range got {
			got[i].After, got[i].At = time.Time{}, time.Time{}
		}
		assert.Equal(t, tt.want, got, name)
	}
}

func TestGroupWithoutAPatternOfCommitsProvesNothingUntilItCommits(t *testing.T) {
	for script, want := range map[string]bool{
		"c-1 h0 fault h1":    true,
		"c-1 h0 fault h1 c1": true,
		"c-1 h0 fault h1 c2": false,
		"h0 c1 fault h1":     false,
	} {
		o := observe(script)
		assert.Equal(t, want, o.IsUnproven(o.Faults[0].Ended), script)
	}
}

func TestGroupThatCommittedBeforeTheFaultCommitsAfterIt(t *testing.T) {
	// A tick is a second. The consumer handles one message in each tick for which handles reports true.
	const fault, budget = 50, 10 * time.Second
	always := func(int) bool { return true }
	for name, tt := range map[string]struct {
		handles func(tick int) bool
		commits func(tick, handled int) bool
		overdue bool
	}{
		"stops":                     {always, func(tick, _ int) bool { return tick < fault }, true},
		"stops its batches":         {always, func(tick, n int) bool { return tick < fault && n%20 == 0 }, true},
		"stops after one interval":  {always, func(tick, _ int) bool { return tick == 40 }, true},
		"resumes after the budget":  {always, func(tick, _ int) bool { return tick < fault || tick > fault+20 }, true},
		"resumes within the budget": {always, func(tick, _ int) bool { return tick < fault || tick > fault+8 }, false},
		"never commits":             {always, func(int, int) bool { return false }, false},
		"long interval":             {always, func(tick, _ int) bool { return tick%45 == 0 }, false},
		"first message, then rare":  {always, func(_, n int) bool { return n%250 == 1 }, false},
		"interval, and more work": {
			func(tick int) bool { return tick > fault || tick%10 == 0 }, func(tick, _ int) bool { return tick%45 == 0 }, false,
		},
		"batches, and less work": {
			func(tick int) bool { return tick < fault || tick%10 == 0 }, func(_, n int) bool { return n%12 == 0 }, false,
		},
		"closed by the case": {func(tick int) bool { return tick < fault+9 }, func(tick, _ int) bool { return tick < fault }, false},
	} {
		since := epoch.Add(fault * time.Second)
		o := Observation{Began: epoch, Partitions: make([][]Message, 1), Faults: []Fault{{Began: since, Ended: since}}}
		overdue := false
		for tick := 1; tick < 300; tick++ {
			now := epoch.Add(time.Duration(tick) * time.Second)
			if tt.handles(tick) {
				o.Partitions[0] = append(o.Partitions[0], Message{Offset: int64(len(o.Partitions[0])), Handled: []time.Time{now}})
			}
			if n := len(o.Partitions[0]); tt.commits(tick, n) {
				o.Readings = append(o.Readings, Reading{At: now, Offsets: []int64{int64(n)}})
			}
			overdue = overdue || slices.ContainsFunc(o.Debts(since), func(d Debt) bool { return d.IsOverdue(since.Add(budget)) })
		}
		assert.Equal(t, tt.overdue, overdue, name)
	}
}

func TestRhythmOnTheLinksAllowsForWhatTheyCannotKnow(t *testing.T) {
	counts := func(bySecond ...int64) (s tally.Series) {
		for i, n := range bySecond {
			s = append(s, tally.Mark{At: epoch.Add(time.Duration(i+1) * time.Second), Count: n})
		}
		return s
	}
	for name, tt := range map[string]struct {
		tally.Stream
		interval time.Duration
		batch    int64
	}{
		"offsets after a backlog":  {tally.Stream{Acknowledged: counts(500, 510, 520, 530)}, time.Second, 10},
		"a batch in many requests": {tally.Stream{Delivered: counts(103), Acknowledged: counts(100, 101, 102, 103)}, time.Second, 100},
		"a single commit":          {tally.Stream{Acknowledged: counts(7)}, LongestInterval / 2, 7},
	} {
		r := RhythmOf(tt.Stream, epoch, []Fault{{Began: epoch.Add(5 * time.Second)}})
		assert.Equal(t, []any{tt.interval, tt.batch}, []any{r.Interval, r.Batch}, name)
	}
}

func TestWhatAFaultHasProvokedIsNoRhythm(t *testing.T) {
	second := func(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }
	for name, tt := range map[string]struct {
		commits []int
		ended   time.Time
		want    int
	}{
		"before the first fault":         {[]int{5, 11, 22}, second(20), 1},
		"during it":                      {[]int{11, 12, 13}, second(20), 0},
		"at its beginning and its end":   {[]int{11, 21, 22}, second(20), 0},
		"before the client is recovered": {[]int{22, 24, 26}, time.Time{}, 0},
		"steadily between the faults":    {[]int{11, 22, 24, 26}, second(20), 3},
	} {
		o := Observation{Began: epoch, Faults: []Fault{{Began: second(10), Ended: tt.ended}, {Began: second(30)}}}
		for _, n := range tt.commits {
			o.Readings = append(o.Readings, Reading{At: second(n), Offsets: []int64{int64(n)}})
		}
		assert.Equal(t, tt.want, o.Rhythm(func(r Reading) int64 { return r.Offsets[0] }).Commits, name)
	}
}

func TestDebtDoesNotCallRedeliveriesNew(t *testing.T) {
	assert.Contains(t, Debt{Of: "the group", Messages: 380, Redeliveries: 69}.String(), "311 new and 69 redelivered messages of the group")
}

func TestDebtSaysWhetherCommitsHaveStoppedOrLag(t *testing.T) {
	const before = "h0 h1 h2 h3 c1 h4 h5 c2 fault h6 wait "
	const uncovered = "2 new messages of partition 0 in 5s, and what it has committed covers none of them; "
	for script, want := range map[string]string{
		"h7": "before the fault, it committed at least every 1s",
		"c3 c5 h7": "at least 2 commits succeeded in that time, and covered only 3 older messages; " +
			"when the fault began, it was behind by 4 handled messages",
	} {
		o := observe(before + script)
		assert.Equal(t, "the consumer has got "+uncovered+want, o.Debts(o.Faults[0].Ended)[0].String(), script)
	}
}
