// Package findings is the database of known client and broker bugs. A failed test names the finding that [Match] returns,
// suites and episodes tolerate a library's open bugs, and faultgate audits and gates versions with the same data.
//
// Reproduced bugs are in reproduced/*.yaml. Bugs known only from upstream's history are in reported.yaml for clients and
// reportedbrokers/*.yaml for brokers. cases.json is generated from the cases, and has their tested versions and open bugs.
// All files are embedded, and are read at the first lookup.
package findings

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Impacts lists what a bug can do to a service, the worst first.
var Impacts = []string{"loss", "panic", "duplicates", "order", "stall", "errors", "delay", "leak", "diagnostics"}

// Database has the findings of all clients and brokers.
type Database []*Product

// Product is a client library or a broker.
type Product struct {
	Name string
	// Module is a client's current module path. It is empty for a broker.
	Module string
	// Broker is "Kafka", "Pulsar" or "RocketMQ".
	Broker string
	// Recommended is the version to upgrade to. It has every released fix of a reproduced bug, so a broker's may be one that
	// could not be tested. [Product.MissingFixes] returns the other fixes that it lacks.
	Recommended string
	// Retested lists the releases with which the open bugs were run again. Their history may not have been read yet.
	Retested []string
	// Compiles is the range of client versions with which all of the client's cases compile. Empty means all versions.
	Compiles string
	// Common lists the needs (see [Finding.Needs]) of a broker's bugs that count as usual, because many teams meet
	// them, or because they are an ordinary way to consume with the broker's default settings. A bug with only such
	// needs blocks an audit even if its fix is in another release line.
	Common []string
	// Lacks lists the needs of its broker's bugs that a client cannot meet.
	Lacks []Lack
	// SharedReports lists the URLs of reports that describe several bugs. Any other report belongs to one finding.
	SharedReports []string `yaml:"shared_reports"`
	// Findings are sorted by impact.
	Findings []*Finding

	tested   []string // the versions that any case lists, and those of Retested, sorted
	releases []string // the releases that the data covers, sorted
	reviewed string   // the newest release whose history was read
	searched string   // the sources that were read for a broker's reported bugs
}

// Finding is one bug. Its texts are Markdown with no markup except code spans.
type Finding struct {
	// Name is the ID of a finding without Cases.
	Name  string `yaml:"id"`
	Title string
	// Cases names the cases that list the bug in KnownBad. The first name is the finding's ID, and that case determines
	// which versions pass.
	Cases []string
	// Seen is a run in which a conformance case, or the case of another finding, showed the bug.
	Seen *Sighting
	// LastSeen is the newest release that showed the bug when it was retested, or empty.
	LastSeen string `yaml:"last_seen"`
	// Episode is how the bug shows in episodes, or nil.
	Episode *Episode
	// Impact is one of Impacts.
	Impact string
	// Description gives the trigger and what a service observes. A reported bug has only its title.
	Description string
	// Needs names each feature, setting or operation that the bug needs, in a few words that can follow "with". They follow
	// from the cause, not from the case. The audit counts a note under its first unusual need, and accepts the bug if
	// -ignore names any of them, so alternatives belong in one need. Needs is empty if the bug happens with default
	// settings and ordinary calls, and for the reported bugs of clients.
	Needs []string
	// Cause is the faulty code, or nil if it has not been found.
	Cause *Cause
	// UnreleasedFix is the URL of the commit or pull request that fixes the bug on the main branch, until the newest
	// release line has the fix.
	UnreleasedFix string `yaml:"unreleased_fix"`
	// Workaround says how to avoid the bug without an upgrade.
	Workaround string
	// WorkaroundRun says in a sentence how the workaround was tested. Loading appends it to Workaround. A workaround
	// for loss or a panic needs it, because users rely on such advice without seeing it fail.
	WorkaroundRun string `yaml:"workaround_run"`
	// AfterFix describes the behavior of fixed versions, if a service must allow for it.
	AfterFix string `yaml:"after_fix"`
	// ReplacedBy is the ID of a bug that is at least as bad, and that takes this one's place in the fixed versions.
	ReplacedBy string `yaml:"replaced_by"`
	// Design marks intended behavior, such as an unsafe default.
	Design bool

	// Introduced is the first affected version, if it is known and the cases do not show it.
	Introduced string
	// Since is the oldest version known to be affected, if the first affected version is unknown.
	Since string
	// Feature is the first version with the feature that the bug needs. Older ones are not affected. Set it even if it
	// equals Introduced, because the gate does not block an upgrade for a bug of a feature that the base lacks.
	Feature string
	// Unaffected lists releases without the bug that the other data would mark as affected, either because a backport
	// brought the bug into several release lines, or because the case fails there from another bug.
	Unaffected []string
	// Fixed is the release from which all later releases have the fix. For a reproduced finding without Backports, it
	// defaults to the first passing release after the last failing one.
	Fixed string
	// Backports lists the fixed releases of older release lines, such as 3.0.10 when Fixed is 4.0.3. Each applies only
	// to its own line. If Fixed is empty, the newest line has no fix.
	Backports []string
	// Brokers describes the brokers on which a client bug occurs. The zero value means all.
	Brokers Span

	// Reports lists the URLs of public reports. For a reproduced finding, it defaults to the cases' issues.
	Reports []string
	// Signature is a regular expression that recognizes this bug when a user's case fails. It matches the error, or the
	// name of a function after "it hangs in", or after "it waits in" if the call is pending while no fault is active.
	Signature string
	// Conditions recognize this bug when a user's case fails. They are nil if nothing that a run shows sets it apart.
	Conditions *Conditions

	product *Product
	cases   []Case
	// fixDerived says that Fixed is only the first version that was seen to pass.
	fixDerived bool
}

