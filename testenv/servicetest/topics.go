package servicetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// maxTopics is how many inputs, and how many outputs, have a placeholder.
const maxTopics = 9

// topic is the name that the user has given, with its placeholder.
type topic struct{ name, placeholder string }

// followsInput reports whether the service derives the name from that of its input, as in {in}.reply.
func (t topic) followsInput() bool { return strings.Contains(t.name, "{in}") }

func (s *spec) parseTopics() (err error) {
	if s.inTopics, err = s.topicsOf("in", s.in, s.MoreIn); err != nil {
		return err
	}
	if s.outTopics, err = s.topicsOf("out", s.out, s.MoreOut); err != nil {
		return err
	}
	if s.DeadLetter != "" {
		e, err := s.parseTopic("dead-letter topic", s.DeadLetter, "with letters, digits and dashes")
		if err != nil {
			return err
		}
		s.deadTopics = []topic{{e.target, "dead_letter"}}
	}
	all := s.topics()
	for i, t := range all {
		first := slices.IndexFunc(all, func(other topic) bool { return other.name == t.name })
		switch {
		case t.name == "{in}":
			return errors.New("the topic {in} is both input and output")
		case first == i:
		case first < len(s.inTopics) && i >= len(s.inTopics):
			return fmt.Errorf("the topic %q is both input and output", t.name)
		default:
			return fmt.Errorf("the topic %q is named twice", t.name)
		}
	}
	return nil
}

func (s *spec) topicsOf(role string, first endpoint, more []string) ([]topic, error) {
	isOther := func(text string) bool { return slices.Contains([]string{"stdin", "stdout", "http"}, text) }
	switch {
	case len(more) > 0 && (first.shape != viaTopic || slices.ContainsFunc(more, isOther)):
		return nil, fmt.Errorf("several %sputs have to be topics: test any other kind in a separate run", role)
	case len(more) >= maxTopics:
		return nil, fmt.Errorf("there are more than %d %sputs", maxTopics, role)
	case first.shape != viaTopic:
		return nil, nil
	}
	topics := []topic{{first.target, role}}
	for i, text := range more {
		e, err := s.parseTopic(role+"put", text, "since there are several")
		if err != nil {
			return nil, err
		}
		topics = append(topics, topic{e.target, role + strconv.Itoa(i+2)})
	}
	return topics, nil
}

func (s *spec) topics() []topic { return slices.Concat(s.inTopics, s.outTopics, s.deadTopics) }

// isFixed reports whether the service has one of these topic names hard-coded. If so, none of them gets a unique
// suffix.
func (s *spec) isFixed(topics []topic) bool {
	inMessages := placeholdersIn(append([]string{s.Message}, s.Headers...)...)
	return slices.ContainsFunc(topics, func(t topic) bool {
		return !s.uses[t.placeholder] && !t.followsInput() && !slices.Contains(inMessages, t.placeholder)
	})
}

// names has the topics and the group of one claim. A field is empty if the service does not use it.
type names struct {
	inputs, outputs, deadLetters []string
	group                        string
	outPartitions                int
}

// all is in the order of [spec.topics].
func (n names) all() []string { return slices.Concat(n.inputs, n.outputs, n.deadLetters) }

func (n names) topics() map[string]int {
	all := map[string]int{}
	for _, name := range n.all() {
		all[name] = n.outPartitions
		if slices.Contains(n.inputs, name) {
			all[name] = keys
		}
	}
	return all
}

func (r *run) chooseNames() {
	choose := func(topics []topic) (chosen []string) {
		for _, t := range topics {
			switch {
			case t.followsInput():
				t.name = strings.Replace(t.name, "{in}", r.names.inputs[0], 1)
			case !r.isFixed(topics):
				t.name = r.env.UniqueName(t.name)
			}
			chosen = append(chosen, t.name)
		}
		return chosen
	}
	r.names = names{inputs: choose(r.inTopics), group: r.Group, outPartitions: keys}
	r.names.outputs = choose(r.outTopics)
	r.names.deadLetters = choose(r.deadTopics)
	if r.Ordered { // Partitions have no common order.
		r.names.outPartitions = 1
	}
	if r.uses["group"] {
		r.names.group = r.env.UniqueName(cmp.Or(r.Group, "service"))
	}
}

// deadLetterTopics returns the user's dead-letter topic, and the one to which RocketMQ itself moves a message that has
// failed too often.
func (r *run) deadLetterTopics() []string {
	if r.Broker != "rocketmq" || r.names.group == "" {
		return r.names.deadLetters
	}
	return append(slices.Clip(r.names.deadLetters), deadLetterQueue(r.names.group))
}

// follow reads several topics as one. Partition p of topic i is the stream i*keys+p.
// keep gets each record once, unless it is nil.
func (r *run) follow(topics []string, partitions int, keep func(topic string, record store.Record)) reader {
	seen := &sightings{}
	tails := make([]store.Tail, len(topics))
	for i, name := range topics {
		r.env.CloseAtEnd("the reader of "+name, tails[i].Close)
	}
	return func(ctx context.Context) (*sightings, error) {
		for i, name := range topics {
			topic := r.broker.open(store.Spec{Name: name, Partitions: partitions})
			err := tails[i].Read(ctx, topic, max(1, partitions), func(partition int, record store.Record) {
				if keep != nil {
					keep(name, record)
				}
				s := scanner{prefix: r.prefix, into: seen, stream: i*keys + partition}
				s.scan([]byte(record.Value + " " + record.Key))
				s.endRecord()
			})
			if err != nil {
				return nil, err
			}
		}
		return seen, nil
	}
}

// fansOut returns an error if a message is in two outputs, where one copy would hide the loss of the other.
func (s *spec) fansOut(output *sightings) error {
	topicOf := map[int]int{}
	for _, seen := range output.list {
		if other, isSeen := topicOf[seen.n]; isSeen && other != seen.stream/keys && len(s.outTopics) > 1 {
			return fmt.Errorf("the service copies a message to %s and %s, but several outputs are alternatives: "+
				"test each of these in a separate run", s.outTopics[other].name, s.outTopics[seen.stream/keys].name)
		}
		topicOf[seen.n] = seen.stream / keys
	}
	return nil
}
