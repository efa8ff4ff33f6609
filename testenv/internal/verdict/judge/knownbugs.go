package judge

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// knownBad returns the case's KnownBad entries that apply to this run. Those in tested were seen with the client's
// version, and those in inferred only have it in their range. A wrapper without a version gets the entries of its
// library, all inferred, because it may work around a bug. A client built from a directory or a fork inherits the open
// bugs of the release that it is based on.
func (j *Judge) knownBad() (tested, inferred []evidence.Combination) {
	own := j.c.Tested().Version()
	if len(j.c.KnownBad) == 0 {
		return nil, nil
	}
	client := own
	if own == subject.Unversioned {
		_, client = j.c.Library()
	}
	base := j.c.BaseRelease()
	goodAt := func(version string) bool {
		return slices.ContainsFunc(j.c.KnownGood, func(c evidence.Combination) bool {
			return c.Client == version && j.appliesToBroker(c)
		})
	}
	affects := func(bad evidence.Combination, version string) bool { return bad.Covers(version) && !goodAt(version) }
	for _, bad := range j.c.KnownBad {
		isInherited := bad.Open != "" && base != ""
		switch {
		case !j.appliesToBroker(bad):
		case bad.Tested(own):
			tested = append(tested, bad)
		case affects(bad, client), isInherited && affects(bad, base):
			bad.Evidence += fmt.Sprintf(" (seen with %s, inferred for this build)", bad.Client)
			inferred = append(inferred, bad)
		}
	}
	return seq.Filter(tested, j.appliesToRow), seq.Filter(inferred, j.appliesToRow)
}

func (j *Judge) appliesToBroker(c evidence.Combination) bool {
	return c.OnBroker(j.leases.Version())
}

// fixedIn returns the first release of the client that is known to fix a listed bug on this broker, or "".
func (j *Judge) fixedIn(bug evidence.Combination) string {
	return bug.FixedIn(j.c.Tested().Version(), seq.Filter(j.c.KnownBad, j.appliesToBroker), seq.Filter(j.c.KnownGood, j.appliesToBroker))
}

// IsListed reports whether a check is known to fail with the versions of this run. The limit of such a check is not
// scaled.
func (j *Judge) IsListed(check, claim string) bool {
	tested, _ := j.knownBad()
	return slices.ContainsFunc(tested, func(bad evidence.Combination) bool {
		return bad.NamesCheck() && bad.Describes(evidence.FailedCheck{Check: check, Claim: claim, Symptom: bad.Symptom})
	})
}

// entryFor returns the entry that lists a failure for the versions of this run.
func (j *Judge) entryFor(f evidence.FailedCheck) (evidence.Combination, bool) {
	for _, bad := range slices.Concat(j.knownBad()) {
		if bad.Describes(f) {
			return bad, true
		}
	}
	if j.c.OfUser && f.Symptom.CorruptsData() {
		return evidence.Combination{}, false
	}
	return j.libraryBug(f)
}

// AcceptableError is a failure of an episode that matches an open bug of the library, but that only the user can accept.
type AcceptableError struct {
	Err error
	// Entry is the entry of API.KnownBad that would accept it.
	Entry evidence.Combination
}

func (e AcceptableError) Error() string { return e.Err.Error() }
func (e AcceptableError) Unwrap() error { return e.Err }

// acceptance returns the step that accepts an unlisted failure which matches an open bug of the library, or "".
func (j *Judge) acceptance(f failure) string {
	const step = "if the library's open bug is the cause, and you accept it, add to "
	if acceptable, is := errors.AsType[AcceptableError](f.err); is {
		return step + "API.KnownBad: " + acceptable.Entry.Literal() + ","
	}
	entry, isOpen := j.libraryBug(f.FailedCheck)
	if !isOpen {
		return ""
	}
	_, version := j.c.Library()
	entry.Client = cmp.Or(j.c.BaseRelease(), version)
	entry.Check = f.Check
	entry.Symptom = f.Symptom
	entry.Fails = ""
	claim, _ := subject.SplitName(j.c.Name)
	return fmt.Sprintf("%sClient.KnownBad: %q: {%s},", step, claim, entry.Literal())
}

// libraryBug returns the open bug of the client's library that explains a failure in a conformance suite. A suite's
// cases are named PACKAGE/CLAIM/CLIENT.
func (j *Judge) libraryBug(f evidence.FailedCheck) (evidence.Combination, bool) {
	if !j.c.OfSuite {
		return evidence.Combination{}, false
	}
	module, version := j.c.Library()
	for _, good := range j.c.KnownGood {
		if good.Client == "" || good.Client == version {
			return evidence.Combination{}, false // The wrapper has a workaround.
		}
	}
	claim, _ := subject.SplitName(j.c.Name)
	return findings.FindOpenBug(module, cmp.Or(j.c.BaseRelease(), version), j.leases.Version(), claim, f)
}

// candidates returns a description of the known bug that an unlisted failure matches, or nil.
func (j *Judge) candidates(f failure) []string {
	if f.Listed {
		return nil
	}
	b, matched := findings.MatchBy(j.factsToMatch(f))
	if matched == "" {
		return nil
	}
	return []string{b.Summary() + "; it matches by " + matched}
}

