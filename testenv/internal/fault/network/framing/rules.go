package framing

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
)

// Rules holds the frame rules of one broker. Its links share them, so frames are counted across the whole broker.
type Rules struct {
	protocol Protocol
	lock     sync.Mutex
	active   atomic.Pointer[[]*Rule] // replaced, never changed
	gates    atomic.Pointer[[]*Gate] // replaced, never changed
	seen     [2][Types]atomic.Int64  // by link.Direction
}

// New returns an empty set of rules, which only counts the frames of a protocol.
func New(p Protocol) *Rules {
	r := &Rules{protocol: p}
	r.active.Store(&[]*Rule{})
	return r
}

// Match selects the frames that a rule applies to.
type Match struct {
	Type      int
	Direction link.Direction
	// Nth selects the n-th matching frame since the rule was added, counted from 1 over all connections; zero means every
	// frame.
	Nth int64
	// First selects only the first n frames, if Nth is zero.
	First int64
	// Where selects only the frames that meet a condition, which requires buffering them. Nil selects all.
	Where Condition
	// Link selects only the frames of one link, whose inspector is [Rules.At]. Nil selects all.
	Link *link.Link
}

// Condition receives a whole frame, which it must not modify, and its parsed header.
type Condition func(whole []byte, f Frame) bool

// inspects reports whether a rule's [Match.Where] needs the whole frame.
func (r *Rules) inspects(f Frame, d link.Direction) bool {
	return slices.ContainsFunc(*r.active.Load(), func(rule *Rule) bool {
		return rule.match.Where != nil && rule.match.Type == f.Type && rule.match.Direction == d
	})
}

// admits reports whether a frame satisfies Link and Where. whole is nil if the frame began before the rule was added.
func (m Match) admits(whole []byte, f Frame) bool {
	if m.Link != nil && m.Link != f.link {
		return false
	}
	return m.Where == nil || whole != nil && m.Where(whole, f)
}

// last returns the number of the last selected frame, or zero if there is no limit.
func (m Match) last() int64 { return cmp.Or(m.Nth, m.First) }

// Action is what a rule does to a frame.
type Action struct {
	kind   kind
	delay  time.Duration
	editor Editor
	notify func()
}

// Notifying returns an action that also calls notify each time it acts. notify must not block.
func (a Action) Notifying(notify func()) Action {
	a.notify = notify
	return a
}

// Waits reports whether the action keeps a frame, and those behind it, from passing for a time.
func (a Action) Waits() bool { return a.kind == hold || a.kind == delay }

type kind int

const (
	pass kind = iota
	hold
	delay
	drop
	lose
)

// Hold holds a frame back until the rule is removed; later frames of the same direction and
// connection wait behind it.
func Hold() Action { return Action{kind: hold} }

// Delay forwards a frame d after its arrival; later frames of the same direction and connection wait behind it.
func Delay(d time.Duration) Action { return Action{kind: delay, delay: d} }

// Drop drops a frame; later frames pass.
func Drop() Action { return Action{kind: drop} }

// Lose drops a frame and resets its connection, once all earlier frames have passed.
func Lose() Action { return Action{kind: lose} }

// Rule is a rule that [Rules.Add] has installed.
type Rule struct {
	rules   *Rules
	match   Match
	action  Action
	removed chan struct{}
	once    sync.Once
	matched atomic.Int64
	acted   atomic.Int64
}

// Add appends a rule. Each rule counts the frames that it matches; if several match a frame, only
// the first acts on it.
func (r *Rules) Add(m Match, a Action) *Rule {
	rule := &Rule{rules: r, match: m, action: a, removed: make(chan struct{})}
	r.change(func(all []*Rule) []*Rule { return append(all, rule) })
	return rule
}

// Remove ends a rule and releases the frames that it holds back. Further calls do nothing.
func (r *Rule) Remove() {
	r.once.Do(func() {
		r.rules.change(func(all []*Rule) []*Rule {
			return slices.DeleteFunc(all, func(other *Rule) bool { return other == r })
		})
		close(r.removed)
	})
}

// Matched returns how many frames have matched the rule, regardless of Nth.
func (r *Rule) Matched() int64 { return r.matched.Load() }

// Acted returns how many frames the rule has acted on.
func (r *Rule) Acted() int64 { return r.acted.Load() }

// Missed is the error that reports that a rule has not acted on any frame yet.
type Missed struct {
	Matched int64
	// Become describes the rule's action, for example "dropped".
	Become string
}

func (m Missed) Error() string {
	return fmt.Sprintf("%d of these frames were seen, and none was %s", m.Matched, m.Become)
}

// Seen returns how many frames of a type have arrived in a direction.
func (r *Rules) Seen(frameType int, d link.Direction) int64 {
	if frameType < 0 || frameType >= Types {
		return 0
	}
	return r.seen[d][frameType].Load()
}

// Total returns how many frames of all known types have arrived in a direction.
func (r *Rules) Total(d link.Direction) (n int64) {
	for frameType := range Types {
		n += r.seen[d][frameType].Load()
	}
	return n
}

// Inspect is the inspector of a link whose connections these rules apply to.
func (r *Rules) Inspect(c link.Conn, nextUp, nextDown func([]byte)) (up, down link.Filter) {
	return r.At(nil)(c, nextUp, nextDown)
}

// At is like [Rules.Inspect], but lets [Match.Link] select l.
func (r *Rules) At(l *link.Link) link.Inspector {
	return func(c link.Conn, nextUp, nextDown func([]byte)) (up, down link.Filter) {
		shared := &connection{Conn: c, rules: r, link: l}
		readUp, readDown := r.protocol()
		u := &direction{conn: shared, is: link.Up, read: readUp, next: nextUp}
		u.opposite = &direction{conn: shared, is: link.Down, read: readDown, next: nextDown, opposite: u}
		return u, u.opposite
	}
}

func (r *Rules) change(change func([]*Rule) []*Rule) {
	r.lock.Lock()
	defer r.lock.Unlock()
	next := change(slices.Clone(*r.active.Load()))
	r.active.Store(&next)
}

// decide counts a frame and returns the rule that acts on it, or nil. whole is nil unless the frame was buffered.
func (r *Rules) decide(whole []byte, f Frame, d link.Direction) *Rule {
	frameType := f.Type
	if frameType < 0 || frameType >= Types {
		return nil
	}
	r.seen[d][frameType].Add(1)
	var acts *Rule
	for _, rule := range *r.active.Load() {
		if rule.match.Type != frameType || rule.match.Direction != d || rule.action.editor != nil {
			continue
		}
		if rule.match.admits(whole, f) && rule.selects() && acts == nil {
			acts = rule
		}
	}
	return acts
}

// editors returns the rules with an editor that may still act on a frame.
func (r *Rules) editors(frameType int, d link.Direction) (rules []*Rule) {
	for _, rule := range *r.active.Load() {
		m := rule.match
		ofType := m.Type == frameType || m.Type == Any && frameType != Unknown
		if rule.action.editor != nil && ofType && m.Direction == d && (m.last() == 0 || rule.Matched() < m.last()) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// selects counts a matching frame, and reports whether the rule acts on it.
func (r *Rule) selects() bool {
	select {
	case <-r.removed:
		return false
	default:
		n := r.matched.Add(1)
		return r.match.last() == 0 || r.match.Nth <= n && n <= r.match.last()
	}
}
