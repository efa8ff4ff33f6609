package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Details explain a verdict to a reader; no decision depends on them. A test reports them as JSON in
// the attribute "details". Reports of earlier versions have none. Times count from the test's start.
type Details struct {
	Series *Series `json:"series,omitempty"`
	Faults []Span  `json:"faults,omitempty"`
	// Settings are the client settings seen in its requests, such as "acks": "1".
	Settings map[string]string `json:"settings,omitempty"`
	// EndMS is when the last wait ended.
	EndMS int64 `json:"end_ms,omitempty"`
	// FaultsEnded counts the times that a fault ended and the client of a case had to recover. A control run locks the
	// client out at the last of them. If the case ends during a fault, no such control is possible, so the count is
	// reported as zero even if earlier faults have ended.
	FaultsEnded int `json:"faults_ended,omitempty"`
	// FaultsAtCrash names the faults injected before the test process crashed. Reports show it if Faults is empty.
	FaultsAtCrash string `json:"faults_at_crash,omitempty"`
}

// Span is the time from the injection of a fault until it was healed, or until it took effect if it
// needs no healing.
type Span struct {
	Name   string `json:"name"`
	FromMS int64  `json:"from_ms"`
	ToMS   int64  `json:"to_ms"`
}

// FaultNames lists the faults in order on one line. Consecutive repeats are named once, with a count. A long list is
// cut to its last entries.
func (d Details) FaultNames() string {
	const maxEntries = 8
	names := seq.Map(d.Faults, func(f Span) string { return f.Name })
	var entries []string
	var faultCounts []int // faultCounts[i] is the number of faults that entries[i] stands for.
	for len(names) > 0 {
		length, times := repetition(names)
		entry := strings.Join(names[:length], ", then ")
		switch {
		case length > 1:
			entry += fmt.Sprintf(" (%d times in turn)", times)
		case times > 1:
			entry += fmt.Sprintf(" (%d times)", times)
		}
		entries = append(entries, entry)
		faultCounts = append(faultCounts, length*times)
		names = names[length*times:]
	}
	if cut := len(entries) - maxEntries; cut > 1 {
		earlier := 0
		for _, n := range faultCounts[:cut] {
			earlier += n
		}
		entries = append([]string{fmt.Sprintf("%d earlier faults", earlier)}, entries[cut:]...)
	}
	return cmp.Or(strings.Join(entries, "; then "), d.FaultsAtCrash)
}

// FaultTimes says when the first fault began and the last one ended, as in "from 3.2s to 5.2s". isActive says that a
// fault has not ended. FaultTimes returns "" if there is no fault.
func (d Details) FaultTimes(isActive bool) string {
	if len(d.Faults) == 0 {
		return ""
	}
	last := slices.MaxFunc(d.Faults, func(a, b Span) int { return cmp.Compare(a.ToMS, b.ToMS) })
	from, to := Seconds(d.Faults[0].FromMS), Seconds(last.ToMS)
	switch {
	case isActive && len(d.Faults) > 1:
		return "the first began at " + from
	case isActive:
		return "since " + from
	case from == to:
		return "at " + from
	}
	return "from " + from + " to " + to
}

// repetition returns the length of the shortest sequence that repeats at the beginning of names, and how many times it
// occurs in a row. Both are 1 if none does.
func repetition(names []string) (length, times int) {
	const maxLength = 3
	for length := 1; length <= maxLength; length++ {
		times := 1
		for (times+1)*length <= len(names) && slices.Equal(names[:length], names[times*length:(times+1)*length]) {
			times++
		}
		if times > 1 {
			return length, times
		}
	}
	return 1, 1
}

// Details returns the message counts and the faults recorded until now.
func (t *Timeline) Details() Details {
	t.mu.Lock()
	defer t.mu.Unlock()
	var d Details
	if s := t.series; s.StepMS > 0 {
		s.Acknowledged = slices.Clone(s.Acknowledged)
		s.Consumed = slices.Clone(s.Consumed)
		d.Series = &s
	}
	for _, e := range t.record.Entries {
		if e.Wait != nil || e.Kind == "failed" || e.Kind == "warning" {
			d.EndMS = e.AtMS
		}
		if e.Kind == "fault" && e.endsWait() {
			beganMS := e.AtMS - *e.Wait.TookMS
			d.Faults = append(d.Faults, Span{Name: e.Wait.Name, FromMS: beganMS, ToMS: e.AtMS})
		}
		for i, f := range slices.Backward(d.Faults) {
			if e.Heals(f.Name) {
				d.Faults[i].ToMS = e.AtMS
				break
			}
		}
	}
	return d
}

// Heals reports whether the entry ends the named fault.
func (e Entry) Heals(fault string) bool {
	switch e.Kind {
	case "heal":
		return e.endsWait() && e.Wait.Name == fault
	case "cleanup":
		return strings.HasPrefix(e.Text, HealingStep(fault)+":")
	}
	return false
}

func (e Entry) endsWait() bool { return e.Wait != nil && e.Wait.TookMS != nil }

// HealingStep returns the name of the clean-up's step that heals a fault. Stored timelines have it, so it cannot change.
func HealingStep(fault string) string { return "heal " + fault }
