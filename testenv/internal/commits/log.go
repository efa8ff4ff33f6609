// Package commits checks a group's commits in every case: a group that committed before a fault commits after it, its
// position never moves back, and a message below a confirmed commit is not redelivered.
//
// A [Log] reads the position from the broker, so TLS hides nothing. The rules are pure functions of its readings. The
// readings are kept out of the history, where a commit before the handler would count as loss. Most clients commit
// automatically, and only an actual loss fails a case.
package commits

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// Interval is the time between two readings of a position.
const Interval = 150 * time.Millisecond

// Reading is a position that the broker has confirmed.
type Reading struct {
	// The group reached the position between After and At.
	After, At time.Time
	// Offsets has one offset per partition, which is zero or less if nothing is committed.
	Offsets []int64
}

// Log has each position that a group was seen to have. It is safe for concurrent use.
type Log struct {
	read func(context.Context) ([]int64, error)
	// turn serializes the reads. It guards asked, the start of the latest successful read.
	turn  chan struct{}
	asked time.Time

	mu       sync.Mutex
	readings []Reading
	err      error
}

// NewLog returns an empty log.
func NewLog(read func(context.Context) ([]int64, error)) *Log {
	return &Log{read: read, turn: make(chan struct{}, 1)}
}

// Update reads the position once.
func (l *Log) Update(ctx context.Context) error {
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	began := time.Now()
	offsets, err := l.read(ctx)
	if err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.err = err
		return err
	}
	if !slices.Equal(offsets, l.Position()) {
		l.mu.Lock()
		l.readings = append(l.readings, Reading{After: l.asked, At: time.Now(), Offsets: offsets})
		l.mu.Unlock()
	}
	l.asked = began
	return nil
}

// Err returns why no position was ever read, or nil.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.readings) > 0 {
		return nil
	}
	return cmp.Or(l.err, errors.New("the group's position was never read"))
}

// Readings returns each reading that changed the position.
func (l *Log) Readings() []Reading {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.readings)
}

// Position returns the latest offsets, or nil.
func (l *Log) Position() []int64 {
	if all := l.Readings(); len(all) > 0 {
		return all[len(all)-1].Offsets
	}
	return nil
}

// Reaches reports whether the position is at or above these offsets.
func (l *Log) Reaches(offsets []int64) bool {
	position := l.Position()
	for p, offset := range offsets {
		if offset > 0 && (p >= len(position) || position[p] < offset) {
			return false
		}
	}
	return true
}
