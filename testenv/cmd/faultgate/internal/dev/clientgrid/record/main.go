// Record runs the claims with the public clients and rewrites the grid of docs/reference/clients.md. Run it
// in the repository's root.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/dev/clientgrid"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const root = "./"

var (
	claimPattern  = flag.String("claims", "", "record only the claims that match this regular expression")
	columnPattern = flag.String("columns", "", "record only the columns that match this regular expression")
	overtime      = flag.Duration("overtime", 2*time.Minute, "how long a stalled client is watched after its time limit")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := record(ctx)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func record(ctx context.Context) error {
	claims, errClaims := regexp.Compile(*claimPattern)
	columns, errColumns := regexp.Compile(*columnPattern)
	if err := errors.Join(errClaims, errColumns); err != nil {
		return err
	}
	cases, err := list(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for _, col := range clientgrid.Columns {
		var ids []string
		for _, e := range clientgrid.Claims(cases, col.Broker) {
			if claims.MatchString(e.ClaimID) {
				ids = append(ids, e.ClaimID)
			}
		}
		if len(ids) > 0 && columns.MatchString(col.Name) && ctx.Err() == nil {
			errs = append(errs, run(ctx, cases, col, ids))
		}
	}
	if len(errs) == 0 {
		return errors.New("no claim of any column matches")
	}
	return errors.Join(errs...)
}

func list(ctx context.Context) (results.Catalogue, error) {
	tests := seq.Map(clientgrid.Columns, func(col clientgrid.Column) string { return col.Test })
	report, err := goTest(ctx, root, []string{"BROKERFAULT_LIST=1"}, "-run", oneOf(tests), "./testenv/kafkatest",
		"./testenv/pulsartest", "./testenv/rocketmqtest")
	if err != nil {
		return nil, err
	}
	return results.NewCatalogue(report)
}

// run records one column, in a separate process: some settings are variables of the test's package.
func run(ctx context.Context, cases results.Catalogue, col clientgrid.Column, claims []string) error {
	log.Printf("%s: %s", col.Name, strings.Join(claims, ", "))
	artifacts, err := os.MkdirTemp("", "brokerfault-grid-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(artifacts)
	// A case that this machine cannot run must not be recorded as a feature that the client lacks.
	env := []string{
		evidence.KeepGoing + "=1", evidence.Overtime + "=" + overtime.String(), "BROKERFAULT_REQUIRE=1", "BROKERFAULT_SCALE=1",
		"BROKERFAULT_PROFILE=full", // for the optional claims
	}
	report, err := goTest(ctx, root+col.Dir, env, "-tags=grid", "-artifacts", "-outputdir", artifacts, "-run",
		"^"+col.Test+"$/"+oneOf(claims), ".")
	if err != nil {
		return fmt.Errorf("%s: %w", col.Name, err)
	}
	r, err := clientgrid.Read(root) // only now, since another process may be recording other columns
	if err != nil {
		return err
	}
	var errs []error
	for _, c := range report.Cells {
		log.Print(render.ProgressLine(results.Progress{Result: c.Result, Elapsed: float64(c.ElapsedMS) / 1000, Cell: &c}))
		if c.Fails() {
			shown := c
			// The command lacks the build tag, and the directory is temporary.
			shown.Replay = ""
			shown.Artifacts = ""
			log.Print(render.Explain(shown))
		}
		errs = append(errs, r.Add(col, c, fmt.Sprintf("%s/%s, %d CPUs", runtime.GOOS, runtime.GOARCH, runtime.NumCPU())))
	}
	return errors.Join(append(errs, r.Write(root), r.Section(cases).Write(root))...)
}

func oneOf(names []string) string { return "^(" + strings.Join(names, "|") + ")$" }

// goTest returns an error only if there are no usable results: failed claims are expected.
func goTest(ctx context.Context, dir string, env []string, args ...string) (*results.Report, error) {
	var out results.Collector
	cmd := gocmd.Command(ctx, dir, env, append([]string{"test", "-json", "-vet=off", "-count=1", "-timeout=3h"}, args...)...)
	cmd.Stdout = &out
	cmd.Stderr = os.Stderr
	err := cmd.Run()
	report := out.Report(ctx.Err() != nil)
	if len(report.Cells) == 0 || len(report.Environment) > 0 || report.Interrupted {
		return nil, errors.Join(err, errors.New(render.ReportText(report)))
	}
	return report, nil
}
