package testenv

import (
	"path"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/library"
	"github.com/brokerfault/brokerfault/testenv/internal/openbugs"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// libraryBug returns the open bug of the client's library that explains a failure in a conformance
// claim. Such a case has the name PACKAGE/CLAIM/CLIENT.
func (e *Env) libraryBug(f evidence.FailedCheck) (evidence.Combination, bool) {
	if e.c.Help == "" {
		return evidence.Combination{}, false
	}
	module, version := e.library()
	for _, good := range e.c.KnownGood {
		if good.Client == "" || good.Client == version {
			return evidence.Combination{}, false // the wrapper has a workaround
		}
	}
	claim := path.Base(path.Dir(e.c.Name))
	if _, trial, ok := sweep.SplitCase(e.c.Name); ok {
		claim = trial.String()
	}
	return openbugs.Find(module, version, e.version, claim, f)
}

// library returns the client, or the library under it if the client is a wrapper.
func (e *Env) library() (module, version string) {
	client := e.c.Client.built()
	module, version = client.Path, e.c.Client.Version()
	if under := client.Under(e.clientBroker()); len(under) == 1 {
		module, version = under[0].Module, versionOf(under[0].Source)
	}
	return module, version
}

// libraryAlone returns the command that runs a wrapper's claim or trial with the library's own adapter.
// It is empty for that adapter itself, and for a library without one.
func libraryAlone(caseName, module, version string) string {
	command, subject := "run -case /"+path.Base(path.Dir(caseName))+"/", path.Base(caseName)
	if sweepCase, trial, ok := sweep.SplitCase(caseName); ok {
		command, subject = "sweep -trial "+trial.String(), path.Base(sweepCase)
	} else if trial, err := sweep.Parse(path.Base(path.Dir(caseName))); err == nil {
		command = "sweep -trial " + trial.String()
	}
	if _, supported := library.Of(module); !supported || !semver.IsValid(version) || strings.HasPrefix(subject, evidence.LibraryName(module)) {
		return ""
	}
	return "faultgate " + command + " -client " + module + "=" + version
}
