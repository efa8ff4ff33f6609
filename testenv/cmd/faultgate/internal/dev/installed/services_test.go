package installed_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

const (
	franz    = "github.com/twmb/franz-go"
	pulsar   = "github.com/apache/pulsar-client-go"
	rocketmq = "github.com/apache/rocketmq-clients/golang/v5"
)

// service is a module whose code is in testdata/services, under the name of its client.
type service struct {
	name, client, version string
	// requires are further requirements. Without them, the service has the dependencies that its client asks for.
	requires []string
	// isQuick makes the service run without BROKERFAULT_PROFILE=full.
	isQuick bool
	// runsControl adds the control of the case, which takes over a minute.
	runsControl bool
	// bump is a version to which a bot then updates the client, or empty.
	bump string
}

// of2024 are versions that a service had in the middle of 2024.
var of2024 = []string{
	"google.golang.org/grpc v1.64.0", "github.com/golang/protobuf v1.5.4", "google.golang.org/protobuf v1.34.2",
	"golang.org/x/net v0.26.0", "golang.org/x/sys v0.21.0", "golang.org/x/mod v0.18.0", "github.com/klauspost/compress v1.17.9",
	"google.golang.org/genproto v0.0.0-20240123012728-ef4313101c80",
}

func services(t *testing.T) []service {
	t.Helper()
	all := []service{
		{name: "oldest", client: franz, version: library.Oldest[franz], runsControl: true},
		{name: "oldest", client: "github.com/Shopify/sarama", version: "v1.26.1"},
		{name: "bumped", client: "github.com/IBM/sarama", version: "v1.61.1", bump: "v1.62.0"},
		{name: "oldest", client: "github.com/segmentio/kafka-go", version: "v0.4.8"},
		{name: "oldest", client: "github.com/confluentinc/confluent-kafka-go", version: "v1.8.2"},
		{name: "oldest", client: pulsar, version: library.Oldest[pulsar]},
		{name: "2024", client: pulsar, version: "v0.12.1", requires: of2024, runsControl: true},
		{name: "oldest", client: rocketmq, version: "v5.1.1-rc1"},
		{name: "v5.1.2", client: rocketmq, version: "v5.1.2", isQuick: true},
		{name: "2024", client: rocketmq, version: "v5.1.1-rc1", runsControl: true, requires: []string{
			"google.golang.org/grpc v1.60.1", "google.golang.org/protobuf v1.32.0", "golang.org/x/net v0.24.0",
			"google.golang.org/genproto v0.0.0-20240123012728-ef4313101c80",
		}},
		// The release of json-iterator that this client asks for panics with a current Go, also without brokerfault.
		{name: "oldest", client: "github.com/apache/rocketmq-client-go/v2", version: "v2.1.0", requires: []string{
			"github.com/json-iterator/go v1.1.12",
		}},
	}
	db, err := findings.Load()
	require.NoError(t, err)
	for _, lib := range library.All {
		all = append(all, service{name: "newest", client: lib.Module, version: db.Client(lib.Module).Recommended})
	}
	return all
}

// create writes the service into a new directory, and enters it.
func (s service) create(t testing.TB) {
	t.Helper()
	code, err := os.ReadFile("testdata/services/" + evidence.LibraryName(s.client) + ".txt")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	requires := strings.Join(append([]string{s.client + " " + s.version}, s.requires...), "\n")
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/service\n\ngo 1.21\n\nrequire (\n"+requires+"\n)\n"), 0o600))
	require.NoError(t, os.WriteFile("service.go", []byte(strings.ReplaceAll(string(code), "MODULE", s.client)), 0o600))
	shell(t, 0, "go mod tidy")
}

// toDo matches the skeleton's call, and captures the method that returns the broker's address.
var toDo = regexp.MustCompile(`(?s)// Open your producer at (broker\.\w+\(\)).*\(env\.Context\(\)\)`)

