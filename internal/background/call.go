// Package background lets a case start a call during one step, and wait for its result in a later one.
package background

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/brokerfault/brokerfault/testenv"
)

// Call is a call of a client that runs in the background, such as an asynchronous send. Its probes can be used in any
// order, and more than once.
type Call struct {
	once sync.Once
	done chan struct{}
	err  error
}

// NewCall returns a call that is pending until [Call.Finish].
func NewCall() *Call { return &Call{done: make(chan struct{})} }

// Finish sets the result. It does not block, so a client's callback may call it. Only the first result counts.
func (c *Call) Finish(err error) {
	c.once.Do(func() {
		c.err = err
		close(c.done)
	})
}

// Succeeds is the probe "the call returns no error". It waits for the result, and an error ends the wait.
func (c *Call) Succeeds(ctx context.Context) error {
	if err := c.Returns(ctx); err != nil {
		return err
	}
	if c.err != nil {
		return testenv.Permanent(c.err)
	}
	return nil
}

// Fails is the probe "the call returns an error". It waits for the result, and a success ends the wait.
func (c *Call) Fails(ctx context.Context) error {
	if err := c.Returns(ctx); err != nil {
		return err
	}
	if c.err == nil {
		return testenv.Permanent(errors.New("the call has succeeded"))
	}
	return nil
}

// Returns is the probe "the call returns", with any result. After its success, [Call.Err] has the result.
func (c *Call) Returns(ctx context.Context) error {
	select {
	case <-c.done:
	case <-ctx.Done():
	}
	if !c.hasReturned() {
		return fmt.Errorf("the call has not returned: %w", ctx.Err())
	}
	return nil
}

// IsPending is the probe "the call has not returned yet". It does not wait.
func (c *Call) IsPending(context.Context) error {
	switch {
	case !c.hasReturned():
		return nil
	case c.err == nil:
		return errors.New("the call has already succeeded")
	}
	return fmt.Errorf("the call has already failed: %w", c.err)
}

// Err returns the error of the call, or nil while the call is pending.
func (c *Call) Err() error {
	if !c.hasReturned() {
		return nil
	}
	return c.err
}

func (c *Call) hasReturned() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}
