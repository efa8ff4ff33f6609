package subject

import "sync/atomic"

// Inference has what a case that names no client has run so far. Only the test's goroutine changes it.
type Inference struct {
	client atomic.Pointer[Client]
	// runsFunction says that the code under test, or a part of it, runs in the test binary.
	runsFunction bool
}

// Tested returns the client under test. Any goroutine may call it.
func (c *Case) Tested() Client {
	if c.Inference != nil {
		if inferred := c.Inference.client.Load(); inferred != nil {
			return *inferred
		}
	}
	return c.Client
}

// NoteFunction records that the code under test runs in the test binary, and uses a broker of this kind. The client is then the
// library for that broker which the test's package imports. If it imports none or several, the client is that package itself.
// NoteFunction reports whether the client has changed.
func (c *Case) NoteFunction(broker string) bool {
	if c.Inference == nil || c.Inference.runsFunction {
		return false
	}
	c.Inference.runsFunction = true
	c.Inference.client.Store(&Client{Module: c.Client.Built().Library(broker).Module})
	return true
}

// NoteProgram records that the case runs a program, which is the client unless it has one already. It reports whether the client
// has changed.
func (c *Case) NoteProgram(name string) bool {
	return c.Inference != nil && c.Inference.client.CompareAndSwap(nil, &Client{Module: name, IsProgram: true})
}

// IsUndecided reports whether the case names no client, and has run nothing yet.
func (c *Case) IsUndecided() bool { return c.Inference != nil && c.Inference.client.Load() == nil }
