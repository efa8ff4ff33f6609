package audit

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// audited audits the data of loadFrozen for versions such as "sarama=v1.45.1 kafka=3.9.2". A client's version may also be
// "fork-of-VERSION" or "unresolved", and a name without data stands for itself.
func audited(t *testing.T, versions string, policy Policy) *Report {
	t.Helper()
	db, err := loadFrozen()
	require.NoError(t, err)
	return auditedIn(db, versions, policy)
}

func auditedIn(db findings.Database, versions string, policy Policy) *Report {
	var dependencies []Dependency
	brokers := map[string]string{}
	for field := range strings.FieldsSeq(versions) {
		name, version, _ := strings.Cut(field, "=")
		if db.Broker(name) != nil {
			brokers[name] = version
			continue
		}
		d := Dependency{Module: name, Version: version}
		if p := seq.Find(db, func(p *findings.Product) bool { return p.Name == name }); p != nil {
			d.Module = p.Module
		}
		if base, isFork := strings.CutPrefix(version, "fork-of-"); isFork {
			d.Version, d.Base, d.Replacement = "", base, "./fork"
		} else if version == "unresolved" {
			d.Version, d.Error = "", "the module graph is unavailable"
		}
		dependencies = append(dependencies, d)
	}
	return Run(db, dependencies, brokers, policy)
}

func findingOf(t *testing.T, r *Report, id string) Finding {
	t.Helper()
	all := slices.Concat(seq.Map(r.results(), func(c Client) []Finding { return c.Findings })...)
	f := seq.Find(all, func(f Finding) bool { return f.ID == id })
	require.Equal(t, id, f.ID)
	return f
}

func TestOnlyABugThatIsWorthAnUpgradeBlocks(t *testing.T) {
	t.Parallel()
	const ttl, pop, share = "pulsarconsumer/reader-ttl", "rocketmqbroker/stored-during-receive", "kafkaconsumer/stale-pattern"
	for _, tt := range []struct {
		versions, id string
		exempt       Exemption
	}{
		{"pulsar=4.0.13", ttl, ""},
		{"pulsar=4.2.4", ttl, ""},
		{"pulsar=3.0.7", ttl, OtherLine},
		{"kafka=3.6.0", "kafkaconsumer/retention-reset", ""},
		{"franz-go=v1.22.3", "kafkatxn/commit-killed-after", ""},
		{"sarama=v1.45.1", "kafkaclients/leaderless-refresh", OnlyDiagnostics},
		{"sarama=v1.45.1", "sarama/leaderless-partition-late", ReplacedByBug},

		{"rocketmq=5.2.0", pop, ""},
		{"rocketmq=5.2.0 rocketmq-clients=v5.1.4", pop, ""},
		{"rocketmq=5.2.0 rocketmq-client-go=v2.1.2", pop, OtherClients},
		{"rocketmq=5.2.0 rocketmq-client-go=v2.1.3-0.20250101000000-0123456789ab", pop, OtherClients},
		{"rocketmq=5.2.0 rocketmq-client-go=fork-of-v2.1.2", pop, OtherClients},
		{"rocketmq=5.2.0 rocketmq-client-go=v2.1.2 sarama=v1.62.0 example.com/wrapper=v1.0.0", pop, OtherClients},
		{"rocketmq=5.2.0 rocketmq-client-go=v2.1.2 rocketmq-clients=v5.1.4", pop, ""},
		{"rocketmq=5.2.0 rocketmq-client-go=v2.1.2 example.com/orders=unresolved", pop, ""},
		{"rocketmq=5.2.0 rocketmq-client-go=v2.99.0", pop, ""},
		{"rocketmq=5.2.0 rocketmq-client-go=fork-of-", pop, ""},
		{"rocketmq=5.2.0 sarama=v1.62.0", pop, ""},
		{"kafka=4.1.0 franz-go=v1.18.1", share, OtherClients},
		{"kafka=4.1.0 franz-go=v1.19.0", share, ""},
		{"kafka=4.2.0 franz-go=v1.22.5", "kafkaconsumer/share-partition-added", ""},
		{"kafka=4.2.0 sarama=v1.62.0", "kafkaconsumer/share-partition-added", OtherClients},
	} {
		f := findingOf(t, audited(t, tt.versions, Policy{}), tt.id)
		assert.Equal(t, tt.exempt, f.Exempt, tt)
		assert.Equal(t, tt.exempt == "", f.Blocking, tt)
		assert.True(t, findingOf(t, audited(t, tt.versions, Policy{Strict: true}), tt.id).Blocking, tt)
	}
}

