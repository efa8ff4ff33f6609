package main

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// checkout creates in dir the files that faultgate new reads, and changes to dir.
func checkout(t *testing.T, dir string) {
	t.Helper()
	for name, text := range map[string]string{
		"go.mod":                  "module example.com/fork\n\ngo 1.27\n",
		"testenv/case.go":         "package testenv\n",
		"pulsarquota/old_test.go": "package pulsarquota\n\nconst old = \"pulsarquota/old\"\n",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	t.Chdir(dir)
	t.Setenv("GOFLAGS", "")
	t.Setenv("GOWORK", "off")
}

func TestNewWritesIntoTheCheckoutAndTellsWhatIsNext(t *testing.T) {
	checkout(t, t.TempDir())
	t.Chdir("testenv") // The command works anywhere in the checkout.
	args := []string{"new", "-package", "pulsarquota", "-name", "twice-full", "-issue", "https://example.com/1", "-claim", "it comes back twice"}
	var out, words bytes.Buffer
	require.Zero(t, Main(args, &out, &words), words.String())
	text, err := os.ReadFile("../pulsarquota/twicefull_test.go")
	require.NoError(t, err)
	require.Contains(t, string(text), `"example.com/fork/testenv"`)
	require.Contains(t, string(text), `"it comes back twice"`)
	for _, step := range []string{
		"pulsarquota/twice-full is in pulsarquota/twicefull_test.go",
		"go test -count=1 -v -run '^TestTwiceFull$' ./pulsarquota",
		"go tool faultgate run -own -case '^pulsarquota/twice-full$' -client github.com/apache/pulsar-client-go=BAD,FIXED\n",
		"go tool faultgate controls -own -case '^pulsarquota/twice-full$'",
		"go generate ./testenv/cmd/faultgate",
	} {
		require.Contains(t, out.String(), step)
	}

	require.Equal(t, exitUsage, Main(args, &out, &words))
	require.Equal(t, "faultgate: the case pulsarquota/twice-full is there already, in twicefull_test.go\n", words.String())
}

func TestNewDoesNotWriteIntoTheModuleCache(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("GOMODCACHE", cache)
	checkout(t, filepath.Join(cache, "example.com", "fork@v1.0.0"))
	var out, words bytes.Buffer
	require.Equal(t, exitUsage, Main([]string{"new", "-package", "pulsarquota", "-name", "late", "-issue", "https://example.com/1"}, &out, &words))
	require.Contains(t, words.String(), "is in the module cache, which is read-only: run this in a clone of the suite's repository")
	require.NoFileExists(t, "pulsarquota/late_test.go")
}

func TestNewWithoutAModuleSaysWhereToRunIt(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GOFLAGS", "")
	var out, words bytes.Buffer
	require.Equal(t, exitUsage, Main([]string{"new", "-package", "pulsarquota", "-name", "late", "-issue", "https://example.com/1"}, &out, &words))
	require.Contains(t, words.String(), "there is no go.mod here or above")
	require.Equal(t, exitUsage, Main([]string{"new", "-name", "late"}, &out, &words))
	require.Contains(t, words.String(), "--package and --name are both needed")
}

func TestNewIsRunWithinTheCheckout(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(root, "suite", "testenv"), 0o700))
	require.NoError(t, os.Mkdir(filepath.Join(root, "shop"), 0o700))
	for from, want := range map[string]bool{"suite": true, "suite/testenv": true, "shop": false, ".": false} {
		t.Chdir(filepath.Join(root, from))
		require.Equal(t, want, isBelow(filepath.Join(root, "suite"), "."), from)
	}
}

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

	// Broker tests are best kept in a separate module.
	require.NoError(t, os.Mkdir("apart", 0o755))
	require.NoError(t, os.WriteFile("apart/go.mod", []byte("module example.com/apart\n\ngo 1.27\n"), 0o600))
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

func TestSkeletonAndNextStepsEndWithTheCommandThatShowsTheCaseRed(t *testing.T) {
	module(t, "package orders\n")
	const library = "-client github.com/IBM/sarama"
	for kind, want := range map[string]struct{ wait, subject string }{
		"producer": {"orders.RequireDelivery(", library},
		"consumer": {"orders.RequireNoLoss(", library},
		"broker":   {"env.Within(", "-broker kafka"},
	} {
		out, _ := says(t, results.ExitOK, "new", "-client", "sarama", "-kind", kind, "-name", kind)
		text, err := os.ReadFile(kind + "_test.go")
		require.NoError(t, err)
		red := regexp.QuoteMeta("faultgate run -own -case '^orders/"+kind+"$' "+want.subject+"=BAD,FIXED") + `\n$`
		assert.Contains(t, string(text), want.wait)
		assert.Regexp(t, red, string(text))
		assert.Regexp(t, red, out)
		assert.Equal(t, kind != "broker", strings.Contains(out, "controls -own"), "a case without a client has no control")
	}

	_, words := says(t, exitUsage, "new", "-client", "sarama", "-kind", "admin", "-name", "admin")
	assert.Contains(t, words, "the kinds are producer, consumer and broker")
	assert.NoFileExists(t, "admin_test.go")
}

func TestNewPinsTheClientOfTheService(t *testing.T) {
	module(t, "package main\n")
	t.Setenv("GOPROXY", "off")
	require.NoError(t,
		os.WriteFile("go.mod", []byte("module example.com/orders\ngo 1.27\nrequire github.com/Shopify/sarama v1.38.1\n"), 0o600))
	require.NoError(t, os.WriteFile("main.go", []byte("package main\n"), 0o600))
	require.NoError(t, os.Mkdir("tests", 0o755))
	require.NoError(t, os.WriteFile("tests/go.mod", []byte("module example.com/orders/tests\ngo 1.27\n"), 0o600))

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
