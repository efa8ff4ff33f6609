package main

import (
	"cmp"
	"errors"
	"fmt"
	"path"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// newTrialTest writes a standalone case for a trial: with the client of the package's sweep, or with the adapter of a
// library. The trial's whole case name, PKG/sweep/CLIENT/TRIAL, also names the client.
func newTrialTest(c *cobra.Command, t scaffold.ClientTest) error {
	subject := ""
	if sweepCase, trial, is := sweep.SplitCase(t.Trial); is {
		subject, t.Trial = path.Base(sweepCase), trial.String()
	}
	if _, err := sweep.Parse(t.Trial); err != nil {
		return fmt.Errorf("--trial: %w", err)
	}
	if t.Client != "" {
		return newClientTest(c, t)
	}
	w, err := scaffold.TrialTest{Dir: t.Dir, Trial: t.Trial, Name: cmp.Or(t.Name, subject)}.Write()
	if errors.Is(err, scaffold.ErrNoSweep) {
		t.Client = subject
		if _, unknown := t.Module(); unknown != nil {
			return fmt.Errorf("%w: name the sweep's directory with --package, or a library with --client", err)
		}
		return newClientTest(c, t)
	}
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "%[1]s is in %[2]s. Run it in that directory:\n\n  go test -count=1 -v -run '^%[1]s$'\n", w.Test, w.File)
	return err
}
