package testenv

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAdvisoryCheckWarnsAndTheTestContinues(t *testing.T) {
	held := true
	d, failed := afterFault(t, Case{}, func(e *Env) {
		held = e.Named("producer/closes").Advisory().Within("it closes", time.Minute, times)
	})
	require.False(t, held)
	require.Empty(t, failed)
	require.Equal(t, "recovered", d.attrs["verdict"])
	require.Contains(t, d.attrs["warnings"], `"check":"producer/closes","symptom":"stall"`)
}

func TestPanicsAndListedFailuresAreNotWarnings(t *testing.T) {
	for want, probe := range map[string]Probe{
		"stall in consumer/resumes (known)": times,
		"panic in consumer/resumes":         func(context.Context) error { panic("bug") },
	} {
		d, failed := afterFault(t, Case{KnownBad: []Combination{knownStall}}, func(e *Env) {
			e.Named("consumer/resumes").Advisory().Within("it reads", time.Minute, probe)
		})
		require.Equal(t, []string{want}, failed)
		require.Empty(t, d.attrs["warnings"])
	}
}

func TestLettingAFaultLastProvesNothing(t *testing.T) {
	var took time.Duration
	d, _ := afterFault(t, Case{}, func(e *Env) {
		fault, began := e.Inject(harmless), time.Now()
		fault.Last(time.Minute)
		took = time.Since(began)
	})
	require.Equal(t, time.Minute, took)
	require.Equal(t, "environment", d.attrs["verdict"])
}
