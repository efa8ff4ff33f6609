package conformance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// FeatureClaim returns a claim that injects no fault. Its name gets the prefix "feature-".
func FeatureClaim(name, text string) claims.Claim {
	return claims.Claim{Name: claims.FeaturePrefix + name, Text: text, Concurrent: true}
}

// RoundTripClaim is the name of the claim that notes the fields of requests.
const RoundTripClaim = claims.FeaturePrefix + roundTripName

const roundTripName = "round-trip"

// Features returns the fault-free claims that need only a client's basic functions, all with one setup. The steps
// moreCosts run at the end of the claim "feature-costs".
func Features[S any](setup S, moreCosts ...Step) []Claim[S] {
	costs := FeatureClaim("costs",
		"a producer and a consumer work through a load and then idle; their time, CPU, memory and requests are measured")
	costs.Last = true
	return []Claim[S]{{
		Claim: FeatureClaim(roundTripName,
			"records are stored, consumed and committed; the fields of the requests and the partitions of keys are noted"),
		Setup: setup, Steps: []Step{roundTrip},
	}, {
		Claim: FeatureClaim("concurrent-callers",
			"the records of 16 unsynchronized callers of a new producer are stored as promised, and consumed meanwhile"),
		Setup: setup, Steps: []Step{callConcurrently},
	}, {
		Claim: costs, Setup: setup, Steps: append([]Step{measureCosts}, moreCosts...),
	}}
}

// SituationsClaim returns the claim that notes how calls end in ordinary situations. step has to call [Run.RecordEndings].
func SituationsClaim[S any](setup S, step Step) Claim[S] {
	const text = "the client meets a missing topic, denied access, an oversized record, a slow or failing handler and new partitions; " +
		"how and when each call ends is noted"
	return Claim[S]{Claim: FeatureClaim("situations", text), Setup: setup, Steps: []Step{step}}
}

// RecordEndings runs the ordinary situations, and records how their calls ended. Only a comparison judges the results.
func (r *Run) RecordEndings(play func(ctx context.Context, scale float64) ([]evidence.Trait, error)) {
	r.t.Helper()
	endings, err := play(r.env.Context(), r.scale)
	r.reporter().Conclude(check.ReferenceWorks.Saying("the reference client sets the situations up"), evidence.OfHarness(err))
	if len(endings) == 0 {
		r.env.Unsupported("the client supports no call of the situations")
	}
	for _, t := range endings {
		r.env.Note("%s: %s (%.0f %s)", t.Name, t.Value, t.Samples[0], t.Unit)
	}
	r.Report(endings...)
}

// Report records traits: observed properties of the client, for comparing versions.
func (r *Run) Report(traits ...evidence.Trait) {
	for _, t := range traits {
		hooks.Of(r.env).Record.ReportTrait(t)
	}
}

// Tap decodes the client's requests from now on.
func (r *Run) Tap() *observed.Wire {
	links := hooks.OfBroker(r.driver.Links())
	wire, stop := observed.Tap(links.Frames(), observed.Decoders[links.Plan().Name])
	r.t.Cleanup(stop)
	return wire
}

// Completes checks that calls of the client return nil within the check's limit. If they return
// [errors.ErrUnsupported], the claim is not run.
func (r *Run) Completes(c check.Check, calls func(ctx context.Context) error) bool {
	r.t.Helper()
	ctx, cancel := context.WithCancel(r.env.Context())
	defer cancel()
	var err error
	done := make(chan struct{})
	r.env.Go(func(context.Context) {
		defer close(done)
		err = clientcall.Call("the client", func() error { return calls(ctx) })
		r.shared.NoteFatal(err, false)
	})
	return r.Await(c, func(context.Context) (int, error) {
		select {
		case <-done:
			if err == nil || errors.Is(err, errors.ErrUnsupported) {
				return 0, nil
			}
			return 1, testenv.Permanent(err)
		case <-time.After(workload.PollInterval):
			return 1, errors.New("a call is pending")
		}
	})
}

// withProducer checks that the calls of a new producer complete, and closes it. It starts no background callers.
func (r *Run) withProducer(calls func(ctx context.Context, send Send) error) bool {
	r.t.Helper()
	var stop func()
	done := make(chan struct{})
	ok := r.Completes(r.initial(check.ProducerStarts).Within(check.ConsumerLimit), func(ctx context.Context) (err error) {
		defer close(done)
		var send Send
		// Like a service, the loop retries until the broker has noticed that the previous producer is gone.
		for attempt := 1; ; attempt++ {
			if send, stop, err = r.producers.Produce(); err == nil {
				return calls(ctx, send)
			}
			stop = nil
			fatal := r.shared.NoteFatal(err, false)
			if fatal || attempt == produceAttempts {
				return fmt.Errorf("create a producer: %w", err)
			}
			poll.Sleep(ctx, time.Second)
		}
	})
	closed := make(chan struct{})
	r.env.Go(func(context.Context) {
		defer close(closed)
		<-done
		if stop != nil {
			r.shared.NoteFatal(clientcall.Call("stop", func() error { stop(); return nil }), true)
		}
	})
	return ok && r.Await(check.ProducerCloses, workload.Closed(closed, "it is still running"))
}

const produceAttempts = 10
