package explore

import (
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// forgotten is why a case names the checks of [waivedByForgetting] as skipped.
const forgotten = "in episodes whose fault has made the broker forget a sequence or a position"

// waivedByForgetting returns the checks that a correct client may fail after a hit of a fault with [Fault.Forgets].
func waivedByForgetting(kind schedule.Kind) []check.Check {
	if kind == schedule.Consumer {
		return []check.Check{check.ConsumerNoReplay}
	}
	return []check.Check{check.TopicNoDuplicates, check.TopicOrder}
}

func (r *run) waive(reason string, checks ...check.Check) {
	for _, c := range checks {
		r.history.Append(history.Event{Kind: history.Waived, Name: c.ID, Text: reason})
	}
}

// noteForgetting is called at each hit of a fault with [Fault.Forgets]. Any goroutine may call it.
func (r *run) noteForgetting() {
	if !r.hasForgotten.Swap(true) {
		r.waive("a fault has made the broker forget a sequence or a position", waivedByForgetting(r.plan.Kind)...)
		r.forgetful.Store(r.plan.Kind, true)
	}
}

// nameWaivers names in the case's result the checks that a fault has waived in any episode. A check that is waived
// only because the client does not promise it needs no line.
func (r reporter) nameWaivers(s *session) {
	for _, kind := range schedule.Kinds {
		if _, isWaived := s.forgetful.Load(kind); !isWaived {
			continue
		}
		for _, c := range waivedByForgetting(kind) {
			hooks.Of(r.Env).Judge.LeftOut(c.ID, forgotten)
		}
	}
}
