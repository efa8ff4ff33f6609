package bugs

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

const maxCandidates = 10

// Matches reports whether a text names one of the finding's reports, or is part of its ID, its cases,
// title, impact, product or needs. It ignores case, and a number matches only a whole number.
func Matches(f *findings.Finding, text string) bool {
	return mentions(names(f), text) || f.HasNeed(text) || f.HasReport(text)
}

func names(f *findings.Finding) string {
	names := []string{f.ID(), f.Title, f.Impact, DescribeNeeds(f), f.Brokers.Other, f.Product().Name, f.Product().Module}
	return strings.Join(slices.Concat(names, f.ShownBy()), "\n")
}

// mentions reports whether text occurs in all. It ignores case, and does not match a part of a longer number.
func mentions(all, text string) bool {
	all = strings.ToLower(all)
	text = strings.ToLower(text)
	if !strings.Contains(all, text) {
		return false
	}
	splitsNumber := func(at int) bool { return at > 0 && at < len(all) && findings.IsNumber(all[at-1:at+1]) }
	for at := range len(all) - len(text) + 1 {
		if strings.HasPrefix(all[at:], text) && !splitsNumber(at) && !splitsNumber(at+len(text)) {
			return true
		}
	}
	return false
}

// Search returns the findings for which [Matches] is true. If there are none, it treats the text as a symptom,
// and returns the findings that contain each of its words, including in their description or cause. A text without
// letters is not treated as a symptom.
func Search(db findings.Database, text string) []*findings.Finding {
	found := seq.Filter(db.Findings(), func(f *findings.Finding) bool { return Matches(f, text) })
	if len(found) > 0 || !strings.ContainsFunc(text, unicode.IsLetter) {
		return found
	}
	return seq.Filter(db.Findings(), func(f *findings.Finding) bool {
		all := seq.Join("\n", names(f), f.Description, DescribeCause(f))
		return seq.All(strings.Fields(text), func(word string) bool { return mentions(all, word) })
	})
}

// Lookup returns the finding with an ID, or else the only one that [Matches] the text.
func Lookup(db findings.Database, text string) (*findings.Finding, error) {
	if f := db.Finding(text); f != nil {
		return f, nil
	}
	ids := seq.Map(seq.Filter(db.Findings(), func(f *findings.Finding) bool { return Matches(f, text) }), (*findings.Finding).ID)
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
