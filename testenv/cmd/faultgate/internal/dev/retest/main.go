// Retest records the open findings against a new release of a client or a broker. Run it in the repository's directory.
//
//	retest                  retests the oldest release of each client that the data lacks
//	retest NAME=VERSION...  retests these releases, such as sarama=v1.63.0 or kafka=4.4.0
//
// It runs the controls of the open findings, edits the findings and their cases, and runs the generator. Without arguments,
// it exits with 1 if the data lacked a release. It exits with 3 if a control had no verdict; run it again for that finding.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/catalogue"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/controls"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

var (
	pattern  = flag.String("findings", "", "retest only the findings whose ID matches this regular expression")
	generate = flag.Bool("generate", true, "run go generate afterwards")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	code, err := run(ctx, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "retest:", err)
		code = results.ExitEnvironment
	}
	os.Exit(code)
}

func run(ctx context.Context, args []string) (code int, err error) {
	db, errLoad := findings.Load()
	ids, errPattern := regexp.Compile(*pattern)
	if err := errors.Join(errLoad, errPattern); err != nil {
		return 0, err
	}
	releases, err := parseReleases(db, args)
	if err != nil {
		return 0, err
	}
	if len(args) == 0 {
		releases, code = lacking(os.Stdout, db, published)
	}
	for _, r := range releases {
		err = errors.Join(err, retest(ctx, r, ids))
	}
	if *generate && len(releases) > 0 {
		_, errGenerate := gocmd.Runner{Stderr: os.Stderr}.Run(ctx, "generate", "./testenv/cmd/faultgate")
		err = errors.Join(err, errGenerate)
	}
	return code, err
}

// release is a version of a client or a broker.
type release struct {
	product *findings.Product
	version string
}

func (r release) String() string { return r.product.Name + " " + r.version }

// isNewest reports whether no later release was tested. A pass of an earlier one says nothing about the newest line.
func (r release) isNewest() bool {
	tested := r.product.Tested()
	return !findings.Before(r.version, tested[len(tested)-1])
}

func parseReleases(db findings.Database, args []string) (all []release, err error) {
	for _, arg := range args {
		name, version, _ := strings.Cut(arg, "=")
		r := release{seq.Find(db, func(p *findings.Product) bool { return strings.EqualFold(p.Name, name) }), version}
		if r.product == nil || !regexp.MustCompile(`^v?\d+(\.\d+)+$`).MatchString(version) {
			return nil, fmt.Errorf("%q is not the name and release of a client or broker, such as sarama=v1.63.0", arg)
		}
		if !r.isNewest() {
			return nil, fmt.Errorf("%s is older than the newest tested release", r)
		}
		all = append(all, r)
	}
	return all, nil
}

// retest runs and records the open findings that have not been seen with a release yet.
func retest(ctx context.Context, r release, ids *regexp.Regexp) error {
	dir, err := os.Getwd() // The module of the other clients is in another directory, so it needs an absolute path.
	if err != nil {
		return err
	}
	s := suite.Suite{Packages: []string{"./..."}, Stderr: os.Stderr}.WithLocation(repo.Location{Dir: dir})
	listing, err := s.List(ctx, suite.Search{Record: catalogue.Embedded()})
	if err != nil {
		return err
	}
	open := seq.Filter(r.product.Findings, func(f *findings.Finding) bool {
		return f.Reproduced() && f.Fixed == "" && f.LastTested() != r.version && ids.MatchString(f.ID())
	})
	runner := suite.Runner{Suite: s, Listing: listing}.WithFinished(func(p results.Progress) {
		if c := p.Cell; c != nil && c.Partial != results.Unfinished {
			fmt.Fprintf(os.Stderr, "%s with %s: %s\n", c.Case, c.With, evidence.Verdict(c.Outcome()))
		}
	})
	outcomes, err := r.examine(open, listing.Cases, func(probes []controls.Probe, count int) ([]controls.Tally, error) {
		fmt.Fprintf(os.Stderr, "%s: running %d controls with -count=%d\n", r, len(probes), count)
		return controls.RunProbes(ctx, runner.WithCount(count), probes)
	})
	if err != nil {
		return err
	}
	for _, o := range outcomes {
		fmt.Printf("%s: %s: %s\n", r, o.finding.ID(), seq.Join(": ", string(o.result), o.reason))
	}
	missing := seq.Count(outcomes, func(o outcome) bool { return o.result == noVerdict })
	if missing > 0 {
		err = fmt.Errorf("%s: %d of %d findings have no verdict", r, missing, len(outcomes))
	}
	// A release that has given no verdict at all, for example because the cases do not compile with it, is still untested.
	if missing > 0 && seq.All(outcomes, func(o outcome) bool { return o.result == noVerdict || len(o.probes) == 0 }) {
		return err
	}
	return errors.Join(err, r.record(".", outcomes))
}
