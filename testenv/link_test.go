package testenv

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// keepEchoing exchanges bytes with an address, and reconnects after each error.
func keepEchoing(ctx context.Context, address string) {
	for poll.Sleep(ctx, time.Millisecond) {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			continue
		}
		stop := context.AfterFunc(ctx, func() { conn.Close() })
		for err == nil && poll.Sleep(ctx, time.Millisecond) {
			_, _ = conn.Write([]byte{1})
			_, err = io.ReadFull(conn, make([]byte, 1))
		}
		stop()
		conn.Close()
	}
}

func TestFaultOfALinkIsProvenOnlyByTraffic(t *testing.T) {
	server := linktest.Serve(t, linktest.Echo)
	for name, fault := range map[string]func(*Link) Fault{
		"cut": (*Link).Cut, "reset": (*Link).ResetConnections, "silence": (*Link).SilenceConnections,
		"requests": (*Link).LoseRequests, "responses": (*Link).LoseResponses, "accept and close": (*Link).AcceptAndClose,
		"latency": func(l *Link) Fault { return l.Latency(time.Millisecond) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			used, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				db := e.Link("the database", server)
				e.Go(func(ctx context.Context) { keepEchoing(ctx, db.Address()) })
				e.Inject(fault(db)).Heal()
				e.Recovers("the test ends", time.Minute, func(context.Context) error { return nil })
			})
			used.RequireVerdict(t, "recovered")
			bypassed, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				f := fault(e.Link("the database", server))
				f.BitesWithin = 100 * time.Millisecond
				e.Go(func(ctx context.Context) { keepEchoing(ctx, server) })
				e.Inject(f)
			})
			bypassed.RequireVerdict(t, "environment")
			assert.Contains(t, bypassed.Attrs()["reason"], "give the service the link's Address")
		})
	}
}

func TestLinkRejectsMistakes(t *testing.T) {
	server := linktest.Serve(t, linktest.Echo)
	for says, steps := range map[string]func(*Env){
		"must have the form host:port": func(e *Env) { e.Link("", "postgres://billing:secret@"+server+"/orders") },
		"it can be 1ms to 1m0s":        func(e *Env) { e.Inject(e.Link("", server).Latency(0)) },
		"has such a fault already": func(e *Env) {
			db := e.Link("", server)
			e.Go(func(ctx context.Context) { keepEchoing(ctx, db.Address()) })
			e.Inject(db.Cut())
			e.Inject(db.Cut())
		},
	} {
		d, _ := scenario(t, func(tb testing.TB) { steps(New(tb, Case{})) })
		d.RequireVerdict(t, "environment")
		assert.Contains(t, d.Attrs()["reason"], says)
		assert.NotContains(t, d.Attrs()["reason"], "secret")
	}
}
