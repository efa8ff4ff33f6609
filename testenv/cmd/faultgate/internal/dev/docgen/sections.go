// Package docgen renders the generated parts of the documentation.
package docgen

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/adapters"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/up"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Section is the generated text between two markers in a file of the repository.
type Section struct{ File, Begin, End, Content string }

// Marked returns the section between the comments NAME:begin and NAME:end.
func Marked(file, name, content string) Section {
	return Section{file, "<!-- " + name + ":begin -->\n", "<!-- " + name + ":end -->", content}
}

// Write replaces the section in the repository at root, which ends with a slash.
func (s Section) Write(root string) error {
	old, err := os.ReadFile(root + s.File)
	if err != nil {
		return err
	}
	text, err := Splice(string(old), s.Begin, s.End, s.Content)
	if err != nil {
		return fmt.Errorf("%s: %w", s.File, err)
	}
	return os.WriteFile(root+s.File, []byte(text), 0o644)
}

// SettingsSections returns the table of settings in the docs.
func SettingsSections() []Section {
	rows := [][]string{{"setting", "default", "takes", "does"}}
	for _, s := range settings.Table {
		rows = append(rows, []string{"`" + s.Name + "`", s.Default, s.Takes, s.Does})
	}
	return []Section{Marked("docs/reference/settings.md", "settings", Table(rows))}
}

// ExampleSections returns the Go code of the manual, which is copied from code that is compiled.
func ExampleSections(root string) ([]Section, error) {
	scenario, errScenario := lastFunction(root + "docs/kafkaorders/killed_test.go")
	delivery, errDelivery := lastFunction(root + "docs/kafkaorders/delivery_test.go")
	kafka, errKafka := lastFunction(root + "docs/kafkaorders/noloss_test.go")
	pulsar, errPulsar := lastFunction(root + "docs/pulsarorders/noloss_test.go")
	rocketmq, errRocketMQ := lastFunction(root + "docs/rocketmqorders/noloss_test.go")
	ordinary, errOrdinary := lastFunction(root + "docs/kafkaorders/ordinary_test.go")
	takeover, errTakeover := lastFunction(root + "docs/kafkaorders/takeover_test.go")
	starter, errStarter := adapters.Standalone{
		Module: "github.com/IBM/sarama", Package: "brokertests", Test: "TestOrdersBus", Name: "orders-bus", Prefix: "ordersBus",
	}.Starter()
	return []Section{
		Marked("docs/writing-cases.md", "case", "```go\n"+scenario+"```\n"),
		Marked("docs/writing-cases.md", "delivery", "```go\n"+delivery+"```\n"),
		Marked("docs/writing-cases.md", "pulsar", "```go\n"+pulsar+"```\n"),
		Marked("docs/writing-cases.md", "rocketmq", "```go\n"+rocketmq+"```\n"),
		Marked("docs/writing-cases.md", "takeover", "```go\n"+takeover+"```\n"),
		Marked("docs/existing-tests.md", "ordinary", "```go\n"+ordinary+"```\n"),
		Marked("README.md", "case", "```go\n"+kafka+"```\n"),
		Marked("docs/reference/suites.md", "starter", "```go\n"+string(starter)+"```\n"),
	}, errors.Join(errScenario, errDelivery, errKafka, errPulsar, errRocketMQ, errOrdinary, errTakeover, errStarter)
}

func lastFunction(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	_, function, found := strings.CutLast(string(text), "\nfunc ")
	if !found {
		return "", fmt.Errorf("%s has no function", file)
	}
	return "func " + function, nil
}

// BrokerTitles has the brokers' names as prose spells them, in the order of the pages.
var BrokerTitles = []string{"Kafka", "Pulsar", "RocketMQ"}

