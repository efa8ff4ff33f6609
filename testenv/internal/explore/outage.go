package explore

import (
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// beginOutage cuts a client off from its broker, and returns after the time of the step. The outage is the one fault
// that outlasts its client, since a reconnect would free a Close that waits for it. A client without the promise
// ClosesInOutage may wait for its calls or its broker, so its outage ends here.
func (r *run) beginOutage(step schedule.Step, p episode.Promises) {
	path := r.path(step.Who)
	if path == nil {
		return
	}
	for _, l := range path.allLinks() {
		if l.Cut(); !p.ClosesInOutage {
			defer l.Restore()
		}
	}
	r.history.Append(history.Event{Kind: history.Injected, Actor: step.Who, Name: step.Action})
	r.markHit()
	sleep(r.ctx, step.For)
}

// retirePath gives the next consumer of a member new links. The old ones stay as they are until the episode ends.
func (r *run) retirePath(who int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := r.paths[who]; p != nil && r.ctx.Err() == nil {
		delete(r.paths, who)
		r.retired = append(r.retired, p)
	}
}
