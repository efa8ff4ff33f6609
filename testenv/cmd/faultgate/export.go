package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/export"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
)

const exportHelp = `Export writes a folder for an upstream issue: a small test that fails with the bug, its go.mod, and
the text of the issue. The test has only the client's own calls, and needs nothing but a broker.
Nothing is sent anywhere. DIR must not exist; by default it is named after the ID.

Only some findings have such a test. Without an ID, export lists them. For any other failure of an
episode or a sweep, faultgate new --trial writes a test that needs brokerfault.`

func newExport() *cobra.Command {
	return &cobra.Command{
		Use:   "export [ID [DIR]]",
		Short: "write a known bug as a standalone test and the text of an upstream issue",
		Long:  exportHelp,
		Args:  arguments(0, 2, "the ID of a finding, and at most one directory"),
		RunE:  runExport,
	}
}

func runExport(c *cobra.Command, args []string) error {
	db, err := findings.Load()
	if err != nil {
		return exitEnvironment(c, err)
	}
	tests, err := export.All()
	if err != nil {
		return exitEnvironment(c, err)
	}
	if len(args) == 0 {
		for _, t := range tests {
			f := db.Finding(t.Finding)
			_, err = fmt.Fprintf(c.OutOrStdout(), "%-42s %-6s %s\n", f.ID(), f.Impact, f.Title)
		}
		return err
	}
	f := db.Finding(args[0])
	if f == nil {
		return fmt.Errorf("%q is not the ID of a finding; faultgate export lists those that it can write", args[0])
	}
	i := slices.IndexFunc(tests, func(t export.Test) bool { return t.Finding == f.ID() })
	if i < 0 {
		return fmt.Errorf("%s has no standalone test; %s", f.ID(), insteadOfExport(f))
	}
	dir := strings.ReplaceAll(f.ID(), "/", "-")
	if len(args) > 1 {
		dir = args[1]
	}
	if err := tests[i].Write(dir, f); err != nil {
		return fmt.Errorf("write the folder: %w", err)
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "%s has the test. Its README.md has the command, and is the text of the issue.\n",
		escape.Terminal(dir))
	return err
}

func insteadOfExport(f *findings.Finding) string {
	switch {
	case f.Episode != nil && f.Episode.Schedule != "":
		return "this writes one that needs brokerfault: faultgate new -client " + f.Product().Name + " -trial " + f.Episode.Schedule
	case f.Reproduced():
		return "this reproduces it: " + f.Command()
	}
	return "it was not reproduced, and is reported at " + f.Reports[0]
}
