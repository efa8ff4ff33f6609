package docgen

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
)

// FindingsIndex returns the table of docs/findings.md.
func FindingsIndex(db findings.Database) string {
	rows := [][]string{{"client or broker", "recommended version", "fixed", "open", "by design"}}
	for _, p := range db {
		count := map[string]int{}
		for _, f := range p.Findings {
			count[f.Status()]++
		}
		rows = append(rows, []string{
			fmt.Sprintf("[%s](%s)", p.Name, p.Page()), p.Recommended,
			strconv.Itoa(count["fixed"]), strconv.Itoa(count["open"]), strconv.Itoa(count["by-design"]),
		})
	}
	return "\n" + Table(rows) + "\n"
}

// FindingsPage returns the page of one client or broker.
func FindingsPage(p *findings.Product) string {
	var b strings.Builder
	fmt.Fprintf(&b, "<!-- Generated from findings.yaml by go generate ./testenv/cmd/faultgate. Do not edit. -->\n\n# Known bugs of %s\n\n", p.Name)
	if p.Recommended != "" {
		fmt.Fprintf(&b, "**Recommended version: %s.** It has every released fix for the bugs below. ", p.Recommended)
	}
	b.WriteString("The [index](../findings.md) explains the terms and the commands.\n\n")
	rows := [][]string{{"impact", "bug", "fails with", "status"}}
	for _, f := range p.Findings {
		rows = append(rows, []string{f.Impact, fmt.Sprintf("[%s](#%s)", f.Title, anchor(f.Title)), f.Fails(), f.Status()})
	}
	b.WriteString(Table(rows))
	for _, f := range p.Findings {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n", f.Title, f.Description)
		for _, item := range [][2]string{
			{"Fails with", f.Fails()},
			{"Passes with", f.Passes()},
			{"Fix", fix(p, f)},
			{"Workaround", f.Workaround},
			{"Reports", cmp.Or(reportLinks(f.Reports...), "none found")},
			{"Cases", "`" + strings.Join(f.Cases, "`, `") + "`"},
		} {
			if item[1] != "" {
				fmt.Fprintf(&b, "- **%s:** %s\n", item[0], item[1])
			}
		}
		fmt.Fprintf(&b, "\n```sh\n%s\n```\n", f.Command())
	}
	return b.String()
}

// fix names the recommended version, because the first fixed version may have other known bugs.
func fix(p *findings.Product, f *findings.Finding) string {
	switch {
	case f.Fixed != "":
		return strings.TrimSpace("Upgrade to " + p.Recommended + ". " + f.AfterFix)
	case f.Design:
		return "None; the behavior is intended."
	}
	return "None released."
}
