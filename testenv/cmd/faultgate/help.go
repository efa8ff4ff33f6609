package main

import (
	"fmt"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

const rootHelp = `faultgate tests clients of Kafka, Pulsar and RocketMQ against real brokers that fail.

First steps, in your service's directory:
  faultgate audit                                  list the known bugs of your client versions, in seconds
  faultgate compare -within 5m -base origin/main   decide whether an upgrade of a client may be merged
  faultgate new -client franz-go -issue URL        add a case for an incident, in a tests module with your versions
  faultgate new                                    write the configuration file of "faultgate service"

Flags take one dash or two.`

// setupTask is the title of the task that also has cobra's own commands.
const setupTask = "Prepare a machine or a CI job"

// task is a group of commands in the help.
type task struct {
	title    string
	commands []*cobra.Command
}

// tasks returns all commands, in the order of the help. Each needs an Example.
func tasks() []task {
	return []task{
		{"Choose and upgrade a client or a broker", []*cobra.Command{newAudit(), newCompare(), newBisect()}},
		{"Test your code", []*cobra.Command{
			newNew(), newRun(), newControls(), newList(), newService(), newUp(), newInject(), newHeal(), newSweep(), newExplore(),
		}},
		{"Share a result", []*cobra.Command{newReport(), newExport()}},
		{setupTask, []*cobra.Command{newDoctor(), newBase(), newPin(), newPrefetch(), newPlan(), newMerge(), newVersion()}},
		{"Maintain brokerfault", []*cobra.Command{newJudge()}},
	}
}

func init() { cobra.EnableCommandSorting = false }

// addCommands adds the commands of all tasks to the root.
func addCommands(root *cobra.Command) {
	for _, t := range tasks() {
		root.AddGroup(&cobra.Group{ID: t.title, Title: t.title + ":"})
		for _, c := range t.commands {
			c.GroupID = t.title
			root.AddCommand(c)
		}
	}
	root.SetHelpCommandGroupID(setupTask)
	root.SetCompletionCommandGroupID(setupTask)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", fmt.Sprintf(".FlagUsagesWrapped %d ", render.MaxWidth)))
}

// noArguments rejects arguments that are not flags. Those after -- belong to go test.
func noArguments(c *cobra.Command, args []string) error {
	if at := c.ArgsLenAtDash(); at == 0 || len(args) == 0 {
		return nil
	}
	flag := flagFor(c, args[0])
	if flag == "" {
		return fmt.Errorf("%s takes only flags, and %q is not one; flags of go test follow --", c.Name(), args[0])
	}
	return fmt.Errorf("%s takes only flags; did you mean -%s %s?", c.Name(), flag, shellescape.Quote(args[0]))
}

// flagFor returns the flag of a command whose value a stray argument probably is, or "".
func flagFor(c *cobra.Command, argument string) string {
	name, _, hasVersion := strings.Cut(argument, "=")
	candidates := []string{"base", "trial", "case"}
	switch {
	case argument == "." || strings.HasSuffix(argument, "/..."):
		candidates = []string{"packages"}
	case hasVersion && slices.Contains(suite.Brokers, name):
		candidates = []string{"broker"}
	case hasVersion && strings.Contains(name, "/"):
		candidates = []string{"client"}
	case strings.HasPrefix(argument, "./") && !strings.HasSuffix(argument, ".mod"):
		candidates = []string{"packages"}
	}
	for _, candidate := range candidates {
		if f := c.Flags().Lookup(candidate); f != nil && !f.Changed {
			return candidate
		}
	}
	return ""
}
