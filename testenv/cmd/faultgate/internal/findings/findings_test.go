package findings

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/internal/library"
)

func load(t *testing.T) Database {
	t.Helper()
	db, err := Load()
	require.NoError(t, err)
	return db
}

func TestRecommendedVersionsAreTestedAndHaveNoFixedBug(t *testing.T) {
	db := load(t)
	for _, l := range library.All {
		for _, path := range l.Paths() {
			p := db.Client(path)
			require.NotNil(t, p, path)
			assert.Contains(t, p.tested, p.Recommended, path)
		}
	}
	for _, p := range db {
		for _, f := range p.Findings {
			if f.Fixed != "" {
				assert.Equal(t, Unaffected, f.Affects(p.Recommended), f.ID())
			}
			assert.NotRegexp(t, `(?i)(grade to|back to|use|pin) v\d`, f.Workaround+f.AfterFix, "only Recommended may advise a version")
		}
	}
}

func TestRecommendingAVersionWithAFixedBugIsRejected(t *testing.T) {
	cases, err := Recorded()
	require.NoError(t, err)
	current := load(t).Client("github.com/twmb/franz-go").Recommended
	for _, version := range []string{"v1.17.1", "v1.20.7", "v1.22.3", ""} {
		_, err := Parse(strings.Replace(texts, "recommended: "+current, "recommended: "+version, 1), cases)
		assert.ErrorContains(t, err, "lacks the fix", version)
	}
}

func TestOwnPinsAreNotOlderThanTheRecommendedVersions(t *testing.T) {
	db, pinned := load(t), map[string]bool{}
	for _, file := range []string{"../../../../../go.mod", "../../../../clients/go.mod"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		gomod, err := modfile.Parse(file, text, nil)
		require.NoError(t, err)
		for _, r := range gomod.Require {
			if p := db.Client(r.Mod.Path); p != nil {
				pinned[p.Name] = true
				assert.GreaterOrEqual(t, semver.Compare(r.Mod.Version, p.Recommended), 0, "%s: %s", file, r.Mod)
			}
		}
	}
	assert.Len(t, pinned, len(library.All))
}

func TestEachCaseWithAKnownBadVersionHasOneFinding(t *testing.T) {
	bad := combinations("v1.0.0")
	_, err := Parse(`[{findings: [{cases: [p/listed, p/gone, p/good], impact: loss, workaround: w}, {title: T, cases: [p/listed]}]}]`,
		[]Case{{Name: "p/good"}, {Name: "p/new", KnownBad: bad}, {Name: "p/listed", KnownBad: bad}})
	for _, want := range []string{"p/gone is not a case", "p/good is not a case", "p/listed is listed twice", "p/new has a known-bad", `"T" needs`} {
		assert.ErrorContains(t, err, want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`[{module: m, recommended: v1.1.0, findings: [{cases: [p/a], impact: loss, workaround: w}]}]`)
	f.Add(`[null, {findings: [null]}]`)
	cases := []Case{{Name: "p/a", KnownBad: combinations("v1.0.0"), KnownGood: combinations("v1.1.0")}}
	f.Fuzz(func(t *testing.T, text string) {
		db, _ := Parse(text, cases)
		for _, p := range db {
			for _, finding := range p.Findings {
				assert.Contains(t, finding.Command(), finding.ID())
			}
		}
	})
}

// combinations parses "CLIENT CLIENT/BROKER /BROKER".
func combinations(text string) (all []gate.Combination) {
	for field := range strings.FieldsSeq(text) {
		client, broker, _ := strings.Cut(field, "/")
		all = append(all, gate.Combination{Client: client, Broker: broker})
	}
	return all
}
