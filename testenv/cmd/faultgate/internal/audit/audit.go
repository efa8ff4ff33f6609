// Package audit matches the client versions of a module, and its brokers, against the known bugs.
package audit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Dependency is a broker client in a module's build.
type Dependency struct {
	Module string `json:"module"`
	// Version is a release or a pseudo-version. It is empty if Replacement or Error is set.
	Version string `json:"version,omitempty"`
	// Pinned reports whether a replace directive in go.mod selects Version, which go get does not change.
	Pinned bool `json:"pinned,omitempty"`
	// Replacement is the fork or directory that is built instead.
	Replacement string `json:"replacement,omitempty"`
	// Base is the version of a replaced module that go.mod requires. The audit assumes that the replacement is based on
	// it. It is empty if that version is only a placeholder.
	Base string `json:"base,omitempty"`
	// Error is why the version could not be determined.
	Error string `json:"error,omitempty"`
}

// Coverage is how a version relates to the tested versions.
type Coverage string

// The values of Coverage. docs/reference/audit.md defines them.
const (
	Covered    Coverage = "covered"
	Newer      Coverage = "newer"
	Older      Coverage = "older"
	Replaced   Coverage = "replaced"
	Unresolved Coverage = "unresolved"
	NoData     Coverage = "no-data"
)

// Policy decides what fails an audit. The zero value fails on bugs that an upgrade fixes.
type Policy struct {
	// Strict fails on every listed bug except unreproduced broker bugs, and on every client or broker that the data
	// does not cover.
	Strict bool
	// Ignore lists finding IDs, module paths and broker names that never fail the audit.
	Ignore []string
}

// Report is the result of an audit, and its JSON output.
type Report struct {
	Module string `json:"module"`
	// Faultgate is the version of the command and its embedded data.
	Faultgate string   `json:"faultgate"`
	ExitCode  int      `json:"exit_code"`
	Clients   []Client `json:"clients"`
	Brokers   []Client `json:"brokers,omitempty"`
}

// Client is the result for one dependency, or for one broker, whose name is in Module.
type Client struct {
	Dependency
	Coverage     Coverage `json:"coverage"`
	OldestTested string   `json:"oldest_tested,omitempty"`
	NewestTested string   `json:"newest_tested,omitempty"`
	// Reviewed is the newest release whose upstream history the bug data covers.
	Reviewed string `json:"reviewed,omitempty"`
	// Searched describes the sources that were searched for reported bugs.
	Searched string `json:"searched,omitempty"`
	Ignored  bool   `json:"ignored,omitempty"`
	// Upgrade is the recommended version. It is nil unless the audited version is older.
	Upgrade *Upgrade `json:"upgrade,omitempty"`
	// LineUpgrade is the oldest release in the broker's release line that fixes the most findings. It is nil if no such
	// release fixes any.
	LineUpgrade *Upgrade  `json:"line_upgrade,omitempty"`
	Findings    []Finding `json:"findings"`

	product *findings.Product
}

// Finding is a bug as it applies to one version.
type Finding struct {
	ID          string              `json:"id"`
	Title       string              `json:"title"`
	Impact      string              `json:"impact"`
	Confidence  findings.Confidence `json:"confidence"`
	Status      string              `json:"status"`
	Description string              `json:"description"`
	Workaround  string              `json:"workaround"`
	AfterFix    string              `json:"after_fix,omitempty"`
	FailsWith   string              `json:"fails_with"`
	Reproduce   string              `json:"reproduce"`
	Reports     []string            `json:"reports,omitempty"`
	// Reproduced is false for a bug that is known only from upstream's history. Such a bug's texts are model-labelled.
	Reproduced bool `json:"reproduced"`
	// Affected describes the range of versions.
	Affected string `json:"affected"`
	FixedIn  string `json:"fixed_in,omitempty"`
	// UnreleasedFix is the URL of a fix on the main branch that is not yet released in the newest release line.
	UnreleasedFix string `json:"unreleased_fix,omitempty"`
	// Cause is nil if the faulty code has not been found.
	Cause *findings.Cause `json:"cause,omitempty"`
	// Needs names the feature or setting that a reported bug needs.
	Needs string `json:"needs,omitempty"`
	// NeedsBroker describes the broker versions on which a client bug occurs. It is empty if the bug occurs on all.
	NeedsBroker string `json:"needs_broker,omitempty"`
	// Pair names the audited broker, such as "Kafka 4.0.0", if NeedsBroker includes it.
	Pair    string `json:"pair,omitempty"`
	Ignored bool   `json:"ignored,omitempty"`
	// Blocking reports whether the finding fails the audit.
	Blocking bool `json:"blocking"`

	source *findings.Finding
}

