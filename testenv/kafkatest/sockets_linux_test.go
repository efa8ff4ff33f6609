package kafkatest_test

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestSocketsOfEndedConnectionsAreALeak(t *testing.T) {
	tier.Harness(t)
	kafkatest.Expect(t, franzGo, []claimstest.Expectation[kafkatest.Client]{
		{
			Claim: "repeated-outages", Name: "keeps-sockets", Client: kafkatest.Client{Produce: produceKeepingSockets},
			Fails: []string{"resources/bounded"},
		},
	})
}

// keptConn interrupts pending calls on Close, but leaves its socket open.
type keptConn struct{ net.Conn }

func (c keptConn) Close() error { return c.SetDeadline(time.Now()) }

// produceKeepingSockets closes its sockets only when it stops.
func produceKeepingSockets(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	var conns sync.Map
	send, stop, err := produceWith(at, kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		conns.Store(conn, nil)
		return keptConn{conn}, nil
	}))
	return send, func() {
		stop()
		for conn := range conns.Range {
			_ = conn.(net.Conn).Close()
		}
	}, err
}
