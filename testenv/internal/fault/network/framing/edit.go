package framing

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
)

// Editor receives a whole frame, which it must not modify, and returns its outcome. Nil forwards the frame unchanged.
//
// An editor calls take once it knows that its fault applies, and changes something only if take returns true. [Match.Nth]
// therefore counts only the frames that the fault applies to.
type Editor func(frame []byte, take func() bool) *Outcome

// Outcome is an editor's decision about a frame.
type Outcome struct {
	// Forward replaces the frame. If it is empty, the frame is dropped.
	Forward []byte
	// Reply goes to the frame's sender, between two frames of the other direction.
	Reply []byte
	// Opposite and Following edit the connection's later frames in the opposite and the same direction, even after the
	// rule is removed. Either may be nil.
	Opposite, Following Follower
	// Reset resets the connection after Forward. No later frame of this direction passes.
	Reset bool
	// HangUp is like Reset, but closes gracefully.
	HangUp bool
	// Undecided passes the frame on to later editors. Only Opposite and Following apply, and they may call take.
	Undecided bool
}

// Follower edits the frames that follow an edited one. It returns the replacement for a whole frame, and whether it is
// finished.
type Follower func(frame []byte) (forward []byte, done bool)

// Edit buffers each frame and passes it to an editor.
func Edit(e Editor) Action { return Action{editor: e} }

// Truncate forwards the size and the first half of a frame, and then resets its connection.
func Truncate() Action { return firstHalf(Outcome{Reset: true}) }

// CloseInside is like [Truncate], but closes gracefully, so the receiver reads an unexpected EOF.
func CloseInside() Action { return firstHalf(Outcome{HangUp: true}) }

func firstHalf(end Outcome) Action {
	return Edit(func(frame []byte, take func() bool) *Outcome {
		if !take() {
			return nil
		}
		o := end
		o.Forward = frame[:(SizeBytes+len(frame))/2]
		return &o
	})
}

// resetPause is the wait before a reset, which might discard bytes that the receiver has not read.
const resetPause = 50 * time.Millisecond

func (d *direction) wantsWhole(frameType int) bool {
	if len(d.conn.rules.allGates()) > 0 && (d.is == link.Up || d.conn.responses.isActive()) {
		return true
	}
	d.conn.mu.Lock()
	defer d.conn.mu.Unlock()
	return len(d.followers) > 0 || d.conn.rules.editors(frameType, d.is) != nil
}

// edit passes a whole frame through the followers and the first editor that wants it.
func (d *direction) edit(frameType int, frame []byte) {
	frame = d.follow(frame)
	if len(frame) == 0 {
		return
	}
	for _, rule := range d.conn.rules.editors(frameType, d.is) {
		if !rule.match.admits(frame, d.frame) {
			continue
		}
		take := func() bool {
			taken := rule.selects()
			if taken {
				d.done(rule)
			}
			return taken
		}
		o := rule.action.editor(frame, take)
		if o == nil {
			continue
		}
		if !o.Undecided {
			d.apply(o)
			return
		}
		d.apply(&Outcome{Opposite: o.Opposite, Following: o.Following})
	}
	d.forward(frame)
}

// forward forwards a whole frame, unless a gate delays it.
func (d *direction) forward(frame []byte) {
	if d.is == link.Up {
		d.forwardRequest(frame)
	} else {
		d.emit(d.conn.responses.take(frame))
	}
}

func (d *direction) follow(frame []byte) []byte {
	d.conn.mu.Lock()
	defer d.conn.mu.Unlock()
	d.followers = slices.DeleteFunc(d.followers, func(f Follower) (done bool) {
		if len(frame) > 0 {
			frame, done = f(frame)
		}
		return done
	})
	return frame
}

func (d *direction) apply(o *Outcome) {
	d.conn.mu.Lock()
	if o.Following != nil {
		d.followers = append(d.followers, o.Following)
	}
	if o.Opposite != nil {
		d.opposite.followers = append(d.opposite.followers, o.Opposite)
	}
	d.opposite.replies = append(d.opposite.replies, o.Reply...)
	d.conn.mu.Unlock()
	switch {
	case o.Reset || o.HangUp: // Forward may be a part of a frame.
		d.emit(o.Forward)
	case len(o.Forward) > 0:
		d.forward(o.Forward)
	}
	if len(o.Reply) > 0 {
		// The reply needs its own goroutine, because the other direction may be idle, or blocked by its receiver.
		go func() {
			d.opposite.mu.Lock()
			defer d.opposite.mu.Unlock()
			if d.opposite.left == 0 {
				d.opposite.emit(d.opposite.takeReplies())
			}
		}()
	}
	if o.Reset {
		d.put(item{do: func() {
			time.Sleep(resetPause)
			d.conn.Reset()
		}})
		d.ended = true
	}
	if o.HangUp {
		d.put(item{do: d.conn.HangUp})
		d.ended = true
	}
}

func (d *direction) takeReplies() (replies []byte) {
	d.conn.mu.Lock()
	defer d.conn.mu.Unlock()
	replies = d.replies
	d.replies = nil
	return replies
}
