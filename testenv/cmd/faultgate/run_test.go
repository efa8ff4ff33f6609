package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
)

// meetsTheOther passes only if it runs concurrently for two broker versions.
const meetsTheOther = `package cases

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestCase(t *testing.T) {
	version := os.Getenv("BROKERFAULT_PULSAR")
	t.Attr("case", "pulsarcases/meet")
	t.Attr("broker", "pulsar")
	t.Attr("broker_version", version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Attr("verdict", "not run")
		t.Skip()
	}
	dir := os.Getenv("MEETING")
	if err := os.WriteFile(filepath.Join(dir, version), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		if there, _ := os.ReadDir(dir); len(there) == 2 {
			break
		}
		if time.Now().After(end) {
			t.Attr("verdict", "not recovered")
			t.Fatal("the other one did not come")
		}
	}
	t.Attr("verdict", "recovered")
}
`

func TestCombinationsRunSideBySideAndAreToldInTheirOrder(t *testing.T) {
	module(t, meetsTheOther)
	t.Setenv("MEETING", t.TempDir())
	var out, progress bytes.Buffer
	code := Main([]string{"run", "-json", "-parallel", "2", "-broker", "pulsar=3.0.2,2.11.0"}, &out, &progress)
	require.Equal(t, results.ExitOK, code, progress.String()+out.String())
	var r results.Report
	require.NoError(t, json.Unmarshal(out.Bytes(), &r))
	require.Len(t, r.Cells, 2)
	assert.Equal(t, "3.0.2", r.Cells[0].BrokerVersion)
	assert.Equal(t, "2.11.0", r.Cells[1].BrokerVersion)

	assert.Equal(t, exitUsage, Main([]string{"run", "-parallel", "0"}, &out, &progress))
	assert.Contains(t, progress.String(), "--parallel 0: it must be at least 1")
}

// heldToClaims imitates a conformance suite in a user's package: each claim is a subtest and a
// case, named after the package's directory.
const heldToClaims = `package orders

import (
	"os"
	"testing"
)

func TestSarama(t *testing.T) { holdToClaims(t, "sarama", "kafka") }

func TestOurBus(t *testing.T) { holdToClaims(t, "our-bus", "") }

func holdToClaims(t *testing.T, subject, broker string) {
	for _, claim := range []string{"all-down", "leader-killed"} {
		t.Run(claim, func(t *testing.T) {
			t.Attr("claim_id", claim)
			t.Attr("subject", subject)
			t.Attr("case", "orders/"+claim+"/"+subject)
			if broker != "" {
				t.Attr("broker", broker)
			}
			if os.Getenv("BROKERFAULT_LIST") == "1" {
				t.Attr("verdict", "not run")
				t.Skip("only lists")
			}
			f, err := os.Create(os.Getenv("RAN") + "/" + claim + "-" + subject)
			if err != nil {
				t.Fatal(err)
			}
			f.Close()
			t.Attr("broker_version", os.Getenv("BROKERFAULT_KAFKA"))
			t.Attr("verdict", "recovered")
		})
	}
}
`

func TestOneClaimOfASuiteRunsAlone(t *testing.T) {
	module(t, heldToClaims)
	ran := t.TempDir()
	t.Setenv("RAN", ran)
	out, progress := says(t, results.ExitOK, "run", "-own", "-json", "-case", "^orders/leader-killed/sarama$", "-broker", "kafka=3.9.2")
	var r results.Report
	require.NoError(t, json.Unmarshal([]byte(out), &r))
	require.Len(t, r.Cells, 1)
	assert.Equal(t, "3.9.2", r.Cells[0].BrokerVersion)
	assert.NotContains(t, progress, "example.com/pulsarcases TestSarama", "the test around the claims is no result of its own")
	files, err := filepath.Glob(filepath.Join(ran, "*"))
	require.NoError(t, err)
	require.Equal(t, []string{filepath.Join(ran, "leader-killed-sarama")}, files)
}