// ShownBy returns the names of the cases that show the bug.
func (f *Finding) ShownBy() []string {
	if f.Seen == nil || slices.Contains(f.Cases, f.Seen.Case) {
		return f.Cases
	}
	return append(slices.Clip(f.Cases), f.Seen.Case)
}

// Stalls returns a subset of [Finding.ShownBy]: the cases written for the bug, and the conformance cases that the bug
// usually stalls until a deadline. It returns nil if the bug depends on the broker's version.
func (f *Finding) Stalls() []string {
	if f.Brokers.From != "" || f.Brokers.Before != "" {
		return nil
	}
	stalls := f.Impact == "stall" || f.Seen != nil && f.Seen.Symptom == evidence.Stall
	return slices.DeleteFunc(slices.Clone(f.ShownBy()), func(name string) bool {
		isClaim := strings.Count(name, "/") == 2
		isRare := f.Seen != nil && f.Seen.Sometimes && f.Seen.Case == name
		return isClaim && (!stalls || isRare)
	})
}

// Sighting is a failure of a case.
type Sighting struct {
	// Case is the case's name. If Check is set, it is a conformance case, and has the form PACKAGE/CLAIM/CLIENT.
	Case string
	// With is the client's version. Broker is the broker's version, or empty for the default.
	With, Broker string
	Check        string
	Symptom      evidence.Symptom
	// Sometimes marks a failure that occurs in a minority of runs.
	Sometimes bool
}

// Claim returns the ID of the case's claim.
func (s *Sighting) Claim() string { return path.Base(path.Dir(s.Case)) }

// asCase returns a case that lists only this run. Without a check, the recorded case's claim says what was expected.
func (s *Sighting) asCase(p *Product, recorded []Case) Case {
	at := evidence.Combination{Client: s.With, Broker: s.Broker, Sometimes: s.Sometimes}
	c := Case{Name: s.Case, Client: p.Module, KnownBad: []evidence.Combination{at}}
	if s.Check == "" {
		listed := seq.Find(recorded, func(c Case) bool { return c.Name == s.Case })
		c.Package = listed.Package
		c.Claim = listed.Claim
	}
	return c
}

// Client returns the library with this current or former module path, or nil.
func (db Database) Client(module string) *Product {
	return seq.Find(db, func(p *Product) bool { return p.Module != "" && p.Module == library.Current(module) })
}

// Broker returns the broker "kafka", "pulsar" or "rocketmq", or nil.
func (db Database) Broker(name string) *Product {
	return seq.Find(db, func(p *Product) bool { return p.Module == "" && p.BrokerName() == name })
}