func TestIgnoringABugAlsoIgnoresTheOneThatItReplaces(t *testing.T) {
	r := audited(t, "sarama=v1.45.1", Policy{Strict: true, Ignore: []string{"kafkaclients/leaderless-group"}})
	assert.True(t, findingOf(t, r, "sarama/leaderless-partition-late").Ignored)
}

// The test covers every release of a broker, and every tested release of a client.
func TestEachOfferedReleaseFixesSomethingAndPasses(t *testing.T) {
	t.Parallel()
	db, err := findings.Load()
	require.NoError(t, err)
	for _, p := range db {
		name, versions := p.Name, p.Tested()
		if p.Module == "" {
			name, versions = p.BrokerName(), p.Releases()
		}
		codes := map[string]int{}
		exitCode := func(version string) int {
			if _, known := codes[version]; !known {
				codes[version] = auditedIn(db, name+"="+version, Policy{}).ExitCode
			}
			return codes[version]
		}
		assert.Equal(t, results.ExitOK, exitCode(p.Recommended), name)
		for _, version := range versions {
			r := auditedIn(db, name+"="+version, Policy{})
			c := r.results()[0]
			for _, u := range []*Upgrade{c.Upgrade, c.SaferUpgrade, c.LineUpgrade} {
				if u != nil {
					assert.Positive(t, u.Fixes, c.name())
					assert.NotEqual(t, results.ExitFailed, exitCode(u.Version), "%s to %s", c.name(), u.Version)
				}
			}
			if assert.Equal(t, r.ExitCode == results.ExitFailed, c.NearestPassing != "", c.name()) && c.NearestPassing != "" {
				assert.Equal(t, results.ExitOK, exitCode(c.NearestPassing), "%s to %s", c.name(), c.NearestPassing)
			}
			if c.NearestUpgrade != nil {
				summary := printer{}
				summary.summary(r, c)
				for _, f := range c.NearestUpgrade.Introduces {
					assert.Contains(t, summary.String(), f.ID, "%s to %s", c.name(), c.NearestPassing)
				}
			}
			for _, f := range c.Findings {
				isOrdinaryLoss := f.Impact == "loss" && f.confirmed() && f.fixable() && f.mainNeed() == ""
				assert.True(t, f.Blocking || !isOrdinaryLoss, "%s in %s", f.ID, c.name())
			}
		}
	}
}

func TestSummaryNamesTheNearestReleaseThatPasses(t *testing.T) {
	for versions, want := range map[string]string{
		"pulsar=3.0.7":   "Nearest: 3.0.13 is the nearest release that passes; it has not been tested",
		"kafka=3.8.0":    "Nearest: 3.8.1 is the nearest release that passes Kafka",
		"kafka=3.6.0":    "Nearest: 3.7.2 is the nearest",
		"sarama=v1.60.0": "Nearest: v1.60.1 is the nearest",
		"pulsar=4.2.4":   "brokerfault could not run 4.2.5, so its fixes are known only from its release notes.",
	} {
		assert.Contains(t, unwrapped(audited(t, versions, Policy{}), View{}), want, versions)
	}
}

func TestSummaryNamesWhatEachOfferedReleaseAddsOnce(t *testing.T) {
	for versions, want := range map[string]string{
		"rocketmq=5.2.0":   "same deadline (rocketmqpop/same-deadline)",
		"rocketmq=5.1.4":   "Adds a bug (loss) that 5.5.1 fixes. With pop consumption and `popConsumerKVServiceEnable`: A message",
		"pulsar=3.0.7":     "(pulsarconsumer/compacted-caught-up)",
		"franz-go=v1.18.1": "Adds a risk (stall) that is by design. With a recreated topic",
		"kafka=3.9.2":      "4.4.0 lacks a known fix for kafkaproducer/first-batch.",
		"pulsar=3.0.10":    "Adds 3 reported bugs: pulsar/25625 (stall),",
	} {
		assert.Equal(t, 1, strings.Count(unwrapped(audited(t, versions, Policy{}), View{}), want), "%s: %s", versions, want)
	}
}

func TestReportedBugsOfAProtocolAreNotMetByAClientWithoutIt(t *testing.T) {
	r := audited(t, "kafka=4.1.0 sarama=v1.62.0", Policy{})
	assert.Equal(t, "KIP-848 groups", findingOf(t, r, "kafka/KAFKA-19546").ClientsLack)
	assert.NotEmpty(t, findingOf(t, r, "kafka/KAFKA-19233").ClientsLack)
	assert.Empty(t, findingOf(t, r, "kafka/KAFKA-19862").ClientsLack, "another service's group can stop the coordinator")
}

