package kafkatest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// fixedNames serializes the tests of clients that have a fixed topic or group.
var fixedNames sync.Mutex

// watchFor is how long WrongTopic waits for a request for the right topic. It exceeds the usual pause between two
// requests for a missing topic.
const watchFor = 7 * time.Second

func (c Client) hasFixedNames() bool { return c.Topic != "" || c.Group != "" }

type offeredTopic struct {
	name  string
	taken atomic.Bool
}

// Topic returns the topic that the test uses, for a producer that is bound to one topic. If Produce calls this method,
// Send gets only that topic, and claims that need several topics are not run.
func (c Cluster) Topic() string {
	if c.topic == nil {
		return ""
	}
	c.topic.taken.Store(true)
	return c.topic.name
}

// hasOneTopic reports whether the started producer cannot send to another topic.
func (d *driver) hasOneTopic() bool { return d.client.Topic != "" || d.offered.taken.Load() }

func (d *driver) requireSeveralTopics() {
	if d.hasOneTopic() {
		d.env.Unsupported("the producer is for one topic only")
	}
}

// takeNames names the topic and the group, and removes what an earlier test left under fixed names.
func (d *driver) takeNames() {
	d.topic = cmp.Or(d.client.Topic, d.env.UniqueName("orders"))
	d.group = cmp.Or(d.client.Group, d.env.UniqueName("group"))
	d.offered.name = d.topic
	if !d.client.hasFixedNames() {
		return
	}
	d.requireVersion(1, 0)
	if !d.holdsNames { // the fault-free run of a sweep has several drivers
		fixedNames.Lock()
		d.holdsNames = true
		d.env.CloseAtEnd("the fixed names", fixedNames.Unlock)
	}
	d.require(d.Evict(d.env.Context()))
	// This also deletes the committed offsets.
	if err := d.kafka.DeleteTopic(d.env.Context(), d.topic); !errors.Is(err, kerr.UnknownTopicOrPartition) {
		d.require(err)
	}
}

func (d *driver) WrongTopic() error {
	if d.requested == nil {
		d.requested = hooks.OfKafka(d.kafka).WatchTopics(hooks.OfBroker(d.kafka).Context())
		d.watchedSince = time.Now()
	}
	topics := d.requested()
	if len(topics) == 0 || slices.Contains(topics, d.topic) || time.Since(d.watchedSince) < watchFor {
		return nil
	}
	return fmt.Errorf("the client was given the topic %q, but uses %q: if its topic is fixed, set Client.Topic", d.topic, topics[0])
}

func (d *driver) WrongGroup(ctx context.Context) error {
	if members, err := d.Members(ctx); err != nil || len(members) > 0 {
		return err
	}
	names, err := d.reference.Groups(ctx)
	for _, name := range names {
		if g, _ := d.reference.Describe(ctx, name); name != d.group && slices.Contains(g.Topics, d.topic) {
			return fmt.Errorf("the client was given the group %q, but uses %q: if its group is fixed, set Client.Group", d.group, name)
		}
	}
	return err
}
