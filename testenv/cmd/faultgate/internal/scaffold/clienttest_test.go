package scaffold

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

// service creates a service module that uses this checkout's testenv.
func service(t *testing.T) string {
	t.Helper()
	checkout, err := filepath.Abs(repository)
	require.NoError(t, err)
	dir := t.TempDir()
	const gomod = `module example.com/shop

go 1.27

require (
	github.com/brokerfault/brokerfault v0.0.0
	github.com/IBM/sarama v1.62.0
	github.com/Shopify/sarama v1.26.1
	github.com/apache/rocketmq-client-go/v2 v2.1.2
	github.com/confluentinc/confluent-kafka-go/v2 v2.14.1
	github.com/segmentio/kafka-go v0.4.51
)

replace github.com/brokerfault/brokerfault => %q
`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), fmt.Appendf(nil, gomod, checkout), 0o600))
	return dir
}

func TestTestOfEachClientCompilesInAnotherModule(t *testing.T) {
	tier.Harness(t)
	dir := service(t)
	// All tests share one package, which has names that the adapters use as well.
	require.NoError(t, os.WriteFile(filepath.Join(dir, "shop.go"), []byte("package shop\n\nvar log, consumer, saramaConfig int\n"), 0o600))
	tests := []ClientTest{{Dir: dir, Client: "github.com/Shopify/sarama", Name: "legacy"}}
	for i, lib := range library.All {
		tests = append(tests, ClientTest{Dir: dir, Client: lib.Module}, ClientTest{Dir: dir, Client: lib.Module, Name: fmt.Sprint("orders-bus", i)})
	}
	for _, test := range tests {
		_, err := test.Write()
		require.NoError(t, err)
		if test.Trial = "run.send.request-lost.once"; test.Name == "" {
			_, err = test.Write()
		} else {
			_, err = TrialTest{Dir: dir, Trial: test.Trial, Name: test.Name}.Write()
		}
		require.NoError(t, err)
		test.Trial = "producer_1ms.close"
		_, err = test.Write()
		require.NoError(t, err)
	}
	vet := exec.CommandContext(t.Context(), "go", "vet", "-mod=mod", "./...")
	vet.Dir, vet.Env = dir, append(os.Environ(), "GOWORK=off", "GOFLAGS=")
	out, err := vet.CombinedOutput()
	require.NoError(t, err, string(out))
}

func TestClientTestUsesTheGivenModulePath(t *testing.T) {
	for _, module := range Clients() {
		w, err := ClientTest{Dir: t.TempDir(), Client: module}.Write()
		require.NoError(t, err)
		text, err := os.ReadFile(w.File)
		require.NoError(t, err)
		assert.Contains(t, string(text), fmt.Sprintf("Module: %q", module))
	}
}

func TestClientIsFoundByItsModuleOrItsName(t *testing.T) {
	dir := t.TempDir()
	for given, want := range map[string]string{
		"github.com/segmentio/kafka-go": "TestKafkaGo",
		"sarama":                        "TestSarama",
		"github.com/confluentinc/confluent-kafka-go":   "TestConfluentKafkaGo",
		"github.com/apache/rocketmq-clients/golang/v5": "TestRocketmqClients",
		"github.com/apache/pulsar-client-go":           "TestPulsarClientGo",
		"github.com/apache/rocketmq-client-go/v2":      "TestRocketmqClientGo",
	} {
		w, err := ClientTest{Dir: dir, Client: given}.Write()
		require.NoError(t, err)
		require.Equal(t, want, w.Test)
		require.FileExists(t, w.File)
	}
}

func TestClientTestTakesThePackageThatIsThere(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "7 Orders!")
	w, err := ClientTest{Dir: dir, Client: "sarama"}.Write()
	require.NoError(t, err)
	text, err := os.ReadFile(w.File)
	require.NoError(t, err)
	assert.Contains(t, string(text), "package orders\n")

	w, err = ClientTest{Dir: filepath.Join(t.TempDir(), "documentation"), Client: "sarama"}.Write()
	require.NoError(t, err)
	text, err = os.ReadFile(w.File)
	require.NoError(t, err)
	assert.Contains(t, string(text), "package brokertests\n", "go leaves files of a package documentation out")

	for name, want := range map[string]string{"package bus_test\n": "package bus\n", "package main\n\nfunc main() {}\n": "package main\n"} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "tool.go"), []byte("//go:build ignore\n\npackage tool\n"), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "a_test.go"), []byte(name), 0o600))
		w, err := ClientTest{Dir: dir, Client: "sarama"}.Write()
		require.NoError(t, err)
		text, err := os.ReadFile(w.File)
		require.NoError(t, err)
		assert.Contains(t, string(text), want)
	}
}

func TestClientTestIsWrittenOnlyWhereGoFindsIt(t *testing.T) {
	root := filepath.Join(t.TempDir(), "Our shop!")
	require.NoError(t, os.Mkdir(root, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(root, "go.mod"), []byte("module example.com/shop\n"), 0o600))
	for dir, want := range map[string]string{
		".": "", "broker-tests/v2": "", "internal": "",
		"we ird$": "go cannot import a package", "жук": "go cannot import a package", "a/vendor": `because of "vendor"`, "_old": `because of "_old"`, "a/-x": `because of "-x"`,
	} {
		_, err := ClientTest{Dir: filepath.Join(root, dir), Client: "sarama"}.Write()
		if want == "" {
			require.NoError(t, err)
			continue
		}
		require.ErrorContains(t, err, want)
		require.NoDirExists(t, filepath.Join(root, dir))
	}
}

func TestClientTestThatCannotBeWrittenIsRefused(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "bus_test.go"), []byte("package orders\n\nfunc TestKafkaGo() {}\n"), 0o600))
	for want, c := range map[string]ClientTest{
		`there is no test for the client "example.com/sarama"; there are tests for github.com/IBM/sarama, `: {Client: "example.com/sarama"},
		`"Orders" is no name of a client`:                       {Client: "sarama", Name: "Orders"},
		`"1x" is no name of a client: it begins with a letter`:  {Client: "sarama", Name: "1x"},
		"bus_test.go has a TestKafkaGo already":                 {Client: "kafka-go"},
		filepath.Join(dir, "bus_test.go") + " is there already": {Client: "sarama", Name: "bus"},
	} {
		c.Dir = dir
		_, err := c.Write()
		require.ErrorContains(t, err, want)
	}
	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, files, 1)
}
