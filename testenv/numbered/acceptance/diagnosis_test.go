package acceptance

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// asFreezing is the argument with which this test binary is a program that never dials again after a lost connection.
const asFreezing = "freeze"

func init() {
	if len(os.Args) == 2 && os.Args[1] == asFreezing {
		runFreezing()
	}
}

// watchedConn records that a read has failed.
type watchedConn struct {
	net.Conn
	isLost *atomic.Bool
}

func (c watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil && !errors.Is(err, net.ErrClosed) && !errors.Is(err, os.ErrDeadlineExceeded) && !c.isLost.Swap(true) {
		log.Print("ERROR the connection is lost")
		go spinForever()
	}
	return n, err
}

func spinForever() {
	for range int64(1 << 62) {
		_ = time.Now()
	}
}

func runFreezing() {
	var isLost atomic.Bool
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if isLost.Load() {
			return nil, errors.New("the client has given up")
		}
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return watchedConn{conn, &isLost}, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(os.Getenv("BROKER")), kgo.ConsumerGroup(os.Getenv("GROUP")), kgo.Dialer(dial),
		kgo.ConsumeTopics(os.Getenv("TOPIC")), kgo.AutoCommitInterval(moment), kgo.FetchMaxWait(moment))
	if err != nil {
		log.Panic(err)
	}
	for {
		client.PollFetches(context.Background()).EachRecord(func(order *kgo.Record) { fmt.Printf("%s\n", order.Value) })
	}
}

func TestFailureOfAFrozenProgramShowsItsState(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	require.NoError(t, err)
	o := runProgramCase(t, func(c *programCase) {
		c.orders.ReadResults(numbered.FromOutput(c.env.RunProgram(testenv.ProgramSpec{
			Command: []string{self, asFreezing},
			Env:     []string{"BROKER=" + c.kafka.Addresses()[0], "GROUP=" + c.orders.Group, "TOPIC=" + c.orders.Name},
		})))
		c.orders.Feed()
		c.env.Inject(c.kafka.Cut().For(time.Second))
		c.orders.RequireHandled(3 * time.Second)
	})
	o.RequireVerdict("not recovered", "the client is at fault")
	// The reason names the missing requests in place of the missing dial once the silence has lasted for some seconds.
	assert.Regexp(t, `has not (dialed since the fault ended|asked for messages for \d+s)`, o.Attrs["reason"])
	assert.Contains(t, o.Text(), "no program has dialed the broker since the fault ended")
	assert.Equal(t, "client", o.Attrs["at_fault"], o.Text())
	assert.Regexp(t, `call: +goroutine \d+ \[runn.*acceptance.spinForever`, o.Text())
	assert.Regexp(t, `log: .*ERROR the connection is lost`, o.Text())
	assert.NotRegexp(t, `log: +\d+\n`, o.Text())
	assert.NotContains(t, o.Text(), "-try-upgrades")
}

func TestResultsMayFailForAsLongAsTheFirstStartMayTake(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		start         time.Duration
		stores        bool
		verdict, says string
	}{
		"it starts in time": {time.Minute, true, "recovered", ""},
		"it does not":       {5 * time.Minute, true, "environment", "the table does not exist"},
		"it stores nothing": {0, false, "environment", "although the consumer has fetched messages"},
	} {
		casetest.RunVirtual(t, name, func(t *testing.T) {
			casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
				c := startTopic(t, env, numbered.Spec{})
				db := new(table)
				db.fail(errors.New("the table does not exist"))
				c.orders.ReadResults(numbered.FromFunc(db.list))
				c.handleWith(func(r *kgo.Record) {
					if tt.stores {
						db.insert(string(r.Value))
					}
				})
				env.Go(func(ctx context.Context) {
					if poll.Sleep(ctx, tt.start) {
						db.fail(nil)
					}
				})
				c.orders.Feed()
				env.Inject(c.kafka.Cut().For(time.Second))
				c.orders.RequireHandled(time.Minute)
			}).RequireVerdict(tt.verdict, tt.says)
		})
	}
}

func TestHangAtTheEndIsBlamedOnlyWhileTheStoreIsUp(t *testing.T) {
	t.Parallel()
	for verdict, stopsStore := range map[string]bool{"environment": true, "not recovered": false} {
		casetest.RunVirtual(t, verdict, func(t *testing.T) {
			casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
				s := startConnecting(startTopic(t, env, numbered.Spec{}))
				env.RunService(func(ctx context.Context) error {
					<-ctx.Done()
					time.Sleep(budget)
					return nil
				})
				env.Check("it works", func(context.Context) error { return nil })
				if stopsStore {
					_ = s.stop(env.Context())
				}
			}, testenv.Case{NoFault: true}).RequireVerdict(verdict, "stop")
		})
	}
}
