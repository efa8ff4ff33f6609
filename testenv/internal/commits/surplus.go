package commits

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// steadyRun is how many consecutive messages must be handled too often before that counts as steady behavior.
const steadyRun = 10

func (m Message) hasSurplus() bool { return len(m.Handled) > max(1, m.Received) }

// Surplus returns the messages that were handled again, and more often than the links saw them delivered. A correct
// consumer has some if it retries a batch, or uses a retry topic.
func (o Observation) Surplus() (found []Message) {
	for _, messages := range o.Partitions {
		found = append(found, seq.Filter(messages, Message.hasSurplus)...)
	}
	return found
}

// SteadySurplus returns the last messages of a partition, if each of them was sent after the last fault had ended, and was
// handled more often than it was delivered. The retry of one batch does not count. It is recognized because it repeats
// no message until all messages of the batch have been handled once.
func (o Observation) SteadySurplus() []Message {
	if len(o.Faults) == 0 {
		return nil
	}
	ended := o.Faults[len(o.Faults)-1].Ended
	if ended.IsZero() {
		return nil
	}
	for _, messages := range o.Partitions {
		end := len(messages)
		if end > 0 && len(messages[end-1].Handled) == 1 { // The consumer may be about to repeat it.
			end--
		}
		start := end
		for _, m := range slices.Backward(messages[:end]) {
			if m.Received == 0 || !m.hasSurplus() || m.Sent.Before(ended) {
				break
			}
			start--
		}
		run := messages[start:end]
		if len(run) >= steadyRun && run[len(run)-1].Handled[0].Sub(run[0].Handled[1]) > slack {
			return run
		}
	}
	return nil
}
