package audit

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Upgrade is a newer version of a client or a broker.
type Upgrade struct {
	Module  string `json:"module"`
	Version string `json:"version"`
	// Fixes counts the audited version's findings, including possible ones, that this version does not have.
	Fixes int `json:"fixes"`
	// Introduces lists the known bugs of this version that the audited version does not have.
	Introduces []Finding `json:"introduces,omitempty"`
}

// upgradeTo returns the bugs that an upgrade to version fixes and introduces. For a client, broker is the version of
// its audited broker, if any.
func (c *Client) upgradeTo(version, broker string) *Upgrade {
	p := c.product
	u := &Upgrade{Module: cmp.Or(p.Module, c.Module), Version: version}
	u.Fixes = c.count(func(f Finding) bool { return f.source.Affects(version) == findings.Unaffected })
	for _, f := range p.Findings {
		if f = f.On(broker); f != nil && f.Affects(c.Version) == findings.Unaffected && f.Affects(version).Known() {
			u.Introduces = append(u.Introduces, describe(p, f, Dependency{Module: u.Module, Version: version}, broker))
		}
	}
	return u
}

func (c *Client) recommendedUpgrade(broker string) *Upgrade {
	if c.product.Recommended == "" || results.ByVersion(c.Version, c.product.Recommended) >= 0 {
		return nil
	}
	u := c.upgradeTo(c.product.Recommended, broker)
	if c.isBroker() && u.Fixes == 0 { // An older line may have every fix as a backport.
		return nil
	}
	return u
}

func (c *Client) lineUpgrade() *Upgrade {
	release, fixed := bestInLine(c.product, c.Version, seq.Map(c.Findings, func(f Finding) *findings.Finding { return f.source }))
	if fixed == 0 {
		return nil
	}
	return c.upgradeTo(release, "")
}

// bestInLine returns the later release in version's release line that fixes the most bugs, and how many it fixes. The
// oldest release wins a tie.
func bestInLine(broker *findings.Product, version string, bugs []*findings.Finding) (best string, mostFixed int) {
	for _, release := range broker.Releases() {
		if !findings.SameLine(release, version) || results.ByVersion(release, version) <= 0 {
			continue
		}
		fixed := seq.Count(bugs, func(f *findings.Finding) bool { return f.Affects(release) == findings.Unaffected })
		if fixed > mostFixed {
			best, mostFixed = release, fixed
		}
	}
	return best, mostFixed
}

func (p *printer) clientUpgrade(c Client) {
	if c.Upgrade == nil {
		return
	}
	p.field("Upgrade:", "go get "+c.Upgrade.Module+"@"+c.Upgrade.Version)
	if c.Pinned {
		p.paragraph("", "Also remove the replace directive that pins "+c.Version+".")
	}
	if c.Upgrade.Module != c.Module {
		p.paragraph("", "The module has moved: change your imports too.")
	}
	p.introduced(c.Upgrade.Introduces)
}

func (p *printer) brokerUpgrades(c Client) {
	label, fixedInLine := "Upgrade:", 0
	if u := c.LineUpgrade; u != nil {
		p.brokerUpgrade(label, c, u, "within your release line")
		label, fixedInLine = "Or:", u.Fixes
	}
	if u := c.Upgrade; u != nil && u.Fixes > fixedInLine {
		p.brokerUpgrade(label, c, u, "the recommended release")
		p.missingFixes(c.product)
	}
}

// missingFixes prints how many fixes the recommended release lacks, and which release in its line adds the most.
func (p *printer) missingFixes(broker *findings.Product) {
	missing := broker.MissingFixes()
	if len(missing) == 0 {
		return
	}
	text := fmt.Sprintf("%s lacks a known fix for %s", broker.Recommended, render.Counted(len(missing), "bug"))
	if release, fixed := bestInLine(broker, broker.Recommended, missing); fixed > 0 {
		if !slices.Contains(broker.Tested(), release) {
			release += ", which is not tested,"
		}
		text += "; " + release + " fixes " + portion(fixed, len(missing))
	}
	p.paragraph("", text+".")
}

// portion returns "2 of these 3" or "all 3".
func portion(n, total int) string {
	switch {
	case n < total:
		return fmt.Sprintf("%d of these %d", n, total)
	case total == 1:
		return "it"
	case total == 2:
		return "both"
	}
	return fmt.Sprintf("all %d", total)
}

func (p *printer) brokerUpgrade(label string, c Client, u *Upgrade, role string) {
	text := fmt.Sprintf("to %s, %s, which fixes %s", u.Version, role, portion(u.Fixes, len(c.Findings)))
	reproduced := seq.Filter(u.Introduces, func(f Finding) bool { return f.Reproduced })
	if reported := len(u.Introduces) - len(reproduced); reported > 0 {
		text += " and adds " + render.Counted(reported, "reported bug")
	}
	if left := c.count(func(f Finding) bool { return f.blocks() && f.source.Affects(u.Version).Known() }); left > 0 {
		text += "; it still has " + render.Counted(left, "blocking bug")
	}
	p.paragraph(label, text)
	p.introduced(reproduced)
}

func (p *printer) introduced(bugs []Finding) {
	for _, f := range bugs {
		kind := "an open bug"
		switch f.Status {
		case "by-design":
			kind = "intended behavior"
		case "fixed":
			kind = "a bug that " + f.FixedIn + " fixes"
		}
		if f.NeedsBroker != "" {
			kind += " with " + cmp.Or(f.Pair, f.NeedsBroker)
		}
		p.paragraph("", fmt.Sprintf("Adds %s: %s", kind, f.Title))
	}
}
