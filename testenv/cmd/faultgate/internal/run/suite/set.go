package suite

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/adapters"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// ModuleVersion is a version of a module.
type ModuleVersion = gobuild.ModuleVersion

// Broker is a version of a broker: "kafka", "3.9.2".
type Broker struct{ Name, Version string }

// Set holds the versions that override go.mod and the settings for a run.
type Set struct {
	Clients []ModuleVersion
	// Dependencies are modules that the clients import, such as codecs.
	Dependencies []ModuleVersion `json:",omitempty"`
	Brokers      []Broker
	// Dir is another copy of the suite's source to run. It defaults to the suite's directory.
	Dir string `json:",omitempty"`
	// Code names the source code under test, such as "commit HASH", if it differs between sets.
	Code string `json:",omitempty"`
}

// IsZero reports whether the set leaves everything to go.mod and the settings.
func (s Set) IsZero() bool {
	return len(s.Clients)+len(s.Dependencies)+len(s.Brokers) == 0 && s.Code == ""
}

func (s Set) where(keep func(ModuleVersion) bool) Set {
	s.Clients = seq.Filter(s.Clients, keep)
	return s
}

// Modules returns the clients' module paths.
func (s Set) Modules() []string { return gobuild.Paths(s.Clients) }

func (s Set) modules() []ModuleVersion { return gobuild.WithDependencies(s.Clients, s.Dependencies) }

// maxNamedDependencies keeps the name of a set readable.
const maxNamedDependencies = 2

// String is like [Set.Label], but describes the zero value too.
func (s Set) String() string { return cmp.Or(s.Label(), "the versions of go.mod and the settings") }

// Label names the versions: "github.com/twmb/franz-go v1.22.3, kafka 3.9.2". It is empty for the zero value.
func (s Set) Label() string {
	var parts []string
	add := func(name, version string) { parts = append(parts, name+" "+version) }
	if s.Code != "" {
		add("the code of", s.Code)
	}
	for _, c := range s.Clients {
		add(c.Module, c.Shown())
	}
	for _, d := range s.Dependencies[:min(len(s.Dependencies), maxNamedDependencies)] {
		add(d.Module, d.Shown())
	}
	if more := len(s.Dependencies) - maxNamedDependencies; more > 0 {
		add("and", fmt.Sprint(more, " more of the imported modules"))
	}
	for _, b := range s.Brokers {
		add(b.Name, b.Version)
	}
	return strings.Join(parts, ", ")
}

func setting(b Broker) string { return "BROKERFAULT_" + strings.ToUpper(b.Name) + "=" + b.Version }

// Settings returns the environment variables that select the brokers' versions.
func (s Set) Settings() []string { return seq.Map(s.Brokers, setting) }

// sourceSettings returns the variables that give the tests the versions of the clients and their dependencies.
func (s Set) sourceSettings() []string {
	return []string{sourceSetting(evidence.ClientsSetting, s.Clients), sourceSetting(evidence.DependenciesSetting, s.Dependencies)}
}

func sourceSetting(name string, modules []ModuleVersion) string {
	given := seq.Map(modules, func(c ModuleVersion) string {
		return c.Module + "=" + strings.ReplaceAll(url.PathEscape(c.Version), "%2F", "/")
	})
	return name + "=" + strings.Join(given, " ")
}

// Sets returns all combinations of the client and broker versions, which are given as NAME=V1,V2. Without any, it
// returns one empty set.
func Sets(clients, brokers []string) ([]Set, error) {
	sets := []Set{{}}
	var seen []string
	for _, given := range clients {
		module, versions, err := split(given)
		if err != nil {
			return nil, fmt.Errorf("--client %q: want MODULE=VERSION[,VERSION...]", given)
		}
		if slices.Contains(seen, library.Current(module)) {
			return nil, fmt.Errorf("--client names %s twice; separate its versions with commas", module)
		}
		for i, v := range versions {
			if versions[i], err = gobuild.ParseSource(module, v); err != nil {
				return nil, fmt.Errorf("--client %q: %w", given, err)
			}
		}
		seen = append(seen, library.Current(module))
		sets = times(sets, versions, func(s *Set, v string) { s.Clients = append(s.Clients, ModuleVersion{Module: module, Version: v}) })
	}
	return WithBrokers(sets, "--broker", brokers)
}

// WithBrokers returns each set with each combination of the broker versions, which are the values of a flag.
func WithBrokers(sets []Set, flag string, brokers []string) ([]Set, error) {
	var seen []string
	for _, given := range brokers {
		name, versions, err := split(given)
		if err != nil || !slices.Contains(evidence.Brokers, name) {
			return nil, fmt.Errorf("%s %q: want NAME=VERSION[,VERSION...], where NAME is one of %s", flag, given,
				strings.Join(evidence.Brokers, ", "))
		}
		if slices.Contains(seen, name) {
			return nil, fmt.Errorf("%s names %s twice; separate its versions with commas", flag, name)
		}
		for _, v := range versions {
			if _, err := settings.Parse([]string{setting(Broker{name, v})}); err != nil {
				return nil, fmt.Errorf("%s %q: %w", flag, given, err)
			}
		}
		seen = append(seen, name)
		sets = times(sets, versions, func(s *Set, v string) { s.Brokers = append(s.Brokers, Broker{name, v}) })
	}
	return sets, nil
}

