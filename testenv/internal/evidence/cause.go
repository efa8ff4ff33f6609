package evidence

import "errors"

// CausedError is the error of a check whose cause the history shows. Failures with the same Cause and Fix are
// reported once, so what differs between them belongs in Err.
type CausedError struct {
	Err        error
	Cause, Fix string
}

func (e *CausedError) Error() string { return e.Err.Error() }
func (e *CausedError) Unwrap() error { return e.Err }

// AdoptCause takes Cause and Hint from a [CausedError], if err has one.
func (f *FailedCheck) AdoptCause(err error) {
	if caused, found := errors.AsType[*CausedError](err); found {
		f.Cause, f.Hint = caused.Cause, caused.Fix
	}
}
