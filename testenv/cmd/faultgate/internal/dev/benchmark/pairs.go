package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/gitcmd"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const pairsFile = "testenv/testdata/regressions.tsv"

// pair is an upgrade of a client from one release or commit to another.
type pair struct {
	Module, Base, Head string
	// Broker is the value of compare's flag -broker, or empty.
	Broker string
	// Clones is a directory with clones of the clients' repositories, under their own names. If it is empty, they are
	// cloned.
	Clones string
}

func (p pair) String() string { return p.Module + " " + p.Base + " to " + p.Head }

// readPairs returns the pairs of one set: "unseen", "tuned", "seen" or "clean".
func readPairs(root, set string) (pairs []pair, err error) {
	text, err := os.ReadFile(filepath.Join(root, pairsFile))
	if err != nil {
		return nil, fmt.Errorf("read the pairs: %w", err)
	}
	for line := range strings.Lines(string(text)) {
		if row := strings.Split(line, "\t"); len(row) > 4 && row[0] == set && row[1] != "module" {
			pairs = append(pairs, pair{Module: row[1], Base: row[2], Head: row[3], Broker: strings.TrimPrefix(row[4], "-")})
		}
	}
	if len(pairs) == 0 {
		return nil, fmt.Errorf("%s has no set %q: the sets are unseen, tuned, seen and clean", pairsFile, set)
	}
	return pairs, nil
}

// Gated is the gate's result for a pair.
type Gated struct {
	Decision string
	gate.Comparison
	// Took is the time from the start of the time limit until faultgate exits. Idle is the share of Took that the CPUs
	// were idle.
	Took time.Duration `json:"-"`
	Idle float64       `json:"-"`
}

// String returns a line with the decision, and one for each result that may show the known regression.
func (g Gated) String() string {
	lines := []string{fmt.Sprintf("%s in %.0f s, CPUs %.0f %% idle, %d changes", g.Decision, g.Took.Seconds(), 100*g.Idle,
		len(g.Differences))}
	lines = append(lines, g.Remarks()...)
	for _, d := range g.Differences {
		lines = append(lines, "change: "+d.String())
	}
	for _, ch := range g.Changes {
		if ch.Urgent() && ch.Head != nil {
			reason := ch.Head.Reason
			if warnings := ch.Head.Checks(); reason == "" && len(warnings) > 0 {
				reason = warnings[0].Reason
			}
			lines = append(lines, fmt.Sprintf("%s: %s: %s", ch.Kind, ch.Case, evidence.OneLine(reason)))
		}
	}
	return strings.Join(lines, "\n  ")
}

// Gate runs the command faultgate for the pair, as a service would. It keeps the modules of both sides and the
// comparison, result.json, in dir.
func (p pair) Gate(ctx context.Context, faultgate, dir string, within time.Duration, flags []string) (Gated, error) {
	for side, version := range map[string]string{"base": p.Base, "head": p.Head} {
		if err := p.writeService(ctx, filepath.Join(dir, side), version); err != nil {
			return Gated{}, err
		}
	}
	if p.Broker != "" {
		flags = append([]string{"-broker", p.Broker}, flags...)
	}
	var stdout bytes.Buffer
	clock := new(limitClock)
	cmd := exec.CommandContext(ctx, faultgate,
		append([]string{"compare", "-json", "-within", within.String(), "-base", "../base/go.mod"}, flags...)...)
	cmd.Dir = filepath.Join(dir, "head")
	cmd.Stdout = &stdout
	cmd.Stderr = io.MultiWriter(os.Stderr, clock)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	errRun := cmd.Run() // Each decision but "allow" has an exit code.
	var g Gated
	g.Took, g.Idle = clock.read()
	if err := json.Unmarshal(stdout.Bytes(), &g); err != nil {
		return g, fmt.Errorf("read the comparison: %w", errors.Join(errRun, err))
	}
	return g, os.WriteFile(filepath.Join(dir, "result.json"), stdout.Bytes(), 0o600)
}

// writeService makes a module that requires a version of the client. For a commit, it replaces the preceding release
// with a directory, like a team's fork.
func (p pair) writeService(ctx context.Context, dir, version string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	runGo := func(args ...string) error {
		_, err := gocmd.Output(gocmd.Command(ctx, dir, nil, args...))
		return err
	}
	if err := runGo("mod", "init", "example.com/service"); err != nil {
		return err
	}
	if !semver.IsValid(version) {
		fork := dir + "-client"
		if _, err := gitcmd.Output(gitcmd.Command(ctx, dir, nil, "clone", "--no-checkout", p.repository(), fork)); err != nil {
			return err
		}
		if _, err := gitcmd.Output(gitcmd.Command(ctx, fork, nil, "checkout", "--detach", version)); err != nil {
			return err
		}
		if err := runGo("mod", "edit", "-replace", p.Module+"="+fork); err != nil {
			return err
		}
		version = built.ReplacedRelease("latest", fork)
	}
	return runGo("get", p.Module+"@"+version)
}

func (p pair) repository() string {
	name, _, _ := module.SplitPathVersion(p.Module)
	if p.Clones != "" {
		return filepath.Join(p.Clones, path.Base(name))
	}
	return "https://" + name
}

// limitClock reads the progress of a comparison, and notes the machine's CPU times when the time limit starts.
type limitClock struct {
	text  bytes.Buffer
	began time.Time
	idle  float64
}

func (c *limitClock) Write(p []byte) (int, error) {
	if c.began.IsZero() {
		c.text.Write(p)
		if strings.Contains(c.text.String(), comparison.LimitStarts) {
			c.began = time.Now()
			c.idle = idleSeconds()
		}
	}
	return len(p), nil
}

// read returns the time since the limit started, and the idle share of the CPUs. Both are zero if it never did.
func (c *limitClock) read() (took time.Duration, idle float64) {
	if c.began.IsZero() {
		return 0, 0
	}
	took = time.Since(c.began)
	return took, (idleSeconds() - c.idle) / took.Seconds()
}

// idleSeconds returns for how long the machine's CPUs have been idle on average, or NaN if that is unknown.
func idleSeconds() float64 {
	each, err := cpu.Times(true)
	if err != nil {
		return math.NaN()
	}
	sum := 0.0
	for _, t := range each {
		sum += t.Idle + t.Iowait
	}
	return sum / float64(len(each))
}