// Finding returns the finding with this ID, or nil.
func (db Database) Finding(id string) *Finding {
	return seq.Find(db.Findings(), func(f *Finding) bool { return f.ID() == id })
}

// Findings returns the findings of all products.
func (db Database) Findings() []*Finding {
	return slices.Concat(seq.Map(db, func(p *Product) []*Finding { return p.Findings })...)
}

// ByImpact orders impacts, the worst first.
func ByImpact(a, b string) int { return slices.Index(Impacts, a) - slices.Index(Impacts, b) }

// BrokerName returns the name of the product's broker as used in flags.
func (p *Product) BrokerName() string { return strings.ToLower(p.Broker) }

// key returns a client's module, or a broker's name.
func (p *Product) key() string { return cmp.Or(p.Module, p.BrokerName()) }

// Tested returns the versions that any case lists or that were retested, the oldest first.
func (p *Product) Tested() []string { return p.tested }

// TestedRecommendation returns the recommended version if it was tested, and otherwise the newest tested one before it.
func (p *Product) TestedRecommendation() string {
	for _, v := range slices.Backward(p.tested) {
		if !Before(p.Recommended, v) {
			return v
		}
	}
	return p.Recommended
}

// Releases returns the releases that the data covers, the oldest first. A broker's oldest releases are missing.
func (p *Product) Releases() []string { return p.releases }

// Searched describes the sources that were searched for reported bugs.
func (p *Product) Searched() string {
	if p.Module == "" {
		return cmp.Or(p.searched, "The broker's history has not been read.")
	}
	return "The client's history was read from late 2023 up to " + p.Reviewed() + " for loss, duplicates, hangs and panics."
}

// MissingFixes returns the bugs that the recommended version may have, although another release or the main branch fixes them.
func (p *Product) MissingFixes() []*Finding {
	return seq.Filter(p.Findings, func(f *Finding) bool {
		return (len(f.Fixes()) > 0 || f.UnreleasedFix != "") && f.Affects(p.Recommended) != Unaffected
	})
}

// Reviewed returns the newest release whose history the data covers.
func (p *Product) Reviewed() string { return p.reviewed }

// ID returns the name of the finding's first case, or else its own name. Neither changes between releases.
func (f *Finding) ID() string {
	if len(f.Cases) == 0 {
		return f.Name
	}
	return f.Cases[0]
}

// Product returns the client or broker that has the bug.
func (f *Finding) Product() *Product { return f.product }

// Runs returns the cases, the sighting and the episode that have shown the bug, each with its tested versions.
func (f *Finding) Runs() []Case { return f.cases }

// Reproduced reports whether the bug was seen on a real broker here, and not only reported upstream.
func (f *Finding) Reproduced() bool { return len(f.cases) > 0 }

// ReportedOfBroker reports whether this is an unreproduced broker bug. Such a bug never blocks.
func (f *Finding) ReportedOfBroker() bool { return f.product.Module == "" && !f.Reproduced() }

// Fixes returns the first fixed release of each line that has one, the oldest first.
func (f *Finding) Fixes() []string {
	fixes := slices.DeleteFunc(append(slices.Clone(f.Backports), f.Fixed), func(v string) bool { return v == "" })
	return slices.SortedFunc(slices.Values(fixes), versionrange.Compare)
}

// HasWorkaround reports whether Workaround gives advice, as opposed to stating that there is none.
func (f *Finding) HasWorkaround() bool {
	return f.Workaround != "" && !strings.HasPrefix(f.Workaround, "None ")
}

// Status returns "fixed", "open" or "by-design". A bug that is fixed only in older release lines is open.
func (f *Finding) Status() string {
	switch {
	case f.Fixed != "":
		return "fixed"
	case f.Design:
		return "by-design"
	}
	return "open"
}

// Cause is the place in a product's source that causes a bug.
type Cause struct {
	// Function is the faulty function or method.
	Function string `json:"function"`
	// File is the function's path in the product's repository.
	File string `json:"file"`
	// Release is the version whose source was read.
	Release string `json:"release"`
	// Text says in one sentence what the function does wrong.
	Text string `json:"text"`
	// Proven means that the finding's test passed with a copy of Release in which only this code was changed. Otherwise
	// the cause is model-labelled, from reading the source.
	Proven bool `json:"proven"`
}
