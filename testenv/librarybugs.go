package testenv

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/openbugs"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// libraryBug returns the open bug of the client's library that explains a failure in a conformance
// claim. Such a case has the name PACKAGE/CLAIM/CLIENT.
func (e *Env) libraryBug(f evidence.FailedCheck) (evidence.Combination, bool) {
	if !e.ofSuite {
		return evidence.Combination{}, false
	}
	module, version := e.library()
	for _, good := range e.c.KnownGood {
		if good.Client == "" || good.Client == version {
			return evidence.Combination{}, false // the wrapper has a workaround
		}
	}
	claim, _ := splitCaseName(e.c.Name)
	return openbugs.Find(module, cmp.Or(e.baseRelease(), version), e.version, claim, f)
}

// libraryFix returns the hint that a later release of a library fixes a bug which matches a failure in a
// conformance claim, or nothing.
func libraryFix(caseName, module, version string, f evidence.FailedCheck) []string {
	claim, _ := splitCaseName(caseName)
	if fix, found := openbugs.FixFor(module, version, claim, f); found {
		return []string{fix.String()}
	}
	return nil
}

// recognizedBug returns the hint that names the known bug which matches the failure of a case, or nothing.
func (e *Env) recognizedBug(f failure) []string {
	if e.c.Client.Module == "" || e.c.Client.program {
		return nil
	}
	module, version := e.library()
	observed := f.Observed
	if errors.Is(f.err, poll.ErrHung) {
		observed += "; it hangs in " + e.clientFunctionBelow(probeFrame)
	}
	issue := e.c.Issue
	namesCheck := func(c Combination) bool { return evidence.Combination(c).NamesCheck() }
	if _, isListed := e.listedElsewhere(f); !isListed && slices.ContainsFunc(e.c.KnownBad, namesCheck) {
		issue = "" // The case says how its bug fails, and this failure is another one.
	}
	if bug, found := openbugs.Recognize(module, cmp.Or(e.baseRelease(), version), issue, observed); found {
		return []string{bug.String()}
	}
	return nil
}

// splitCaseName returns the claim or trial of a suite's case, and the name of its client.
func splitCaseName(name string) (claim, subject string) {
	if sweepCase, trial, ok := sweep.SplitCase(name); ok {
		return trial.String(), path.Base(sweepCase)
	}
	return path.Base(path.Dir(name)), path.Base(name)
}

func (e *Env) isEpisode() bool {
	claim, _ := splitCaseName(e.c.Name)
	trial, _ := sweep.Parse(claim)
	return e.ofSuite && trial.IsEpisode()
}

// library returns the client, or the broker's library under it if the client is a wrapper.
func (e *Env) library() (module, version string) {
	if e.c.Client.none || e.c.Client.program {
		return "", ""
	}
	l := e.c.Client.built().Library(e.clientBroker())
	return l.Module, versionOf(l.Source)
}

// baseRelease returns the release that the library is based on if it is built from a directory or a fork, and otherwise "".
func (e *Env) baseRelease() string { return built.BaseOf(e.c.Client.built().Library(e.clientBroker())) }

// libraryAlone returns the command that runs a wrapper's claim or trial with the library's own adapter.
// It is empty for that adapter itself, and for a library without one.
func libraryAlone(caseName, module, version string) string {
	claim, subject := splitCaseName(caseName)
	command := "run -case /" + claim + "/"
	if trial, err := sweep.Parse(claim); trial.IsEpisode() {
		command = "explore" // a schedule has the wrapper's own settings
	} else if err == nil {
		command = "sweep -trial " + claim
	}
	pkg, _, _ := strings.Cut(caseName, "/")
	l, supported := library.Of(module)
	adapter := (pkg == l.Broker+"test" || pkg == l.Broker+"clients") && strings.HasPrefix(subject, evidence.LibraryName(module))
	switch {
	case !supported || adapter:
		return ""
	case version == unversioned: // faultgate follows the service's replace directive.
		return "faultgate " + command
	}
	return "faultgate " + command + " -client " + shellescape.Quote(module+"="+version)
}

// libraryCommand is [libraryAlone] for a suite's case, and empty for other cases.
func (e *Env) libraryCommand() string {
	if !e.ofSuite {
		return ""
	}
	module, version := e.library()
	if version == unversioned {
		version = cmp.Or(evidence.ChosenClients()[module], version)
	}
	return libraryAlone(e.c.Name, module, version)
}
