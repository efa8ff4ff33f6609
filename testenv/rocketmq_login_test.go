package testenv

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

func TestRocketMQWithACLKnowsItsUsersOnly(t *testing.T) {
	fullProfile(t)
	inEveryRuntime(t, map[string]RocketMQSpec{"rocketmq": {ACL: true}}, func(t *testing.T, _ string, spec RocketMQSpec) {
		e := New(t, Case{Name: "testenv/acl", Claim: "a login works as long as its secret key is that of the brokers"})
		r := e.StartRocketMQ(spec)
		first := r.login()
		require.NoError(t, r.control().Accepts(t.Context(), first))
		require.NoError(t, r.control().Rejects(t.Context(), rocketmq.Login{}))
		require.NoError(t, r.control().Rejects(t.Context(), rocketmq.Login{AccessKey: "nobody", SecretKey: first.SecretKey}))
		require.Error(t, r.control().Rejects(t.Context(), first), "the proof can fail")

		changed := e.Inject(r.ChangeSecret())
		second := r.login()
		require.NotEqual(t, first, second)
		require.NoError(t, r.control().Accepts(t.Context(), second))
		e.Inject(r.BrokerNode().Restart())
		e.Recovers("the new key outlives a restart", 30*time.Second, func(context.Context) error { return r.control().Accepts(t.Context(), second) })
		changed.Heal()
		require.Equal(t, first, r.login())
		e.Recovers("the former key is accepted", 5*time.Second, func(context.Context) error { return r.control().Accepts(t.Context(), first) })
	})
}

func TestSecretThatIsNotThereCannotChange(t *testing.T) {
	change := new(RocketMQ).ChangeSecret()
	require.ErrorContains(t, change.Apply(t.Context()), "start RocketMQ with an ACL")
	require.NoError(t, change.Heal(t.Context()))
}
