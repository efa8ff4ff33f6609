package installed_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// filledIn replaces the parts of the skeletons that a team writes.
var filledIn = strings.NewReplacer(
	`return testenv.ToDo("replace this line with the consumer of the incident")(ctx)`,
	`client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name))
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { orders.Handled(r.Value) })
	}
	return nil`,
	`return nil, nil, testenv.ToDo("return the send function of your producer")(env.Context())`,
	`client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.DefaultProduceTopic(orders.Name))
	send := func(ctx context.Context, value []byte) error { return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr() }
	return send, testenv.Closer(client.Close), err`,
	`"io"`, `"context"; "io"`,
	`"testing"`, `"testing"; "github.com/twmb/franz-go/pkg/kgo"`,
)

// team is the source of a consumer's case and of a producer's, by the kind of their skeletons.
type team map[string]string

// newTeam creates a service with a tests module, and enters that module, which then has only its TestMain.
func newTeam(t testing.TB) team {
	t.Helper()
	install(t)
	db, err := findings.Load()
	require.NoError(t, err)
	service{client: franz, version: db.Client(franz).Recommended}.create(t)
	sources := team{}
	for _, kind := range []string{"consumer", "producer"} {
		shell(t, 0, "faultgate new -client franz-go -name some-case -kind "+kind)
		skeleton, err := os.ReadFile("brokertests/somecase_test.go")
		require.NoError(t, err)
		require.NoError(t, os.Remove("brokertests/somecase_test.go"))
		sources[kind] = filledIn.Replace(string(skeleton))
	}
	t.Chdir("brokertests")
	return sources
}

// compile writes copies of a case into a new package, and returns the command that runs them.
func compile(t testing.TB, pkg, source string, copies int) string {
	t.Helper()
	require.NoError(t, os.Mkdir(pkg, 0o755))
	shell(t, 0, "cp main_test.go "+pkg)
	for i := range copies {
		renamed := strings.NewReplacer("SomeCase", fmt.Sprint("Case", i), "some-case", fmt.Sprint("case-", i)).Replace(source)
		require.NoError(t, os.WriteFile(filepath.Join(pkg, fmt.Sprintf("case%d_test.go", i)), []byte(renamed), 0o600))
	}
	shell(t, 0, fmt.Sprintf("go test -vet=off -c -o %s/cases.test ./%[1]s", pkg))
	return "cd " + pkg + "; GOMAXPROCS=2 ./cases.test -test.v"
}

func TestSkeletonsShareABrokerAndRunTogether(t *testing.T) {
	consumer := newTeam(t)["consumer"]
	command := compile(t, "together", consumer, 5)
	out := shell(t, 0, command)
	assert.Equal(t, 1, strings.Count(out, " is ready after "), out)
	assert.Less(t, strings.LastIndex(out, "s  case  "), strings.Index(out, "s  verdict  "), "a case has waited for another:\n%s", out)

	out = shell(t, 0, command+" -test.parallel 1 -test.run 'Case[01]'")
	assert.Greater(t, strings.LastIndex(out, "s  case  "), strings.Index(out, "s  verdict  "), "the flag is ignored:\n%s", out)

	kills := strings.Replace(consumer, "orders.RequireNoLoss(", "orders.Feed()\nenv.Inject(broker.Restart())\norders.RequireNoLoss(", 1)
	out = shell(t, 1, compile(t, "kills", kills, 1))
	advice := regexp.MustCompile("replace\\s+`([^`]+)`\\s+with\\s+`([^`]+)`").FindStringSubmatch(out)
	require.NotEmpty(t, advice)
	line := func(wrapped string) string { return strings.Join(strings.Fields(wrapped), " ") }
	command = compile(t, "advised", strings.Replace(kills, line(advice[1]), line(advice[2]), 1), 6)
	shell(t, 0, command+" -test.run Case0")

	out = shell(t, 1, command+" -test.timeout 3s")
	assert.Contains(t, out, "the time limit of go test")
	assert.NotContains(t, out, "the broker did not start")
}

const failingOrdinaryTest = `package ordinary

import (
	"testing"

	"github.com/brokerfault/brokerfault/testenv"
)

func TestOrdinary(t *testing.T) {
	t.Fatal("the assertion fails with", testenv.StartKafka(t, testenv.KafkaSpec{}).Addresses())
}
`

func TestStepOfCIRunsOrdinaryTestsBesideCases(t *testing.T) {
	consumer := newTeam(t)["consumer"]
	require.NoError(t, os.WriteFile("case_test.go", []byte(consumer), 0o600))
	require.NoError(t, os.Mkdir("ordinary", 0o755))
	require.NoError(t, os.WriteFile("ordinary/ordinary_test.go", []byte(failingOrdinaryTest), 0o600))
	assert.Contains(t, shell(t, results.ExitFailed, "faultgate run -own"), "the assertion fails with")
	shell(t, results.ExitOK, "faultgate run -own -case some-case")
}

// sharing matches the lines with which a case shares its broker.
var sharing = regexp.MustCompile(`t\.Parallel\(\)|(Shares|Concurrent): +true,`)

// BenchmarkTwentyCases compares twenty cases, as faultgate new writes them, with one, and with a baseline that starts a
// broker for each test. The baseline's cases run sequentially, so the time of twenty follows from that of four.
func BenchmarkTwentyCases(b *testing.B) {
	sources := newTeam(b)
	for _, kind := range []string{"consumer", "producer"} {
		twenty := compile(b, kind, sources[kind], 20)
		four := compile(b, kind+"baseline", sharing.ReplaceAllString(sources[kind], ""), 4)
		b.Run(kind, func(b *testing.B) {
			seconds := func(command string) float64 {
				began := time.Now()
				shell(b, 0, command)
				return time.Since(began).Seconds()
			}
			var one, together, apart float64
			for b.Loop() {
				one += seconds(twenty + " -test.run 'Case0$'")
				together += seconds(twenty)
				apart += 5 * seconds(four)
			}
			b.ReportMetric(one/float64(b.N), "s/one")
			b.ReportMetric(together/float64(b.N), "s/twenty")
			b.ReportMetric(together/one, "twenty/one")
			b.ReportMetric(together/apart, "twenty/baseline")
		})
	}
}
