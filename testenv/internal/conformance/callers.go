package conformance

// Callers returns the step that limits the concurrent callers of later producers.
func Callers(n int) Step {
	return func(r *Run) { r.callers = min(r.callers, n) }
}
