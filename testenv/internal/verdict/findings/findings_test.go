package findings

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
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
			if f.Fixed != "" && !f.ReportedOfBroker() {
				assert.Equal(t, Unaffected, f.Affects(p.Recommended), f.ID())
			}
			assert.NotRegexp(t, `(?i)(grade to|back to|use|pin) v\d`, f.Workaround+f.AfterFix, "only Recommended may advise a version")
		}
	}
}

func TestRecommendingAVersionWithAFixedBugIsRejected(t *testing.T) {
	cases, err := Recorded()
	require.NoError(t, err)
	reproduced, err := reproducedText()
	require.NoError(t, err)
	current := load(t).Client("github.com/twmb/franz-go").Recommended
	for _, version := range []string{"v1.17.1", "v1.20.7", "v1.22.3", ""} {
		_, err := Parse(strings.Replace(reproduced, "recommended: "+current, "recommended: "+version, 1), reportedText, cases)
		assert.ErrorContains(t, err, "lacks the fix", version)
	}
}

// This is a rule for releases. Plain go test leaves it out, so that anybody can try an old client in go.mod.
func TestOwnPinsAreNotOlderThanTheRecommendedVersions(t *testing.T) {
	tier.Harness(t)
	db, pinned := load(t), map[string]bool{}
	for _, file := range []string{"../../../../go.mod", "../../../clients/go.mod"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		gomod, err := modfile.Parse(file, text, nil)
		require.NoError(t, err)
		for _, r := range gomod.Require {
			if p := db.Client(r.Mod.Path); p != nil {
				pinned[p.Name] = true
				assert.GreaterOrEqual(t, semver.Compare(r.Mod.Version, p.Recommended), 0,
					"%s has %s; upgrade it to the recommended %s", file, r.Mod, p.Recommended)
			}
		}
	}
	assert.Len(t, pinned, len(library.All))
}

func TestEachCaseWithAKnownBadVersionHasOneFinding(t *testing.T) {
	bad := combinations("v1.0.0")
	_, err := Parse(`[{findings: [{cases: [p/listed, p/gone, p/good], impact: stall, workaround: w}, {title: T, cases: [p/listed]}]}]`,
		"{}", []Case{{Name: "p/good"}, {Name: "p/new", KnownBad: bad}, {Name: "p/listed", KnownBad: bad}})
	for _, want := range []string{"p/gone is not a case", "p/good is not a case", "p/listed is listed twice", "p/new has a known-bad"} {
		assert.ErrorContains(t, err, want)
	}
}

func TestIncompleteOrContradictoryFindingsAreRejected(t *testing.T) {
	cases := []Case{{Name: "p/a", KnownBad: combinations("v1.1.0")}}
	for _, c := range []struct{ reproduced, reported, want string }{
		{"impact: loss", "", "needs a workaround"},
		{"impact: boom, workaround: w", "", "one of the impacts"},
		{"impact: stall, workaround: w, introduced: v1.2.0", "", "outside its range"},
		{"impact: stall, workaround: w, fixed: v1.1.1", "", "not among the releases"},
		{"impact: stall, workaround: w", "{id: x, impact: loss, reports: [u]}", "introduced or since"},
		{"impact: stall, workaround: w", "{id: x, impact: loss, since: v1.2.0, fixed: v1.1.0, reports: [u]}", "outside its range"},
		{"impact: stall, workaround: w, episode: {failures: [{checks: [topic/no-loss]}]}", "", "a cause or a schedule"},
		{"impact: stall, workaround: w, conditions: {symptom: stall, clients: [typo]}", "", "unknown kind of client"},
		{"impact: stall, workaround: w, signature: '('", "", "error parsing regexp"},
		{"impact: stall, workaround: w", "{id: p/a}", "listed twice"},
		{"impact: stall, workaround: w, replaced_by: p/typo", "", "not the ID of a finding"},
	} {
		_, err := Parse("[{name: c, module: m, recommended: v1.2.0, findings: [{cases: [p/a], "+c.reproduced+"}]}]",
			"{c: {releases: [v1.1.0, v1.2.0], findings: ["+c.reported+"]}}", cases)
		assert.ErrorContains(t, err, c.want)
	}
}

// A range that ends before the fix would excuse too few failures; a range that ends after the fix, too many.
func TestDeclaredRangesEndAtTheFix(t *testing.T) {
	for _, p := range load(t) {
		for _, f := range p.Findings {
			for _, bad := range f.KnownBad() {
				assert.False(t, f.Fixed != "" && bad.Versions != "" && bad.Covers(f.Fixed), "%s: %s contains the fix", f.ID(), bad.Versions)
			}
			for _, v := range p.releases {
				tested := f.LastTested()
				if p.Module != "" && tested != "" && versionrange.Compare(v, tested) > 0 && !f.FixedBy(v) {
					assert.True(t, f.Affects(v).Known(), "%s: run %s, which is between the last failure and the fix", f.ID(), v)
				}
			}
		}
	}
}

func TestDataCoversTheRecommendedRelease(t *testing.T) {
	for _, p := range load(t) {
		if p.Module == "" {
			continue
		}
		assert.Equal(t, p.releases[len(p.releases)-1], p.Recommended, "test the newest release that the data covers")
	}
}

