package tally

import (
	"fmt"
	"slices"
	"time"
)

// Describe describes the error response that is relevant to a failure, or returns "". For a stalled client, pass
// [Other]: the error must then still occur, or be the last response to its kind of request. For wrong data, pass the
// role of the requests that carry the data, to get their latest error.
func (r Reading) Describe(w Window, role Role) string {
	errs := slices.DeleteFunc(slices.Clone(r.Errors), func(e Errors) bool {
		bears := e.Kind.Role == role
		if role == Other {
			bears = r.stillOccurs(e, w) || r.named(e.Kind.Name).Succeeded.Before(e.Latest().At)
		}
		return !bears || e.isRoutine(w) || !e.Latest().At.After(w.Began)
	})
	if len(errs) == 0 {
		return ""
	}
	if lasting := slices.DeleteFunc(slices.Clone(errs), func(e Errors) bool { return !r.stillOccurs(e, w) }); len(lasting) > 0 {
		errs = lasting
	}
	return r.describeErrors(slices.MaxFunc(errs, func(a, b Errors) int { return a.Latest().At.Compare(b.Latest().At) }), w)
}

func (r Reading) describeErrors(e Errors, w Window) string {
	times := "once"
	if n := e.Since(w.Began).Count(); n > 1 {
		times = fmt.Sprintf("%d times", n)
	}
	if r.stillOccurs(e, w) {
		return fmt.Sprintf("%s got %s %s, and still does", e.Kind.Name, e.Code.Name, times)
	}
	return fmt.Sprintf("%s got %s %s, last %v ago", e.Kind.Name, e.Code.Name, times, w.Now.Sub(e.Latest().At).Round(100*time.Millisecond))
}
