package testenv

// CountAcknowledged records that n more messages have just been acknowledged. The HTML report plots
// the total over time. It may be called from any goroutine.
func (e *Env) CountAcknowledged(n int) { e.record.Timeline().Count(n, 0) }

// CountConsumed is like [Env.CountAcknowledged] for messages that a consumer received for the first time.
func (e *Env) CountConsumed(n int) { e.record.Timeline().Count(0, n) }
