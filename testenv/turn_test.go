package testenv

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// anyProcess is a node that consists of a process.
type anyProcess struct {
	runtime.Node
	cmd *exec.Cmd
}

func (p anyProcess) PID() int { return p.cmd.Process.Pid }

// startsAs returns a broker that is about to start and consists of a shell with this script.
func startsAs(t *testing.T, e *Env, name, script string) *Broker {
	t.Helper()
	cmd := exec.Command("sh", "-c", script)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return fakeBroker(e, name, plan{version: "1.0"}, anyProcess{cmd: cmd})
}

func TestStartKeepsItsTurnWhileItNeedsTheProcessor(t *testing.T) {
	t.Parallel()
	const idleLimit = 3 * time.Second
	works := fmt.Sprintf("while kill -0 %d; do :; done", os.Getpid()) // and ends with this process
	for script, lets := range map[string]bool{"exec sleep 60": true, works: false} {
		t.Run(script, func(t *testing.T) {
			t.Parallel()
			among := scheduler.Turnstile{Dir: t.TempDir(), Places: 1}
			checked := false
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{Name: "testenv/turns"})
				leave, err := startsAs(t, e, "first", script).awaitTurn(e.ctx, among)
				require.NoError(tb, err)
				defer leave()
				time.AfterFunc(3*idleLimit, func() { e.cancel(errors.New("waited long enough")) })
				began := time.Now()
				next, err := startsAs(t, e, "second", "exec sleep 60").awaitTurn(e.ctx, among)
				if lets {
					require.NoError(tb, err)
					next()
					require.Greater(tb, time.Since(began), idleLimit-time.Second)
				} else {
					require.ErrorContains(tb, err, "waited long enough")
				}
				checked = true
				e.NotRun("it has no fault")
			})
			require.True(t, checked, d.text())
			if !lets {
				require.Equal(t, "a cluster to start (testenv/turns: first 1.0)", d.attrs["waits_for"])
			}
		})
	}
}

// A Kafka that is stopped in the middle of its start has the turn until it is seen to hang.
func TestBrokerStartsBesideOneWhoseStartHangs(t *testing.T) {
	fullProfile(t)
	t.Setenv("BROKERFAULT_BACKEND", "process")
	requireRuntime(t)
	k := kafkaOn(nil, &kafka.Cluster{Version: "3.9.2", Topology: kafka.Topology{Brokers: 1}})
	p, err := k.plan(KafkaSpec{Version: "3.9.2", Brokers: 1})
	require.NoError(t, err)
	p.inspect = func(string, *link.Link) {}
	hangs, over := make(chan struct{}), make(chan struct{})
	ended := make(chan *double, 1)
	go func() {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{Name: "testenv/hangs"})
			e.settings.Scale = 10 // the other one may take long to start on a busy machine
			p.ready = func(context.Context) error {
				if err := syscall.Kill(k.nodes[0].PID(), syscall.SIGSTOP); err != nil {
					return err
				}
				close(hangs)
				<-over
				return Stop(errors.New("it hangs"))
			}
			e.start(p)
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
