package findings

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Facts describe a failed check and its run.
type Facts struct {
	evidence.FailedCheck
	// Module and Version are those of the client library. They are empty if no library is suspected.
	Module, Version string
	// Broker is "kafka", "pulsar" or "rocketmq".
	Broker, BrokerVersion string
	// SuiteClaim is a suite's claim, trial or schedule. It is empty for an incident's case.
	SuiteClaim string
	// Case and Issue are the name and the report of an incident's case. They are empty if its bug fails in another way.
	Case, Issue string
	// NothingBlocked says that a wait has expired although its probe kept returning promptly.
	NothingBlocked bool
	// Faults names the faults injected so far.
	Faults []string
	// Traffic shows which kinds of clients have taken part.
	Traffic Traffic
}

// Match returns the finding that a failure matches. It tries the report's URL, then the error, then the check together
// with the kinds of fault and client, and finally the case's name. The first criterion that matches anything decides.
// If it matches several findings, Match returns false. A match does not excuse the failure.
func Match(f Facts) (*Finding, bool) {
	b, matched := MatchBy(f)
	return b, matched != ""
}

// criteria are the ways in which a failure can match a finding, the most reliable first.
var criteria = []struct {
	name    string
	matches func(*Finding, Facts) bool
}{
	{"the case's report", (*Finding).hasIssue},
	{"the observed error or call", (*Finding).hasError},
	{"the failed check and the kinds of fault and client", (*Finding).failsInSameWay},
	{"the case's name", (*Finding).hasCase},
}

// MatchBy is like [Match], but also names the criterion that has matched besides the version. The name is empty if
// Match would return false.
func MatchBy(f Facts) (_ *Finding, matched string) {
	possible := seq.Filter(embedded().Findings(), func(b *Finding) bool { return b.mayOccurIn(f) })
	for _, c := range criteria {
		switch found := seq.Filter(possible, func(b *Finding) bool { return c.matches(b, f) }); {
		case len(found) == 1:
			return found[0], c.name
		case len(found) > 1:
			return nil, ""
		}
	}
	return nil, ""
}

// OfCase returns the finding that the named case of brokerfault lists in its KnownBad.
func OfCase(name string) (*Finding, bool) {
	return first(func(b *Finding) bool { return slices.Contains(b.Cases, name) })
}

// OfClaim returns the finding that a library's main adapter lists in its KnownBad for a claim.
func OfClaim(module, claim string) (*Finding, bool) {
	module = library.Current(module)
	isOfAdapter := func(name string) bool { return strings.HasSuffix(name, "/"+claim+"/"+evidence.LibraryName(module)) }
	return first(func(b *Finding) bool { return b.product.key() == module && slices.ContainsFunc(b.Cases, isOfAdapter) })
}

func first(is func(*Finding) bool) (*Finding, bool) {
	b := seq.Find(embedded().Findings(), is)
	return b, b != nil
}

// mayOccurIn reports whether the versions of a run may have the bug. The version of an attached broker is unknown.
func (f *Finding) mayOccurIn(run Facts) bool {
	broker := strings.TrimPrefix(versionrange.OfBroker(run.BrokerVersion), "v")
	if f.product.Module == "" {
		return f.product.BrokerName() == run.Broker && broker != "" && f.Affects(broker) != Unaffected
	}
	occursOnBroker := broker == "" || f.Brokers.isWithinBounds(broker)
	return f.product.Module == library.Current(run.Module) && occursOnBroker && f.affectsReleaseOf(run.Version) != Unaffected
}

// hasIssue reports whether the case's issue is a report of this bug alone. A link to a file, such as a changelog,
// never counts, because a file covers many bugs. Nor does a report count for a failure with another symptom.
func (f *Finding) hasIssue(run Facts) bool {
	if c := f.Conditions; c != nil && c.Symptom != "" && c.Symptom != run.Symptom && !slices.Contains(c.Checks, run.Check) {
		return false
	}
	report, _, _ := strings.Cut(run.Issue, "#")
	report = strings.TrimSuffix(report, "/")
	isOther := func(other *Finding) bool { return other != f && slices.Contains(other.Reports, report) }
	return slices.Contains(f.Reports, report) && !strings.Contains(report, "/blob/") && !slices.ContainsFunc(embedded().Findings(), isOther)
}

func (f *Finding) hasCase(run Facts) bool { return slices.Contains(f.Cases, run.Case) }

func (f *Finding) hasError(run Facts) bool {
	matches, _ := regexp.MatchString(f.Signature, run.Observed) // Loading has checked it.
	return f.Signature != "" && matches
}

// failsInSameWay reports whether a failure has the bug's check, faults and clients. A suite's claim or a schedule
// implies the faults and clients.
func (f *Finding) failsInSameWay(run Facts) bool {
	switch {
	case run.SuiteClaim == "":
		return f.Conditions != nil && f.Conditions.areMetBy(run)
	case schedule.IsNamed(run.SuiteClaim):
		return f.Episode != nil && f.Episode.Explains(run.FailedCheck, run.SuiteClaim)
	}
	return f.WasSeenIn(run.SuiteClaim, run.FailedCheck)
}

// WasSeenIn reports whether [Finding.Seen] is this failure of a suite's claim.
func (f *Finding) WasSeenIn(claim string, failed evidence.FailedCheck) bool {
	s := f.Seen
	return s != nil && s.Check != "" && s.Claim() == claim && s.Check == failed.Check && s.Symptom == failed.Symptom
}

// Side returns who has the bug: the client or the broker.
func (f *Finding) Side() evidence.Blame {
	if f.product.Module == "" {
		return evidence.Broker
	}
	return evidence.Client
}

// Summary returns the line with which a failure names the finding.
func (f *Finding) Summary() string {
	return fmt.Sprintf("%s of %s: %q; %s", f.ID(), evidence.LibraryName(f.product.key()), f.Title, f.Remedy())
}

// Remedy names the fix, or says that there is none.
func (f *Finding) Remedy() string {
	p, fixes := f.product, strings.Join(f.Fixes(), " and ")
	switch {
	case fixes == "":
		return "no release fixes it; see faultgate audit -show " + f.ID()
	case f.Fixed == "":
		return fmt.Sprintf("fixed only in %s %s, not in the newest release; see faultgate audit -show %s", p.Name, fixes, f.ID())
	case p.Module == "":
		return "fixed in " + p.Name + " " + fixes
	}
	return fmt.Sprintf("fixed in %s; upgrade with: go get %s@%s", fixes, p.Module, p.Recommended)
}
