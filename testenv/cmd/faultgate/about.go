package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

// compared is the JSON output of compare.
type compared struct {
	// Decision is "allow", "block" or "undecided".
	Decision string `json:"decision"`
	*gate.Comparison
	about
}

// about says what was compared.
type about struct {
	// BaseCommit and HeadCommit are the commits from which compare read the versions. A side that is a file has none.
	BaseCommit string `json:"base_commit,omitempty"`
	// BaseBranch is the branch that the change left at BaseCommit, if --base names a branch.
	BaseBranch string `json:"base_branch,omitempty"`
	// BaseDirectory is where BaseCommit has the module, if the change moved it.
	BaseDirectory string `json:"base_directory,omitempty"`
	HeadCommit    string `json:"head_commit,omitempty"`
	// Notes are what the decision does not say, as which clients nobody compared.
	Notes []string `json:"notes,omitempty"`
}

func aboutOf(base, head *buildlist.Module) about {
	return about{BaseCommit: base.Commit, BaseBranch: base.Branch, BaseDirectory: base.Moved, HeadCommit: head.Commit}
}

// note says something now, and in each form of the result.
func (a *about) note(c *cobra.Command, said ...string) {
	for _, one := range said {
		_, _ = fmt.Fprintln(c.ErrOrStderr(), escape.Terminal("faultgate: "+one))
	}
	a.Notes = append(a.Notes, said...)
}

// text returns one line for each commit.
func (a about) text() string {
	text := ""
	if a.BaseCommit != "" {
		text = "the base is commit " + a.BaseCommit
		if a.BaseBranch != "" {
			text += ", at which the change left " + a.BaseBranch
		}
		if a.BaseDirectory != "" {
			text += "; the module is in " + a.BaseDirectory + " there"
		}
		text += "\n"
	}
	if a.HeadCommit != "" {
		text += "the head is commit " + a.HeadCommit + "\n"
	}
	return text
}

// markdown returns one paragraph for each commit and each note.
func (a about) markdown() string {
	text := ""
	for line := range strings.Lines(a.text() + strings.Join(a.Notes, "\n")) {
		text += "\n" + escape.Markdown(strings.TrimSpace(line)) + "\n"
	}
	return text
}

// lead returns the opening of the HTML page: a summary and the notes.
func (a about) lead(summary string) string {
	return strings.Join(append([]string{summary}, a.Notes...), "; ")
}
