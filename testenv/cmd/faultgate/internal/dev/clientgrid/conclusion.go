package clientgrid

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/dev/docgen"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// advice is the change of settings that a client's users should make. best names the column with that change, and usual
// the column without it, if any.
type advice struct{ client, usual, best, change string }

var advices = []advice{
	{"franz-go", "franz-go default", "franz-go recommended",
		"`RequestTimeoutOverhead` 5 s and `SessionTimeout` 10 s. After `UNKNOWN_TOPIC_ID`, purge the topic and add it again."},
	{"sarama", "sarama default", "sarama recommended",
		"`RequiredAcks = WaitForAll`, `Idempotent`, `Retry.Max` 50. `Net.ReadTimeout` 12 s, above a `Rebalance.Timeout` of 10 s; other network timeouts 7 s."},
	{"kafka-go", "kafka-go default", "kafka-go recommended",
		"`RequiredAcks: RequireAll`. `FetchMessage` and `CommitMessages` in place of `ReadMessage`, in a loop that survives errors."},
	{"confluent-kafka-go", "confluent-kafka-go default", "confluent-kafka-go recommended",
		"`socket.timeout.ms` and `session.timeout.ms` 6 s. Both columns also set `enable.idempotence`, and store offsets after handling."},
	{"pulsar-client-go", "pulsar-client-go default", "pulsar-client-go recommended",
		"`KeepAliveInterval` 5 s, which finds a silent connection sooner."},
	{"rocketmq-clients", "", "rocketmq-clients push", "Keep one producer for the life of the process."},
	{"rocketmq-client-go", "", "rocketmq-client-go", "Count only `SendOK` as acknowledged. Keep one producer for the life of the process."},
}

// conclusion returns a row for each client: what to change, what that gains, and what still fails.
func (r *Record) conclusion(cases results.Catalogue) string {
	rows := [][]string{{"client", "change", "claims failed", "still fails"}}
	for _, a := range advices {
		remaining, run, version := r.failures(a.best, cases)
		count := fmt.Sprintf("%d of %d", len(remaining), run)
		if a.usual != "" {
			failed, run, _ := r.failures(a.usual, cases)
			count = fmt.Sprintf("%d of %d before, %s after", len(failed), run, count)
		}
		client := fmt.Sprintf("[%s](%s) %s", a.client, path.Join("findings", a.client+".md"), version)
		rows = append(rows, []string{client, a.change, count, strings.Join(remaining, "<br>")})
	}
	return docgen.Table(rows)
}

// failures returns the claims that a column fails, each with its symptoms, how many it ran, and the client's version.
func (r *Record) failures(column string, cases results.Catalogue) (failed []string, run int, version string) {
	col := Columns[slices.IndexFunc(Columns, func(c Column) bool { return c.Name == column })]
	versions := map[string]bool{}
	for _, claim := range Claims(cases, col.Broker) {
		result := r.current(col, claim)
		symptoms, fails := strings.CutPrefix(result.Outcome, "✗ ")
		if fails {
			failed = append(failed, "`"+claim.ClaimID+"`: "+symptoms)
		}
		if fails || strings.HasPrefix(result.Outcome, "✓") {
			run++
			versions[result.Client] = true
		}
	}
	return failed, run, joined(versions)
}
