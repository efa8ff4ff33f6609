package requestlog

import (
	"slices"
	"time"
)

// maxErrors bounds the distinct errors of a stream, for a peer that invents codes.
const maxErrors = 16

// events counts something before and since the first fault. Without a fault, all of it counts as before.
type events struct {
	before, since int64
	first, last   time.Time
}

func (e *events) note(at time.Time, isSinceFault bool) {
	if isSinceFault {
		e.since++
	} else {
		e.before++
	}
	if e.last = at; e.first.IsZero() {
		e.first = at
	}
}

func (e *events) add(other events) {
	e.before, e.since = e.before+other.before, e.since+other.since
	if e.first.IsZero() || !other.first.IsZero() && other.first.Before(e.first) {
		e.first = other.first
	}
	if other.last.After(e.last) {
		e.last = other.last
	}
}

// totals sums up the requests of a stream. Unlike the lines, it is complete.
type totals struct {
	asked, succeeded, delivered events
	errors                      []errorTotal
	// position and values are the latest that a frame has carried.
	position  Position
	values    string
	throttle  time.Duration
	throttled time.Time
}

type errorTotal struct {
	name string
	events
}

func (t *totals) count(now time.Time, at Position, isSinceFault bool) {
	t.asked.note(now, isSinceFault)
	t.position = at.or(t.position)
}

func (t *totals) conclude(r Result, now time.Time, isSinceFault bool) {
	if r.Error == "" {
		t.succeeded.note(now, isSinceFault)
	} else {
		t.errorNamed(r.Error).note(now, isSinceFault)
	}
	if r.HasMessages {
		t.delivered.note(now, isSinceFault)
	}
	if r.Throttle > 0 {
		t.throttle, t.throttled = r.Throttle, now
	}
	if t.position = r.Position.or(t.position); r.Values != "" {
		t.values = r.Values
	}
}

func (t *totals) errorNamed(name string) *errorTotal {
	i := slices.IndexFunc(t.errors, func(e errorTotal) bool { return e.name == name })
	switch {
	case i >= 0:
		return &t.errors[i]
	case len(t.errors) == maxErrors:
		name = "other errors"
	case len(t.errors) > maxErrors:
		return &t.errors[maxErrors]
	}
	t.errors = append(t.errors, errorTotal{name: name})
	return &t.errors[len(t.errors)-1]
}

func (t *totals) add(other totals) {
	if other.asked.last.After(t.asked.last) {
		t.position, t.values = other.position, other.values
	}
	if other.throttled.After(t.throttled) {
		t.throttle, t.throttled = other.throttle, other.throttled
	}
	t.asked.add(other.asked)
	t.succeeded.add(other.succeeded)
	t.delivered.add(other.delivered)
	for _, e := range other.errors {
		t.errorNamed(e.name).add(e.events)
	}
}
