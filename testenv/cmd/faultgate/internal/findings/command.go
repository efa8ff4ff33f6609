package findings

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

// Command returns the shell command that reproduces the bug with the newest failing version.
func (f *Finding) Command() string {
	c := f.cases[0]
	at := slices.MaxFunc(c.KnownBad, byVersions)
	return f.command(c, c.Client, at)
}

// CommandFor returns the shell command that tests a client version for the bug, with the case and
// the broker that are most likely to show it.
func (f *Finding) CommandFor(module, version string) string {
	c, at := f.closest(version)
	at.Client = version
	return f.command(c, module, at)
}

func (f *Finding) closest(version string) (Case, gate.Combination) {
	for _, matches := range []func(gate.Combination, string) bool{gate.Combination.Tested, gate.Combination.Covers} {
		for _, c := range f.cases {
			if i := slices.IndexFunc(c.KnownBad, func(at gate.Combination) bool { return matches(at, version) }); i >= 0 {
				return c, c.KnownBad[i]
			}
		}
	}
	return f.cases[0], slices.MaxFunc(f.cases[0].KnownBad, byVersions)
}

func (f *Finding) command(c Case, module string, at gate.Combination) string {
	args := []string{"faultgate", "run", "-case", "^" + regexp.QuoteMeta(c.Name) + "$"}
	if at.Client != "" {
		args = append(args, "-client", module+"="+at.Client)
	}
	if at.Broker != "" {
		args = append(args, "-broker", strings.ToLower(f.product.Broker)+"="+at.Broker)
	}
	if at.Sometimes {
		args = append(args, "--", "-count=5")
	}
	return shellescape.QuoteCommand(args)
}

func byVersions(a, b gate.Combination) int {
	return cmp.Or(gate.ByVersion(a.Client, b.Client), gate.ByVersion(a.Broker, b.Broker))
}