// findingOf returns the record of the known bug behind a listed failure. A user's own case may have none.
func (j *Judge) findingOf(f failure) (*findings.Finding, bool) {
	if b, found := findings.OfCase(j.c.Name); found {
		return b, true
	}
	q := j.factsToMatch(f)
	if _, ofLibrary := j.libraryBug(f.FailedCheck); ofLibrary {
		module, _ := j.c.Library()
		if b, found := findings.OfClaim(module, q.SuiteClaim); found {
			return b, true
		}
	}
	return findings.Match(q)
}

// factsToMatch returns the facts by which a failure is matched with known bugs. A failure that is blamed on the client
// can also match a broker's bug, because such a bug can make a client hang.
func (j *Judge) factsToMatch(f failure) findings.Facts {
	q := findings.Facts{FailedCheck: f.FailedCheck}
	for _, l := range j.leases.All() { // The latest cluster counts, as it does for KnownBad.
		q.Broker = l.Plan().Name
		q.BrokerVersion = j.leases.Version()
	}
	if f.AtFault != evidence.Broker && j.c.Tested().Module != "" {
		q.Module, q.Version = j.c.Library()
		q.Version = cmp.Or(j.c.BaseRelease(), q.Version)
		q.Observed += j.callsToMatch(f)
	}
	if late, is := errors.AsType[*poll.NotWithin](f.err); is && !late.Hung && !errors.As(f.err, new(*ledger.Error)) {
		q.NothingBlocked = late.Took < time.Duration(late.Probes)*longProbe
	}
	// If a case specifies how its bug fails, no other failure matches by its name or its issue.
	specified := seq.Filter(j.c.KnownBad, evidence.Combination.NamesCheck)
	failsAsSpecified := slices.ContainsFunc(specified, func(bad evidence.Combination) bool { return bad.Describes(f.FailedCheck) })
	if j.c.OfSuite {
		q.SuiteClaim, _ = subject.SplitName(j.c.Name)
	} else if len(specified) == 0 || failsAsSpecified {
		q.Case = j.c.Name
		q.Issue = j.c.Issue
	}
	q.Faults = seq.Map(j.record.Timeline().Details().Faults, func(s evidence.Span) string { return s.Name })
	q.Traffic.Requests = seq.Map(j.leases.Tally().Read().Entries, func(e tally.Entry) string { return e.Name })
	q.Traffic.Groups = j.leases.Observed().Values(observed.Group)
	return q
}

// callsToMatch returns clauses that name the functions in which the client is blocked. The signature of a known bug
// can match them.
func (j *Judge) callsToMatch(f failure) (text string) {
	if errors.Is(f.err, poll.ErrHung) {
		text = "; it hangs in " + j.functionInProbe()
	}
	for _, a := range f.activities {
		if a.isWaiting && !j.faults.AnyActive() { // A fault may hold up any call.
			text += "; it waits in " + a.function
		}
	}
	return text
}

// isLibraryAlone reports whether a suite's client is named as a library without a wrapper, as in an exported test.
func (j *Judge) isLibraryAlone() bool {
	_, client := subject.SplitName(j.c.Name)
	return j.c.OfSuite && client == evidence.NameWithoutWrapper(j.c.Tested().Module)
}

// libraryAlone returns the faultgate command that repeats a wrapper's case with the library alone, through the
// library's own adapter. It returns "" if the case already uses that adapter, or if the library has none.
func libraryAlone(caseName, module, version string) string {
	claim, client := subject.SplitName(caseName)
	command := subject.ArgumentsFor(claim)
	pkg, _, _ := strings.Cut(caseName, "/")
	l, supported := library.Of(module)
	isOfHarness := pkg == l.Broker+"test" || pkg == l.Broker+"clients"
	usesAdapter := isOfHarness && strings.HasPrefix(client, evidence.LibraryName(module))
	switch {
	case !supported || usesAdapter:
		return ""
	case version == subject.Unversioned: // faultgate follows the service's replace directive.
		return "faultgate " + command
	}
	return "faultgate " + command + " -client " + shellescape.Quote(module+"="+version)
}

// libraryCommand is [libraryAlone] for a suite's case, and empty for other cases.
func (j *Judge) libraryCommand() string {
	if !j.c.OfSuite {
		return ""
	}
	module, version := j.c.Library()
	if version == subject.Unversioned {
		version = cmp.Or(evidence.ChosenClients()[module], version)
	}
	return libraryAlone(j.c.Name, module, version)
}

// tryUpgrades returns the command that looks for an upgrade that fixes a failure. It returns "" if no upgrade can help,
// because each side that may be at fault has its newest known release, or because only the user's code has changed.
func (j *Judge) tryUpgrades(atFault evidence.Blame) string {
	if hasSameVersions() || j.diagnosis.hasCommand && atFault != evidence.Broker {
		return ""
	}
	module, version := j.c.Library()
	mayBeClient := atFault != evidence.Broker && module != "" && !findings.IsNewest(module, version)
	mayBeBroker := atFault != evidence.Client && slices.ContainsFunc(j.leases.All(), func(l *lease.Lease) bool {
		return !l.IsAttached() && !findings.IsNewest(l.Plan().Name, j.leases.Version())
	})
	if !mayBeClient && !mayBeBroker {
		return ""
	}
	return j.record.TryUpgrades()
}

// hasSameVersions reports whether the test runs in a comparison in which only the user's code has changed.
func hasSameVersions() bool { return os.Getenv(evidence.SameVersions) == "1" }
