package testenv

import "github.com/brokerfault/brokerfault/testenv/internal/subject"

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

// Version returns the version of Module that the test was built with. It returns FORK@VERSION if the module
// is replaced by a fork, "unversioned" if it is built from a directory or is not in the build, and "" for [NoClient] and a [Program].
func (c Client) Version() string { return c.private().Version() }

func (c Client) private() subject.Client {
	return subject.Client{Module: c.Module, Symbol: c.Symbol, IsNone: c.none, IsProgram: c.program}
}
