package judge

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// omissions holds what the checks of a test have left out. A probe may add to it.
type omissions struct {
	mu  sync.Mutex
	all evidence.Omissions
	// skips are the checks that could not run, until the end of their row or of the case judges them.
	skips evidence.Omissions
	// optional are the IDs of the checks that the case may skip.
	optional []string
	// noted has the lines that the timeline already has.
	noted sync.Map
}

func (o *omissions) add(next evidence.Omission) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.all = o.all.With(next)
}

func (o *omissions) addSkip(next evidence.Omission) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.skips = append(o.skips, next)
}

func (o *omissions) pendingSkips() evidence.Omissions {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.skips)
}

// takeSkips removes and returns the pending skips from an index on.
func (o *omissions) takeSkips(first int) evidence.Omissions {
	o.mu.Lock()
	defer o.mu.Unlock()
	taken := slices.Clone(o.skips[first:])
	o.skips = o.skips[:first]
	return taken
}

func (o *omissions) maySkip(id string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Contains(o.optional, id)
}

// MaySkip lets the case pass although the checks with these IDs cannot run.
func (j *Judge) MaySkip(ids ...string) {
	j.omissions.mu.Lock()
	defer j.omissions.mu.Unlock()
	j.omissions.optional = append(j.omissions.optional, ids...)
}

// Omissions returns the skipped checks and the excused messages so far. Any goroutine may call it.
func (j *Judge) Omissions() evidence.Omissions {
	j.omissions.mu.Lock()
	defer j.omissions.mu.Unlock()
	return j.omissions.all
}

// NotChecked records that a check cannot run. why has the cause and the remedy. A case that would pass then ends with the
// verdict environment, unless it has declared that it may skip the check. Any goroutine may call NotChecked.
func (j *Judge) NotChecked(id, why string) {
	j.t.Helper()
	j.omissions.addSkip(evidence.Omission{Check: id, Reason: why})
	j.LeftOut(id, why)
}

// LeftOut records a check that the case may pass without, because the user has declared that, or because it does not
// apply to this client, fault or platform. The result names the check. Any goroutine may call LeftOut.
func (j *Judge) LeftOut(id, why string) {
	j.t.Helper()
	j.omissions.add(evidence.Omission{Check: id, Reason: why})
	j.NotApplicable(id, why)
}

// NotPromised is like [Judge.LeftOut] for a check that the broker does not promise in this setup.
func (j *Judge) NotPromised(id, why string) {
	j.t.Helper()
	j.omissions.add(evidence.Omission{Check: id, Reason: why, OfBroker: true})
	j.NotApplicable(id, why)
}

// NotApplicable notes in the timeline that a check cannot apply, or that another one replaces it. The result does not name it.
func (j *Judge) NotApplicable(id, why string) {
	j.t.Helper()
	text := id + " is not checked: " + why
	if _, isNoted := j.omissions.noted.LoadOrStore(text, true); !isNoted {
		j.record.Note("%s", text)
	}
}

// Excused records that a check does not require a number of further messages, and why. The result counts them, so pass
// each message only once. Any goroutine may call Excused.
func (j *Judge) Excused(id string, messages int, why string) {
	j.t.Helper()
	if messages <= 0 {
		return
	}
	j.omissions.add(evidence.Omission{Check: id, Messages: messages, Reason: why})
	j.record.Note("%s excuses %s: %s", id, evidence.Plural(messages, "message"), why)
}

// rejectSkips returns an error if a check was skipped that the case may not skip.
func (j *Judge) rejectSkips(skips evidence.Omissions) (end error) {
	var undeclared evidence.Omissions
	for _, o := range skips {
		if !j.omissions.maySkip(o.Check) {
			undeclared = undeclared.With(o)
		}
	}
	if len(undeclared) == 0 {
		return nil
	}
	reason := fmt.Sprintf("not every check could run: %v", undeclared)
	if !j.c.OfSuite {
		ids := seq.Map(undeclared, func(o evidence.Omission) string { return strconv.Quote(o.Check) })
		slices.Sort(ids)
		reason += fmt.Sprintf("; to accept a pass all the same, call env.MaySkip(%s)", strings.Join(slices.Compact(ids), ", "))
	}
	return evidence.Environmentf(evidence.CheckSkipped, "%s", reason)
}

// reportOmissions reports what the checks have left out, for faultgate and for a reader of the test's log.
func (j *Judge) reportOmissions() {
	j.t.Helper()
	all := j.Omissions()
	if len(all) == 0 {
		return
	}
	j.record.AttrJSON(evidence.OmissionsAttr, all)
	j.record.Say("unchecked", "%v", all)
}
