package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// frameWait is how long a repeating fault waits for a matching frame, before the next fault has its turn.
const frameWait = "10s"

var errNoClient = errors.New("no client has connected")

// Schedule repeats faults, one at a time and in order.
type Schedule struct {
	Faults []Request
	// Lasts is how long each is active, and Gap the time without a fault after it.
	Lasts, Gap time.Duration
}

// Tally is what came of one fault of a schedule.
type Tally struct {
	Fault Request
	// Injected counts the times that it took effect, and Hit those of them that clients met.
	Injected, Hit int
	// Missed is why the latest attempt without effect had none, or nil.
	Missed error
}

// RunWithFaults is [Broker.Run] under a schedule, which begins when the first client connects.
func (b *Broker) RunWithFaults(ctx context.Context, c Command, s Schedule) (code int, tallies []Tally, err error) {
	for _, r := range s.Faults {
		tallies = append(tallies, Tally{Fault: r})
		if err := b.owner.run(func() { b.prepare(ctx, r) }); err != nil {
			return 0, nil, err
		}
	}
	running, end := context.WithCancel(ctx)
	defer end()
	connected := b.newConnection()
	var unhealed error
	var repeating sync.WaitGroup
	repeating.Go(func() {
		// A fault of frames waits for its frame itself, and must not miss the first.
		if s.Faults[0].row().scope != ofFrames {
			_, _ = poll.Until(running, poll.Options{Budget: tokenLife, Every: 2 * time.Millisecond}, connected) // It ends with the command.
		}
		for i := 0; running.Err() == nil && unhealed == nil; i++ {
			unhealed = b.repeatOnce(running, s, &tallies[i%len(tallies)])
		}
		end() // A broker that stays broken would be taken for a failure of the command.
	})
	code, err = b.Run(running, c)
	end()
	// Nobody needs the broker any more, so a restart need not finish.
	b.held.Interrupt(context.Canceled)
	repeating.Wait()
	return code, tallies, cmp.Or(err, unhealed)
}

// newConnection returns the probe that a connection has been made since this call.
func (b *Broker) newConnection() poll.Probe {
	before, _ := b.cluster.nodes[""].ConnectionCounts()
	return func(context.Context) error {
		if made, _ := b.cluster.nodes[""].ConnectionCounts(); made == before {
			return errNoClient
		}
		return nil
	}
}

func (b *Broker) repeatOnce(ctx context.Context, s Schedule, t *Tally) error {
	r := t.Fault
	if r.row().scope == ofFrames {
		r.Within = cmp.Or(r.Within, frameWait)
	}
	injection, err := b.Inject(ctx, r)
	if err != nil {
		if ctx.Err() == nil {
			t.Missed = err
		}
		pause(ctx, 100*time.Millisecond)
		return nil
	}
	t.Injected++
	if injection.Active {
		pause(ctx, s.Lasts)
		if _, err := b.Heal(ctx, r); err != nil && ctx.Err() == nil {
			return err
		}
	}
	pause(ctx, s.Gap)
	return nil
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// Summary returns the lines that explain a run with faults, after one without faults has passed.
func Summary(code int, tallies []Tally) (lines []string) {
	injected := 0
	for _, t := range tallies {
		injected += t.Injected
		switch {
		case t.Injected > 0:
			lines = append(lines, fmt.Sprintf("%s: took effect %d times", t.Fault, t.Injected))
		case t.Missed != nil:
			lines = append(lines, t.Missed.Error())
		default:
			lines = append(lines, fmt.Sprintf("%s: had not taken effect when the command ended", t.Fault))
		}
	}
	if code != 0 {
		return append(lines, fmt.Sprintf("the command fails only with faults: it exited with %d", code))
	}
	return append(lines, "the command passes with faults too")
}
