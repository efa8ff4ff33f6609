package findings

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
)

// maxCandidates is the most findings that an error names.
const maxCandidates = 10

// Matches reports whether a text is part of the finding's present or former IDs, its cases, title, impact or product.
// It ignores case.
func (f *Finding) Matches(text string) bool {
	names := slices.Concat([]string{f.ID(), f.Title, f.Impact, f.product.Name, f.product.Module}, f.Formerly, f.ShownBy())
	return strings.Contains(strings.ToLower(strings.Join(names, "\n")), strings.ToLower(text))
}

// Lookup returns the finding with an ID, or else the only one that [Finding.Matches] the text.
func (db Database) Lookup(text string) (*Finding, error) {
	if f := db.Finding(text); f != nil {
		return f, nil
	}
	ids := seq.Map(seq.Filter(db.Findings(), func(f *Finding) bool { return f.Matches(text) }), (*Finding).ID)
	switch len(ids) {
	case 0:
		return nil, fmt.Errorf("%q is not the ID of a finding, nor part of its name or title", text)
	case 1:
		return db.Finding(ids[0]), nil
	}
	return nil, &AmbiguousError{text, ids}
}

// AmbiguousError is the error for a text that matches several findings.
type AmbiguousError struct {
	Text string
	IDs  []string
}

func (e *AmbiguousError) Error() string {
	listed := strings.Join(e.IDs[:min(len(e.IDs), maxCandidates)], "\n  ")
	return fmt.Sprintf("%q matches %d findings; name one ID, such as:\n  %s", e.Text, len(e.IDs), listed)
}
