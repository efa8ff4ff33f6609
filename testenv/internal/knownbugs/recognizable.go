package knownbugs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// Recognizable is a finding of faultgate audit that the failure of a user's case can be matched with. Fixed is empty
// if the bug is open.
type Recognizable struct {
	Fix
	// Reports are the URLs of its public reports.
	Reports []string `json:"reports,omitempty"`
	// Signature is a regular expression for what the failure has observed, or empty.
	Signature string `json:"signature,omitempty"`
}

// Recognize returns the bug of a library version that a case names as its issue, or whose signature its failure has.
// A match suggests the cause, and does not excuse the failure.
func Recognize(module, version, issue, observed string) (Recognizable, bool) {
	issue, _, _ = strings.Cut(issue, "#")
	issue = strings.TrimSuffix(issue, "/")
	candidates := slices.DeleteFunc(slices.Clone(recognizable()), func(b Recognizable) bool {
		isFixed := b.Fixed != "" && semver.Compare(version, b.Fixed) >= 0
		return b.Module != library.Current(module) || !semver.IsValid(version) || semver.Compare(version, b.Oldest) < 0 || isFixed
	})
	for _, matches := range []func(Recognizable) bool{
		func(b Recognizable) bool { return b.isIdentifiedBy(issue) },
		func(b Recognizable) bool {
			return b.Signature != "" && regexp.MustCompile(b.Signature).MatchString(observed)
		},
	} {
		if i := slices.IndexFunc(candidates, matches); i >= 0 {
			return candidates[i], true
		}
	}
	return Recognizable{}, false
}

// isIdentifiedBy reports whether a URL is a report of this bug and of no other. A file, such as a changelog, has many.
func (b Recognizable) isIdentifiedBy(report string) bool {
	isShared := slices.ContainsFunc(recognizable(), func(other Recognizable) bool {
		return other.Finding != b.Finding && slices.Contains(other.Reports, report)
	})
	return slices.Contains(b.Reports, report) && !isShared && !strings.Contains(report, "/blob/")
}

// String returns the finding and what to do about it, as a sentence without a period.
func (b Recognizable) String() string {
	if b.Fixed != "" {
		return b.Fix.String()
	}
	return fmt.Sprintf("this matches a known behavior of %s that no release changes, %q (finding %s); faultgate audit has its workaround",
		evidence.LibraryName(b.Module), b.Title, b.Finding)
}