// ClaimsSection returns the table of docs/reference/claims.md. A claim has one row, however many clients and
// brokers it runs with, unless its text differs between the brokers.
func ClaimsSection(cases results.Catalogue) Section {
	type claim struct{ id, text string }
	brokers := map[claim][]string{}
	for _, title := range BrokerTitles {
		for _, e := range cases {
			c := claim{e.ClaimID, e.Claim}
			if e.Broker == strings.ToLower(title) && c.id != "" && !sweep.IsKey(c.id) && !slices.Contains(brokers[c], title) {
				brokers[c] = append(brokers[c], title)
			}
		}
	}
	rows := [][]string{{"claim", "brokers", "what must hold"}}
	for _, c := range slices.SortedFunc(maps.Keys(brokers), func(a, b claim) int {
		return cmp.Or(cmp.Compare(a.id, b.id), slices.Compare(brokers[a], brokers[b]), cmp.Compare(a.text, b.text))
	}) {
		rows = append(rows, []string{"`" + c.id + "`", strings.Join(brokers[c], ", "), c.text})
	}
	return Marked("docs/reference/claims.md", "claims", Table(rows))
}

// CommandsSection returns the help of every command, for docs/reference/commands.md.
func CommandsSection(root *cobra.Command) Section {
	index := [][]string{{"command", "does"}}
	var b strings.Builder
	for _, c := range root.Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		index = append(index, []string{fmt.Sprintf("[%s](#%[1]s)", c.Name()), c.Short})
		fmt.Fprintf(&b, "\n## %s\n\n```text\n%s\n", c.Name(), c.UseLine())
		for _, part := range []string{c.Long, c.Example, c.LocalFlags().FlagUsagesWrapped(130)} {
			if part != "" {
				fmt.Fprintf(&b, "\n%s\n", strings.TrimRight(part, "\n"))
			}
		}
		b.WriteString("```\n")
	}
	return Marked("docs/reference/commands.md", "commands", Table(index)+b.String())
}

// UpFaultsSection returns the table of the faults that faultgate inject takes.
func UpFaultsSection() Section {
	rows := [][]string{{"fault", "does", "needs", "`-node`", "needs healing"}}
	yes := map[bool]string{true: "yes"}
	for _, d := range up.Describe("") {
		needs := seq.Join(", ", strings.Join(d.Brokers, " or "), d.Needs)
		rows = append(rows, []string{"`" + d.Usage + "`", d.Does, needs, yes[d.TakesNode], yes[!d.OneShot]})
	}
	return Marked("docs/reference/up.md", "faults", Table(rows))
}

// UpSettingsSection returns the table of broker settings that faultgate up changes from the distributions' defaults.
func UpSettingsSection() Section {
	rows := [][]string{{"broker", "setting", "stock", "one node", "three nodes", "can fail a test because"}}
	for _, broker := range evidence.Brokers {
		byName := map[string][]string{}
		for column, nodes := range map[int]int{3: 1, 4: 3} {
			for _, d := range (up.Spec{Broker: broker, Nodes: nodes}).Differences() {
				if byName[d.Name] == nil {
					byName[d.Name] = []string{broker, "`" + d.Name + "`", d.Stock, "", "", d.Risk}
				}
				byName[d.Name][column] = d.Value
			}
		}
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			rows = append(rows, byName[name])
		}
	}
	return Marked("docs/reference/up.md", "settings", Table(rows))
}

// Table returns a Markdown table. The first row is the header.
func Table(rows [][]string) string { return render.MarkdownTable(rows[0], rows[1:]) }

// Splice replaces the text between two markers.
func Splice(text, begin, end, content string) (string, error) {
	before, rest, _ := strings.Cut(text, begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		return "", fmt.Errorf("no %q followed by %q", begin, end)
	}
	return before + begin + content + end + after, nil
}

var githubIssue = regexp.MustCompile(`^https://github.com/([^/]+/[^/]+)/(?:issues|pull)/(\d+)$`)

// reportLinks returns links with names such as "apache/rocketmq#10827", "KAFKA-1884" or "KIP-890".
func reportLinks(addresses ...string) string {
	var links []string
	for _, address := range addresses {
		name, _, _ := strings.Cut(path.Base(address), url.QueryEscape(":"))
		if m := githubIssue.FindStringSubmatch(address); m != nil {
			name = m[1] + "#" + m[2]
		}
		if address != "" {
			links = append(links, fmt.Sprintf("[%s](%s)", name, address))
		}
	}
	return strings.Join(links, ", ")
}
