package testenv

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/openbugs"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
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
	if bug, found := openbugs.Recognize(module, cmp.Or(e.baseRelease(), version), e.c.Issue, observed); found {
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

func init() {
	hooks.LibraryRelease = func(client any, broker string) (module, release string) {
		module, version := client.(Client).library(broker)
		return module, cmp.Or(baseRelease(module, version), version)
	}
}

func (e *Env) library() (module, version string) { return e.c.Client.library(e.clientBroker()) }

// library returns the client, or the broker's library under it if the client is a wrapper.
func (c Client) library(broker string) (module, version string) {
	client := c.built()
	module, version = client.Path, c.Version()
	if under := withoutHelpers(client.Under(broker)); len(under) == 1 {
		module, version = under[0].Module, versionOf(under[0].Source)
	}
	return module, version
}

// withoutHelpers returns the supported libraries among some modules, if there are any. A helper such as otelsarama
// has a library's name too.
func withoutHelpers(modules []pins.Dependency) []pins.Dependency {
	libraries := slices.DeleteFunc(slices.Clone(modules), func(d pins.Dependency) bool {
		_, supported := library.Of(d.Module)
		return !supported
	})
	if len(libraries) == 0 {
		return modules
	}
	return libraries
}

func (e *Env) baseRelease() string { return baseRelease(e.library()) }

// baseRelease returns the release that a library is based on if it is built from a directory or a fork, and
// otherwise "".
func baseRelease(module, version string) string {
	if module == "" || version != unversioned && !strings.Contains(version, "@") {
		return ""
	}
	return built.BaseRelease(module)
}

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
