package frames

import (
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
)

// Topics records the topics that commands name. The zero value is ready for use.
type Topics struct{ seen sync.Map }

type named struct{ command, topic string }

// Watch adds the rules that record them. They change no frame.
func (t *Topics) Watch(r *framing.Rules) {
	for command, number := range types {
		if !NamesTopic(command) {
			continue
		}
		r.Add(framing.Match{Type: number}, framing.Edit(func(frame []byte, _ func() bool) *framing.Outcome {
			if c, err := wire.Parse(frame); err == nil {
				t.seen.Store(named{command, wire.FullName(c.Text(wire.Topic))}, nil)
			}
			return nil
		}))
	}
}

// Of returns the sorted topics of a type of command.
func (t *Topics) Of(command string) (topics []string) {
	for key := range t.seen.Range {
		if n := key.(named); n.command == command {
			topics = append(topics, n.topic)
		}
	}
	slices.Sort(topics)
	return topics
}
