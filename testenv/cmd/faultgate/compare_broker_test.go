package main

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/auto"
)

// repository is a runtime that has every version but 4.9.9, and starts nothing.
type repository struct{ runtime.Runtime }

func (repository) Prepare(_ context.Context, distribution dist.Distribution, _ func(string, ...any)) (runtime.Prepared, error) {
	if distribution.Version == "4.9.9" {
		return runtime.Prepared{}, dist.ErrNotThere
	}
	return runtime.Prepared{}, nil
}

// breaksOnFour has a case that loses data on Kafka 4.0.0 and 4.0.1, in a subtest that is named after the version.
const breaksOnFour = `package cases

import (
	"cmp"
	"os"
	"testing"

	"example.com/client"
)

var version = cmp.Or(os.Getenv("BROKERFAULT_KAFKA"), "3.9.2")

func begin(t *testing.T, name, about, broker, version string) {
	t.Attr("case", "cases/"+name)
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	t.Attr("broker", broker)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Attr("about", about)
		t.Skip("only lists")
	}
	t.Attr("broker_version", version)
}

func TestCase(t *testing.T) {
	t.Run("on "+version, func(t *testing.T) {
		begin(t, "one", "", "kafka", version)
		if version == "4.0.0" || version == "4.0.1" {
			t.Attr("verdict", "not recovered")
			t.Attr("failed_checks", "[{\"check\":\"stored\",\"symptom\":\"loss\",\"reason\":\"dead\"}]")
			t.Fatal("dead")
		}
		t.Attr("verdict", "recovered")
	})
}

func TestRolls(t *testing.T) {
	t.Attr("claim_id", "rolling-upgrade")
	begin(t, "rolling-upgrade", "", "kafka", os.Getenv("BROKERFAULT_UPGRADE_FROM"))
	t.Attr("broker_upgraded_to", version)
	t.Attr("verdict", "recovered")
}

func TestPinned(t *testing.T) {
	begin(t, "reproduces", "release", "kafka", "0.8.2.1")
	t.Attr("verdict", "recovered")
}

func TestSilentlyPinned(t *testing.T) {
	begin(t, "old", "", "kafka", "0.8.2.1")
	t.Attr("verdict", "recovered")
}

func TestOtherBroker(t *testing.T) {
	begin(t, "other", "", "pulsar", "3.0.2")
	t.Attr("verdict", "recovered")
}
`

func brokerCases(t *testing.T) {
	t.Helper()
	tier.Harness(t)
	cases(t)
	runOnce(t)
	require.NoError(t, os.WriteFile("x_test.go", []byte(breaksOnFour), 0o600))
	newRuntime = func(context.Context, auto.Choice) (runtime.Runtime, error) { return repository{}, nil }
	t.Cleanup(func() { newRuntime = auto.New })
}

func kindsOf(t *testing.T, code int, args ...string) (map[string]gate.Kind, compared) {
	t.Helper()
	out, _ := says(t, code, append([]string{"compare", "-json"}, args...)...)
	var c compared
	require.NoError(t, json.Unmarshal([]byte(out), &c))
	kinds := map[string]gate.Kind{}
	for _, ch := range c.Changes {
		kinds[ch.Case] += ch.Kind
	}
	return kinds, c
}

func TestCompareJudgesAnUpgradeOfTheBroker(t *testing.T) {
	brokerCases(t)
	kinds, c := kindsOf(t, results.ExitFailed, "-base-broker", "kafka=3.9.2", "-broker", "kafka=4.0.0")
	assert.Equal(t, map[string]gate.Kind{"cases/one": gate.Regressed, "cases/rolling-upgrade": gate.Unchanged, "cases/old": gate.Unchanged}, kinds)
	assert.Equal(t, "kafka=3.9.2 to 4.0.0", c.Changes[2].Head.BrokerVersions())
	assert.Contains(t, c.Notes, "not run, because they always start the same broker release: cases/reproduces")

	kinds, c = kindsOf(t, results.ExitOK, "-base-broker", "kafka=4.0.0", "-broker", "kafka=3.9.2")
	assert.Equal(t, map[string]gate.Kind{"cases/one": gate.Fixed, "cases/old": gate.Unchanged}, kinds)
	assert.Contains(t, c.Notes, "no running cluster is rolled from kafka 4.0.0 to 3.9.2: Kafka does not start on the metadata of a newer release")

	_, c = kindsOf(t, results.ExitEnvironment, "-base-broker", "kafka=3.9.2", "-broker", "kafka=4.4.0", "-case", "old")
	assert.Equal(t, []gate.Untested{{Module: "kafka", Base: "3.9.2", Head: "4.4.0", Reason: "no selected case has a verdict on 4.4.0"}}, c.Untested)

	_, words := says(t, exitUsage, "compare", "-base-broker", "kafka=3.9.2", "-broker", "kafka=4.9.9")
	assert.Contains(t, words, "kafka 4.9.9 is not available")
	assert.NotContains(t, words, "listing the cases")
}

