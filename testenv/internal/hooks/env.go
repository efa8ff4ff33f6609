// Package hooks gives the conformance suites access to parts of package testenv that are not public.
package hooks

import (
	"context"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
)

// SuiteWaitLimit is the longest wait of a suite. The extra time before the first fault does not extend it.
const SuiteWaitLimit = 4 * time.Minute

// Suite is a test that runs a claim, a trial, an episode or a claim about a service. testenv.New takes it in place of the test.
//
// Such a case changes no credentials or certificates, so if it is Concurrent, it shares even a cluster with TLS or
// authentication. Its waits end within [SuiteWaitLimit], and a wrapper's failure names the command that tests the
// library alone. The open bugs of that library are known, and the settings on its links are its client's.
type Suite struct{ testing.TB }

// Env is the private part of a *testenv.Env.
type Env interface {
	// KeepHistory appends the faults to a history from now on, and saves it with the evidence.
	KeepHistory(*history.History)
	// History returns the latest one, or nil.
	History() *history.History
	// IsListed reports whether the case lists a check as failing with the versions of this run. The limit of such
	// a check is not scaled.
	IsListed(check, claim string) bool
	// RecordRecovery reports a recovery time.
	RecordRecovery(Recovery)
	// TrimLogs frees the disk space of all but the ends of the brokers' logs. Once the brokers have started, any goroutine may call it.
	TrimLogs()
	// Conclude reports a check that needs no wait, and whether it has passed. A failure has the effects of a failed wait.
	Conclude(Result) bool
	// RecordFaults counts the faults that a workload has injected and healed itself as one fault of the test. If
	// unproven is not nil, they have not taken effect, and the test ends.
	RecordFaults(name string, unproven error)
	// BeforeFault runs a step on the test's goroutine before the next fault is injected.
	BeforeFault(step func())
	// BeforeEachFault runs a step before every further fault.
	BeforeEachFault(step func())
	// AtEnd runs a step after the test's function has returned, if the case has passed so far. The faults are not yet
	// healed then, and the clients of CloseAtEnd are still open. The step may wait, and may fail the case.
	AtEnd(step func())
	// HasBusyClient reports whether the case has called Env.Busy.
	HasBusyClient() bool
	// FaultIsActive reports whether a fault is not healed, even a lasting one.
	FaultIsActive() bool
	// ReportTrait records a trait of the client.
	ReportTrait(evidence.Trait)
	// RequireMeeting leaves the case without a verdict if its client does not meet a fault.
	RequireMeeting()
	// AwaitMeeting gives the client time to notice the latest fault.
	AwaitMeeting()
	// Faults returns the injections so far, for the test's goroutine to read.
	Faults() *lifecycle.Faults
	// ClaimGroup says that the caller checks the commits of a group, so the Env does not.
	ClaimGroup(name string)
	// HitBrokers reports whether a fault so far has hit the processes or the disks of brokers.
	HitBrokers() bool
	// WithWitness replaces the witness with an independent one until restore is called. While no fault is active,
	// the brokers have to pass their readiness probes too. A nil probe is no witness.
	WithWitness(claim string, probe func(context.Context) error) (restore func())
	// Reject ends the test with the verdict environment, because the case has made a mistake.
	Reject(format string, args ...any)
	// Test returns the test that the Env reports to.
	Test() testing.TB
	// HasFailures reports whether a check has failed, even if the case continues.
	HasFailures() bool
	// Scaled applies BROKERFAULT_SCALE.
	Scaled(time.Duration) time.Duration
}

// Result is that of a check. It has passed if Err is nil.
type Result struct {
	// Check and Needs are the arguments of Env.Named.
	Check string
	Needs []string
	Claim string
	// Advisory makes a failure a warning.
	Advisory bool
	Err      error
}

// Recovery is a passed wait that has its own clock.
type Recovery struct {
	Claim string
	// At is when its goal was reached.
	At time.Time
	// Reading is the highest time that the wait held against its Limit.
	Reading, Limit time.Duration
}

// SeparateError is the failure of a client that no other check of the test has used, so no earlier failure explains it.
type SeparateError struct{ Err error }

func (e SeparateError) Error() string { return e.Err.Error() }
func (e SeparateError) Unwrap() error { return e.Err }

type envKey struct{}

// With returns the context for a *testenv.Env, from which [Of] gets its private part.
func With(ctx context.Context, env Env) context.Context { return context.WithValue(ctx, envKey{}, env) }

// Of returns the private part of a *testenv.Env.
func Of(env interface{ Context() context.Context }) Env { return env.Context().Value(envKey{}).(Env) }