func times(sets []Set, versions []string, add func(*Set, string)) []Set {
	var all []Set
	for _, s := range sets {
		for _, v := range versions {
			one := Set{Clients: slices.Clone(s.Clients), Brokers: slices.Clone(s.Brokers)}
			add(&one, v)
			all = append(all, one)
		}
	}
	return all
}

func split(given string) (name string, versions []string, err error) {
	name, list, _ := strings.Cut(given, "=")
	versions = strings.Split(list, ",")
	if name == "" || slices.Contains(versions, "") {
		return "", nil, fmt.Errorf("%q is not NAME=VERSIONS", given)
	}
	return name, versions, nil
}

// BrokerOf returns the broker that a case names, or else the broker that its package name begins with, or "".
func BrokerOf(e results.Entry) string {
	return cmp.Or(e.Broker, evidence.BrokerOf(path.Base(e.Package)))
}

// NameBroker is the advice in errors about a case that does not name its broker.
const NameBroker = "set Broker of its testenv.Case to kafka, pulsar or rocketmq"

// CheckListed returns an error if a case lists broker versions, but neither the case nor its package name says which
// broker it uses.
func CheckListed(c results.Catalogue) error {
	for _, e := range c {
		names := func(at results.Combination) bool { return at.Broker != "" }
		if BrokerOf(e) == "" && slices.ContainsFunc(slices.Concat(e.KnownBad, e.KnownGood), names) {
			return fmt.Errorf("%s lists versions of its broker, but not which broker that is: %s", e.Case, NameBroker)
		}
	}
	return nil
}

// SetOf returns the set with the client and broker versions of one of a case's combinations.
func SetOf(e results.Entry, at results.Combination) Set {
	var s Set
	if at.Client != "" {
		s.Clients = []ModuleVersion{{Module: adapters.PathAt(e.Client, at.Client), Version: at.Client}}
	}
	if name := BrokerOf(e); at.Broker != "" && name != "" {
		s.Brokers = []Broker{{name, at.Broker}}
	}
	return s
}

// name fills in the versions that a cell's test could not report: directories, and all versions if it did not run.
func (s Set) name(cell *results.Cell) {
	for _, c := range s.Clients {
		if c.IsDirectory() && c.Module == cell.Client && !semver.IsValid(cell.ClientVersion) {
			cell.ClientVersion = c.Shown()
		}
	}
	if cell.ReasonKind != evidence.NoVerdict {
		return
	}
	for _, c := range s.Clients {
		if cell.ClientVersion == "" && c.Module == cell.Client {
			cell.ClientVersion = c.Version
		}
	}
	for _, b := range s.Brokers {
		if cell.BrokerVersion == "" && b.Name == BrokerOf(results.Entry{Package: cell.Package, Broker: cell.Broker}) {
			cell.Broker = b.Name
			cell.BrokerVersion = b.Version
		}
	}
}

// verify discards the verdict of a cell that did not run with the requested client release, which a go test flag or a
// program that was built beforehand can cause.
func (s Set) verify(cell *results.Cell) {
	for _, c := range s.Clients {
		got := cell.VersionsOf(c.Module)
		exact := c.IsDirectory() || semver.Canonical(c.Version)+semver.Build(c.Version) == c.Version
		isOther := func(version string) bool { return version != c.Version && semver.IsValid(version) }
		if len(got) == 0 || !seq.All(got, isOther) || !exact {
			continue
		}
		cell.Verdict = evidence.Environment
		cell.AtFault = ""
		cell.ReasonKind = evidence.NoVerdict
		cell.Reason = fmt.Sprintf("the test ran with %s %s, not with the requested %s", c.Module, got[0], c.Version)
	}
}

// About returns the cases that use one of these brokers, or all cases if no broker is given. An ordinary test may use
// any broker, as may a case that names neither a library nor a broker. unknown names the other cases for which [BrokerOf] returns "".
func About(c results.Catalogue, brokers []Broker) (about results.Catalogue, unknown []string) {
	if len(brokers) == 0 {
		return c, nil
	}
	for _, e := range c {
		switch name := BrokerOf(e); {
		case e.IsOrdinary(), name == "" && e.AnyClient, slices.ContainsFunc(brokers, func(b Broker) bool { return b.Name == name }):
			about = append(about, e)
		case name == "":
			unknown = append(unknown, e.Case)
		}
	}
	return about, unknown
}