func TestClientBumpLeavesOutCasesAboutARelease(t *testing.T) {
	brokerCases(t)
	kinds, c := kindsOf(t, results.ExitOK, "-base", "old.mod", "-case", "one|reproduces")
	assert.Equal(t, map[string]gate.Kind{"cases/one": gate.Unchanged}, kinds)
	assert.Contains(t, c.Notes, "not run, because they are about the broker and not the client: cases/reproduces")
}

func TestBisectFindsTheReleaseOfABroker(t *testing.T) {
	brokerCases(t)
	out, _ := says(t, results.ExitOK, "bisect", "-case", "one", "-broker", "kafka", "-good", "3.9.1", "-bad", "4.0.1")
	assert.Equal(t, "cases/one: kafka 4.0.0 is the first release that breaks it, of 3.9.1, 3.9.2, 4.0.0, 4.0.1; 3.9.2 still recovers\n", out)
}

func TestWrongBrokersAreRejectedBeforeAnythingIsBuilt(t *testing.T) {
	compare := func(from, to string) []string { return []string{"compare", "-base-broker", from, "-broker", to} }
	bisect := func(more ...string) []string {
		return append([]string{"bisect", "-case", "one", "-good", "3.9.2", "-bad", "4.0.0"}, more...)
	}
	for want, args := range map[string][]string{
		`--base-broker "redis=7.0.0": want NAME=VERSION[,VERSION...], where NAME`: compare("redis=7.0.0", "kafka=4.0.0"),
		"--base-broker: a comparison takes one version":                           compare("kafka=3.9.1,3.9.2", "kafka=4.0.0"),
		"add --broker kafka=VERSION":                                              compare("kafka=3.9.2", "pulsar=4.2.4"),
		"nothing changes":                                                         compare("kafka=3.9.2", "kafka=3.9.2"),
		"kafka 2.8.2 to 4.0.0: the broker does not support this upgrade":          compare("kafka=2.8.2", "kafka=4.0.0"),
		`"4.9.7" is older than 5.1`:                                               compare("rocketmq=4.9.7", "rocketmq=5.5.0"),
		`--broker "redis": want kafka, pulsar or rocketmq`:                        bisect("-broker", "redis"),
		"bisect takes the name alone, kafka":                                      bisect("-broker", "kafka=4.0.0"),
		"give the other one a version":                                            bisect("-broker", "kafka", "-client", clientModule),
		"--versions 4.4.0 is not between":                                         bisect("-broker", "kafka", "-versions", "4.4.0"),
		"images have no order":                                                    bisect("-broker", "kafka", "-versions", "acme/kafka:7"),
	} {
		_, words := says(t, exitUsage, args...)
		assert.Contains(t, words, want)
	}
}

// An upgrade may break on one version of a broker only.
func TestCompareJudgesOnTheBrokerThatIsNamed(t *testing.T) {
	runOnce(t)
	cases(t)
	listedAs(t, healing)
	onFour := strings.Replace(healsAtTwo, `client.Version < "v1.2.0"`,
		`client.Version < "v1.2.0" && os.Getenv("BROKERFAULT_KAFKA") == "4.4.0"`, 1)
	require.NoError(t, os.WriteFile("x_test.go", []byte(onFour), 0o600))
	downgrade := []string{"compare", "-base", "go.mod", "-head", "old.mod"}
	out, _ := says(t, results.ExitOK, downgrade...)
	require.Contains(t, out, "1 unchanged")
	out, _ = says(t, results.ExitFailed, append(downgrade, "-broker", "kafka=4.4.0")...)
	require.Contains(t, out, "1 regressed")
	_, words := says(t, exitUsage, append(downgrade, "-broker", "kafka=3.9.2,4.4.0")...)
	require.Contains(t, words, "--broker: a comparison takes one version of each broker; run one comparison for each version")
}
