package evidence

import (
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
)

// ClientsSetting is the variable in which faultgate tells the tests which clients they are built with: MODULE=SOURCE
// entries, separated by blanks. SOURCE is a version, FORK@VERSION or an absolute directory, percent-encoded.
// It is not a testenv setting, because earlier releases reject unknown settings.
const ClientsSetting = "FAULTGATE_CLIENTS"

// DependenciesSetting is like [ClientsSetting], for modules that the clients import.
const DependenciesSetting = "FAULTGATE_DEPENDENCIES"

// RevisionSetting is the variable with the commit of the service's code, if that is not the working tree's.
const RevisionSetting = "FAULTGATE_REVISION"

// InstalledSetting is "true" if faultgate was installed from a checkout, and runs that checkout's cases from elsewhere.
const InstalledSetting = "FAULTGATE_INSTALLED"

// ChosenClients returns the sources in [ClientsSetting], by module.
func ChosenClients() map[string]string { return parseClients(os.Getenv(ClientsSetting)) }

// ChosenDependencies returns the entries of [DependenciesSetting] as MODULE=SOURCE, sorted.
func ChosenDependencies() (entries []string) {
	for module, source := range parseClients(os.Getenv(DependenciesSetting)) {
		entries = append(entries, module+"="+source)
	}
	slices.Sort(entries)
	return entries
}

func parseClients(setting string) map[string]string {
	sources := map[string]string{}
	for entry := range strings.FieldsSeq(setting) {
		module, source, _ := strings.Cut(entry, "=")
		if decoded, err := url.PathUnescape(source); err == nil {
			source = decoded
		}
		sources[module] = source
	}
	return sources
}

// Replay has everything that is needed to repeat a run of a case.
type Replay struct {
	// Settings are KEY=VALUE.
	Settings []string
	// Package is the test's package in the notation of the go command: "./kafkatxn".
	Package string
	// Test is the test's name, with those of its subtests.
	Test string
	// Tags are the build tags, separated by commas.
	Tags string
	// Clients are MODULE=SOURCE, for modules that go.mod does not determine.
	Clients []string
	// Dependencies are like Clients, for modules that the clients import.
	Dependencies []string
	// Revision is the commit of the service's code, or empty for the working tree.
	Revision string
	// Case is the case's name.
	Case string
	// Own is set if the case belongs to another module than testenv.
	Own bool
	// Installed is set if faultgate ran one of its own cases outside a checkout. The command then works in any directory.
	Installed bool
	// LacksTool is set if go tool faultgate does not work in the module, so that the installed command is needed.
	LacksTool bool
}

// String returns a shell command to run in the module's root.
func (r Replay) String() string {
	needsFaultgate := len(r.Clients)+len(r.Dependencies) > 0 || r.Installed || r.Revision != ""
	// faultgate cannot select a case that has no name.
	if needsFaultgate && r.Case != "" {
		return r.withFaultgate()
	}
	words := r.assignments()
	if _, trial, isTrial := sweep.SplitCase(r.Case); isTrial {
		words = append(words, "BROKERFAULT_TRIALS="+trial.String())
		r.Test = path.Dir(r.Test)
	}
	parts := strings.Split(r.Test, "/")
	for i, p := range parts {
		parts[i] = "^" + regexp.QuoteMeta(p) + "$"
	}
	run := shellescape.Quote(strings.Join(parts, "/"))
	words = append(words, "go test -run", run, "-count=1", shellescape.Quote(r.Package))
	if r.Tags != "" {
		words = append(words, "-tags", shellescape.Quote(r.Tags))
	}
	return strings.Join(words, " ")
}

// TryUpgradesFlag makes faultgate look for an upgrade that fixes a failure.
const TryUpgradesFlag = "try-upgrades"

// TryUpgrades returns the shell command that repeats the run with [TryUpgradesFlag], in the module's root.
func (r Replay) TryUpgrades() string {
	return r.withFaultgate("-" + TryUpgradesFlag)
}

func (r Replay) withFaultgate(flags ...string) string {
	words := r.assignments()
	if !r.LacksTool && !r.Installed {
		words = append(words, "go tool")
	}
	if sweepCase, trial, isTrial := sweep.SplitCase(r.Case); isTrial {
		words = slices.Concat(words, []string{"faultgate", trial.Command()}, flags, []string{"-trial", trial.String()})
		r.Case = sweepCase
	} else {
		words = slices.Concat(words, []string{"faultgate run"}, flags)
	}
	switch {
	case r.Installed:
	case r.Own:
		words = append(words, "-own -packages", shellescape.Quote(r.Package))
	default:
		words = append(words, "-packages", shellescape.Quote(r.Package))
	}
	if r.Revision != "" {
		words = append(words, "-at", shellescape.Quote(r.Revision))
	}
	for _, c := range r.Clients {
		words = append(words, "-client", shellescape.Quote(c))
	}
	for _, d := range r.Dependencies {
		words = append(words, "-dependency", shellescape.Quote(d))
	}
	words = append(words, "-case", shellescape.Quote("^"+regexp.QuoteMeta(r.Case)+"$"))
	if r.Tags != "" {
		words = append(words, "-- -tags", shellescape.Quote(r.Tags))
	}
	return strings.Join(words, " ")
}

// assignments returns the settings, without those that would select other trials or episodes.
func (r Replay) assignments() (words []string) {
	_, _, isTrial := sweep.SplitCase(r.Case)
	for _, s := range r.Settings {
		name, value, _ := strings.Cut(s, "=")
		selectsTrials := name == "BROKERFAULT_TRIALS" || strings.HasPrefix(name, "BROKERFAULT_SWEEP_")
		selectsEpisodes := isTrial && strings.HasPrefix(name, "BROKERFAULT_EXPLORE_")
		if !selectsTrials && !selectsEpisodes {
			words = append(words, name+"="+shellescape.Quote(value))
		}
	}
	return words
}

// ServiceCommand is the environment variable in which faultgate service tells its tests the command that repeats
// one claim. [ClaimInCommand] stands for the claim's name.
const ServiceCommand = "FAULTGATE_SERVICE_COMMAND"

// ClaimInCommand stands for the claim's name in [ServiceCommand]. It is not a valid placeholder of a service, and
// precedes any text from the user.
const ClaimInCommand = "{CLAIM}"

// ServiceReplay returns the command that repeats a case, PACKAGE/CLAIM/NAME, or "" outside faultgate service.
func ServiceReplay(caseName string) string {
	return strings.Replace(os.Getenv(ServiceCommand), ClaimInCommand, path.Base(path.Dir(caseName)), 1)
}

// ServiceLogAttr is the attribute with the end of a service's log, as a quoted Go string that keeps its lines.
const ServiceLogAttr = "service_log"

// These counts report what a service's claim has not tested.
const (
	// StillRetrying is 1 if the service had given up no write by the end of a fault that rejected all of them.
	StillRetrying = "still_retrying"
	// OutageNeeded accompanies StillRetrying. It is an outage in seconds that outlasts the default retries of the
	// service's library, if those are known.
	OutageNeeded = "outage_needed_s"
	// NothingHeld is 1 if no write of the service could be held when it was killed.
	NothingHeld = "nothing_held"
	// OnlyUnreachable is 1 if the service's writes to its database have failed only because they could not reach it.
	OnlyUnreachable = "only_unreachable"
	// OnlyVerified is 1 if the service's output may omit message IDs, so that only the verify command has judged it.
	OnlyVerified = "only_verified"
	// VerifyIgnoresLoss is 1 if the verify command also passes for messages that were never sent.
	VerifyIgnoresLoss = "verify_ignores_loss"
)
