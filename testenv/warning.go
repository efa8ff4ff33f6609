package testenv

// Advisory returns the check as one whose failure is a warning: the wait returns false, and the test
// continues and can pass. faultgate shows warnings, and compare treats a new one as a regression. A
// panic, and a failure that KnownBad lists, remain failures.
func (c NamedCheck) Advisory() NamedCheck {
	c.check.Advisory = true
	return c
}
