package docgen

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/adapters"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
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
	consumer, errConsumer := lastFunction(root + "docs/kafkaorders/rebalance_test.go")
	starter, errStarter := adapters.Standalone{
		Module: "github.com/IBM/sarama", Package: "brokertests", Test: "TestOrdersBus", Name: "orders-bus", Prefix: "ordersBus",
	}.Starter()
	return []Section{
		Marked("docs/writing-cases.md", "case", "```go\n"+scenario+"```\n"),
		Marked("docs/writing-cases.md", "consumer", "```go\n"+consumer+"```\n"),
		Marked("README.md", "case", "```go\n"+scenario+"```\n"),
		Marked("docs/reference/wrappers.md", "starter", "```go\n"+string(starter)+"```\n"),
	}, errors.Join(errScenario, errConsumer, errStarter)
}

func lastFunction(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	at := bytes.LastIndex(text, []byte("\nfunc "))
	if at < 0 {
		return "", fmt.Errorf("%s has no function", file)
	}
	return string(text[at+1:]), nil
}
