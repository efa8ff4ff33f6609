package main

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// auditedModule enters a new offline module with these directives, and further files as pairs of name and text.
func auditedModule(t *testing.T, directives string, more ...string) {
	t.Helper()
	files := fstest.MapFS{"go.mod": {Data: []byte("module example.com/orders\ngo 1.22\n" + directives + "\n")}}
	for pair := range slices.Chunk(more, 2) {
		files[pair[0]] = &fstest.MapFile{Data: []byte(pair[1])}
	}
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", files))
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOWORK", "")
}

func auditClients(t *testing.T, code int, args ...string) []audit.Client {
	t.Helper()
	return auditReport(t, code, args...).Clients
}

func auditReport(t *testing.T, code int, args ...string) audit.Report {
	t.Helper()
	out, _ := says(t, code, append([]string{"audit", "-json"}, args...)...)
	var r audit.Report
	require.NoError(t, json.Unmarshal([]byte(out), &r))
	require.Equal(t, code, r.ExitCode)
	return r
}

func findingIDs(c audit.Client) (ids []string) {
	for _, f := range c.Findings {
		ids = append(ids, f.ID)
	}
	return ids
}

func TestAuditListsTheWorstBugFirstAndItsUpgradePasses(t *testing.T) {
	auditedModule(t, "require github.com/twmb/franz-go v1.20.6\nrequire github.com/twmb/franz-go/pkg/kmsg v1.12.0 // indirect")
	t.Setenv("PATH", "") // no go, git or java
	clients := auditClients(t, results.ExitFailed)
	require.Len(t, clients, 1)
	worst, upgrade := clients[0].Findings[0], clients[0].Upgrade
	assert.Equal(t, findings.Tested, worst.Confidence)
	assert.Equal(t, "faultgate run -case '^kafkatest/callers-give-up/franz-go$' -client github.com/twmb/franz-go=v1.20.6", worst.Reproduce)

	out, _ := says(t, results.ExitFailed, "audit", "./...")
	summary, list, _ := strings.Cut(out, "\nBLOCKS")
	assert.Contains(t, list, "go get "+upgrade.Module+"@"+upgrade.Version)
	assert.Regexp(t, `^loss tested v1.20.7 With `+worst.Needs+": "+worst.Title, strings.Join(strings.Fields(list), " "))
	assert.Regexp(t, `\nresult +impact +confidence +fix +bug \(ID\)$`, summary)
	assert.Equal(t, 1, strings.Count(out, "go get"))
	one, _ := says(t, results.ExitFailed, "audit", "-show", worst.ID)
	for _, want := range []string{worst.Workaround, worst.Reproduce, worst.Affected, "tested;"} {
		assert.Contains(t, strings.Join(strings.Fields(one), " "), want)
	}
	assert.Equal(t, 1, strings.Count(one, "  ID:"))
	all, _ := says(t, results.ExitFailed, "audit", "-all")
	assert.Equal(t, len(clients[0].Findings), strings.Count(all, "  ID:"))

	auditedModule(t, "require "+upgrade.Module+" "+upgrade.Version)
	assert.Nil(t, auditClients(t, results.ExitOK)[0].Upgrade)
	auditClients(t, results.ExitFailed, "-strict")
}

func TestAuditOfThreeClientsIsShortAndOmitsNoConfirmedBugWithoutNeeds(t *testing.T) {
	auditedModule(t, "require (\ngithub.com/twmb/franz-go v1.20.6\ngithub.com/IBM/sarama v1.46.3\ngithub.com/apache/pulsar-client-go v0.18.0\n)")
	out, _ := says(t, results.ExitFailed, "audit")
	assert.Contains(t, out, "The list is partial")
	assertFits(t, out)
	otherLines := len(regexp.MustCompile(`(?m)^ {0,2}\S`).FindAllString(out, -1)) // without the continuations of rows
	for _, c := range auditClients(t, results.ExitFailed) {
		for _, f := range c.Findings {
			if f.Blocking || f.Reproduced && f.Confidence.Known() && f.Needs+f.NeedsBroker == "" {
				assert.Contains(t, out, f.ID)
				otherLines--
			}
		}
	}
	assert.LessOrEqual(t, otherLines, 40, "the summaries and the counts fit on a screen")
}

