package docgen

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// FindingsIndex returns the table of docs/reference/findings.md.
func FindingsIndex(db findings.Database) string {
	rows := [][]string{{"client or broker", "recommended version", "fixed", "open", "by design", "reported, not reproduced"}}
	for _, p := range db {
		reproduced, reported := split(p)
		count := map[string]int{}
		for _, f := range reproduced {
			count[f.Status()]++
		}
		rows = append(rows, []string{
			fmt.Sprintf("[%s](%s)", p.Name, strings.TrimPrefix(p.Page(), "reference/")), p.Recommended,
			strconv.Itoa(count["fixed"]), strconv.Itoa(count["open"]), strconv.Itoa(count["by-design"]), strconv.Itoa(len(reported)),
		})
	}
	return "\n" + Table(rows) + "\n"
}

func split(p *findings.Product) (reproduced, reported []*findings.Finding) {
	reproduced = seq.Filter(p.Findings, (*findings.Finding).Reproduced)
	return reproduced, slices.DeleteFunc(slices.Clone(p.Findings), (*findings.Finding).Reproduced)
}

// FindingsPage returns the page of one client or broker.
func FindingsPage(p *findings.Product) string {
	var b strings.Builder
	fmt.Fprintf(&b, "<!-- Generated from findings.yaml and reported.yaml by go generate ./testenv/cmd/faultgate. Do not edit. -->\n\n# Known bugs of %s\n\n", p.Name)
	if p.Recommended != "" {
		fmt.Fprintf(&b, "**Recommended version: %s.** It has every known fix for the bugs below. ", p.Recommended)
	}
	b.WriteString("The list is partial. The [index](../findings.md) explains the terms and the commands.\n\n")
	reproduced, reported := split(p)
	rows := [][]string{{"impact", "bug", "affected", "status"}}
	for _, f := range reproduced {
		rows = append(rows, []string{f.Impact, fmt.Sprintf("[%s](#%s)", f.Title, render.Anchor(f.Title)), affected(f), f.Status()})
	}
	b.WriteString(Table(rows))
	for _, f := range reproduced {
		writeFinding(&b, p, f)
	}
	if len(reported) > 0 {
		fmt.Fprintf(&b, "\n## Reported, not reproduced\n\nFrom the client's history up to %s, the newest fix first. "+
			"Descriptions, impacts and first versions are model-labelled.\n\n%s", p.Reviewed(), reportedTable(reported))
	}
	return b.String()
}

func writeFinding(b *strings.Builder, p *findings.Product, f *findings.Finding) {
	fmt.Fprintf(b, "\n## %s\n\n%s\n\n", f.Title, f.Description)
	cases := ""
	if len(f.Cases) > 1 {
		cases = "`" + strings.Join(f.Cases[1:], "`, `") + "`"
	}
	b.WriteString(render.Labelled("- **%s:** %s\n", [][2]string{
		{"ID", "`" + f.ID() + "`"},
		{"Affected", affected(f)},
		{"Fails with", f.Fails()},
		{"Passes with", f.Passes()},
		{"Fix", fix(p, f)},
		{"Workaround", f.Workaround},
		{"Reports", cmp.Or(reportLinks(f.Reports...), "none linked")},
		{"Other cases", cases},
	}))
	fmt.Fprintf(b, "\n```sh\n%s\n```\n", f.Command())
}

func reportedTable(reported []*findings.Finding) string {
	slices.SortStableFunc(reported, func(a, b *findings.Finding) int {
		return results.ByVersion(cmp.Or(b.Fixed, "v0"), cmp.Or(a.Fixed, "v0"))
	})
	rows := [][]string{{"impact", "bug", "affected", "fixed in", "ID"}}
	for _, f := range reported {
		rows = append(rows, []string{f.Impact, fmt.Sprintf("[%s](%s)", f.Title, f.Reports[0]), affected(f), cmp.Or(f.Fixed, "no release"), "`" + f.ID() + "`"})
	}
	return Table(rows)
}

func affected(f *findings.Finding) string { return seq.Join(", with ", f.Range(), f.NeedsBroker()) }

// fix names the recommended version, because the first fixed version may have other known bugs.
func fix(p *findings.Product, f *findings.Finding) string {
	switch {
	case f.Fixed != "":
		return strings.TrimSpace(fmt.Sprintf("In %s. Upgrade to %s. %s", strings.Join(append(slices.Clone(f.Backports), f.Fixed), ", "), p.Recommended, f.AfterFix))
	case f.Design:
		return "None; the behavior is intended."
	}
	return "None known. Last reproduced with " + f.LastTested() + "."
}

// KnownBugs returns all findings in the form that failures are matched against.
func KnownBugs(db findings.Database) (all []knownbugs.Finding) {
	for _, f := range db.Findings() {
		p := f.Product()
		b := knownbugs.Finding{
			ID: f.ID(), Product: cmp.Or(p.Module, p.BrokerName()), Versions: f.SuspectVersions(), Brokers: f.Brokers.Range(),
			Title: f.Title, Remedy: remedy(f), Description: f.Description, Reports: f.Reports, Signature: f.Signature,
		}
		b.Checks, b.Symptoms = f.Failures()
		if s := f.Seen; s != nil && s.Check != "" {
			b.Sighting = knownbugs.Sighting(s.Claim(), s.Check, s.Symptom)
		}
		if f.Episode != nil && f.Fixed == "" {
			b.Episodes = excusedEpisodes(f)
		}
		all = append(all, b)
	}
	return all
}

func excusedEpisodes(f *findings.Finding) knownbugs.Episodes {
	e := knownbugs.Episodes{Versions: f.KnownVersions()}
	if f.HasWorkaround() {
		e.Workaround = strings.TrimSuffix(f.Workaround, ".")
	}
	for _, failure := range f.Episode.Failures { // A crash has no checks, so nothing excuses it.
		e.Failures = append(e.Failures, knownbugs.EpisodeFailure{Checks: failure.Checks, Pattern: failure.Pattern()})
	}
	return e
}

func remedy(f *findings.Finding) string {
	p, fixes := f.Product(), strings.Join(append(slices.Clone(f.Backports), f.Fixed), " and ")
	switch {
	case f.Fixed == "":
		return "no release fixes it; see faultgate audit -show " + f.ID()
	case p.Module == "":
		return "fixed in " + fixes
	}
	return fmt.Sprintf("fixed in %s; upgrade with: go get %s@%s", fixes, p.Module, p.Recommended)
}
