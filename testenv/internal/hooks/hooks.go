// Package hooks gives the conformance suites access to parts of package testenv that are not public.
// Package testenv sets the variables when it is initialized.
package hooks

import "time"

// ShareSecured declares that the case of a *testenv.Env changes no credentials or certificates. If
// the case is Concurrent, it then shares even a cluster with TLS or authentication.
var ShareSecured func(env any)

// SuiteHelp is the Case.Help of the suites' cases, by which testenv recognizes them.
const SuiteHelp = "https://github.com/brokerfault/brokerfault/blob/main/docs/conformance.md#client-settings"

// SuiteWaitLimit is the longest wait of a suite. The extra time before the first fault does not extend it.
const SuiteWaitLimit = 4 * time.Minute