func TestManualShowsRealOutputOfAudit(t *testing.T) {
	page, err := os.ReadFile(root + "docs/running.md")
	require.NoError(t, err)
	_, example, _ := strings.Cut(string(page), "\n$ faultgate ")
	example, _, _ = strings.Cut(example, "...\n")
	command, shown, _ := strings.Cut(example, "\n")
	auditedModule(t, "require github.com/twmb/franz-go v1.22.3")
	out, _ := says(t, results.ExitFailed, strings.Fields(command)...)
	if !strings.HasPrefix(out, shown) {
		reportStale(t, "docs/running.md")
	}
}

func TestReportedBugsAreListedAndFailOnlyAStrictAudit(t *testing.T) {
	auditedModule(t, "require github.com/twmb/franz-go v1.22.5")
	reported := 0
	strict := auditClients(t, results.ExitFailed, "-strict")[0].Findings
	for i, f := range auditClients(t, results.ExitOK)[0].Findings {
		if f.Confidence == findings.Reported {
			reported++
			assert.True(t, strict[i].Blocking && !f.Reproduced && (f.FixedIn != "" || f.Status == "by-design") && len(f.Reports) > 0, f.ID)
		}
	}
	assert.Positive(t, reported)

	auditedModule(t, "require github.com/Shopify/sarama v1.31.1")
	out, _ := says(t, results.ExitFailed, "audit")
	assert.Regexp(t, `Not listed: \d+ reported`, out)
}

func TestAuditListsTheBugsOfABroker(t *testing.T) {
	t.Chdir(t.TempDir()) // an operator needs no module
	r := auditReport(t, results.ExitFailed, "-broker", "rocketmq=5.5.0", "-broker", "kafka=3.9.2")
	require.Len(t, r.Brokers, 2)
	rocketMQ := r.Brokers[0]
	assert.Contains(t, findingIDs(rocketMQ), "rocketmqpop/lost-answer-collides")
	assert.Contains(t, rocketMQ.Findings[0].Reproduce, "-broker rocketmq=5.5.0")
	assert.NotContains(t, findingIDs(r.Brokers[1]), "kafkatxn/late-abort")
	auditReport(t, results.ExitOK, "-broker", "rocketmq="+rocketMQ.Upgrade.Version)
	auditReport(t, results.ExitOK, "-broker", "rocketmq=5.5.0", "-ignore", "rocketmq")

	out, _ := says(t, results.ExitNothingRan, "audit", "-broker", "kafka=99.0.0")
	assert.Contains(t, out, "Not audited")
}

func TestAuditListsAPairOnlyForItsBrokers(t *testing.T) {
	const id = "franz-go/api-versions-downgrade"
	auditedModule(t, "require github.com/twmb/franz-go v1.19.0")
	assert.Contains(t, findingIDs(auditClients(t, results.ExitFailed)[0]), id)
	assert.NotContains(t, findingIDs(auditClients(t, results.ExitFailed, "-broker", "kafka=4.0.0")[0]), id)
	out, _ := says(t, results.ExitFailed, "audit", "-broker", "kafka=3.8.0")
	assert.Regexp(t, `Kafka 3.8.0: .* in the broker itself.*\n(  .*\n)*  Client bugs: +github.com/twmb/franz-go v1.19.0`, out)
	assert.Regexp(t, `With Kafka 3.8.0: .*\n.*`+id, out)
}

func TestIncompatiblePairBlocksOnlyWhenItsBrokerIsNamed(t *testing.T) {
	auditedModule(t, "require github.com/segmentio/kafka-go v0.4.47")
	for _, args := range [][]string{{}, {"-broker", "kafka=3.9.2"}, {"-broker", "kafka=4.4.0"}} {
		auditClients(t, results.ExitOK, args...)
	}
	out, _ := says(t, results.ExitFailed, "audit", "-broker", "kafka=4.0.0")
	assert.Regexp(t, `BLOCKS +stall +tested +v0.4.48 +With Kafka 4.0.0: A Reader cannot join`, out)
	auditedModule(t, "require github.com/segmentio/kafka-go v0.4.48")
	auditClients(t, results.ExitOK, "-broker", "kafka=4.0.0", "-ignore", "kafkaconsumer/offsets-deleted")
}

