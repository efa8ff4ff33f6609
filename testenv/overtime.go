package testenv

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// watchOvertime keeps probing after a stall if [evidence.Overtime] asks for it, and records the outcome in f.
func (c NamedCheck) watchOvertime(f *failure) {
	e := c.env
	e.t.Helper()
	setting := os.Getenv(evidence.Overtime)
	if setting == "" || f.Symptom != Stall || c.probe == nil || c.once || e.witness != nil && e.witness.closed {
		return
	}
	limit, err := time.ParseDuration(setting)
	if err != nil || limit <= 0 {
		e.endUnproven(evidence.BadSettings, "invalid %s=%q: want a positive duration such as 2m", evidence.Overtime, setting)
	}
	if errors.Is(f.err, poll.ErrHung) {
		return // The probe is still running, and need not be safe for concurrent use.
	}
	_, err = poll.Until(e.ctx, poll.Options{Budget: limit, Every: 200 * time.Millisecond}, func(ctx context.Context) error {
		if c.probe(ctx) != nil {
			return errors.New("still stalled") // also after a Permanent error
		}
		return nil
	})
	f.WatchedMS, f.Late = time.Since(c.began).Milliseconds(), err == nil
}
