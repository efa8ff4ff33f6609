package testenv

import (
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// checkListed rejects invalid entries of KnownBad and KnownGood.
func (e *Env) checkListed() {
	e.t.Helper()
	for _, bad := range e.c.KnownBad {
		if err := evidence.Combination(bad).Validate(); err != nil {
			e.endUnproven(evidence.BadScenario, "invalid KnownBad entry (%s): %v", bad.Evidence, err)
		}
	}
	for _, good := range e.c.KnownGood {
		if good.Versions != "" {
			e.endUnproven(evidence.BadScenario, "invalid KnownGood entry: only KnownBad takes Versions (%s)", good.Versions)
		}
	}
}

// knownBad returns the entries for the versions of this run: those that were tested with the
// client's version, and those that only have it in their range. A wrapper without a version has the
// entries of its library, all inferred, because it may work around a bug. A directory or a fork
// inherits the open bugs of the release that it is based on.
func (e *Env) knownBad() (tested, inferred []evidence.Combination) {
	own := e.c.Client.Version()
	if len(e.c.KnownBad) == 0 {
		return nil, nil
	}
	client := own
	if own == unversioned {
		_, client = e.library()
	}
	base := e.baseRelease()
	goodAt := func(version string) bool {
		return slices.ContainsFunc(e.c.KnownGood, func(c Combination) bool { return c.Client == version && e.appliesToBroker(c) })
	}
	for _, c := range e.c.KnownBad {
		switch bad := evidence.Combination(c); {
		case !e.appliesToBroker(c):
		case bad.Tested(own):
			tested = append(tested, bad)
		case bad.Covers(client) && !goodAt(client), bad.Open != "" && base != "" && bad.Covers(base) && !goodAt(base):
			bad.Evidence += fmt.Sprintf(" (seen with %s, inferred for this build)", bad.Client)
			inferred = append(inferred, bad)
		}
	}
	return tested, inferred
}

// appliesToBroker reports whether an entry is about the broker version of this run, or about any.
func (e *Env) appliesToBroker(c Combination) bool { return c.Broker == "" || c.Broker == e.version }

// fixedIn returns the first release of the client that is known to fix a listed bug on this broker, or nothing.
func (e *Env) fixedIn(bug evidence.Combination) string {
	onBroker := func(all []Combination) (some []evidence.Combination) {
		for _, c := range all {
			if e.appliesToBroker(c) {
				some = append(some, evidence.Combination(c))
			}
		}
		return some
	}
	return bug.FixedIn(e.c.Client.Version(), onBroker(e.c.KnownBad), onBroker(e.c.KnownGood))
}

// isListed reports whether a check was seen to fail with the versions of this run.
func (e *Env) isListed(check, claim string) bool {
	tested, _ := e.knownBad()
	return slices.ContainsFunc(tested, func(bad evidence.Combination) bool {
		return bad.NamesCheck() && bad.Describes(evidence.FailedCheck{Check: check, Claim: claim, Symptom: bad.Symptom})
	})
}

// entryFor returns the entry that lists a failure for the versions of this run.
func (e *Env) entryFor(f evidence.FailedCheck) (evidence.Combination, bool) {
	for _, bad := range slices.Concat(e.knownBad()) {
		if bad.Describes(f) {
			return bad, true
		}
	}
	return e.libraryBug(f)
}

// listedElsewhere returns an entry that lists the failure, for any version.
func (e *Env) listedElsewhere(f failure) (evidence.Combination, bool) {
	for _, c := range e.c.KnownBad {
		if bad := evidence.Combination(c); bad.NamesCheck() && bad.Describes(f.FailedCheck) {
			return bad, true
		}
	}
	return evidence.Combination{}, false
}
