package rocketmq

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing/framingtest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/support/valve"
)

func TestGateHoldsAllFramesOfASendAndNoOtherCall(t *testing.T) {
	data := func(stream uint32, isLast bool, payload []byte) []byte {
		var frame bytes.Buffer
		require.NoError(t, http2.NewFramer(&frame, nil).WriteData(stream, isLast, payload))
		return frame.Bytes()
	}
	call := func(request fields) []byte {
		return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(request))), request...)
	}
	send := func(topic string) []byte {
		return call(fields{}.WithBytes(1, fields{}.WithBytes(1, popResource(topic)).WithBytes(4, make([]byte, 100))))
	}
	preface := []byte(http2.ClientPreface)
	held := slices.Concat(data(1, false, send("invoices")[:30]), data(1, true, send("invoices")[30:]))
	others := slices.Concat(data(3, true, send("audit")), data(5, true, call(fields{}.WithBytes(1, popResource("invoices")))))
	synctest.Test(t, func(t *testing.T) {
		v, rules := new(valve.Valve), rawgrpc.NewFrames()
		rules.AddGate(Gate("invoices", v))
		w := framingtest.NewWire(t, rules)
		v.Close()
		framingtest.InPieces(slices.Concat(preface, held, others), 7, w.Up.Pass)
		synctest.Wait()
		require.Equal(t, slices.Concat(preface, others), w.Server())
		v.Open()
		synctest.Wait()
		require.Equal(t, slices.Concat(preface, others, held), w.Server())
	})
}

func TestGateOfRemotingKnowsEachFormOfASend(t *testing.T) {
	sort := frames.Gate("invoices", nil).NewSorter()
	for header, want := range map[string]framing.Passage{
		`{"code":10,"extFields":{"topic":"invoices"}}`: framing.Waits,
		`{"code":310,"extFields":{"b":"invoices"}}`:    framing.Waits,
		`{"code":320,"extFields":{"b":"audit"}}`:       framing.Overtakes,
		`{"code":15,"extFields":{"topic":"invoices"}}`: framing.Overtakes,
	} {
		sizes := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(4+len(header))), uint32(len(header)))
		assert.Equal(t, want, sort(append(sizes, header...)), header)
	}
}
