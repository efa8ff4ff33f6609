package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
)

const rootHelp = `faultgate tests clients of Kafka, Pulsar and RocketMQ against real brokers that fail.

To test whether your consumer loses messages, run these in its directory (docs/tutorial.md):
  faultgate new -kind consumer -name no-loss   write the test, in the module brokertests; then fill it in
  cd brokertests
  faultgate pin                                update that module to the test's imports and your service's versions
  go test -v                                   run the test
  faultgate run -own                           run it in CI, with the versions that your service has then

Flags take one dash or two.`

// setupTask is the title of the help group that also lists cobra's help and completion commands.
const setupTask = "Prepare a machine or a CI job"

// task is a group of commands in the help.
type task struct {
	title    string
	commands []*cobra.Command
}

// tasks returns all commands, in the order of the help. Each needs an Example.
func tasks() []task {
	return []task{
		{"Test your service", []*cobra.Command{newNew(), newPin(), newRun()}},
		{"Choose and upgrade a client or a broker", []*cobra.Command{newAudit(), newCompare(), newBisect()}},
		{"Test in other ways", []*cobra.Command{
			newControls(), newList(), newService(), newUp(), newInject(), newHeal(), newSweep(), newExplore(),
		}},
		{"Share a result", []*cobra.Command{newReport(), newExport()}},
		{setupTask, []*cobra.Command{newDoctor(), newBase(), newPrefetch(), newPlan(), newMerge(), newVersion()}},
		{"Maintain brokerfault", []*cobra.Command{newJudge()}},
	}
}

func init() { cobra.EnableCommandSorting = false }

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
