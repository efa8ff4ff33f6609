package testenv

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// A Kafka that is stopped in the middle of its start has the turn until it is seen to hang.
func TestBrokerStartsBesideOneWhoseStartHangs(t *testing.T) {
	fullProfile(t)
	t.Setenv("BROKERFAULT_BACKEND", "process")
	requireRuntime(t)
	k := kafkaOn(new(Broker), &kafka.Cluster{Version: "3.9.2", Topology: kafka.Topology{Brokers: 1}})
	p, err := k.plan(KafkaSpec{Version: "3.9.2", Brokers: 1})
	require.NoError(t, err)
	p.Inspect = func(string, *link.Link) {}
	hangs, over := make(chan struct{}), make(chan struct{})
	ended := make(chan *double, 1)
	go func() {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{Name: "testenv/hangs"})
			k.holder = e.holder
			e.settings.Scale = 10 // the other one may take long to start on a busy machine
			p.Ready = func(context.Context) error {
				if err := syscall.Kill(k.nodes.Processes()[0].PID(), syscall.SIGSTOP); err != nil {
					return err
				}
				close(hangs)
				<-over
				return Stop(errors.New("it hangs"))
			}
			e.endIf(e.leases.Start(processScheduler, p))
		})
		ended <- d
	}()
	<-hangs
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{Name: "testenv/beside"})
		e.StartKafka(KafkaSpec{})
		require.Empty(tb, ended, "the other one hangs still")
		close(over)
		e.NotRun("it has no fault")
	})
	require.Contains(t, d.text(), "is ready after")
	hanging := <-ended
	hanging.requireVerdict(t, "environment")
	require.Contains(t, hanging.attrs["reason"], "it hangs")
}