func TestReleasesWithoutABugAreNotAccusedOfIt(t *testing.T) {
	affects := map[string]func(string) Confidence{}
	for _, p := range load(t) {
		for _, f := range p.Findings {
			affects[f.ID()] = f.Affects
		}
	}
	for id, versions := range map[string]string{
		"kafkametadata/recreated-topic-consumer":    "v1.22.0 v1.22.2",
		"kafkametadata/recreated-topic-offsets":     "v1.22.0 v1.22.2",
		"kafkametadata/recreated-topic-producer":    "v1.19.5 v1.22.0 v1.22.2",
		"pulsarconsumer/acks-lost":                  "v0.9.0 v0.12.1",
		"pulsarquota/new-producer-typed":            "v0.11.1",
		"pulsarexclusive/closed-while-reconnecting": "v0.12.0 v0.15.0",
		"rocketmqpop/push-lost-answer":              "v5.1.2",
		"kafkaclients/leaderless-group":             "v1.45.1 v1.46.3 v1.48.0",
		"kafkaproducer/topic-id-lost":               "3.3.1 3.5.2 3.6.2",
		"pulsar/25625":                              "3.0.7 3.3.7 4.0.5",
		"pulsar/23772":                              "3.0.1 3.1.1",
		"pulsar/24366":                              "3.0.2 3.1.2",
		"pulsar/24522":                              "3.0.7",
		"pulsar/25177":                              "3.0.7 3.3.4 4.0.0",
		"rocketmq/10200":                            "4.9.8 5.0.0",
		"rocketmqpop/lost-answer-collides":          "5.1.4 5.2.0 5.3.1",
		"pulsarconsumer/half-open":                  "2.11.3",
		"kafkatxn/late-abort":                       "0.10.2.1 3.6.0 3.8.1",

		"kafkatest/topic-recreated/franz-go-without-workarounds": "v1.21.7",
	} {
		for version := range strings.FieldsSeq(versions) {
			assert.Equal(t, Unaffected, affects[id](version), "%s %s", id, version)
		}
	}
}

func TestReleasesWhoseSourceHasABugAreKnownToHaveIt(t *testing.T) {
	db := load(t)
	for id, versions := range map[string]string{
		"kafkatxn/commit-takeover":             "v1.16.1 v1.18.1",
		"rocketmqbroker/stored-during-receive": "5.0.0 5.1.4",
		"pulsar/25625":                         "3.0.13 3.0.17 3.3.8 4.0.6",
		"pulsar/23772":                         "3.0.2 3.0.7 3.2.0 4.0.0",
		"pulsar/24366":                         "3.0.7 3.2.0",
		"rocketmq/10200":                       "5.1.0 5.3.3",
		"rocketmqpop/contention-without-popkv": "5.2.0 5.3.1",
		"pulsar/25077":                         "3.0.7",
	} {
		for version := range strings.FieldsSeq(versions) {
			assert.True(t, db.Finding(id).Affects(version).Known(), "%s %s", id, version)
		}
	}
}

func TestNeedThatNoBugOfTheBrokerHasIsRejected(t *testing.T) {
	for _, tt := range []struct{ broker, client, want string }{
		{"common: [pop]", "lacks: [{need: pop, before: v1.0.0}]", ""},
		{"common: [pops]", "", `B names "pops"`},
		{"", "lacks: [{need: pops}]", `c names "pops"`},
		{"", "lacks: [{need: pop, before: v1.0.1}]", "not among the releases"},
	} {
		_, err := Parse("[{name: B, broker: B, "+tt.broker+"}, {name: c, module: m, broker: B, "+tt.client+"}]",
			"{c: {releases: [v1.0.0]}, b: {findings: [{id: b/1, title: T, impact: loss, needs: [pop], reports: [u]}]}}", nil)
		if tt.want == "" {
			assert.NoError(t, err)
		} else {
			assert.ErrorContains(t, err, tt.want)
		}
	}
}

func TestWorkaroundForLossOrAPanicMustHaveBeenRun(t *testing.T) {
	cases := []Case{{Name: "p/a", KnownBad: combinations("v1.0.0")}}
	for fields, want := range map[string]string{ // An empty text stands for a rejection.
		"impact: loss, workaround: Wait.":                             "",
		"impact: panic, workaround: Wait.":                            "",
		"impact: loss, workaround: Wait., workaround_run: It passed.": "Wait. It passed.",
		"impact: loss, workaround: None has been tested.":             "None has been tested.",
		"impact: stall, workaround: Wait.":                            "Wait.",
	} {
		db, err := Parse("[{name: c, module: m, findings: [{cases: [p/a], "+fields+"}]}]", "{}", cases)
		if want == "" {
			require.ErrorContains(t, err, "needs workaround_run", fields)
			continue
		}
		require.NoError(t, err, fields)
		assert.Equal(t, want, db.Finding("p/a").Workaround)
	}
}

// combinations parses "CLIENT CLIENT/BROKER /BROKER".
func combinations(text string) (all []evidence.Combination) {
	for field := range strings.FieldsSeq(text) {
		client, broker, _ := strings.Cut(field, "/")
		all = append(all, evidence.Combination{Client: client, Broker: broker})
	}
	return all
}

// The case imitates the other broker, so it fails with every release of Kafka.
func TestCaseOfABugThatNeedsAnotherBrokerIsKnownToStall(t *testing.T) {
	const id = "kafkaconsumer/leaderless-epoch"
	assert.Equal(t, []string{id}, load(t).Finding(id).Stalls())
}

func TestFindingWhoseCaseIsNotRecordedYetHidesNoOtherFinding(t *testing.T) {
	db, err := Parse(`[{findings: [{cases: [p/new], impact: stall, workaround: w}, {cases: [p/old], impact: stall, workaround: w}]}]`,
		"{}", []Case{{Name: "p/old", KnownBad: combinations("/1.0.0")}})
	require.ErrorContains(t, err, "go generate")
	require.NotNil(t, db.Finding("p/old"))
	assert.Equal(t, Tested, db.Finding("p/old").Affects("1.0.0"))
}
