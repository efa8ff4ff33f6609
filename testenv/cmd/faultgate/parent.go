package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v4/process"
)

// goCall is a process of the go command.
type goCall struct {
	process *process.Process
	// before are the arguments before the subcommand, which can only be -C and its directory.
	before     []string
	subcommand string
}

// goCallOf parses the command line of a process. The subcommand is empty if the process is unknown, or is not the go
// command.
func goCallOf(p *process.Process) goCall {
	args, _ := p.CmdlineSlice()
	before, subcommand := splitGoCall(args)
	return goCall{p, before, subcommand}
}

func splitGoCall(args []string) (before []string, subcommand string) {
	if len(args) < 2 || filepath.Base(args[0]) != "go" {
		return nil, ""
	}
	at := 1
	if strings.Contains(args[1], "=") {
		at = 2
	} else if strings.HasPrefix(args[1], "-") {
		at = 3
	}
	if at >= len(args) {
		return nil, ""
	}
	return args[1:at], args[at]
}

func parent() *process.Process { return &process.Process{Pid: int32(os.Getppid())} }

// isChildOfGoTool reports whether go tool has started this process without the launcher, as it does in a checkout and
// in a tests module with a vendor directory.
func isChildOfGoTool() bool { return goCallOf(parent()).subcommand == "tool" }

// starter returns the go command that has built and started this command, directly or through package child.
func starter() goCall {
	p := parent()
	if args, _ := p.CmdlineSlice(); len(args) > 0 && slices.Equal(args[1:], os.Args[1:]) { // child.Run passes on the same arguments.
		if above, err := p.Parent(); err == nil {
			p = above
		}
	}
	return goCallOf(p)
}

// ownCommand returns the words with which the user has started faultgate, such as "go tool faultgate".
func ownCommand() []string {
	call := starter()
	if call.subcommand != "tool" {
		return []string{"faultgate"}
	}
	words := slices.Concat([]string{"go"}, call.before, []string{"tool", "faultgate"})
	if os.Getenv("GOWORK") == "off" {
		words = slices.Insert(words, 0, "GOWORK=off")
	}
	return words
}

// ownBuildTime returns how long ago go tool or go run began to build this command. It is zero with any other parent.
func ownBuildTime() time.Duration {
	call := starter()
	if call.subcommand != "tool" && call.subcommand != "run" {
		return 0
	}
	began, err := call.process.CreateTime()
	if err != nil {
		return 0
	}
	return max(0, time.Since(time.UnixMilli(began)))
}