func TestBackportedFixUnblocksABrokerWithinItsLine(t *testing.T) {
	t.Chdir(t.TempDir())
	out, _ := says(t, results.ExitFailed, "audit", "-broker", "pulsar=3.0.12", "-show", "waiting-behind-shared")
	assert.Regexp(t, `Status: +fixed in 3.0.13`, out)
	auditReport(t, results.ExitOK, "-broker", "pulsar=3.0.13")
}

func TestAuditShowsAReportedBugOfKafka(t *testing.T) {
	t.Chdir(t.TempDir())
	const reproduced = "kafkaproducer/first-batch"
	out, _ := says(t, results.ExitOK, "audit", "-strict", "-broker", "kafka=3.9.1", "-ignore", reproduced, "-show", "KAFKA-17941")
	assert.Regexp(t, `ID: +kafka/KAFKA-17941\n +Status: +fixed in 3.9.2\n`, out)
}

func TestAuditReportsHowFarItsDataCoversAClient(t *testing.T) {
	const replaced = "github.com/IBM/sarama v1.63.0\nreplace github.com/IBM/sarama "
	for _, c := range []struct {
		require  string
		coverage audit.Coverage
		code     int
		text     string
	}{
		{replaced + "=> example.com/fork v1.62.0", audit.Replaced, 4, "sarama=example.com/fork@v1.62.0"},
		{replaced + "=> \"/my fork\"", audit.Replaced, 4, "'github.com/IBM/sarama=/my fork'"},
		{replaced + "=> github.com/IBM/sarama v1.60.0", audit.Covered, 1, "pins v1.60.0"},
		{replaced + "v1.0.0 => ./unused", audit.Covered, 0, "Passed: no blocking bugs. With -strict, "},
		{"github.com/IBM/sarama v1.62.1-0.20270101000000-0123456789ab", audit.Covered, 0, "a commit"},
		{"github.com/IBM/sarama v1.999.0", audit.Newer, 0, "this version is untested"},
		{"github.com/Shopify/sarama v1.0.0", audit.Older, 4, "go get github.com/IBM/sarama@"},
		{"github.com/confluentinc/confluent-kafka-go v1.0.0", audit.Older, 4, "change your imports"},
		{"github.com/apache/pulsar-client-go v0.16.0", audit.Covered, 1, "Adds an open bug"},
		{"github.com/twmb/franz-go/v2 v2.0.0 // indirect", audit.NoData, 4, "no data"},
	} {
		t.Run(c.text, func(t *testing.T) {
			auditedModule(t, "require "+c.require)
			clients := auditClients(t, c.code)
			require.Len(t, clients, 1)
			assert.Equal(t, c.coverage, clients[0].Coverage)
			out, _ := says(t, c.code, "audit")
			assert.Contains(t, out, c.text)
			auditClients(t, results.ExitOK, "-strict", "-ignore", clients[0].Module)
		})
	}
}

func TestUpgradeFromACommitAddsNoBugThatTheCommitMayHave(t *testing.T) {
	auditedModule(t, "require github.com/apache/rocketmq-client-go/v2 v2.1.2-0.20230412142645-25003f6f083d")
	client := auditClients(t, results.ExitOK)[0]
	assert.Empty(t, client.Upgrade.Introduces)
	for _, id := range []string{
		"rocketmqclients/async-outage", "rocketmq-client-go/async-hides-rejection", "rocketmq-client-go/trace-close",
	} {
		i := slices.Index(findingIDs(client), id)
		require.GreaterOrEqual(t, i, 0, id)
		assert.Equal(t, findings.Possible, client.Findings[i].Confidence, id)
	}
}

