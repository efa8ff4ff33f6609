package evidence

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"
)

const (
	// firstStepMS is the resolution of a new series.
	firstStepMS = 50
	// maxSteps bounds a series: the step doubles whenever a run outgrows it.
	maxSteps = 96
)

// Series counts messages over time. Element i is the count between i and i+1 steps after StartMS.
type Series struct {
	StartMS      int64  `json:"start_ms"`
	StepMS       int64  `json:"step_ms"`
	Acknowledged Counts `json:"acknowledged"`
	Consumed     Counts `json:"consumed"`
}

// Counts is a string in JSON, "[1,0,2]", so that an indented report does not take a line for each number.
type Counts []int

// MarshalText implements [encoding.TextMarshaler].
func (c Counts) MarshalText() ([]byte, error) { return json.Marshal([]int(c)) }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (c *Counts) UnmarshalText(text []byte) error {
	if bytes.Count(text, []byte(",")) >= maxSteps {
		return fmt.Errorf("a series has more than %d steps", maxSteps)
	}
	return json.Unmarshal(text, (*[]int)(c))
}

func (s *Series) add(atMS int64, acknowledged, consumed int) {
	if s.StepMS == 0 {
		s.StartMS, s.StepMS = atMS, firstStepMS
	}
	atMS -= s.StartMS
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
