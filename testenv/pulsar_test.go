package testenv

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/sirupsen/logrus"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
)

func TestUnloadedTopicIsOpenedAgain(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/unload", Claim: "a topic that was unloaded has what it had", Shares: true})
	p := e.StartPulsar(PulsarSpec{})
	topic := e.UniqueName("orders") // the short name, as clients take it
	asks := func(ctx context.Context) error { return p.CreateSubscription(ctx, topic, e.UniqueName("reader")) }
	require.NoError(t, asks(e.Context()))
	e.Inject(p.Unload(topic).Then(asks))
	e.Recovers("it takes a subscription", 10*time.Second, asks)
}

// A client that reconnects at once met its own old connection in some of 40 resets, which releases of
// Pulsar before 3.0.7 may never get over.
func TestClientsAreBackAfterTheBrokerHasClosedTheirOldConnections(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/reset-storm", Claim: "a client never meets its old connection", Shares: true})
	p := e.StartPulsar(PulsarSpec{})
	var met oldConnections
	logger := logrus.New()
	logger.SetOutput(&met)
	sends := make([]func(context.Context) error, 40)
	client, err := pulsar.NewClient(pulsar.ClientOptions{
		URL: p.ServiceURL(), Logger: log.NewLoggerWithLogrus(logger), MaxConnectionsPerBroker: len(sends),
	})
	require.NoError(t, err)
	e.CloseAtEnd("the client", client.Close)
	for i := range sends {
		producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: e.UniqueName("orders"), DisableBatching: true})
		require.NoError(t, err)
		sends[i] = func(ctx context.Context) error {
			_, err := producer.Send(ctx, &pulsar.ProducerMessage{Payload: []byte("order")})
			return err
		}
		e.Go(func(ctx context.Context) {
			for ctx.Err() == nil {
				_ = sends[i](ctx)
			}
		})
	}
	e.Inject(p.ResetConnections())
	for range 40 {
		time.Sleep(50 * time.Millisecond) // most are back by then
		for _, l := range p.links {
			l.Reset()
		}
	}
	for _, send := range sends {
		e.Recovers("a producer sends", 30*time.Second, send)
	}
	require.Zero(t, met.Load())
}

// oldConnections counts the lines of a client's log that tell of its old connection.
type oldConnections struct{ atomic.Int64 }

func (r *oldConnections) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "already connected") {
		r.Add(1)
	}
	return len(line), nil
}
