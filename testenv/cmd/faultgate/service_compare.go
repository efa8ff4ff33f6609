package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/service"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// compare runs both sides, and repeats the claims that differ until the gate can decide.
func (s *serviceCommand) compare(c *cobra.Command, head service.Run) error {
	after := deployment{head.Service.Image, head.Service.Command}
	before := s.baseOf(after)
	baseBroker := cmp.Or(s.baseBroker, s.broker)
	if name, _, _ := strings.Cut(baseBroker, "="); name != head.Service.Broker {
		return fmt.Errorf("--base-broker %q: it takes another version of %s", baseBroker, head.Service.Broker)
	}
	if baseBroker == s.broker && slices.Equal(before.words(), after.words()) {
		return errors.New("base and head have the same command and the same broker: nothing changes")
	}
	base, err := s.newRun(c, "--base-broker", baseBroker, before)
	if err != nil {
		return fmt.Errorf("the base: %w", err)
	}
	name := func(d deployment, broker string) string {
		words := d.words()
		if s.baseBroker == "" {
			return shellescape.QuoteCommand(words[:differsUpTo(before.words(), after.words(), len(words))])
		}
		return words[0] + " on " + broker
	}
	baseName := hooks.OfService(base.Service).Redact(name(before, baseBroker))
	headName := hooks.OfService(head.Service).Redact(name(after, s.broker))
	if baseName == headName { // They differ only in what is hidden.
		baseName += " (base)"
	}
	// The gate pairs the cases by name.
	head.Service.Name = hooks.OfService(head.Service).CaseName()
	base.Service.Name = head.Service.Name

	plan := &comparison.Plan{
		Stderr: s.display, Base: comparison.Side{Name: baseName}, Head: comparison.Side{Name: headName},
		Parallel: 1, Policy: gate.Policy{Strict: s.strict},
	}
	claims, _, _ := hooks.OfService(head.Service).Plan() // newRun has checked it
	for _, claim := range claims {
		plan.Cases = append(plan.Cases, results.Entry{Case: path.Join("service", claim, head.Service.Name), ClaimID: claim})
	}
	plan.Execute = func(ctx context.Context, side *comparison.Side, cases results.Catalogue) *results.Report {
		if side == &plan.Base {
			return s.runSide(ctx, base, baseName, cases)
		}
		return s.runSide(ctx, head, headName, cases)
	}
	result, both, err := plan.Run(c.Context())
	if err != nil {
		return err
	}
	return s.print(c, s.withNotes(ofComparison(result, both, about{})), result.ExitCode())
}

// baseOf derives the base's deployment from the head's and --base.
func (s *serviceCommand) baseOf(head deployment) deployment {
	_, err := os.Stat(s.base)
	switch {
	case s.base == "":
		return head
	case head.image != "":
		return deployment{s.base, head.command}
	case err == nil, len(strings.Fields(s.base)) == 1:
		return deployment{command: append([]string{s.base}, head.command[1:]...)}
	}
	return deployment{command: strings.Fields(s.base)}
}

func (d deployment) words() []string { return append(strings.Fields(d.image), d.command...) }

// runSide runs the claims in cases once on the base or the head, and labels the results with name.
func (s *serviceCommand) runSide(ctx context.Context, run service.Run, name string, cases results.Catalogue) *results.Report {
	run.Env = append(slices.Clone(run.Env), evidence.KeepGoing+"=1")
	if all, _, _ := hooks.OfService(run.Service).Plan(); len(cases) < len(all) {
		run.Service.Claims = seq.Map(cases, func(e results.Entry) string { return e.ClaimID })
	}
	report := s.report(ctx, run)
	for i := range report.Cells {
		report.Cells[i].With = name
	}
	return report
}

// differsUpTo returns the length of the shortest prefix that distinguishes two commands, at most limit.
func differsUpTo(a, b []string, limit int) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return min(n+1, limit)
}
