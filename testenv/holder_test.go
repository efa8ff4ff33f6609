package testenv

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

func holderWithoutTest() *holder {
	h := hooks.NewHolder(Broker{})
	h.Init(lease.Options{Case: &subject.Case{Client: subject.Client{IsNone: true}}, Helper: func() {}})
	return h
}

func TestHolderWithoutATestReturnsWhatWouldEndOne(t *testing.T) {
	h := holderWithoutTest()
	withoutProxy := &Pulsar{Broker: &Broker{holder: h}}
	require.ErrorContains(t, h.Try(func() { withoutProxy.Proxy() }), "there is no proxy")
	require.NoError(t, h.Try(func() {}))
	require.PanicsWithValue(t, "a bug", func() { _ = h.Try(func() { panic("a bug") }) })
}

func TestOnRemovalRegistersWithTheClusterOfItsKafka(t *testing.T) {
	k := newKafka(holderWithoutTest())
	hooks.OnRemoval(k, "orders", func(kafka.Removal) {})
	_, isRegistered := k.control.OnRemoval.Load("orders")
	require.True(t, isRegistered)
}
