package testenv

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/packagename"
)

// Client names a client library through one of its functions, so that its
// version is the one that the test was built with.
type Client struct {
	// Module is the module path. For a wrapper it is the wrapper's module, or its package if it is part of
	// the service. Results then also name the library that the wrapper is built on.
	Module string
	// Symbol is any function of the module, or a value of one of its types that has methods.
	Symbol any

	none, program bool
}

// Program returns the client of a test that runs another program, of which only the name is known.
func Program(name string) Client { return Client{Module: name, program: true} }

// NoClient is for a test that speaks the broker's protocol itself: what does not hold is
// the broker's fault.
var NoClient = Client{none: true}

// unversioned is the version of a client that is not built from a release.
const unversioned = "unversioned"

// Version returns the version of Module that the test was built with. It returns FORK@VERSION if the module
// is replaced by a fork, "unversioned" if it is built from a directory or is not in the build, and "" for [NoClient] and a [Program].
func (c Client) Version() string {
	if c.none || c.program {
		return ""
	}
	return versionOf(c.built().Source())
}

func (c Client) built() built.Client {
	if c.program {
		return built.Client{}
	}
	return built.Find(c.Module, c.Symbol)
}

func versionOf(s pins.Source) string {
	if s.Version == "" {
		return unversioned
	}
	return s.String()
}

// clientBroker returns the broker that the case is about, or "" if neither the case nor its package names one.
func (e *Env) clientBroker() string {
	for _, known := range e.settings.Brokers() {
		if e.c.Broker == "" && strings.HasPrefix(packagename.OfTest(), known.Broker) {
			return known.Broker
		}
	}
	return e.c.Broker
}

// builtOn returns the libraries under a wrapper, each as "MODULE VERSION", separated by commas.
func (e *Env) builtOn() string {
	var all []string
	for _, d := range e.c.Client.built().Under(e.clientBroker()) {
		all = append(all, d.Module+" "+versionOf(d.Source))
	}
	return strings.Join(all, ", ")
}

// reportClient logs the client's version and records the libraries under it.
func (e *Env) reportClient() {
	e.t.Helper()
	suffix := ""
	if on := e.builtOn(); on != "" {
		e.attr("built_on", on)
		suffix = ", built on " + on
	}
	e.say("client", "%s %s%s", e.c.Client.Module, e.c.Client.Version(), suffix)
}

// checkClient ends the test if its result would be about another client or version than the service uses.
func (e *Env) checkClient() {
	e.t.Helper()
	client := e.c.Client.built()
	if err := client.Validate(); err != nil {
		e.endUnproven(evidence.BadScenario, "%v", err)
	}
	warning, err := client.CheckShipped(e.ctx, e.clientBroker())
	if err != nil {
		e.endUnproven(evidence.BadSettings, "%v", err)
	}
	if warning != "" {
		e.Note("warning: %s", warning)
		if !testing.Verbose() { // The log of a passing test is not shown.
			fmt.Fprintf(os.Stderr, "warning: %s: %s\n", e.t.Name(), warning)
		}
	}
}
