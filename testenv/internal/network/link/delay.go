package link

import "time"

// chunk is a piece of a stream and the time when it was read.
type chunk struct {
	data []byte
	read time.Time
}

// delay passes each chunk on once it is as old as the link's latency, which may change
// while it waits.
func (p *pipe) delay(in <-chan chunk, out chan<- []byte) {
	defer close(out)
	for c := range in {
		for {
			latency := p.now().delay
			if latency == 0 || waitUntil(c.read.Add(latency), p.changedDelay) {
				break
			}
		}
		out <- c.data
	}
}

// waitUntil returns false if changed is signaled first.
func waitUntil(due time.Time, changed <-chan struct{}) bool {
	timer := time.NewTimer(time.Until(due))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-changed:
		return false
	}
}
