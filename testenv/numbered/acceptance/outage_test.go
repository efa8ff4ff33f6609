package acceptance

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// connectingService connects to its database for each attempt to store a message.
type connectingService struct {
	compactedCase

	server *lineServer
	link   *testenv.Link
}

func startConnecting(c compactedCase) connectingService {
	s := connectingService{compactedCase: c, server: startLineServer(c, func(value []byte) { c.orders.Handled(value) })}
	s.link = c.env.Link("the database", s.server.address)
	return s
}

func (s connectingService) store(ctx context.Context, r *kgo.Record) error {
	pool := linePool{server: s.server, address: s.link.Address()}
	defer pool.close()
	_, err := pool.run(ctx, oneInsert(string(r.Value))...)
	return err
}

// retry stores a message, and pauses after each error.
func (s connectingService) retry(pause time.Duration) func(*kgo.Record) {
	return func(r *kgo.Record) {
		for s.store(s.env.Context(), r) != nil && poll.Sleep(s.env.Context(), pause) {
			continue
		}
	}
}

func (s connectingService) stop(context.Context) error {
	return s.server.listener.Enter(transport.Refusing)
}

func (s connectingService) restart(context.Context) error {
	return s.server.listener.Enter(transport.Accepting)
}

// stopsServer returns a fault of the case's own, which is healed with heal.
func (s connectingService) stopsServer(heal func(context.Context) error) testenv.Fault {
	return testenv.Fault{Name: "the database is stopped", Apply: s.stop, Bites: s.isDown, Met: s.isKnown, Heal: heal}
}

func (s connectingService) isKnown(context.Context) error { return nil }

func (s connectingService) isDown(ctx context.Context) error {
	conn, err := casetest.Dial(ctx, "tcp", s.server.address)
	if err == nil {
		return errors.Join(errors.New("it accepts connections"), conn.Close())
	}
	return nil // The failed dial is the proof.
}

func TestServerThatIsDownIsNotBlamedOnTheClient(t *testing.T) {
	t.Parallel()
	const unreachable = "the link cannot reach the database: "
	dies := func(s connectingService) {
		s.env.Inject(s.link.Cut().For(time.Second))
		_ = s.stop(s.env.Context())
	}
	diesAndReturns := func(s connectingService) {
		dies(s)
		time.Sleep(time.Second)
		_ = s.restart(s.env.Context())
	}
	diesAfterLatency := func(s connectingService) {
		s.env.Inject(s.link.Latency(time.Millisecond).For(time.Second))
		_ = s.stop(s.env.Context())
		time.Sleep(time.Second)
		_ = s.restart(s.env.Context())
	}
	isRestarted := func(s connectingService) { s.env.Inject(s.stopsServer(s.restart).For(time.Second)) }
	staysDown := func(s connectingService) { s.env.Inject(s.stopsServer(s.isKnown).For(time.Second)) }
	for name, tt := range map[string]struct {
		steps         func(connectingService)
		drops         bool
		verdict, says string
	}{
		"it dies":                            {steps: dies, verdict: "environment", says: unreachable},
		"it returns, and nothing fails":      {steps: diesAndReturns, verdict: "recovered"},
		"it returns, and a message is lost":  {steps: diesAfterLatency, drops: true, verdict: "environment", says: unreachable},
		"a fault restarts it":                {steps: isRestarted, verdict: "recovered"},
		"a fault restarts it, and finds one": {steps: isRestarted, drops: true, verdict: "not recovered"},
		"a fault does not restart it":        {steps: staysDown, verdict: "environment", says: unreachable},
	} {
		casetest.RunVirtual(t, name, func(t *testing.T) {
			o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
				s := startConnecting(startTopic(t, env, numbered.Spec{}))
				handle := s.retry(100 * time.Millisecond)
				if tt.drops {
					handle = func(r *kgo.Record) { _ = s.store(env.Context(), r) }
				}
				s.handleWith(handle)
				s.orders.Feed()
				tt.steps(s)
				s.orders.RequireHandled(10 * time.Second)
			})
			o.RequireVerdict(tt.verdict, tt.says)
			assert.Equal(t, tt.verdict == "not recovered", o.Attrs["at_fault"] == "client", o.Text())
		})
	}
}
