package evidence

import "fmt"

// UnprovenError is a reason why a test can prove nothing about client or broker.
type UnprovenError struct {
	Kind   ReasonKind
	Reason string
	causes []error
}

// Unproven returns an [UnprovenError]. It wraps each argument that is an error.
func Unproven(kind ReasonKind, format string, args ...any) error {
	u := &UnprovenError{Kind: kind, Reason: fmt.Sprintf(format, args...)}
	for _, a := range args {
		if err, is := a.(error); is {
			u.causes = append(u.causes, err)
		}
	}
	return u
}

func (u *UnprovenError) Error() string   { return u.Reason }
func (u *UnprovenError) Unwrap() []error { return u.causes }
