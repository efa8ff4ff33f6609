package testenv

import (
	"path"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/openbugs"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// libraryBug returns the open bug of the client's library that explains a failure in a conformance
// claim. Such a case has the name PACKAGE/CLAIM/CLIENT.
func (e *Env) libraryBug(f evidence.FailedCheck) (evidence.Combination, bool) {
	if e.c.Help == "" {
		return evidence.Combination{}, false
	}
	client := e.c.Client.built()
	module, version := client.Path, e.c.Client.Version()
	if under := client.Under(e.clientBroker()); len(under) == 1 {
		module, version = under[0].Module, versionOf(under[0].Source)
	}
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
