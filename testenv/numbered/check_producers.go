package numbered

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// maxLoopPause is the longest time since its latest send for which a service counts as being at work beside others.
const maxLoopPause = 5 * time.Second

// producers follows the sends of each service, because those of one would hide that another has stopped. It is safe for
// concurrent use.
//
// A standby may take over the work of a service, which then sends nothing. The rule is therefore about a number: as many
// services must send after a fault as have sent side by side before it.
type producers struct {
	mu    sync.Mutex
	loops map[*service.Runner]*loop
	// latest is the service of the latest send. It is nil for a sender that is no service.
	latest *service.Runner
	// due is how many services have to send after the latest fault. It is zero once a check has seen that.
	due int
}

// loop is what one service has sent.
type loop struct {
	// sends counts its messages, and calls its calls of Send in progress.
	sends, calls int
	// turns counts its sends since the latest fault that have followed those of another sender. A takeover is one turn.
	turns int
	// activeAt and longestPause are those of [sends].
	activeAt     time.Time
	longestPause time.Duration
	// failedAt is when a send has last failed, and workedAt is that of [sends].
	failedAt, workedAt order.Place
}

func (l *loop) isAtWork() bool {
	isActive := l.calls > 0 || poll.Since(l.activeAt) <= min(2*l.longestPause, maxLoopPause)
	return isActive && l.sends >= loopSends && l.turns > 1
}

// begin records a send of a service, which may be nil. blocks says that the call lasts until the send has its result.
func (p *producers) begin(r *service.Runner, blocks bool) (finish func(error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isTurn := p.latest != r
	p.latest = r
	if r == nil {
		return func(error) {}
	}
	l := p.loopOf(r)
	l.sends++
	if isTurn {
		l.turns++
	}
	if blocks {
		l.calls++
	}
	l.longestPause = max(l.longestPause, poll.Since(l.activeAt))
	l.activeAt = time.Now()
	began := order.Next()
	return func(err error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if blocks {
			l.calls--
			l.activeAt = time.Now()
		}
		if err != nil {
			l.failedAt = order.Next()
		} else if began > l.failedAt {
			l.workedAt = max(l.workedAt, began)
		}
	}
}

func (p *producers) loopOf(r *service.Runner) *loop {
	if p.loops == nil {
		p.loops = map[*service.Runner]*loop{}
	}
	if p.loops[r] == nil {
		p.loops[r] = &loop{activeAt: time.Now()}
	}
	return p.loops[r]
}

// has reports whether a service has sent a message.
func (p *producers) has(r *service.Runner) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.loops[r] != nil
}

func (p *producers) count(meets func(*loop) bool) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return seq.Count(slices.Collect(maps.Values(p.loops)), meets)
}

// mayBecomeLoop is [sends.mayBecomeLoop] for each service.
func (p *producers) mayBecomeLoop() bool {
	return p.count(func(l *loop) bool { return l.sends < loopSends && poll.Since(l.activeAt) < settleFor }) > 0
}

// noteFault records how many services are at work when a fault begins.
func (p *producers) noteFault() {
	p.mu.Lock()
	defer p.mu.Unlock()
	atWork := 0
	for _, l := range p.loops {
		if l.isAtWork() {
			atWork++
		}
		l.turns = 0
	}
	p.due = max(p.due, atWork)
}

// takeDue returns how many services have to send, and leaves it to the caller to check that.
func (p *producers) takeDue() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	n, p.due = p.due, 0
	return n
}

func (p *producers) isDue() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.due > 0
}

// requireEachProducer checks that as many services send after a fault as before it. since is when the fault ended. An
// instance whose own fault is active is checked after the healing.
func (t *Topic) requireEachProducer(since order.Place) {
	t.report.T.Helper()
	if t.isInstanceAway() {
		return
	}
	p := &t.producers
	due := p.takeDue()
	haveResumed := func(context.Context) error {
		resumed := p.count(func(l *loop) bool { return l.workedAt > since })
		if resumed >= min(due, len(t.owners.Services.Running())) {
			return nil
		}
		err := fmt.Errorf("%s sent steadily until the fault, and new messages of only %d were acknowledged since",
			evidence.Plural(due, "service"), resumed)
		return &evidence.HintedError{Err: err, Hint: finiteAdvice}
	}
	if haveResumed(t.env.Context()) == nil {
		return
	}
	limit := check.ProducerLimit
	if t.owners.Faults.Any(func(i *lifecycle.Injection) bool { return i.RestartsClient }) {
		limit = check.ConsumerLimit // A service that forwards messages may have to wait for its predecessor's session to expire.
	}
	c := check.ProducerResumes.Saying("a new message of each service's producer is acknowledged")
	t.report.Within(c, limit, nil, func(ctx context.Context) error {
		return judge.WithSigns(omission("one of its producers has stopped, while another sender works"), haveResumed(ctx))
	})
}
