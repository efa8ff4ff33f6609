package pulsarquota

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

var killedWhileBlocked = testenv.Case{
	Name:   "pulsarquota/killed-while-blocked",
	Claim:  "a producer that is blocked while the broker is killed and restarted sends again after the backlog is cleared",
	Shares: true,
	Cohort: "killed",
	KnownBad: []testenv.Combination{
		{
			Client: "v0.18.0", Evidence: "not recovered in 30 s after the clearing, stop_reconnecting 1, will_retry_reconnecting 0; a fresh producer sends",
			Fails: "the same producer sends again", Symptom: testenv.Stall, Versions: quotaBug,
		},
	},
}

func TestBlockedProducerHealsAfterBrokerWasKilled(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", underTest, killedWhileBlocked)
	f := newFixture(t, env, "producer_exception", preciseAge)
	producer := f.newProducer(t, withShortBackoff(producerOptions(f.topic)))
	env.CountLogLines("client", countsOfIncident)

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))
	quota := env.Inject(f.fillBacklog(sends(producer)))
	killed := env.Inject(f.broker.Kill())
	killed.Heal()
	env.Within("the broker is back and still over its quota", 10*time.Second, f.rejectedByBroker(quotaSize, 0))
	env.Holds("sends still fail", env.ByProfile(3*time.Second, 30*time.Second), sendFails(env, producer))
	quota.Heal()
	env.Recovers("the same producer sends again", 30*time.Second, sends(producer))
	f.requireSteadySends(producer)
}

var closesWhileBlocked = testenv.Case{
	Name:       "pulsarquota/close-while-blocked",
	Claim:      "Flush and Close return within a bound while the producer is blocked",
	Concurrent: true,
}

func TestFlushAndCloseReturnWhileBlocked(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", underTest, closesWhileBlocked)
	f := newFixture(t, env, "producer_exception", nil)
	producer := f.newProducer(t, withShortBackoff(producerOptions(f.topic)))

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))
	quota := env.Inject(f.fillBacklog(sends(producer)))
	flushAndClose(env, producer)
	quota.Heal()
	env.Recovers("a fresh producer sends", 30*time.Second, f.freshProducerSends)
}

var closesWhileGone = testenv.Case{
	Name:   "pulsarquota/close-while-gone",
	Claim:  "Flush and Close return within a bound while a blocked producer's broker is down",
	Shares: true,
	Cohort: "killed",
}

func TestFlushAndCloseReturnWhileBrokerIsGone(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/issues/1190", underTest, closesWhileGone)
	f := newFixture(t, env, "producer_exception", preciseAge)
	client, err := newClient(env, f.broker, "client")
	require.NoError(t, err)
	closeClient := sync.OnceFunc(client.Close)
	env.CloseAtEnd("the client", closeClient)
	producer, err := client.CreateProducer(withShortBackoff(producerOptions(f.topic)))
	require.NoError(t, err)

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))
	quota := env.Inject(f.fillBacklog(sends(producer)))
	killed := env.Inject(f.broker.Kill())
	flushAndClose(env, producer)
	env.Within("the client's Close returns", closeBudget, testenv.NoRetry(returns(closeClient)))
	killed.Heal()
	quota.Heal()
	env.Recovers("a fresh producer sends", 30*time.Second, f.freshProducerSends)
}

// closeBudget leaves room for one request that times out (OperationTimeout, 5 s).
const closeBudget = 10 * time.Second

// flushAndClose keeps a send pending, and checks that Flush and Close return, with or without an
// error.
func flushAndClose(env *testenv.Env, producer pulsar.Producer) {
	all := newOutcomes()
	pending := returns(func() { all.sendAsync(env.Context(), producer) })
	env.Within("SendAsync returns", closeBudget, testenv.NoRetry(pending))
	env.Within("Flush returns", closeBudget, func(ctx context.Context) error {
		_ = flush(ctx, producer)
		return ctx.Err()
	})
	env.Within("SendAsync returns again", closeBudget, testenv.NoRetry(pending))
	env.Within("Close returns", closeBudget, testenv.NoRetry(returns(producer.Close)))
	env.Within("the pending sends have their answers", closeBudget, all.settled)
}

// flush calls FlushWithCtx, or Flush in releases before v0.13.0, which have no FlushWithCtx.
func flush(ctx context.Context, producer pulsar.Producer) error {
	if p, ok := producer.(interface {
		FlushWithCtx(ctx context.Context) error
	}); ok {
		return p.FlushWithCtx(ctx)
	}
	return producer.Flush() //nolint:staticcheck // deprecated since there is FlushWithCtx
}

// returns adapts a call to a probe that succeeds when the call returns.
func returns(call func()) testenv.Probe {
	return func(context.Context) error {
		call()
		return nil
	}
}
