package conformance

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Aliases has the texts that checks had in earlier releases, by check ID.
type Aliases map[string][]string

// listed returns the former text of a check that a KnownBad entry names, or "".
func (a Aliases) listed(id string, entries []testenv.Combination) string {
	for _, text := range a[id] {
		namesText := func(c testenv.Combination) bool {
			allowsCheck := c.Check == "" || c.Check == id
			return c.Fails != "" && allowsCheck && evidence.FailsAt(c.Fails, text, text+": ")
		}
		if slices.ContainsFunc(entries, namesText) {
			return text
		}
	}
	return ""
}

// text returns a check's text, or the former text that a KnownBad entry names.
func (r *Run) text(c check.Check) string {
	return cmp.Or(r.aliases.listed(c.ID, r.knownBad), c.Text)
}

// isEverListed reports whether a KnownBad entry expects a check to fail, with any version.
func (r *Run) isEverListed(c check.Check) bool {
	return r.aliases.listed(c.ID, r.knownBad) != "" ||
		slices.ContainsFunc(r.knownBad, func(bad testenv.Combination) bool { return bad.Check == c.ID })
}