// Run audits the dependencies and the brokers. brokers maps names to versions. Results and their findings are sorted
// worst first.
func Run(db findings.Database, dependencies []Dependency, brokers map[string]string, policy Policy) *Report {
	r := &Report{Clients: []Client{}}
	for _, d := range dependencies {
		r.Clients = append(r.Clients, examine(db.Client(d.Module), d, brokers))
	}
	for _, name := range slices.Sorted(maps.Keys(brokers)) {
		r.Brokers = append(r.Brokers, examine(db.Broker(name), Dependency{Module: name, Version: brokers[name]}, nil))
	}
	for _, results := range [][]Client{r.Clients, r.Brokers} {
		for i := range results {
			policy.apply(&results[i])
		}
		slices.SortStableFunc(results, func(a, b Client) int {
			if len(a.Findings) == 0 || len(b.Findings) == 0 {
				return len(b.Findings) - len(a.Findings)
			}
			return worstFirst(a.Findings[0], b.Findings[0])
		})
	}
	r.ExitCode = policy.exitCode(r)
	return r
}

func (r *Report) results() []Client { return slices.Concat(r.Clients, r.Brokers) }

func (r *Report) count(matches func(Finding) bool) (n int) {
	for _, c := range r.results() {
		n += c.count(matches)
	}
	return n
}

func examine(p *findings.Product, d Dependency, brokers map[string]string) Client {
	c := Client{Dependency: d, Coverage: NoData, Findings: []Finding{}, product: p}
	if d.Error != "" {
		c.Coverage = Unresolved
		return c
	}
	if p == nil {
		return c
	}
	tested := p.Tested()
	c.OldestTested, c.NewestTested, c.Reviewed = tested[0], tested[len(tested)-1], p.Reviewed()
	c.Searched = p.Searched()
	c.Coverage = c.coverage()
	broker := brokers[p.BrokerName()]
	if c.Coverage == Replaced && d.Base != "" {
		c.Findings = inherited(p, d, broker)
	}
	if c.Coverage == Replaced || c.Coverage == NoData {
		return c
	}
	for _, f := range p.Findings {
		if f = f.On(broker); f != nil && f.Affects(d.Version) != findings.Unaffected {
			c.Findings = append(c.Findings, describe(p, f, d, broker))
		}
	}
	slices.SortStableFunc(c.Findings, worstFirst)
	c.Upgrade = c.recommendedUpgrade(broker)
	if c.isBroker() {
		c.LineUpgrade = c.lineUpgrade()
	}
	return c
}

// inherited returns the known bugs of the release that a fork is based on. It marks all as possible, because the fork
// may have fixed them.
func inherited(p *findings.Product, fork Dependency, broker string) []Finding {
	all := []Finding{}
	for _, f := range p.Findings {
		if f = f.On(broker); f == nil || !f.Affects(fork.Base).Known() {
			continue
		}
		described := describe(p, f, Dependency{Module: fork.Module, Version: fork.Base}, broker)
		described.Confidence = findings.Possible
		described.Reproduce = f.CommandForFork(fork.Module, fork.Base, fork.Replacement, broker)
		all = append(all, described)
	}
	slices.SortStableFunc(all, worstFirst)
	return all
}

func (c *Client) isBroker() bool { return c.product != nil && c.product.Module == "" }

