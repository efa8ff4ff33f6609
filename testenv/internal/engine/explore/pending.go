package explore

import (
	"slices"
	"sync"
)

// pendingCalls has the calls of an episode that have not completed, the oldest first.
type pendingCalls struct {
	mu    sync.Mutex
	calls []*call
}

func (p *pendingCalls) add(c *call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls = append(p.calls, c)
}

// remove reports whether the call was pending.
func (p *pendingCalls) remove(c *call) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.calls, c)
	if i >= 0 {
		p.calls = slices.Delete(p.calls, i, i+1)
	}
	return i >= 0
}

// markOvertaken marks those of the calls that are still pending.
func (p *pendingCalls) markOvertaken(calls []*call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.calls {
		if slices.Contains(calls, c) {
			c.overtaken.Store(true)
		}
	}
}

// suspect returns the call that is most likely to hold up the others, or nil.
func (p *pendingCalls) suspect() *call {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.calls) == 0 {
		return nil
	}
	if i := slices.IndexFunc(p.calls, func(c *call) bool { return c.name == "Close" }); i >= 0 { // it would have ended the others
		return p.calls[i]
	}
	return p.calls[max(0, slices.IndexFunc(p.calls, func(c *call) bool { return c.callback }))]
}