// restartOnce takes the place of RequireDelivery for the older clients, whose known bugs its other faults would find.
const restartOnce = `
func restartOnce(env *testenv.Env, broker *testenv.Broker, orders *numbered.Topic, open func() (numbered.SendFunc, io.Closer, error)) {
	env.Busy(func() (testenv.Probe, io.Closer, error) {
		send, closer, err := open()
		return func(ctx context.Context) error { return send(ctx, []byte("order")) }, closer, err
	}).Survives(30*time.Second, broker.Restart())
}
`

// fillIn makes a skeleton call the service's code.
func (s service) fillIn(t *testing.T, file string) {
	t.Helper()
	skeleton, err := os.ReadFile(file)
	require.NoError(t, err)
	const call = "send, stop, err := service.Open($1, orders.Name)\nreturn send, testenv.Closer(stop), err"
	text := toDo.ReplaceAllString(string(skeleton), call)
	text = strings.Replace(text, `"io"`, `"io"; "example.com/service"`, 1)
	if s.name != "newest" {
		text = strings.Replace(text, `"io"`, `"context"; "io"; "time"`, 1)
		text = strings.Replace(text, "orders.RequireDelivery(", "restartOnce(env, broker.Broker, orders, ", 1) + restartOnce
	}
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}

// Each service compiles brokerfault with its own versions, and restarts a broker.
func TestManualWorksInEachService(t *testing.T) {
	install(t)
	page, err := os.ReadFile("../../../../../../docs/writing-cases.md")
	require.NoError(t, err)
	for _, s := range services(t) {
		t.Run(evidence.LibraryName(s.client)+"/"+s.name, func(t *testing.T) {
			if !s.isQuick && os.Getenv("BROKERFAULT_PROFILE") != "full" {
				t.Skip("the service runs nightly, with BROKERFAULT_PROFILE=full")
			}
			follow := func(command string) string {
				t.Helper()
				assert.Contains(t, string(page), "\n"+command+"\n")
				return shell(t, 0, command)
			}
			s.create(t)
			out := shell(t, 0, "faultgate new -client "+evidence.LibraryName(s.client)+" -name delivery -issue https://example.com/17")
			t.Log(out)
			assert.NotRegexp(t, `shipped: golang.org/x/mod|/testenv/internal/`, out)
			shell(t, 0, "faultgate new -client "+s.client+" -name bus") // The test of a wrapper has to compile too.
			t.Chdir("brokertests")
			s.fillIn(t, "delivery_test.go")
			follow("go tool faultgate pin")
			follow("go test -v -run TestDelivery")
			if s.runsControl {
				out := follow("go tool faultgate controls -own -case delivery")
				assert.Contains(t, out, results.DetectsStall)
				assert.NotRegexp(t, `(?m)^fail|\(unknown\)`, out)
			}
			assert.NotContains(t, shell(t, 0, "go mod tidy; go tool faultgate version; cat go.mod"), "protocompile")
			if s.bump != "" {
				shell(t, 0, "rm bus_test.go; cd ..; go get "+s.client+"@"+s.bump+"; go mod tidy")
				t.Chdir("..")
				shell(t, 1, "go -C brokertests test ./...")
				assert.Contains(t, follow("GOWORK=off go -C brokertests tool faultgate run -own"), s.bump)
			}
		})
	}
}

func TestClientThatIsTooOldGetsOneShortMessage(t *testing.T) {
	install(t)
	service{client: franz, version: "v1.2.0"}.create(t)
	_, message, _ := strings.Cut(shell(t, results.ExitEnvironment, "faultgate new -client franz-go -claim 'it sends'"), "faultgate: ")
	assert.Regexp(t, `^.*the service requires `+franz+`\S* v\S+, and brokerfault requires v.*\n.*: go get `+franz+`\S*@v\S+\n$`, message)
	assert.NoDirExists(t, "brokertests")
}
