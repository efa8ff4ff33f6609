package main

import (
	"fmt"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/servicetest"
)

// printReading prints the parsed configuration of a valid service, for --check. It omits the values of environment
// variables.
func (s *serviceCommand) printReading(c *cobra.Command, v servicetest.Service) error {
	claims, fixed, _ := hooks.OfService(v).Plan() // newRun has checked it
	var variables []string
	for _, variable := range v.Env {
		name, _, _ := strings.Cut(variable, "=")
		variables = append(variables, name)
	}
	accepted := seq.Map(v.Accepted, func(a servicetest.Accepted) string { return strings.TrimSpace(a.Claim + " " + a.Check) })
	// One call hides the values in all words, none of which can have a NUL.
	hide := func(words ...string) []string {
		if hidden := hooks.OfService(v).Redact(strings.Join(words, "\x00")); hidden != "" {
			return strings.Split(hidden, "\x00")
		}
		return nil
	}
	text := "the service is valid; nothing was started\n"
	fields := map[string][]string{}
	for _, field := range []struct {
		name  string
		words []string
	}{
		{"broker", []string{s.broker}},
		{"image", hide(v.Image)},
		{"command", hide(v.Command...)},
		{"env", variables},
		{"in", hide(s.in...)},
		{"out", hide(s.out...)},
		{"database", hide(v.Database)},
		{"dead-letter", hide(v.DeadLetter)},
		{"group", hide(v.Group)},
		{"message", hide(v.Message)},
		{"header", hide(v.Headers...)},
		{"verify", hide(v.Verify)},
		{"promises", promisesOf(v)},
		{"accept", accepted},
		{"claims", claims},
	} {
		if len(field.words) > 0 {
			fields[field.name] = field.words
			text += fmt.Sprintf("%-12s %s\n", field.name, escape.Terminal(shellescape.QuoteCommand(field.words)))
		}
	}
	if fixed != "" {
		text += "the claims run one at a time, because " + fixed + " is fixed\n"
	}
	if s.json {
		return printJSONLine(c.OutOrStdout(), fields)
	}
	_, err := fmt.Fprint(c.OutOrStdout(), text)
	return err
}

func promisesOf(v servicetest.Service) (promises []string) {
	if v.ExactlyOnce {
		promises = append(promises, "exactly-once")
	}
	if v.Ordered {
		promises = append(promises, "ordered")
	}
	return promises
}
