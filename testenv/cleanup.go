package testenv

import (
	"errors"

	"github.com/brokerfault/brokerfault/testenv/internal/record"
)

// cleanup ends everything in order. It never uses the test's context, which may have ended.
func (e *Env) cleanup() {
	e.t.Helper()
	defer e.record.ReportTimings()
	defer e.record.Time(record.Cleanup)()
	defer func() { // The brokers stop however the reporting ends.
		e.t.Helper()
		e.leases.Stop(e.judge.Result())
	}()
	e.scope.StopAlarm()
	if e.judge.NotePanic() {
		defer e.t.FailNow() // This ends the panic.
	}
	e.judge.Finish()
	e.leases.HealAll(&e.faults)
	e.scope.End(errors.New("the test has ended"))
	e.endIf(e.judge.Conclude())
}
