package detection

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
)

// resultsFile is below the root of the repository.
const resultsFile = "testenv/testdata/detection.json"

// Outcome is what the benchmark found for a bug.
type Outcome string

// The outcomes. Undecided is a miss in which some verdicts were lacking.
const (
	Detected  Outcome = "detected"
	Missed    Outcome = "missed"
	Undecided Outcome = "undecided"
	NotRun    Outcome = "not run"
)

// Result is the measurement of one bug.
type Result struct {
	Outcome Outcome `json:"outcome"`
	// Case is the claim or trial that detected the bug.
	Case    string `json:"case,omitempty"`
	Detail  string `json:"detail"`
	Seconds int    `json:"seconds"`
	Commit  string `json:"commit"`
	Machine string `json:"machine"`
}

// Results has the results by the bug's ID.
type Results map[string]Result

// Load reads the results that a checkout has recorded.
func Load(root string) (Results, error) {
	text, err := os.ReadFile(filepath.Join(root, resultsFile))
	results := Results{}
	if err == nil {
		err = json.Unmarshal(text, &results)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", resultsFile, err)
	}
	return results, nil
}

// Save records the results in a checkout.
func (r Results) Save(root string) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return outfile.Write(filepath.Join(root, resultsFile), append(text, '\n'))
}

// Score returns the totals as a sentence.
func (r Results) Score(bugs []Bug) string {
	n := map[Outcome]int{}
	for _, b := range bugs {
		n[cmp.Or(r[b.ID].Outcome, NotRun)]++
	}
	return fmt.Sprintf("Of %d bugs: %d detected, %d missed, %d undecided, %d not run.", len(bugs), n[Detected], n[Missed], n[Undecided], n[NotRun])
}

// Table returns the result of each bug in Markdown.
func (r Results) Table(bugs []Bug) string {
	var b strings.Builder
	fmt.Fprintf(&b, "**%s**\n\n| ID | bug | bad | fixed | outcome | evidence |\n| --- | --- | --- | --- | --- | --- |\n", r.Score(bugs))
	for _, bug := range bugs {
		result := r[bug.ID]
		summary, detail := fmt.Sprintf("%s (`%s`)", bug.Summary, bug.Source), escape.Markdown(result.Detail)
		if strings.HasPrefix(bug.Source, "https://") {
			summary = fmt.Sprintf("[%s](%s)", bug.Summary, bug.Source)
		}
		if result.Case != "" {
			detail = "`" + result.Case + "`: " + detail
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %s |\n", bug.ID, summary, bug.Bad, bug.Fixed, cmp.Or(result.Outcome, NotRun), detail)
	}
	return b.String()
}
