package pulsarquota

import (
	"context"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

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
	env.Within("each pending send has a result", closeBudget, all.settled)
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