func TestForkPossiblyHasTheBugsOfItsBase(t *testing.T) {
	const replace = "\nreplace github.com/IBM/sarama => example.com/fork v0.1.0"
	auditedModule(t, "require github.com/IBM/sarama v1.60.0"+replace)
	fork := auditClients(t, results.ExitNothingRan)[0]
	require.Contains(t, findingIDs(fork), "kafkaclients/stalled-idempotent-batch")
	assert.NotContains(t, findingIDs(fork), "kafkaclients/leaderless-refresh")
	for _, f := range fork.Findings {
		assert.Equal(t, findings.Possible, f.Confidence, f.ID)
		assert.Equal(t, f.Reproduced, strings.Contains(f.Reproduce, "sarama=example.com/fork@v0.1.0"), f.ID)
	}
	out, _ := says(t, results.ExitNothingRan, "audit")
	assert.Regexp(t, `stall +possible +v1.60.1 .*\n( .*\n)*.*stalled-idempotent-batch`, out)

	auditedModule(t, "require github.com/IBM/sarama v0.0.0-00010101000000-000000000000"+replace)
	assert.Empty(t, auditClients(t, results.ExitNothingRan)[0].Findings)
}

func TestAuditPrintsNoCommandThatCannotCompile(t *testing.T) {
	const old = "require github.com/apache/rocketmq-clients/golang/v5 v5.1.0-rc.1"
	for _, gomod := range []string{old, old + "\nreplace github.com/apache/rocketmq-clients/golang/v5 => ./fork"} {
		auditedModule(t, gomod)
		out, _ := says(t, results.ExitNothingRan, "audit", "-all")
		assert.Contains(t, out, "  ID:")
		assert.NotContains(t, out, "faultgate run")
	}
}

func TestAuditShowsTransactionalLossToUsersOfKafka4(t *testing.T) {
	auditedModule(t, "require github.com/twmb/franz-go v1.22.5")
	client := auditClients(t, results.ExitOK, "-broker", "kafka=4.4.0")[0]
	assert.Contains(t, findingIDs(client), "franz-go/sequence-reused-after-abort")
}

func TestAuditIgnoresOnlyWhatIsNamed(t *testing.T) {
	auditedModule(t, "require github.com/IBM/sarama v1.48.0\nrequire example.com/otelsarama v1.0.0 // indirect")
	const two = "kafkaclients/leaderless-refresh,sarama/constructor-leaks-client"
	auditClients(t, results.ExitFailed, "-ignore", two)
	auditClients(t, results.ExitOK, "-ignore", two+",kafkaclients/stalled-idempotent-batch")
	auditClients(t, results.ExitNothingRan, "-strict", "-ignore", "github.com/IBM/sarama")
}

func TestAuditUsesTheVersionOfTheWorkspace(t *testing.T) {
	auditedModule(t, "require github.com/IBM/sarama v1.47.0", "cmd/main.go", "",
		"go.work", "go 1.22\nuse .\nuse ./other", "other/go.mod", "module other\nrequire github.com/IBM/sarama v1.60.0")
	assert.Equal(t, "v1.60.0", auditClients(t, results.ExitFailed, "cmd")[0].Version)
	t.Setenv("GOWORK", "off")
	assert.Equal(t, "v1.47.0", auditClients(t, results.ExitFailed, "-strict", "go.mod")[0].Version)
}

func TestAuditOfAWorkspaceAsksForAModule(t *testing.T) {
	auditedModule(t, "", "go.work", "go 1.22\nuse ./shop", "shop/go.mod", "module shop\nrequire github.com/IBM/sarama v1.47.0", "ops/a", "")
	require.NoError(t, os.Remove("go.mod"))
	for _, args := range [][]string{{"audit"}, {"audit", "-broker", "kafka=3.9.2", "-ignore", "kafka"}} {
		_, words := says(t, exitUsage, args...)
		assert.Contains(t, words, "is a workspace")
	}
	t.Chdir("ops")
	says(t, results.ExitOK, "audit", "-broker", "kafka=3.9.2", "-ignore", "kafka")
}

