package knownbugs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/versionrange"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Finding is a known bug as faultgate audit lists it, with the data needed to match failures.
type Finding struct {
	ID string `json:"finding"`
	// Product is a library's module, or "kafka", "pulsar" or "rocketmq".
	Product string `json:"product"`
	// Versions is the range of product versions that may have the bug. Brokers is the range of broker versions on which
	// a library's bug occurs; empty means all.
	Versions string `json:"versions"`
	Brokers  string `json:"brokers,omitempty"`
	Title    string `json:"title"`
	// Remedy names the fix, or says that there is none.
	Remedy string `json:"remedy"`
	// Cases are the cases that list the bug in their KnownBad.
	Cases []string `json:"cases,omitempty"`

	// Reports are the URLs of its public reports.
	Reports []string `json:"reports,omitempty"`
	// Signature is a regular expression for a failure's Observed text, or empty.
	Signature string `json:"signature,omitempty"`
	// Sighting identifies the check of a conformance suite that the bug fails (see [Sighting]), or is empty.
	Sighting string `json:"sighting,omitempty"`
	// Episodes describes the bug's failures in episodes. It is zero if none was seen.
	Episodes Episodes `json:"episodes,omitzero"`
	// Conditions identify the bug in an incident's case. They are zero if it cannot be identified there.
	Conditions Conditions `json:"conditions,omitzero"`
}

// Side returns who has the bug: the client or the broker.
func (b Finding) Side() evidence.Blame {
	if strings.Contains(b.Product, "/") {
		return evidence.Client
	}
	return evidence.Broker
}

// String returns the line with which a failure names the finding.
func (b Finding) String() string {
	return fmt.Sprintf("%s of %s: %q; %s", b.ID, evidence.LibraryName(b.Product), b.Title, b.Remedy)
}

// Sighting returns a key that identifies a failed check of a claim.
func Sighting(claim, check string, s evidence.Symptom) string {
	return fmt.Sprintf("%s: %s in %s", claim, s, check)
}

// Failure is a failed check with the facts of its run.
type Failure struct {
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
func Match(f Failure) (Finding, bool) {
	b, matched := MatchBy(f)
	return b, matched != ""
}

// criteria are the ways in which a failure can match a finding, the most reliable first.
var criteria = []struct {
	name    string
	matches func(Finding, Failure) bool
}{
	{"the case's report", Finding.hasReport},
	{"the observed error or call", Finding.hasError},
	{"the failed check and the kinds of fault and client", Finding.failsInSameWay},
	{"the case's name", Finding.hasCase},
}

// MatchBy is like [Match], but also names the criterion that has matched besides the version. The name is empty if
// Match would return false.
func MatchBy(f Failure) (_ Finding, matched string) {
	possible := seq.Filter(findings(), func(b Finding) bool { return b.affects(f) })
	for _, c := range criteria {
		switch found := seq.Filter(possible, func(b Finding) bool { return c.matches(b, f) }); {
		case len(found) == 1:
			return found[0], c.name
		case len(found) > 1:
			return Finding{}, ""
		}
	}
	return Finding{}, ""
}

// OfCase returns the finding that the named case of brokerfault lists in its KnownBad.
func OfCase(name string) (Finding, bool) {
	return first(func(b Finding) bool { return slices.Contains(b.Cases, name) })
}

// OfClaim returns the finding that a library's main adapter lists in its KnownBad for a claim.
func OfClaim(module, claim string) (Finding, bool) {
	module = library.Current(module)
	isOfAdapter := func(name string) bool { return strings.HasSuffix(name, "/"+claim+"/"+evidence.LibraryName(module)) }
	return first(func(b Finding) bool { return b.Product == module && slices.ContainsFunc(b.Cases, isOfAdapter) })
}

func first(is func(Finding) bool) (Finding, bool) {
	i := slices.IndexFunc(findings(), is)
	if i < 0 {
		return Finding{}, false
	}
	return findings()[i], true
}

// affects reports whether the versions of a failure may have the bug. The version of an attached broker is unknown.
func (b Finding) affects(f Failure) bool {
	broker := versionrange.OfBroker(f.BrokerVersion)
	if b.Product == f.Broker {
		return contains(b.Versions, broker)
	}
	occursOnBroker := b.Brokers == "" || broker == "" || contains(b.Brokers, broker)
	return b.Product == library.Current(f.Module) && contains(b.Versions, f.Version) && occursOnBroker
}

func contains(versions, version string) bool {
	parsed, _ := versionrange.Parse(versions) // A test checks the ranges.
	return parsed.Contains(version)
}

// hasReport reports whether the case's issue is a report of this bug alone. A link to a file, such as a changelog,
// never counts, because a file covers many bugs. Nor does a report count for a failure with another symptom.
func (b Finding) hasReport(f Failure) bool {
	if c := b.Conditions; c.Symptom != "" && c.Symptom != f.Symptom && !slices.Contains(c.Checks, f.Check) {
		return false
	}
	report, _, _ := strings.Cut(f.Issue, "#")
	report = strings.TrimSuffix(report, "/")
	isOther := func(other Finding) bool { return other.ID != b.ID && slices.Contains(other.Reports, report) }
	return slices.Contains(b.Reports, report) && !strings.Contains(report, "/blob/") && !slices.ContainsFunc(findings(), isOther)
}

func (b Finding) hasCase(f Failure) bool { return slices.Contains(b.Cases, f.Case) }

func (b Finding) hasError(f Failure) bool {
	return b.Signature != "" && regexp.MustCompile(b.Signature).MatchString(f.Observed)
}

// failsInSameWay reports whether a failure has the bug's check, faults and clients. A suite's claim or a schedule
// implies the faults and clients.
func (b Finding) failsInSameWay(f Failure) bool {
	if f.SuiteClaim == "" {
		return b.Conditions.areMetBy(f)
	}
	if !schedule.IsNamed(f.SuiteClaim) {
		return b.Sighting == Sighting(f.SuiteClaim, f.Check, f.Symptom)
	}
	text := strings.Join(strings.Fields(f.Observed), " ") + ": " + f.SuiteClaim
	return slices.ContainsFunc(b.Episodes.Failures, func(e EpisodeFailure) bool {
		return slices.Contains(e.Checks, f.Check) && regexp.MustCompile(e.Pattern).MatchString(text)
	})
}
