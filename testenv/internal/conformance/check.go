package conformance

import (
	"cmp"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Aliases has the texts that checks had in earlier releases, by check ID.
type Aliases map[string][]string

// check is a named check that keeps the text by which the client's KnownBad entries know it.
type check struct {
	testenv.NamedCheck
	id, alias string
	// listed says that an entry expects it to fail, with some version.
	listed bool
}

// require returns a check that every client must pass.
func (r *run) require(id string, needs ...string) check {
	alias := r.aliases.listed(id, r.client.KnownBad)
	listed := alias != "" || slices.ContainsFunc(r.client.KnownBad, func(c testenv.Combination) bool { return c.Check == id })
	return check{r.env.Named(id, needs...), id, alias, listed}
}

// expect returns a check that goes beyond the basic contract of a client.
func (r *run) expect(id string, needs ...string) check {
	c := r.require(id, needs...)
	if !r.client.Strict {
		c.NamedCheck = c.Advisory()
	}
	return c
}

// listed returns the alias of a check that an entry names, or "".
func (a Aliases) listed(id string, entries []testenv.Combination) string {
	for _, text := range a[id] {
		if slices.ContainsFunc(entries, func(c testenv.Combination) bool {
			return c.Fails != "" && (c.Check == "" || c.Check == id) && evidence.FailsAt(c.Fails, text, text+": ")
		}) {
			return text
		}
	}
	return ""
}

func (c check) Within(claim string, budget time.Duration, probe testenv.Probe) bool {
	return c.NamedCheck.Within(cmp.Or(c.alias, claim), budget, probe)
}

func (c check) Holds(claim string, d time.Duration, probe testenv.Probe) bool {
	return c.NamedCheck.Holds(cmp.Or(c.alias, claim), d, probe)
}

func (c check) Check(claim string, probe testenv.Probe) bool {
	return c.NamedCheck.Check(cmp.Or(c.alias, claim), probe)
}
