// Package workload drives a client: concurrent callers of a producer, the members of a group, faults of the
// handler, and the reference client. It appends what happens to a history, and judges nothing.
package workload

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

const (
	// PollInterval is the pause between two looks at a condition.
	PollInterval = 50 * time.Millisecond
	// restartPause is how long a service waits before it calls Produce or Consume again.
	restartPause = time.Second
)

// Shared holds the state common to a run's producers and group.
type Shared struct {
	Env   *testenv.Env
	Topic *Topic
	// Owner marks the goroutines of the client.
	Owner monitor.Owner
	// Fatal ends the claim: a panic of the client, or errors.ErrUnsupported.
	Fatal FirstError
}

// NoteFatal records an error of the client that ends the claim, and reports whether err is one. A part of the
// client that has worked is evidently supported, so its errors.ErrUnsupported is an ordinary error.
func (s *Shared) NoteFatal(err error, hasWorked bool) bool {
	fatal := errors.As(err, new(*panicking.Client)) || errors.Is(err, errors.ErrUnsupported) && !hasWorked
	if fatal {
		s.Fatal.Keep(err)
	}
	return fatal
}

// newInstance assigns the calling goroutine to a new producer or consumer. A call that fails may leak too.
func (s *Shared) newInstance() { s.Owner.NewInstance(s.Env.Context())() }

// FirstError keeps the first of several errors. The zero value has none.
type FirstError struct{ err atomic.Pointer[error] }

// Keep stores err unless there is an error already.
func (f *FirstError) Keep(err error) { f.err.CompareAndSwap(nil, &err) }

// Load returns the error, or nil.
func (f *FirstError) Load() error { return deref(f.err.Load()) }

// Take is Load for an error that is to be reported only once.
func (f *FirstError) Take() error { return deref(f.err.Swap(nil)) }

func deref(err *error) error {
	if err == nil {
		return nil
	}
	return *err
}

// Goal returns nil once it is reached. Until then, left falls as the client makes progress, and may become negative.
type Goal = func(ctx context.Context) (left int, err error)

// Closed returns the goal that a channel is closed.
func Closed(done <-chan struct{}, otherwise string) Goal {
	return func(context.Context) (int, error) {
		select {
		case <-done:
			return 0, nil
		default:
			return 1, errors.New(otherwise)
		}
	}
}
