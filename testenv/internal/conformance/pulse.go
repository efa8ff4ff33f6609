package conformance

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// pulse has the timing of the client's calls, for the claims that are about time.
type pulse struct {
	mu sync.Mutex
	// begun says that the first fault was injected. usual is the longest call before it.
	begun bool
	usual time.Duration
	// latestAck is when a call was last acknowledged, and latestCall when the newest such call began.
	latestAck, latestCall time.Time
	longestGap            time.Duration
	failed                int
	firstError            error
	// rejection is the error of a call that failed immediately.
	rejection error
}

func (p *pulse) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.begun = true
}

func (p *pulse) record(began time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case !p.begun:
		p.usual = max(p.usual, time.Since(began))
	case err != nil:
		if p.failed++; p.firstError == nil {
			p.firstError = err
		}
		if time.Since(began) < atOnce {
			p.rejection = err
		}
	default:
		p.longestGap = max(p.longestGap, min(time.Since(began), time.Since(p.latestAck)))
	}
	if err == nil {
		if p.latestAck = time.Now(); began.After(p.latestCall) {
			p.latestCall = began
		}
	}
}

func (p *pulse) usualCall() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.usual
}

// probe returns a probe that reads the pulse.
func (p *pulse) probe(read func() error) testenv.Probe {
	return func(context.Context) error {
		p.mu.Lock()
		defer p.mu.Unlock()
		return testenv.WithSymptom(testenv.Violation, read())
	}
}

// noAcksFromNow returns the probe that no call that begins from now on is acknowledged.
func (p *pulse) noAcksFromNow() testenv.Probe {
	since := time.Now()
	return p.probe(func() error {
		if p.latestCall.After(since) {
			return errors.New("a call that began during the fault was acknowledged")
		}
		return nil
	})
}

// NoAcks returns the step that lets the active faults last, and checks that no call that begins
// meanwhile is acknowledged ("producer/withholds-ack"). The faults must block the reference client too.
func NoAcks(d time.Duration) Step {
	return func(r *Run) {
		defer r.ResetWitness()
		r.env.WitnessUnderFault("no record of the reference client is acknowledged", func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if _, err := r.appendToAll(ctx, 1); err == nil {
				return errors.New("its records were acknowledged")
			}
			return nil
		})
		noAcks := r.pulse.noAcksFromNow()
		r.producer.acknowledges(1)
		r.withheldAcks = r.require("producer/withholds-ack").Holds("no record is acknowledged while the broker cannot store it safely", max(d, min(2*r.pulse.usualCall(), 10*time.Second)), noAcks)
	}
}

// NoPause returns the step that checks that, since the first fault, no call has waited for longer than
// this without any acknowledgement ("producer/uninterrupted").
func NoPause(longest time.Duration) Step {
	return func(r *Run) {
		r.require("producer/uninterrupted").Check("acknowledgements never pause for long", r.pulse.probe(func() error {
			if gap := r.pulse.longestGap; gap > r.scaled(longest)+r.pulse.usual {
				return fmt.Errorf("no record was acknowledged for %v", gap.Round(time.Millisecond))
			}
			return nil
		}))
	}
}

// Uninterrupted is [NoPause], and also checks that no call has failed since the first fault.
func Uninterrupted(longest time.Duration) Step {
	return func(r *Run) {
		if r.require("producer/uninterrupted").Check("no call has failed", r.pulse.probe(func() error {
			if r.pulse.failed > 0 {
				return fmt.Errorf("%d calls failed: %w", r.pulse.failed, r.pulse.firstError)
			}
			return nil
		})) {
			NoPause(longest)(r)
		}
	}
}
