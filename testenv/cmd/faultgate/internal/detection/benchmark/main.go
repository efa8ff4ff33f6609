// Benchmark runs the time-limited gate for real upgrades of clients, in a checkout. See docs/reference/benchmark.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

var (
	only   = flag.String("only", "", "run only the pairs whose module and versions match this regular expression")
	pairs  = flag.String("pairs", "", "run the gate for the unseen, tuned, seen or clean upgrades; flags of compare follow after --")
	clones = flag.String("clones", "", "a directory with clones of the clients, such as sarama, for the pairs of commits")
	within = flag.Duration("within", 5*time.Minute, "the time limit for each of the pairs")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "benchmark:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	root, errRoot := new(suite.Suite).Checkout(ctx)
	pattern, errPattern := regexp.Compile(*only)
	if err := errors.Join(errRoot, errPattern); err != nil {
		return err
	}
	return runPairs(ctx, root, pattern)
}
