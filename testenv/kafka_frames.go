package testenv

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// KafkaFrames says which requests or responses at the links of a Kafka a fault is for.
// They are counted over all its brokers and connections, from the fault's injection on.
type KafkaFrames struct {
	// Key is the API key of the requests, as kmsg.Metadata.Int16(). Zero is Produce.
	Key int16
	// Answers picks the responses to these requests; false is the requests themselves.
	Answers bool
	// Nth picks the n-th one only, counted from 1. Zero is every one.
	Nth int
	// Topic picks only those that list this topic. Empty is all.
	Topic string
	// Node picks only those of the broker with this ID. Nil is all.
	Node *int
}

// KafkaRequests picks all requests with an API key: KafkaRequests(kmsg.Produce.Int16()).
func KafkaRequests(key int16) KafkaFrames { return KafkaFrames{Key: key} }

// KafkaResponses picks all responses to requests with an API key.
func KafkaResponses(key int16) KafkaFrames { return KafkaFrames{Key: key, Answers: true} }

// Only returns the n-th of these frames alone, counted from 1 over all brokers and connections.
func (f KafkaFrames) Only(n int) KafkaFrames {
	f.Nth = n
	return f
}

// Of returns only those of these frames that list a topic, by its name or its ID. [Kafka.Fail] then fails only that
// topic, and the other faults hit the whole frame. A request in a version that the build's kmsg does not know passes.
//
// A Fetch request is of all topics in its session (KIP-227), and an error of the session hits them all.
func (f KafkaFrames) Of(topic string) KafkaFrames {
	f.Topic = topic
	return f
}

// At returns only those of these frames that one broker receives or sends. [KafkaFrames.Only] then counts only those.
func (f KafkaFrames) At(id int) KafkaFrames {
	f.Node = &id
	return f
}

// Hold keeps frames back; what follows one in its direction of its connection waits
// behind it. It takes effect when one is held, and heals by releasing them.
func (k *Kafka) Hold(f KafkaFrames) Fault { return k.frames(f, "held", framing.Hold()) }

// Delay hands frames on d after they have arrived; what follows one in its direction of
// its connection waits behind it. It takes effect when one is delayed. The heal lets go what is
// still kept back.
func (k *Kafka) Delay(f KafkaFrames, d time.Duration) Fault {
	return k.frames(f, fmt.Sprintf("delayed by %v", d), framing.Delay(d))
}

// Drop drops frames; later frames on the same connection pass. It takes effect when a frame was
// dropped. After the heal all frames pass.
func (k *Kafka) Drop(f KafkaFrames) Fault { return k.frames(f, "dropped", framing.Drop()) }

// Lose drops frames and resets the connection of each. It takes effect when one was lost. The
// heal lets later ones pass.
func (k *Kafka) Lose(f KafkaFrames) Fault { return k.frames(f, "lost", framing.Lose()) }

// Truncate passes on the first half of responses, and resets the connection of each. It takes effect
// when one was truncated.
func (k *Kafka) Truncate(f KafkaFrames) Fault { return k.frames(f, "truncated", framing.Truncate()) }

// Fail makes requests fail with an error code, such as kerr.NotCoordinator.Code. With [KafkaRequests]
// the broker does not apply them. With [KafkaResponses] it does, and its response is replaced. The
// fault takes effect when one has failed.
//
// A code that no broker sends in that situation is rejected, with a list of the valid ones. Requests
// that cannot get the code, such as a Produce with acks=1 for NOT_ENOUGH_REPLICAS, pass and are not
// counted for Only. So do those of a version that the build's kmsg does not know. If no other request
// comes, the fault's error says why they were skipped. Fail needs Kafka 0.10.
func (k *Kafka) Fail(f KafkaFrames, code int16) Fault { return k.fail(f, code, nil) }

// OmitLeaderEpochs gives every partition the leader epoch -1 in Metadata responses, as Redpanda does while it knows no
// leader. The leaders stay, and there is no error. A client needs that epoch to detect a truncated log (KIP-320). The
// fault takes effect when a response has lost an epoch, which needs Kafka 2.1 and a client that refreshes its metadata.
func (k *Kafka) OmitLeaderEpochs() Fault {
	return k.frames(KafkaRequests(kmsg.Metadata.Int16()), "served without leader epochs", framing.Edit(frames.OmitLeaderEpochs))
}

// AnyPartition is, for [Kafka.FailPartition], whichever partition the error can hit first.
const AnyPartition = frames.FirstPartition

// FailPartition is [Kafka.Fail] for one partition of each topic. The rest of a request succeeds.
func (k *Kafka) FailPartition(f KafkaFrames, code int16, partition int) Fault {
	return k.fail(f, code, &partition)
}

func (k *Kafka) fail(f KafkaFrames, code int16, only *int) Fault {
	become := failedWith(frames.Failure{Code: code}.Name(), f.Answers)
	if only != nil {
		become += " for one partition"
	}
	name := frameName(f, f.Nth, become) + k.nodes.Suffix()
	return Fault{Name: name, ofLinks: true}.with(k.control.Fail(kafka.Frames(f), become, code, only))
}

func (k *Kafka) frames(f KafkaFrames, become string, action framing.Action) Fault {
	name := frameName(f, f.Nth, become) + k.nodes.Suffix()
	return Fault{Name: name, ofLinks: true}.with(k.control.OnFrames(kafka.Frames(f), become, action))
}

// Requests returns how many requests with this API key have reached the links since the start,
// those of the harness's own metadata probes included: readiness, and the proofs of a kill, a
// pause, a cut and a restart. It misses what TLS hides.
func (k *Kafka) Requests(key int16) int { return int(k.control.Wire.Seen(int(key), link.Up)) }

// Answers returns how many responses to requests with this API key have reached the links since the
// start, those to the harness's own probes included. It misses what TLS hides.
func (k *Kafka) Answers(key int16) int { return int(k.control.Wire.Seen(int(key), link.Down)) }

// String says it in words: "response 2 to Metadata".
func (f KafkaFrames) String() string {
	if id := f.Node; id != nil {
		f.Node = nil
		return fmt.Sprintf("%s at %s", f.String(), kafka.NodeName(*id))
	}
	if topic := f.Topic; topic != "" {
		return fmt.Sprintf("%v for %q", f.Of(""), topic)
	}
	return describeFrames(kmsg.NameForKey(f.Key), f.Answers, f.Nth)
}

// WatchTopics returns a function that lists the topics whose metadata clients request from now until
// the test ends. It misses what TLS hides.
func (k *Kafka) WatchTopics() func() []string {
	var seen sync.Map
	if match, err := k.control.Match(kafka.Frames{Key: kmsg.Metadata.Int16()}); err == nil {
		rule := k.control.Wire.Add(match, framing.Edit(func(frame []byte, _ func() bool) *framing.Outcome {
			for _, topic := range frames.RequestedTopics(frame) {
				seen.Store(topic, true)
			}
			return nil
		}))
		context.AfterFunc(k.nodes.Context(), rule.Remove)
	}
	return func() (topics []string) {
		for topic := range seen.Range {
			topics = append(topics, topic.(string))
		}
		slices.Sort(topics)
		return topics
	}
}