func (c *Client) coverage() Coverage {
	switch {
	case c.Version == "":
		return Replaced
	case results.ByVersion(c.Version, c.OldestTested) < 0:
		return Older
	case results.ByVersion(c.Version, c.NewestTested) <= 0:
		return Covered
	case c.isBroker() && major(c.Version) != major(c.NewestTested) && major(c.Version) != major(c.Reviewed):
		return NoData // a typo, a vendor's own numbering, or a release that may have dropped old clients
	}
	return Newer
}

func major(version string) string {
	number, _, _ := strings.Cut(version, ".")
	return number
}

func (c *Client) count(matches func(Finding) bool) int { return seq.Count(c.Findings, matches) }

func describe(p *findings.Product, f *findings.Finding, d Dependency, broker string) Finding {
	described := Finding{
		ID: f.ID(), Title: f.Title, Impact: f.Impact, Confidence: f.Affects(d.Version), Status: f.Status(),
		Description: cmp.Or(f.Description, f.Title+"."), Workaround: f.Workaround, AfterFix: f.AfterFix, FailsWith: f.Fails(),
		Reproduce: f.CommandFor(d.Module, d.Version, broker), Reports: f.Reports,
		Reproduced: f.Reproduced(), Affected: f.Range(), FixedIn: f.FixFor(d.Version), NeedsBroker: f.NeedsBroker(),
		UnreleasedFix: f.UnreleasedFix, Cause: f.Cause, Needs: f.Needs,
		source: f,
	}
	if described.FixedIn != "" { // This version's line may have a fix that the newest line lacks.
		described.Status = "fixed"
	}
	if broker != "" && described.NeedsBroker != "" {
		described.Pair = p.Broker + " " + broker
	}
	return described
}

func (f Finding) known() bool { return f.Confidence.Known() }

// confirmed reports whether the bug was reproduced, and this version is in its range.
func (f Finding) confirmed() bool { return f.known() && f.Reproduced }

func (f Finding) fixable() bool { return f.known() && f.Status == "fixed" }

// blocks reports whether the finding fails an audit by default. A bug that needs certain broker versions blocks only if
// such a broker is audited too.
func (f Finding) blocks() bool {
	return f.confirmed() && f.fixable() && (f.NeedsBroker == "" || f.Pair != "")
}

func worstFirst(a, b Finding) int {
	return cmp.Or(
		trueFirst(a.known(), b.known()),
		trueFirst(a.Reproduced, b.Reproduced),
		findings.ByImpact(a.Impact, b.Impact),
		trueFirst(a.fixable(), b.fixable()),
		trueFirst(a.Confidence == findings.Tested, b.Confidence == findings.Tested),
	)
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func (p Policy) apply(c *Client) {
	c.Ignored = slices.Contains(p.Ignore, c.Module)
	for i := range c.Findings {
		f := &c.Findings[i]
		f.Ignored = c.Ignored || slices.Contains(p.Ignore, f.ID)
		f.Blocking = !f.Ignored && !f.source.ReportedOfBroker() && (p.Strict || f.blocks())
	}
}

func (p Policy) exitCode(r *Report) int {
	has := map[Coverage]bool{}
	unknownBroker, supported := false, false
	for _, c := range r.results() {
		if slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Blocking }) {
			return results.ExitFailed
		}
		has[c.Coverage] = has[c.Coverage] || !c.Ignored
		unknownBroker = unknownBroker || c.isBroker() && c.Coverage == NoData && !c.Ignored
		supported = supported || !c.isBroker() && c.Coverage != NoData
	}
	// If the build also has a supported library, a module without data is usually its wrapper or plugin.
	onlyNoData := has[NoData] && !supported
	switch {
	case has[Unresolved]:
		return results.ExitEnvironment
	case has[Replaced], has[Older], onlyNoData, unknownBroker, p.Strict && (has[NoData] || has[Newer]):
		return results.ExitNothingRan
	}
	return results.ExitOK
}
