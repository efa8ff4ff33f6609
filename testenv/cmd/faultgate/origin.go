package main

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"al.essio.dev/pkg/shellescape"
	"github.com/shirou/gopsutil/v4/process"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

// onlyOutput are flags that change nothing of what is run.
var onlyOutput = []string{"json", "markdown", "html", "junit", "artifacts", "parallel", "verbose"}

// decisive are the settings that change what is run, or on what.
var decisive = []string{"BACKEND", "PULSAR", "KAFKA", "ROCKETMQ", "PROFILE", "SCALE"}

// originOf returns how a report came about, with a command that runs the same once more.
func originOf(c *cobra.Command, goTestFlags []string, began time.Time, revision string) results.Origin {
	words := []string{"go"}
	if dir := suite.Below(); dir != "" {
		words = append(words, "-C", dir)
	}
	words = append(words, "tool", "faultgate", c.Name())
	c.Flags().Visit(func(f *pflag.Flag) {
		if slices.Contains(onlyOutput, f.Name) || f.Value.String() == "false" {
			return
		}
		values := []string{f.Value.String()}
		if several, is := f.Value.(pflag.SliceValue); is {
			values = several.GetSlice()
		}
		for _, v := range values {
			words = append(words, "-"+f.Name)
			if f.Value.Type() != "bool" {
				words = append(words, v)
			}
		}
	})
	if len(goTestFlags) > 0 {
		words = append(append(words, "--"), goTestFlags...)
	}
	command := shellescape.QuoteCommand(words)
	for _, name := range slices.Backward(decisive) {
		if value := os.Getenv("BROKERFAULT_" + name); value != "" {
			command = "BROKERFAULT_" + name + "=" + shellescape.Quote(value) + " " + command
		}
	}
	return results.Origin{
		Started: began.UTC().Truncate(time.Second), Command: command, Revision: revision,
		TookMS:  time.Since(began).Milliseconds(),
		Machine: fmt.Sprintf("%s/%s, %d CPUs", runtime.GOOS, runtime.GOARCH, runtime.NumCPU()),
	}
}

// ownBuildTime returns how long go tool or go run took to start this process. It is zero with any other parent.
func ownBuildTime() time.Duration {
	parent, own := process.Process{Pid: int32(os.Getppid())}, process.Process{Pid: int32(os.Getpid())}
	args, _ := parent.CmdlineSlice() // An unknown parent is not the go command.
	if len(args) < 2 || filepath.Base(args[0]) != "go" || !slices.Contains([]string{"tool", "run"}, args[1]) {
		return 0
	}
	from, errParent := parent.CreateTime()
	to, errOwn := own.CreateTime()
	if errParent != nil || errOwn != nil {
		return 0
	}
	return time.Duration(max(0, to-from)) * time.Millisecond
}
