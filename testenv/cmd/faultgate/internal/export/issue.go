package export

import (
	"fmt"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
)

// containers start a broker at the addresses of variables. They take its version.
var containers = map[string]string{
	"Kafka":  "docker run --rm -p 127.0.0.1:9092:9092 apache/kafka:%s",
	"Pulsar": "docker run --rm -p 127.0.0.1:6650:6650 -p 127.0.0.1:8080:8080 apachepulsar/pulsar:%s bin/pulsar standalone",
}

// variables tell a test where its broker is.
var variables = []struct{ name, value string }{
	{"KAFKA_ADDRESS", "localhost:9092"},
	{"PULSAR_URL", "pulsar://localhost:6650"},
	{"PULSAR_ADMIN_URL", "http://localhost:8080"},
}

// command returns the shell command that runs the test.
func (t Test) command() string {
	var b strings.Builder
	for _, v := range variables {
		if strings.Contains(t.source, `"`+v.name+`"`) {
			b.WriteString(v.name + "=" + v.value + " ")
		}
	}
	return b.String() + "go test -mod=mod -count=1 -v"
}

// issue returns the text for an upstream issue.
func (t Test) issue(f *findings.Finding) string {
	var b strings.Builder
	p := f.Product()
	fmt.Fprintf(&b, "# %s\n\n%s\n\n", f.Title, f.Description)
	for _, item := range [][2]string{
		{"Versions", fmt.Sprintf("%s %s on %s %s", p.Module, f.LastTested(), p.Broker, t.Broker)},
		{"Affected", f.Range()},
		{"Expected", t.Expected},
		{"Observed", "`TestBug` fails with `" + t.Observed + "`."},
		{"Rate", t.Rate},
		{"Workaround", f.Workaround},
		{"Related", strings.Join(f.Reports, ", ")},
	} {
		if item[1] != "" {
			fmt.Fprintf(&b, "- **%s:** %s\n", item[0], item[1])
		}
	}
	fmt.Fprintf(&b, "\n## Reproduce\n\nThe test leaves its topics behind, so use a disposable broker, such as `%s`.\n",
		fmt.Sprintf(containers[p.Broker], t.Broker))
	fmt.Fprintf(&b, "Then, in this directory:\n\n```sh\n%s\n```\n\n", t.command())
	fmt.Fprintf(&b, "Found by brokerfault as `%s`. The description and the range are model-labelled.\n", f.ID())
	return b.String()
}
