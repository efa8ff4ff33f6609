package audit

import (
	"fmt"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// name returns "github.com/IBM/sarama v1.60.0" or "Kafka 3.9.2".
func (c *Client) name() string {
	if c.isBroker() {
		return c.product.Name + " " + c.Version
	}
	return strings.TrimSpace(c.Module + " " + c.Version)
}

func (p *printer) summary(r *Report, c Client) {
	heading := c.name()
	if c.Ignored {
		heading += " (ignored)"
	}
	if reason := c.whyNotAudited(); reason != "" {
		p.line("%s", heading)
		p.paragraph("Not audited:", reason)
		if c.Coverage == Replaced && c.Base != "" {
			p.paragraph("Base:", fmt.Sprintf("go.mod requires %s, which has %s; the replacement may have them too",
				c.Base, evidence.Plural(len(c.Findings), "known bug")))
		}
		if c.Coverage == Replaced && (c.Base == "" || c.product.CompilesWith(c.Base)) {
			p.field("Test it:", "faultgate run -client "+shellescape.Quote(c.Module+"="+c.Replacement))
		}
		return
	}
	p.line("%s: %s", heading, c.totals())
	p.offered = nil
	p.allowedUpgrade(c)
	if c.isBroker() {
		p.brokerUpgrades(c)
	} else {
		p.clientUpgrade(c)
	}
	p.nearestPassing(c)
	if c.count(Finding.known) == 0 {
		p.paragraph("Searched:", c.Searched)
	}
	for _, note := range c.notes() {
		p.paragraph("Note:", note)
	}
	if c.isBroker() {
		p.pairs(r, c)
	}
}

func (c *Client) whyNotAudited() string {
	switch {
	case c.Coverage == Unresolved:
		return c.Error
	case c.Coverage == Replaced:
		return "replaced by " + c.Replacement
	case c.Coverage != NoData:
		return ""
	case c.isBroker():
		return fmt.Sprintf("no release of this major version is known; the newest tested one is %s. "+
			"For a vendor's distribution, name the Apache release that it contains", c.NewestTested)
	}
	return "its path suggests a broker client or a wrapper, but there is no data for it"
}

func (c *Client) totals() string {
	known := c.count(Finding.known)
	confirmed := c.count(Finding.confirmed)
	possible := len(c.Findings) - known
	where := ""
	if c.isBroker() {
		where = " in the broker itself"
	}
	switch {
	case len(c.Findings) == 0:
		return "no bug is listed" + where
	case known == 0:
		return evidence.Plural(possible, "possible bug") + where
	}
	totals := fmt.Sprintf("%s%s (%s)", evidence.Plural(known, "known bug"), where,
		seq.Join(", ", tally(confirmed, "reproduced"), tally(known-confirmed, "reported")))
	switch {
	case c.isBroker() && possible > 0:
		totals += fmt.Sprintf(", and %d possible", possible)
	case c.isBroker():
	case c.count(Finding.fixable) > 0:
		totals += fmt.Sprintf("; an upgrade fixes %d", c.count(Finding.fixable))
	case c.Upgrade != nil:
		totals += "; an upgrade fixes only " + evidence.Plural(c.Upgrade.Fixes, "possible bug")
	case c.isUntested():
		totals += "; this version is untested"
	default:
		totals += "; no release up to " + c.NewestTested + " fixes any"
	}
	return totals
}

// isUntested reports whether a client's version is newer than the data, or is a release that the data lacks.
func (c *Client) isUntested() bool {
	return c.Coverage == Newer || !c.isBroker() && !module.IsPseudoVersion(c.Version) && c.product.LacksRelease(c.Version)
}

func (c *Client) notes() (notes []string) {
	switch {
	case c.Coverage == Older:
		notes = append(notes, fmt.Sprintf("older than the oldest tested version, %s, so more bugs may be missing", c.OldestTested))
	case c.Coverage == Newer:
		notes = append(notes, fmt.Sprintf("untested, so its bugs are inferred from %s, the newest tested version; "+
			"a newer faultgate may have data for it", c.NewestTested))
	case c.isUntested():
		notes = append(notes, "untested, and not known to be a release, so its bugs are inferred from the nearest releases")
	case c.isBroker() && !slices.Contains(c.product.TestedReleases(), c.Version):
		note := "not tested"
		if c.product.LacksRelease(c.Version) {
			note += ", and not known to be a release"
		}
		notes = append(notes, note+"; the tested versions are "+strings.Join(c.product.TestedReleases(), ", "))
	}
	if !c.product.CompilesWith(c.Version) {
		notes = append(notes, "not all cases compile with this version, so some bugs have no command that reproduces them")
	}
	if module.IsPseudoVersion(c.Version) {
		notes = append(notes, "this version is a commit, so the bugs that the next release adds or fixes are only possible")
	}
	return notes
}

func (p *printer) pairs(r *Report, broker Client) {
	for _, c := range r.Clients {
		if n := c.count(func(f Finding) bool { return f.known() && f.Pair == broker.name() }); n > 0 {
			p.paragraph("Client bugs:", fmt.Sprintf("%s has %s with this broker", c.name(), evidence.Plural(n, "bug")))
		}
	}
}
