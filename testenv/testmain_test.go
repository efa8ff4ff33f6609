package testenv

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

type runFunc func() int

func (f runFunc) Run() int { return f() }

func TestBrokerThatIsLeftForReuseStopsAfterTheTests(t *testing.T) {
	brokers := newEchoRuntime(t)
	brokers.scheduler = processScheduler
	tests := func() int {
		for _, name := range []string{"first", "second"} {
			t.Run(name, func(t *testing.T) { brokers.startOrdinary(t, Shared) })
		}
		return 7
	}
	assert.Equal(t, 7, StopBrokersAfter(runFunc(tests)).Run())
	assert.EqualValues(t, 1, brokers.placed.Load())
	assert.Empty(t, processScheduler.Drain())
}
