package testenv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWaitWithoutAProbeSaysSo(t *testing.T) {
	for name, wait := range map[string]func(e *Env){
		"within":   func(e *Env) { e.Within("orders flow", time.Second, nil) },
		"check":    func(e *Env) { e.Check("orders flow", nil) },
		"holds":    func(e *Env) { e.Holds("orders flow", time.Second, InARow(2, nil)) },
		"recovers": func(e *Env) { e.Recovers("orders flow", time.Second, nil) },
		"witness":  func(e *Env) { e.Witness("orders flow", nil) },
	} {
		d, panicked := scenario(t, func(tb testing.TB) { wait(New(tb, Case{})) })
		require.Nil(t, panicked, name)
		d.requireVerdict(t, "environment")
		require.Equal(t, "orders flow: the probe is nil: give the wait a function", d.attrs["reason"], name)
	}
}

func TestWaitOfLessThanNoTimeSaysSo(t *testing.T) {
	for name, wait := range map[string]func(e *Env){
		"within": func(e *Env) { e.Within("orders flow", -time.Second, succeeds) },
		"holds":  func(e *Env) { e.Holds("orders flow", -time.Second, succeeds) },
		"recovers": func(e *Env) {
			e.Inject(Fault{Apply: succeeds, Bites: succeeds})
			e.Recovers("orders flow", -time.Second, succeeds)
		},
	} {
		d, _ := scenario(t, func(tb testing.TB) { wait(New(tb, Case{})) })
		d.requireVerdict(t, "environment")
		require.Equal(t, "orders flow: negative timeout -1s", d.attrs["reason"], name)
	}
}

func TestFaultWithoutANameIsCalledSo(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		New(tb, Case{}).Inject(Fault{Apply: succeeds, Bites: func(context.Context) error { return errors.New("all is well") }, BitesWithin: time.Millisecond})
	})
	d.requireVerdict(t, "environment")
	require.Contains(t, d.attrs["reason"], `"a fault without a name"`)
}

func TestNothingToCloseOrToStartIsLeftOut(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.CloseAtEnd("a client that was never made", nil)
		applied := false
		e.Inject(Fault{
			Name: "nothing", Bites: succeeds,
			Apply: func(context.Context) error {
				applied = true
				return nil
			},
		}.Then(nil))
		require.True(tb, applied)
		e.Recovers("orders flow", time.Second, succeeds)
	})
	d.requireVerdict(t, "recovered")
	require.NotContains(t, d.text(), "panicked")
}
