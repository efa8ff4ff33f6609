package rocketmqtest

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// The test is here because it can share the broker of the claims.
func TestFailedSendsAreStoredOnlyIfTheFaultHitsTheResponse(t *testing.T) {
	tier.Harness(t)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("it is not a case")
	}
	env := testenv.New(t, testenv.Case{Name: "rocketmqtest/faults", Claim: "faults of requests are not applied", Client: testenv.NoClient, Shares: true, Concurrent: true})
	r, ctx := env.StartRocketMQ(Client{}.spec()), env.Context()
	r.Intercept()
	d := newDriver(env, r, Client{}, 1)
	require.NoError(t, d.CreateTopic(ctx, 1))
	var want []string
	for request, send := range map[string]func(body string) error{
		"SEND_MESSAGE": func(body string) error {
			master := rocketmq.Server{Address: hooks.OfRocketMQ(r).NodeAddress(1), Limit: time.Minute}
			return master.SendMessages(ctx, d.topic, 0, []rocketmq.Message{{Body: body}})
		},
		"SendMessage": func(body string) error {
			p, err := rocketmq.Connect(r.Endpoint(), rocketmq.Destination{Topic: d.topic})
			require.NoError(t, err)
			defer p.Close()
			return p.Send(ctx, body)
		},
	} {
		try := func(f testenv.Fault, stored bool) (err error) {
			env.Inject(f.Then(func(context.Context) error { err = send(f.Name); return nil })).Heal()
			if stored {
				want = append(want, f.Name)
			}
			return err
		}
		for _, frames := range []testenv.RocketMQFrames{testenv.RocketMQRequests(request), testenv.RocketMQResponses(request)} {
			for _, code := range frames.Errors() {
				require.ErrorContains(t, try(r.Fail(frames, code), frames.Responses), code)
			}
			require.Error(t, try(r.Lose(frames), frames.Responses))
			require.NoError(t, try(r.Delay(frames, time.Millisecond), true))
		}
		require.Error(t, try(r.Truncate(testenv.RocketMQResponses(request)), true))
	}
	env.Within("the last message is stored", time.Minute, func(ctx context.Context) error {
		_, err := store.Read(ctx, d, 0, want[len(want)-1])
		return err
	})
	got, err := r.Messages(ctx, d.topic, 0)
	require.NoError(t, err)
	require.Equal(t, want, got)
}
