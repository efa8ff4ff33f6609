package conformance

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
)

// maxQuietEvents is the most events between two profiles for which the client counts as nearly idle.
const maxQuietEvents = 600

func (r *Run) sampleGoroutines(ctx context.Context) {
	for ctx.Err() == nil {
		before := r.history.Now()
		running := r.instruments.Running(r.shared.Owner)
		if r.history.Now()-before <= maxQuietEvents {
			r.sampler.AddProfile(running)
		}
		r.profiles.Add(1)
	}
}

// furtherProfiles returns the goal that enough further profiles have been taken to notice a new busy loop.
func (r *Run) furtherProfiles() Goal {
	enough := r.profiles.Load() + 2
	return Until(func() bool { return r.profiles.Load() >= enough })
}

func awaitBusyLoops(r *Run) { r.Allow(check.UsualLimit, Until(r.sampler.IsDecided)) }
