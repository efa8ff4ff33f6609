package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// frameWait is how long a repeating fault waits for a matching frame, before the next fault has its turn.
const frameWait = "10s"

// retryPause is the pause after a fault without effect. It doubles with each further miss, to avoid flooding the log.
const retryPause = 100 * time.Millisecond

// Schedule repeats faults, one at a time and in order.
type Schedule struct {
	Faults []Request
	// Lasts is how long each fault is active, and Gap is the pause after it.
	Lasts, Gap time.Duration
}

// RunWithFaults is like [Broker.Run], but injects the faults of s while the command runs, starting when the first
// client connects.
func (b *Broker) RunWithFaults(ctx context.Context, c Command, s Schedule) (code int, tallies []Tally, err error) {
	for _, r := range s.Faults {
		tallies = append(tallies, Tally{Fault: r})
		if err := b.holder.Try(func() { b.prepare(ctx, r) }); err != nil {
			return 0, nil, err
		}
	}
	// After an interrupt, nobody needs the broker any more, so a restart need not finish.
	defer context.AfterFunc(ctx, func() { b.scope.Cancel(context.Canceled) })()
	running, end := context.WithCancel(ctx)
	defer end()
	connected := b.connections()
	var unhealed error
	var repeating sync.WaitGroup
	repeating.Go(func() {
		// A frame fault waits for its frame anyway, and must not miss the first one.
		if s.Faults[0].row().scope != ofFrames {
			b.awaitClient(running, connected)
		}
		for i := 0; running.Err() == nil && unhealed == nil; i++ {
			unhealed = b.repeatOnce(running, s, &tallies[i%len(tallies)])
		}
		end() // A broker that stays broken would be taken for a failure of the command.
	})
	code, err = b.Run(running, c)
	end()
	repeating.Wait()
	if ctx.Err() != nil {
		return code, tallies, nil
	}
	for i, t := range tallies {
		if b.connections() == connected {
			tallies[i].Missed = fmt.Errorf("%s: no client connected to the links; give the command the address {brokers}", t.Fault)
		}
	}
	return code, tallies, cmp.Or(err, unhealed)
}

func (b *Broker) awaitClient(ctx context.Context, before int64) {
	for b.connections() == before && ctx.Err() == nil {
		poll.Sleep(ctx, time.Millisecond)
	}
}

// repeatOnce injects and heals one fault of a schedule, and updates its tally. It returns an error only if the fault
// cannot be healed.
func (b *Broker) repeatOnce(ctx context.Context, s Schedule, t *Tally) error {
	r := t.Fault
	if r.row().scope == ofFrames {
		r.Within = cmp.Or(r.Within, frameWait)
	}
	injection, err := b.Inject(ctx, r)
	if err != nil && ctx.Err() == nil {
		t.Missed = err
		poll.Sleep(ctx, retryPause<<min(t.misses, 4))
		t.misses++
		return nil
	}
	if err != nil {
		// The command has ended during the proof, possibly because of this fault.
		if injection.life != nil && len(injection.life.Meeting().Effects) > 0 {
			t.add(injection.life.Meeting().Effects)
		}
		return nil
	}
	if injection.Active {
		poll.Sleep(ctx, s.Lasts)
	}
	injection.life.NoteEnd()
	// Any other error means that nothing is left to heal: the fault is a one-shot, or the command has healed it.
	_, err = b.Heal(ctx, r)
	if hasCode(err, NotHealed) && ctx.Err() == nil {
		return err
	}
	poll.Sleep(ctx, s.Gap)
	t.add(injection.life.Meeting().Effects) // A client may notice a fault only after its end.
	return nil
}

// Tally holds the results of one fault of a [Schedule].
type Tally struct {
	Fault Request
	// Injected counts how often the fault took effect, and Hit how often it affected a client.
	Injected, Hit int
	// Effects says what the fault did to a client the last time it affected one. Each entry completes the phrase "a
	// client ...".
	Effects []string
	// Missed is the error of the latest attempt without effect, or nil.
	Missed error
	// misses counts the failed attempts since the fault last took effect.
	misses int
}

func (t *Tally) add(effects []string) {
	t.misses = 0
	if t.Injected++; len(effects) > 0 {
		t.Hit, t.Effects = t.Hit+1, effects
	}
}

func (t *Tally) String() string {
	switch {
	case t.Hit > 0:
		return fmt.Sprintf("%s: %d injected, %d hit; a client %s", t.Fault, t.Injected, t.Hit, strings.Join(t.Effects, ", and "))
	case t.Injected > 0:
		return fmt.Sprintf("%s: %d injected, but none hit a client", t.Fault, t.Injected)
	case t.Missed != nil:
		return t.Missed.Error()
	}
	return fmt.Sprintf("%s: the command ended before it took effect", t.Fault)
}

// Summary returns the lines that explain a run with faults and its exit code, after a run without faults has passed.
func Summary(code int, tallies []Tally, without, with Stored) (lines []string) {
	injected, hit := 0, 0
	var untested []string
	for _, t := range tallies {
		injected, hit, lines = injected+t.Injected, hit+t.Hit, append(lines, t.String())
		if t.Hit == 0 {
			untested = append(untested, t.Fault.String())
		}
	}
	isAttached := errors.Is(with.Err, errAttached)
	if isAttached {
		lines = append(lines, "stored records are not counted: "+errAttached.Error())
	} else {
		lines = append(lines, "run 1 stored "+without.String(), "run 2 stored "+with.String())
	}
	unchecked := "; faultgate did not check for loss"
	if without.Err == nil && with.Err == nil && with.Records != without.Records {
		unchecked += fmt.Sprintf(", and the stored records went from %d to %d", without.Records, with.Records)
	}
	switch {
	case code == 0 && hit > 0 && len(untested) > 0:
		const partly = "the command passes, but not every fault hit a client: the run says nothing about "
		return append(lines, partly+strings.Join(untested, ", ")+unchecked)
	case code == 0 && hit > 0:
		return append(lines, "the command passes with faults too"+unchecked)
	case code == 0:
		return append(lines, "no fault hit a client, so the command's pass says nothing about faults")
	case injected > 0 && isAttached:
		return append(lines, fmt.Sprintf("the second run exited with %d, because of the faults or of what run 1 has left on the broker; "+
			"to tell which, run the command again without -fault", code))
	case hit > 0:
		return append(lines, fmt.Sprintf("the command fails only with faults: it exited with %d", code))
	case injected > 0: // The links may miss a dial that is refused or times out.
		return append(lines, fmt.Sprintf("the command fails only with faults: it exited with %d; no fault hit a connection, "+
			"so either a client could not connect, or the command is flaky", code))
	}
	return append(lines, fmt.Sprintf("no fault hit a client, but the second run exited with %d: "+
		"the command is flaky, or cannot run twice", code))
}