func TestUpgradeThatFixesNothingIsNotOffered(t *testing.T) {
	text := unwrapped(audited(t, "kafka-go=v0.4.50", Policy{}), View{})
	assert.Contains(t, text, "no release up to v0.4.51 fixes any")
	assert.NotContains(t, text, "go get")
}

func TestIncompleteAuditNamesWhatWasNotAudited(t *testing.T) {
	for versions, want := range map[string]string{
		"kafka=99.0.0 sarama=v1.62.0": "Kafka 99.0.0 was not audited, because there is no data for it. " +
			"To accept that until the version changes, pass: -ignore kafka@99.0.0 ",
		"example.com/bus=v1.0.0":         "example.com/bus v1.0.0 was not audited",
		"example.com/orders=unresolved":  "example.com/orders may have clients that were not audited",
		"sarama=fork-of-v1.62.0":         "github.com/IBM/sarama is replaced by code that was not audited",
		"sarama=v1.0.0 rocketmq=4.9.0":   "github.com/IBM/sarama v1.0.0 is older than any tested version and RocketMQ 4.9.0 is older",
		"sarama=v1.0.0 example.com/x=v1": "github.com/IBM/sarama v1.0.0 is older than any tested version. To accept",
	} {
		assert.Contains(t, unwrapped(audited(t, versions, Policy{}), View{}), "Incomplete: "+want, versions)
	}
}

func TestDelayDoesNotDemandAnUpgradeThatAddsALoss(t *testing.T) {
	const busyCPU, timeout = "pulsartest/large-records/pulsar-client-go-unbatched", "pulsarproducer/send-timeout"
	for _, tt := range []struct {
		versions, id string
		policy       Policy
		blocks       bool
	}{
		{"pulsar-client-go=v0.14.0", busyCPU, Policy{}, false},
		{"pulsar-client-go=v0.19.0", busyCPU, Policy{}, false},
		{"pulsar-client-go=v0.19.0 pulsar=4.2.5", busyCPU, Policy{}, false},
		{"pulsar-client-go=v0.19.0", busyCPU, Policy{Ignore: []string{"pulsarconsumer/resubscribe-lost"}}, false},
		{"pulsar-client-go=v0.19.0", busyCPU, Policy{Strict: true}, true},
		{"pulsar-client-go=v0.14.0", timeout, Policy{}, true},
		{"franz-go=v1.20.6", "kafkatest/endless-rebalance/franz-go", Policy{}, true},
	} {
		assert.Equal(t, tt.blocks, findingOf(t, audited(t, tt.versions, tt.policy), tt.id).Blocking, tt)
	}
	r := audited(t, "pulsar-client-go=v0.14.0", Policy{})
	assert.Equal(t, "v0.19.0", r.Clients[0].NearestPassing)
	assert.Contains(t, unwrapped(r, View{Show: []string{busyCPU}}), "Exempt: every release with the fix adds a loss")
}

func TestEachAddedBugIsNamedOnceWithItsImpact(t *testing.T) {
	for _, versions := range []string{
		"pulsar-client-go=v0.14.0", "pulsar-client-go=v0.11.0", "franz-go=v1.18.1", "sarama=v1.45.0", "rocketmq=5.1.4",
		"pulsar=3.0.7", "pulsar=3.0.10",
	} {
		r := audited(t, versions, Policy{})
		c, summary := r.results()[0], printer{}
		summary.summary(r, c)
		text := strings.Join(strings.Fields(summary.String()), " ")
		added := slices.Concat(c.Upgrade.Introduces, c.NearestUpgrade.Introduces)
		require.NotEmpty(t, added, versions)
		for _, f := range added {
			id, impact := regexp.QuoteMeta(f.ID), `\(`+f.Impact+`\)`
			pattern := regexp.MustCompile(`\(` + id + `\)|` + id + " " + impact)
			assert.Len(t, pattern.FindAllString(text, -1), 1, "%s: %s", versions, f.ID)
			if !f.source.ReportedOfBroker() {
				before, _, _ := strings.Cut(text, "("+f.ID+")")
				assert.Regexp(t, `^Adds [^.]*`+impact, before[strings.LastIndex(before, "Adds "):], "%s: %s", versions, f.ID)
			}
		}
	}
	assert.Contains(t, unwrapped(audited(t, "pulsar-client-go=v0.14.0", Policy{}), View{}),
		"Adds 2 of the bugs named above (1 stall, 1 leak). Nearest: v0.19.0 is the nearest release that passes")
}