func TestBrokerVersionForACaseOfAnUnknownBrokerSaysWhatToSet(t *testing.T) {
	tier.Harness(t)
	module(t, heldToClaims)
	// The module of the other tests is named after a broker.
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/orders\n\ngo 1.27\n"), 0o600))
	t.Setenv("RAN", t.TempDir())
	_, words := says(t, results.ExitNothingRan, "run", "-own", "-case", "our-bus", "-broker", "kafka=3.9.2")
	const leftOut = "faultgate: skipped because their broker is unknown: orders/all-down/our-bus, orders/leader-killed/our-bus; " +
		"each runs with --broker once you set Broker of its testenv.Case to kafka, pulsar or rocketmq\n"
	const none = "faultgate: no selected case tests a broker that --broker names\n"
	assert.Contains(t, words, leftOut+none)
	_, words = says(t, results.ExitNothingRan, "run", "-own", "-case", "sarama", "-broker", "pulsar=3.0.2")
	assert.Contains(t, words, none)
	assert.NotContains(t, words, "unknown")
	_, words = says(t, results.ExitOK, "run", "-own", "-broker", "kafka=3.9.2")
	assert.Contains(t, words, leftOut)
}

func TestRunAtARevisionTestsItsCodeAndItsClientWithTodaysCases(t *testing.T) {
	tier.Harness(t)
	for name, hasOwnModule := range map[string]bool{"a tests module": true, "the service's module": false} {
		t.Run(name, func(t *testing.T) {
			proxy(t)
			t.Setenv("GOFLAGS", "-modcacherw")
			for version, works := range map[string]string{"v1.0.0": "false", "v1.1.0": "true"} {
				publish(t, clientModule, version, "",
					map[string]string{"client.go": "package client\n\nconst Version, Works = \"" + version + "\", " + works + "\n"})
			}
			dir := t.TempDir()
			write := func(file, text string) {
				require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o755))
				require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
			}
			service := func(fixed, client string) {
				write("orders.go",
					"package orders\n\nimport \"example.com/client\"\n\nfunc KeepsRecords() bool { return "+fixed+" && client.Works }\n")
				write("go.mod", "module example.com/orders\n\ngo 1.27\n\nrequire example.com/client "+client+"\n")
				require.NoError(t, exec.CommandContext(t.Context(), "go", "-C", dir, "mod", "tidy").Run())
			}
			service("false", "v1.1.0")
			git := repositoryIn(t, dir)
			git("tag", "own-bug")
			service("true", "v1.0.0")
			git("commit", "-qam", "an old client")
			git("tag", "old-client")
			service("true", "v1.1.0")
			git("commit", "-qam", "both work")

			// No commit has the case.
			write("brokertests/orders_test.go", ordersCase)
			t.Chdir(dir)
			if hasOwnModule {
				write("brokertests/go.mod", "module example.com/orders/brokertests\n\ngo 1.27\n")
				says(t, results.ExitOK, "pin", "brokertests")
				t.Chdir("brokertests")
			}
			before := filesOf(t, dir)
			out, _ := says(t, results.ExitFailed, "run", "-own", "-at", "own-bug")
			assert.Contains(t, out, "client v1.1.0")
			out, _ = says(t, results.ExitFailed, "run", "-own", "-at", "old-client", "-case", "orders")
			assert.Contains(t, out, "client v1.0.0")
			says(t, results.ExitOK, "run", "-own", "-at", "old-client", "-client", clientModule+"=v1.1.0")
			says(t, results.ExitOK, "run", "-own", "-at", "HEAD")
			_, words := says(t, exitUsage, "run", "-own", "-at", "no-such-tag")
			assert.Contains(t, words, `"no-such-tag" is not a git revision`)
			_, words = says(t, exitUsage, "run", "-at", "HEAD")
			assert.Contains(t, words, "--at needs --own")
			assert.Equal(t, before, filesOf(t, dir))
		})
	}
}

func TestClientOfACaseThatDoesNotNameItsModuleIsFoundInTheSource(t *testing.T) {
	for _, begin := range []string{"Begin", "Incident"} {
		t.Run(begin, func(t *testing.T) {
			wraps(t, "", "example.com/pulsarcases/wrapper", "")
			writeFiles(t, map[string]string{
				"testenv/begin.go": "package testenv\n\nfunc " + begin + "(any) {}\n",
				"x_test.go": strings.Join([]string{
					`package cases`, `import ("testing"; "example.com/pulsarcases/testenv"; "example.com/pulsarcases/wrapper")`,
					`func TestCase(*testing.T) { testenv.` + begin + `(wrapper.Version) }`,
				}, "\n"),
			})
			s := &suite.Suite{Packages: []string{"./..."}}
			_, noModule := s.Module().GoMod(t.Context(), "")
			require.NoError(t, noModule)
			clients, _ := s.ClientsInSource(t.Context())
			assert.Equal(t, []string{driverModule}, clients)
		})
	}
}
