package evidence

import "time"

const (
	// firstStepMS is the resolution of a new series.
	firstStepMS = 50
	// maxSteps bounds a series: the step doubles whenever a run outgrows it.
	maxSteps = 96
)

// Series counts messages over time. Element i is the count between i and i+1 steps after the start.
type Series struct {
	StepMS       int64 `json:"step_ms"`
	Acknowledged []int `json:"acknowledged"`
	Consumed     []int `json:"consumed"`
}

func (s *Series) add(atMS int64, acknowledged, consumed int) {
	s.StepMS = max(s.StepMS, firstStepMS)
	for atMS/s.StepMS >= maxSteps {
		s.StepMS, s.Acknowledged, s.Consumed = 2*s.StepMS, sumPairs(s.Acknowledged), sumPairs(s.Consumed)
	}
	i := int(atMS / s.StepMS)
	for len(s.Acknowledged) <= i {
		s.Acknowledged, s.Consumed = append(s.Acknowledged, 0), append(s.Consumed, 0)
	}
	s.Acknowledged[i] += acknowledged
	s.Consumed[i] += consumed
}

func sumPairs(counts []int) []int {
	sums := make([]int, (len(counts)+1)/2)
	for i, n := range counts {
		sums[i/2] += n
	}
	return sums
}

// Count adds messages to the timeline's series at the current time.
func (t *Timeline) Count(acknowledged, consumed int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.series.add(time.Since(t.was.Started).Milliseconds(), acknowledged, consumed)
}
