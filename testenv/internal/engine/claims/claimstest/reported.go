package claimstest

import "testing"

// Reported runs a subtest and returns its attributes, which are complete only when it has ended. They are not
// passed on, so the subtest is not a case. The result is nil if go test's -run leaves the subtest out.
func Reported(t *testing.T, name string, test func(testing.TB)) (reported map[string]string) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		reported = map[string]string{}
		test(recorder{t, reported})
	})
	return reported
}

type recorder struct {
	testing.TB
	reported map[string]string
}

func (r recorder) Attr(key, value string) { r.reported[key] = value }
