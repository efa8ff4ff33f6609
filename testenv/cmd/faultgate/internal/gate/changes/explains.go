package changes

import (
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// explains reports whether the bug is recorded with a failure of a run: in the same case or claim, with the same check and
// symptom. A mere resemblance is not enough. listed has the KnownBad entries of the run's case.
func explains(f *findings.Finding, run *results.Cell, failed evidence.FailedCheck, listed []results.Combination) bool {
	if slices.Contains(f.ShownBy(), run.Case) && isListedIn(f, run, failed, listed) {
		return true
	}
	release, usesClient := releaseIn(f.Product(), run)
	switch {
	case !usesClient:
		return false
	case schedule.IsNamed(run.Trial()):
		return f.Episode != nil && f.Episode.Explains(failed, run.Trial())
	case !run.Claimed():
		return false
	case f.WasSeenIn(run.ClaimID, failed):
		return true
	}

	// The claims of a wrapper inherit the open bugs of its library.
	entry, isOpen := findings.FindOpenBug(f.Product().Module, release, run.BrokerVersion, run.ClaimID, failed)
	hasClaim := slices.ContainsFunc(f.Cases, func(name string) bool { return path.Base(path.Dir(name)) == run.ClaimID })
	return isOpen && hasClaim && isDescribedBy(f, entry, failed)
}

// isListedIn reports whether one of the bug's entries in a case describes a failure.
func isListedIn(f *findings.Finding, run *results.Cell, failed evidence.FailedCheck, listed []results.Combination) bool {
	isOwnCase := slices.Contains(f.Cases, run.Case)
	if isOwnCase && run.Crashed() {
		return f.Impact == "panic" && failed.Symptom == evidence.Panic // A crash leaves no check to compare.
	}
	return slices.ContainsFunc(listed, func(entry results.Combination) bool {
		version := f.Product().VersionIn(entry)
		isOfBug := isOwnCase && !slices.Contains(f.Unaffected, version) || !isOwnCase && version == f.Seen.With
		return isOfBug && isDescribedBy(f, entry, failed)
	})
}

// isDescribedBy reports whether a KnownBad entry of the bug describes a failure. It is stricter than
// [evidence.Combination.Describes]: if the entry has no symptom, a bug that only stalls does not explain a loss in the
// same wait.
func isDescribedBy(f *findings.Finding, entry evidence.Combination, failed evidence.FailedCheck) bool {
	harmsData := findings.ByImpact(f.Impact, "order") <= 0
	fitsImpact := entry.NamesCheck() && (harmsData || !failed.Symptom.Conclusive())
	return entry.Describes(failed) && (entry.Symptom != "" || fitsImpact)
}

// releaseIn returns the version of a client library in a run, which may be that of a wrapper.
func releaseIn(p *findings.Product, run *results.Cell) (version string, found bool) {
	for _, built := range append(strings.Split(run.BuiltOn, ", "), run.Client+" "+run.ClientVersion) {
		module, version, _ := strings.Cut(built, " ")
		if module != "" && library.Current(module) == p.Module {
			return version, true
		}
	}
	return "", false
}