func TestAuditLooksBeyondAnUntidyGoMod(t *testing.T) {
	auditedModule(t, "require example.com/bus v1.0.0\nreplace example.com/bus => ./bus\nreplace github.com/IBM/sarama => ./fork",
		"bus/go.mod", "module example.com/bus\nrequire github.com/IBM/sarama v1.60.0", "fork/go.mod", "module github.com/IBM/sarama")
	assert.DirExists(t, auditClients(t, results.ExitNothingRan)[0].Replacement)

	auditedModule(t, "require example.com/unavailable v1.0.0")
	assert.Equal(t, audit.Unresolved, auditClients(t, results.ExitEnvironment)[0].Coverage)

	auditedModule(t, "")
	assert.Empty(t, auditClients(t, results.ExitOK))
}

func TestAuditRejectsInvalidInput(t *testing.T) {
	auditedModule(t, "", "empty/go.mod", "", "branch/go.mod", "module x\nrequire github.com/IBM/sarama main", "go.sum", "")
	for _, args := range [][]string{
		{"missing"}, {"empty"}, {"branch"}, {"go.sum"}, {""}, {".", "."}, {"-ignore", "kafkatxn/typo"}, {"-ignore", "transaction"},
		{"-ignore", "github.com/IBM/sarama@v1.45"}, {"-ignore", "github.com/IBM/sarama@"}, {"-ignore", "sarama@v1.45.1"},
		{"-broker", "nats=2.10.0"}, {"-broker", "kafka"}, {"-broker", "kafka=3.9"}, {"-broker", "kafka=3.9.2,4.0.0"},
		{"-broker", "kafka=apache/kafka:3.9.2"}, {"-broker", "kafka=3.9.2", "-broker", "kafka=4.0.0"}, {"-broker", "kafka=3.9.2", "missing"},
	} {
		out, stderr := says(t, exitUsage, append([]string{"audit"}, args...)...)
		assert.Empty(t, out, args)
		assert.Contains(t, stderr, "faultgate: ", args)
	}
}

func TestVersionCommandMatchesTheFlag(t *testing.T) {
	command, _ := says(t, results.ExitOK, "version")
	flag, _ := says(t, results.ExitOK, "-version")
	assert.Equal(t, flag, command)
}

func TestPrintedCommandAcceptsTheBlocksThatNeedSomething(t *testing.T) {
	auditedModule(t, "require github.com/twmb/franz-go v1.20.6\nrequire github.com/twmb/franz-go/pkg/kmsg v1.12.0 // indirect")
	out, _ := says(t, results.ExitFailed, "audit", "-broker", "kafka=3.9.2", ".")
	assertFits(t, out)
	assert.NotContains(t, out, "Redpanda")
	_, command, found := strings.Cut(out, "\n  faultgate ")
	require.True(t, found, out)
	command, _, _ = strings.Cut(command, "\n\n")
	args := strings.Fields(strings.ReplaceAll(command, "\\\n", ""))
	out, _ = says(t, results.ExitFailed, args...)
	assert.Contains(t, out, "Failed: 1 blocking bug.")
	says(t, results.ExitOK, append(args, "-ignore", "kafkaproducer/leaderless")...)
}

func TestPairOfRocketMQVersionsIsAuditedAsItsBroker(t *testing.T) {
	t.Chdir(t.TempDir())
	for pair, broker := range map[string]string{"5.3.3-broker-5.3.2": "5.3.2", "5.5.0-broker-5.2.0": "5.2.0"} {
		want, _ := says(t, results.ExitFailed, "audit", "-broker", "rocketmq="+broker)
		out, stderr := says(t, results.ExitFailed, "audit", "-broker", "rocketmq="+pair)
		assert.Equal(t, want, out)
		assert.Contains(t, stderr, "name server and proxy")
	}
	for flag, isImage := range map[string]bool{
		"rocketmq=apache/rocketmq:5.3.2": true, "kafka=3.9": false, "kafka=3.9.2-broker-3.9.1": false,
		"rocketmq=5.3.3-broker-": false, "rocketmq=x-broker-5.3.2": false,
	} {
		_, stderr := says(t, exitUsage, "audit", "-broker", flag)
		assert.Equal(t, isImage, strings.Contains(stderr, "not an image"), flag)
	}
}
