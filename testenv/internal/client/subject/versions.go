package subject

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Unversioned is the version of a client that is not built from a release.
const Unversioned = "unversioned"

// Version returns the version that the test was built with, or "" if the client is not a library.
func (c Client) Version() string {
	if !c.IsLibrary() {
		return ""
	}
	return versionOf(c.Built().Source())
}

// Built returns the client as the build information of the binary shows it.
func (c Client) Built() built.Client {
	if c.IsProgram {
		return built.Client{}
	}
	return built.Find(c.Module, c.Symbol)
}

func versionOf(s pins.Source) string {
	if s.Version == "" {
		return Unversioned
	}
	return s.String()
}

// broker returns the broker that the case is about, or "" if neither the case nor its package names one.
func (c *Case) broker() string { return cmp.Or(c.Broker, evidence.BrokerOf(built.TestPackageName())) }

// Library returns the client's module and version. If the client is a wrapper, it returns those of the underlying
// library.
func (c *Case) Library() (module, version string) {
	if !c.Tested().IsLibrary() {
		return "", ""
	}
	l := c.Tested().Built().Library(c.broker())
	return l.Module, versionOf(l.Source)
}

// BaseRelease returns the release that the library is based on if it is built from a directory or a fork, and otherwise "".
func (c *Case) BaseRelease() string { return built.BaseOf(c.Tested().Built().Library(c.broker())) }

// BuiltOn returns the underlying libraries of a wrapper, each as "MODULE VERSION", separated by commas.
func (c *Case) BuiltOn() string { return Describe(c.Tested().Built().Under(c.broker())) }

// Describe returns each library as "MODULE VERSION", separated by commas.
func Describe(libraries []pins.Dependency) string {
	return strings.Join(seq.Map(libraries, func(d pins.Dependency) string { return d.Module + " " + versionOf(d.Source) }), ", ")
}

// ChosenClients returns what faultgate chose to build, by module, for the case's client, its underlying libraries, and
// their submodules.
func (c *Case) ChosenClients() map[string]string {
	if c.Tested().IsProgram { // It may use any of them.
		return evidence.ChosenClients()
	}
	client := c.Tested().Built()
	used := []string{client.Path}
	for _, d := range client.Under(c.broker()) {
		used = append(used, d.Module)
	}
	chosen := evidence.ChosenClients()
	maps.DeleteFunc(chosen, func(module, _ string) bool {
		return !slices.ContainsFunc(used, func(path string) bool {
			return pins.PartOf(library.Current(module), library.Current(path)) || pins.Within(path, module)
		})
	})
	return chosen
}

// CheckVersions returns an error if the result would be about another client or version than the service uses.
func (c *Case) CheckVersions(ctx context.Context) (warning string, err error) {
	client := c.Tested().Built()
	if err := client.Validate(); err != nil {
		return "", evidence.Environmentf(evidence.BadScenario, "%v", err)
	}
	if warning, err = client.CheckShipped(ctx, c.broker()); err != nil {
		return "", evidence.Environmentf(evidence.BadSettings, "%v", err)
	}
	return warning, nil
}

// CheckProgram returns an error if the case would report another version of its library than a program is built with.
func (c *Case) CheckProgram(libraries []pins.Dependency) error {
	module, version := c.Library()
	for _, l := range libraries {
		if l.Module == module && versionOf(l.Source) != version {
			return fmt.Errorf("the program is built with %s %s, but the case names %s: let Package build the program, "+
				`or make testenv.Program("NAME") the client of the case`, module, versionOf(l.Source), version)
		}
	}
	return nil
}
