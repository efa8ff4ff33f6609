package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestNewWritesATestOfAClientIntoAnyModuleAndSaysWhatToRun(t *testing.T) {
	module(t, "package orders\n")
	out, _ := says(t, results.ExitOK, "new", "-client", "github.com/segmentio/kafka-go", "-package", "./brokertests")
	assert.Contains(t, out, "TestKafkaGo is in brokertests/kafkago_test.go")
	assert.Contains(t, out, "\n  go get -t ./brokertests\n  go test -count=1 -timeout 30m -v -run '^TestKafkaGo$' ./brokertests\n")
	out, _ = says(t, results.ExitOK, "new", "-client", "sarama", "-name", "orders-bus")
	assert.Contains(t, out, "-run '^TestOrdersBus$' .\n")
	text, err := os.ReadFile("ordersbus_test.go")
	require.NoError(t, err)
	assert.Contains(t, string(text), "package orders\n")

	// A package for broker tests is best a module of its own.
	require.NoError(t, os.Mkdir("apart", 0o755))
	require.NoError(t, os.WriteFile("apart/go.mod", []byte("module example.com/apart\n\ngo 1.26\n"), 0o600))
	out, _ = says(t, results.ExitOK, "new", "-client", "sarama", "-package", "apart")
	assert.Contains(t, out, "\n  cd ./apart\n  go get -t .\n  faultgate pin\n  go test ", "a test binary cannot complete the module")
	text, err = os.ReadFile("apart/go.mod")
	require.NoError(t, err)
	assert.Contains(t, string(text), "\nreplace example.com/pulsarcases => ..\n")

	_, words := says(t, exitUsage, "new", "-trial", "produce.not-leader-or-follower.once", "-claim", "it sends")
	assert.Contains(t, words, "--issue and --claim cannot be used with --trial")
	t.Chdir(t.TempDir())
	_, words = says(t, exitUsage, "new", "-client", "sarama")
	assert.Contains(t, words, "there is no go.mod here or above")
	require.NoFileExists(t, "sarama_test.go")
}

func TestNewPinsTheClientOfTheService(t *testing.T) {
	module(t, "package main\n")
	t.Setenv("GOPROXY", "off")
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/orders\ngo 1.26\nrequire github.com/Shopify/sarama v1.38.1\n"), 0o600))
	require.NoError(t, os.WriteFile("main.go", []byte("package main\n"), 0o600))
	require.NoError(t, os.Mkdir("tests", 0o755))
	require.NoError(t, os.WriteFile("tests/go.mod", []byte("module example.com/orders/tests\ngo 1.26\n"), 0o600))

	_, words := says(t, exitUsage, "new", "-client", "github.com/IBM/sarama", "-package", "tests")
	assert.Contains(t, words, "pass --client github.com/Shopify/sarama")
	_, words = says(t, results.ExitOK, "new", "-client", "sarama", "-package", "tests")
	assert.NotContains(t, words, "warning")
	gomod, err := os.ReadFile("tests/go.mod")
	require.NoError(t, err)
	assert.Contains(t, string(gomod), "github.com/Shopify/sarama => github.com/Shopify/sarama v1.38.1")
	assert.Contains(t, string(gomod), "require example.com/orders v0.0.0")

	_, words = says(t, results.ExitOK, "new", "-client", "sarama", "-package", "brokertests")
	assert.Contains(t, words, "warning: example.com/orders contains production code")
	_, words = says(t, exitUsage, "new", "-client", "sarama", "-name", "second")
	assert.Contains(t, words, "brokertests exists and is not a module")
	require.FileExists(t, "brokertests/sarama_test.go")
}

func TestNewWritesNoTestIntoAModuleThatTheGoCommandCannotRead(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("go.mod", []byte("modul x y (\n"), 0o600))
	_, words := says(t, exitUsage, "new", "-client", "sarama")
	assert.Contains(t, words, "the module of the new test: ")
	assert.Contains(t, words, "go.mod:2: syntax error")
	require.NoFileExists(t, "sarama_test.go")
}

func TestModuleWithoutCasesIsNoFaultOfTheEnvironment(t *testing.T) {
	module(t, "package orders\n")
	_, words := says(t, results.ExitNothingRan, "list", "-own")
	assert.Contains(t, words, "faultgate: there is no case in ./...: a case is a test that begins with testenv.New")
}

func TestFileInPlaceOfAPackageIsNamed(t *testing.T) {
	module(t, "package orders\n")
	for _, dir := range []string{"go.mod", "go.mod/brokertests"} {
		_, words := says(t, exitUsage, "new", "-client", "sarama", "-package", dir)
		assert.Equal(t, "faultgate: --package "+dir+": go.mod is a file; name the directory of a new or existing package\n", words)
	}
}
