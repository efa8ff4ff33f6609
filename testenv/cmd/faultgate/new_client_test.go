package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// enterService changes to a new service with these further lines in its go.mod, and these files.
func enterService(t *testing.T, gomod string, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	t.Setenv("GOFLAGS", "")
	t.Setenv("GOWORK", "off")
	t.Setenv("GOPROXY", "off")
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/orders\ngo 1.27\n"+gomod), 0o600))
	require.NoError(t, os.WriteFile("main.go", []byte("package main\n"), 0o600))
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
}

const (
	requirePulsar  = "require github.com/apache/pulsar-client-go v0.12.0"
	requireSarama  = "require github.com/Shopify/sarama v1.38.1"
	requireKafkaGo = "require github.com/segmentio/kafka-go v0.4.47"
	testsGoMod     = "module example.com/orders/tests\ngo 1.27\n"
)

func TestNewServiceFileHasTheBrokerOfTheModulesClient(t *testing.T) {
	for gomod, broker := range map[string]string{
		"":                                   "kafka",
		requirePulsar:                        "pulsar",
		requirePulsar + " // indirect":       "pulsar",
		requirePulsar + "\n" + requireSarama: "kafka",
		requirePulsar + "\n" + requireSarama + " // indirect":    "pulsar",
		"require github.com/apache/rocketmq-client-go/v2 v2.1.2": "rocketmq",
	} {
		enterService(t, gomod, nil)
		says(t, results.ExitOK, "new")
		text, err := os.ReadFile("faultgate.yaml")
		require.NoError(t, err)
		assert.Contains(t, string(text), "\nbroker: "+broker+"\n", gomod)
	}
}

// newCase writes a case into the module tests, and returns its text.
func newCase(t *testing.T, name string, flags ...string) string {
	t.Helper()
	says(t, results.ExitOK, append([]string{"new", "-package", "tests", "-name", name}, flags...)...)
	text, err := os.ReadFile("tests/" + name + "_test.go")
	require.NoError(t, err)
	return string(text)
}

func TestNewTakesTheClientOfTheService(t *testing.T) {
	tier.Harness(t)
	enterService(t, requirePulsar, map[string]string{"tests/go.mod": testsGoMod})
	assert.Contains(t, newCase(t, "one", "-kind", "broker"), "env.StartPulsar(")
	assert.Contains(t, newCase(t, "two", "-kind", "consumer"), "-client github.com/apache/pulsar-client-go=BAD,FIXED")

	enterService(t, requireSarama+"\n"+requireKafkaGo, map[string]string{"tests/go.mod": testsGoMod})
	assert.Contains(t, newCase(t, "one", "-kind", "broker"), "env.StartKafka(")
	_, words := says(t, exitUsage, "new", "-kind", "consumer", "-name", "two")
	assert.Contains(t, words, "uses github.com/Shopify/sarama and github.com/segmentio/kafka-go: name one with --client")
	assert.NoDirExists(t, "brokertests")
}

func TestNewWritesACaseOfAWrapper(t *testing.T) {
	tier.Harness(t)
	const importsPulsar = "package bus\nimport _ \"github.com/apache/pulsar-client-go/pulsar\"\n"
	enterService(t, requirePulsar+`
		require example.com/mill v1.0.0
		replace example.com/mill => ./mill
		replace github.com/apache/pulsar-client-go => ./client`, map[string]string{
		"tests/go.mod":            testsGoMod,
		"client/go.mod":           "module github.com/apache/pulsar-client-go\n",
		"client/pulsar/a.go":      "package pulsar\n",
		"mill/go.mod":             "module example.com/mill\n",
		"mill/internal/a.go":      importsPulsar,
		"mill/pkg/pulsarbus/a.go": importsPulsar,
		"internal/bus/a.go":       importsPulsar,
		"internal/log/a.go":       "package log\n",
	})
	text := newCase(t, "one", "-client", "example.com/mill", "-kind", "consumer")
	assert.Contains(t, text, `_ "example.com/mill/pkg/pulsarbus"`)
	assert.Contains(t, text, `testenv.Client{Module: "example.com/mill"}`)
	assert.Contains(t, text, "env.StartPulsar(")
	assert.Contains(t, text, "-client example.com/mill=BAD,FIXED")

	for name, client := range map[string]string{"two": "example.com/orders/internal/bus", "three": "./internal/bus"} {
		text = newCase(t, name, "-client", client, "-claim", "it sends")
		assert.Contains(t, text, `testenv.Client{Module: "example.com/orders/internal/bus"}`)
		assert.Contains(t, text, "-client github.com/apache/pulsar-client-go=BAD,FIXED")
	}
	for _, client := range []string{"./internal/log", "example.com/absent", "sarma"} {
		_, words := says(t, exitUsage, "new", "-client", client, "-claim", "it sends")
		assert.Contains(t, words, "is neither a client library nor a package", client)
		assert.NoDirExists(t, "brokertests")
	}
}

func TestNewWritesACaseOfAProgramInAnyLanguage(t *testing.T) {
	for name, tt := range map[string]struct {
		files hermetic.Files
		in    string
		flags []string
		want  []string
	}{
		"one script":      {files: hermetic.Files{"consumer.js": ""}, want: []string{`{"node", "../consumer.js"}`, "env.StartKafka("}},
		"several scripts": {files: hermetic.Files{"a.py": "", "b.py": ""}, want: []string{`{"../YOUR-PROGRAM"}`}},
		"in the tests":    {files: hermetic.Files{"a.py": ""}, in: "brokertests", want: []string{`{"python3", "-u", "../a.py"}`}},
		"another broker":  {flags: []string{"-broker", "Pulsar"}, want: []string{"env.StartPulsar(", "broker.ServiceURL()"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(hermetic.RealTempDir(t), "billing")
			hermetic.Files{"brokertests/go.mod": testsGoMod}.Write(t, dir) // A test binary cannot complete a new module.
			tt.files.Write(t, dir)
			t.Chdir(filepath.Join(dir, tt.in))
			t.Setenv("GOPROXY", "off")
			out, _ := says(t, results.ExitOK, append([]string{"new", "-kind", "consumer", "-name", "no-loss"}, tt.flags...)...)
			text, err := os.ReadFile(filepath.Join(dir, "brokertests", "noloss_test.go"))
			require.NoError(t, err)
			for _, want := range append(tt.want, "testenv.Begin(t, ", "env.RunProgram(") {
				assert.Contains(t, string(text), want)
			}
			assert.NotContains(t, out+string(text), "BAD,FIXED")
		})
	}
	t.Chdir(t.TempDir())
	_, words := says(t, exitUsage, "new", "-kind", "consumer", "-broker", "nats")
	assert.Contains(t, words, `unknown broker "nats"`)
	_, words = says(t, exitUsage, "new", "-broker", "kafka")
	assert.Contains(t, words, "add --kind consumer")
	assert.NoDirExists(t, "brokertests")
}
