// Package audit matches the client versions of a module against the known bugs.
package audit

import (
	"cmp"
	"slices"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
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
	// Error is why the version could not be determined.
	Error string `json:"error,omitempty"`
}

// Coverage is how a client's version relates to the tested versions.
type Coverage string

// The values of Coverage. docs/audit.md defines them.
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
	// Strict fails on every listed bug, and on every client that the data does not cover.
	Strict bool
	// Ignore has finding IDs and module paths that never fail the audit.
	Ignore []string
}

// Report is the result of an audit, and its JSON output.
type Report struct {
	Module string `json:"module"`
	// Faultgate is the version of the command, and so of its data.
	Faultgate string   `json:"faultgate"`
	ExitCode  int      `json:"exit_code"`
	Clients   []Client `json:"clients"`
}

// Client is the result for one dependency.
type Client struct {
	Dependency
	Coverage     Coverage `json:"coverage"`
	OldestTested string   `json:"oldest_tested,omitempty"`
	NewestTested string   `json:"newest_tested,omitempty"`
	Ignored      bool     `json:"ignored,omitempty"`
	// Upgrade is nil unless the version is older than the recommended one.
	Upgrade  *Upgrade  `json:"upgrade,omitempty"`
	Findings []Finding `json:"findings"`
}

// Upgrade is the recommended version of a client.
type Upgrade struct {
	Module  string `json:"module"`
	Version string `json:"version"`
	// Introduces has the open bugs of that version that the audited version does not have.
	Introduces []Finding `json:"introduces,omitempty"`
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
	Ignored     bool                `json:"ignored,omitempty"`
	// Blocking reports whether the finding fails the audit.
	Blocking bool `json:"blocking"`
}

// Run audits dependencies. Clients and their findings are sorted worst first.
func Run(db findings.Database, dependencies []Dependency, policy Policy) *Report {
	r := &Report{Clients: []Client{}}
	for _, d := range dependencies {
		c := examine(db.Client(d.Module), d)
		policy.apply(&c)
		r.Clients = append(r.Clients, c)
	}
	slices.SortStableFunc(r.Clients, func(a, b Client) int {
		if len(a.Findings) == 0 || len(b.Findings) == 0 {
			return len(b.Findings) - len(a.Findings)
		}
		return worstFirst(a.Findings[0], b.Findings[0])
	})
	r.ExitCode = policy.exitCode(r.Clients)
	return r
}

func examine(p *findings.Product, d Dependency) Client {
	c := Client{Dependency: d, Coverage: NoData, Findings: []Finding{}}
	if d.Error != "" {
		c.Coverage = Unresolved
		return c
	}
	if p == nil {
		return c
	}
	c.OldestTested, c.NewestTested = p.Tested()
	if c.Coverage = c.coverage(); d.Version == "" {
		return c
	}
	if semver.Compare(d.Version, p.Recommended) < 0 {
		c.Upgrade = &Upgrade{Module: p.Module, Version: p.Recommended}
	}
	for _, f := range p.Findings {
		switch {
		case f.Affects(d.Version) != findings.Unaffected:
			c.Findings = append(c.Findings, describe(f, d.Module, d.Version))
		case c.Upgrade != nil && f.Affects(p.Recommended) != findings.Unaffected:
			c.Upgrade.Introduces = append(c.Upgrade.Introduces, describe(f, p.Module, p.Recommended))
		}
	}
	slices.SortStableFunc(c.Findings, worstFirst)
	return c
}

func (c *Client) coverage() Coverage {
	switch {
	case c.Version == "":
		return Replaced
	case semver.Compare(c.Version, c.OldestTested) < 0:
		return Older
	case semver.Compare(c.Version, c.NewestTested) > 0:
		return Newer
	}
	return Covered
}

func describe(f *findings.Finding, module, version string) Finding {
	return Finding{
		ID: f.ID(), Title: f.Title, Impact: f.Impact, Confidence: f.Affects(version), Status: f.Status(),
		Description: f.Description, Workaround: f.Workaround, AfterFix: f.AfterFix, FailsWith: f.Fails(),
		Reproduce: f.CommandFor(module, version), Reports: f.Reports,
	}
}

func (f Finding) known() bool { return f.Confidence != findings.Possible }

func (f Finding) fixable() bool { return f.known() && f.Status == "fixed" }

func worstFirst(a, b Finding) int {
	return cmp.Or(
		trueFirst(a.known(), b.known()),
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
		f.Blocking = !f.Ignored && (p.Strict || f.fixable())
	}
}

func (p Policy) exitCode(clients []Client) int {
	has := map[Coverage]bool{}
	for _, c := range clients {
		if slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Blocking }) {
			return gate.ExitFailed
		}
		has[c.Coverage] = has[c.Coverage] || !c.Ignored
	}
	// Beside a supported library, a module without data is usually a wrapper or a plugin of that library.
	onlyNoData := has[NoData] && len(has) == 1
	switch {
	case has[Unresolved]:
		return gate.ExitEnvironment
	case has[Replaced], has[Older], onlyNoData, p.Strict && (has[NoData] || has[Newer]):
		return gate.ExitNothingRan
	}
	return gate.ExitOK
}
