package rocketmqtest_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

// controls are wrappers that do something wrong, and the claim that has to find it. One that is slow but
// right has to pass.
var controls = map[string]struct {
	claimstest.Control
	change func(*rocketmqtest.Client)
}{
	"gives-up": {
		claimstest.Control{Claim: "broker-killed", Fails: consumerGoesOn, Says: "Consume returned: "},
		func(c *rocketmqtest.Client) { c.Consume = givesUp },
	},
	"acknowledges-first": {
		claimstest.Control{Claim: "dead-letter", Fails: "the message is in the dead-letter queue", Says: "is not among the 0 of the dead-letter queue"},
		func(c *rocketmqtest.Client) { c.Consume = acknowledgesFirst },
	},
	"ignores-errors": {
		claimstest.Control{Claim: "broker-killed", Fails: "what was acknowledged is stored", Says: "messages acknowledged but lost"},
		func(c *rocketmqtest.Client) { c.Produce = ignoresErrors },
	},
	"slow": {
		claimstest.Control{Claim: "broker-paused"},
		func(c *rocketmqtest.Client) {
			c.Produce, c.Consume, c.Encode, c.Decode = producesSlowly, consumesSlowly, withVersion, withoutVersion
		},
	},
}

func TestSuiteBlamesOnlyWrappersThatAreWrong(t *testing.T) {
	startsBrokers(t)
	for name, control := range controls {
		t.Run(name, func(t *testing.T) {
			c := official()
			c.Name = name
			control.change(&c)
			rocketmqtest.CheckControl(t, c, control.Control)
		})
	}
}

// ignoresErrors makes a producer that reports what failed as sent. Without a deadline, the client's
// retries can outlast a broker that is away for three seconds, and nothing fails.
func ignoresErrors(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	send, stop, err := produce(at, topic)
	return func(ctx context.Context, values ...string) error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_ = send(ctx, values...)
		return nil
	}, stop, err
}

// version begins all that the slow wrapper stores.
const version = "v1|"

func withVersion(value string) []byte { return []byte(version + value) }

func withoutVersion(stored []byte) (string, error) {
	value, is := strings.CutPrefix(string(stored), version)
	if !is {
		return "", fmt.Errorf("%q has no version", stored)
	}
	return value, nil
}

// producesSlowly makes a producer that sends a message a second.
func producesSlowly(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	send, stop, err := produce(at, topic)
	return func(ctx context.Context, values ...string) error {
		for _, v := range values {
			time.Sleep(time.Second)
			if err := send(ctx, string(withVersion(v))); err != nil {
				return err
			}
		}
		return nil
	}, stop, err
}

// consumesSlowly handles 30 messages a second, and acknowledges each by itself.
func consumesSlowly(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error) error {
	return consumeSimple(ctx, at, topic, group, func(stored string) error {
		time.Sleep(time.Second / 30)
		value, err := withoutVersion([]byte(stored))
		if err != nil {
			return err
		}
		return handle(value)
	})
}

// givesUp is a loop that ends at the first error.
func givesUp(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error) error {
	c, err := simple(at, topic, group)
	if err != nil {
		return err
	}
	defer func() { _ = c.GracefulStop() }()
	for {
		messages, err := c.Receive(ctx, 16, 10*time.Second)
		if err != nil && !isEmpty(err) {
			return err
		}
		for _, m := range messages {
			if handle(string(m.GetBody())) != nil {
				continue
			}
			if err := c.Ack(ctx, m); err != nil {
				return err
			}
		}
	}
}

// acknowledgesFirst is a loop that goes on for ever, but acknowledges what is not yet handled.
func acknowledgesFirst(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error) error {
	c, err := simple(at, topic, group)
	if err != nil {
		return err
	}
	defer func() { _ = c.GracefulStop() }()
	for ctx.Err() == nil {
		messages, _ := c.Receive(ctx, 16, 10*time.Second)
		for _, m := range messages {
			// On a busy machine the answer may be late: the message is handled all the same, or it would be lost.
			_ = c.Ack(ctx, m)
			_ = handle(string(m.GetBody()))
		}
	}
	return ctx.Err()
}

// It runs in a process of its own, since such a client is no case.
func TestWhatAClientCannotDoIsNotRun(t *testing.T) {
	const itself = "ROCKETMQTEST_NOTHING"
	if os.Getenv(itself) == "1" {
		c := official()
		c.Name, c.Consume, c.KnownBad, c.Claims = "producer", nil, nil, []string{"ack-lost"}
		rocketmqtest.Test(t, c)
		return
	}
	self := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	self.Env = append(os.Environ(), itself+"=1", "BROKERFAULT_LIST=", "BROKERFAULT_REQUIRE=1")
	out, err := self.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), "the client has no consumer")
	require.NotContains(t, string(out), "--- PASS: "+t.Name()+"/")
}
