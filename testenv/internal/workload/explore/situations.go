package explore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// situation is something that happens to a service while its broker is healthy. Unlike an episode, it has the same
// calls in every run, and expects no result.
type situation struct {
	name string
	// produce and consume make the calls between the constructor and Close. Nil skips the producer or the consumer.
	produce func(*visit, episode.Producer)
	consume func(*visit, *consumption)
	// transacts also runs the situation with the transactional producer.
	transacts bool
	// missing leaves the topic uncreated, and denied rejects the requests that need a permission.
	missing, denied bool
	// slow makes the handler slow, and adds a client with small limits.
	slow bool
}

var situations = []situation{
	{name: "nothing is wrong", produce: (*visit).sendSmall, consume: (*visit).receive, transacts: true},
	{name: "the topic is missing", produce: (*visit).sendSmall, consume: (*visit).awaitError, transacts: true, missing: true},
	{name: "access is denied", produce: (*visit).sendSmall, consume: (*visit).awaitError, transacts: true, denied: true},
	{name: "a record is too large", produce: (*visit).sendOversized, transacts: true},
	{name: "the application is slow", produce: (*visit).sendWithSlowCallbacks, consume: (*visit).receiveSlowly, slow: true},
	{name: "the handler fails", consume: (*visit).receiveAgain},
	{name: "partitions are added", produce: (*visit).sendWhileGrowing, consume: (*visit).receiveWhileGrowing},
}

func (s situation) appliesTo(kind schedule.Kind) bool {
	switch kind {
	case schedule.Consumer:
		return s.consume != nil
	case schedule.Transactions:
		return s.transacts
	}
	return s.produce != nil
}

// Situations is what a suite supplies for the ordinary situations. Its broker must not create topics by itself.
type Situations struct {
	// Basic wraps the client's functions for conformance tests, and Own is its API for episodes.
	Basic, Own BoundAPI
	// Denials names the faults in Requests that simulate a missing permission, such as
	// "produce.topic-authorization-failed".
	Requests []Request
	Denials  []string
	// Grow adds a partition to a topic, which a client uses through a path.
	Grow func(context.Context, Topic, *Path) error
	// ShortenPolls keeps a consumer on a path from waiting out a long poll when it closes. It may be nil.
	ShortenPolls func(*Path)
	// Oversized is a payload length in letters that exceeds the broker's record size limit, even after compression.
	Oversized int
	// Backlog is the number of records in each partition that fills the buffers of a consumer.
	Backlog int
	// UniqueName names groups, and MissingTopic is a topic that does not exist.
	UniqueName   func(prefix string) string
	MissingTopic string
}

// BoundAPI is a driver whose paths have the constructors of one API.
type BoundAPI struct {
	driver Driver
	kinds  []schedule.Kind
}

// BindAPI returns an API with the driver that newDriver makes for it.
func BindAPI[Cluster any](api episode.API[Cluster], newDriver func(episode.API[Cluster]) Driver) BoundAPI {
	_, subject := Complete(api, episode.API[Cluster]{})
	return BoundAPI{newDriver(api), subject.Kinds}
}

// Play runs the client's producers and consumer in every situation concurrently, and returns how their calls ended.
// scale multiplies the time limits. An error is a harness failure.
func (s Situations) Play(ctx context.Context, scale float64) (endings []evidence.Trait, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	visits := s.visits()
	defer forAll(visits, func(v *visit) { v.release(ctx) })
	// The set-up keeps the broker busy, so no client starts before it is complete.
	forAll(visits, func(v *visit) { v.err = v.prepare(ctx) })
	if !slices.ContainsFunc(visits, func(v *visit) bool { return v.err != nil }) {
		deadline := time.Now().Add(time.Duration(float64(visitLimit) * scale))
		forAll(visits, func(v *visit) {
			v.patience = time.Duration(float64(hangAfter) * scale)
			v.deadline = deadline
			poll.Sleep(ctx, time.Duration(slices.Index(visits, v))*startPause)
			v.play(ctx)
		})
	}
	for _, v := range visits {
		if err := errors.Join(v.err, ctx.Err()); err != nil {
			return nil, fmt.Errorf("set up %q: %w", v.title, err)
		}
		if !v.denied || v.rejected.Load() { // Otherwise the client has not been in the situation.
			endings = append(endings, v.endings...)
		}
	}
	return endings, nil
}

func forAll(visits []*visit, do func(*visit)) {
	var running sync.WaitGroup
	for _, v := range visits {
		running.Go(func() { do(v) })
	}
	running.Wait()
}

// visits returns a visit for each situation and each producer or consumer that it applies to.
func (s Situations) visits() (all []*visit) {
	for _, one := range situations {
		add := func(api BoundAPI, suffix string, setup episode.Setup) {
			for _, kind := range api.kinds {
				if one.appliesTo(kind) {
					title := fmt.Sprintf("%s, %s%s", one.name, kind, suffix)
					all = append(all, &visit{situation: one, suite: s, driver: api.driver, kind: kind, title: title, setup: setup})
				}
			}
		}
		add(s.Basic, "", episode.Setup{})
		add(s.Own, " of the API", episode.Setup{})
		if one.slow {
			add(s.Own, " of the API with small limits", episode.Setup{Choose: smallLimits})
		}
	}
	return all
}

// smallLimits chooses the smallest positive value of each number, and turns each switch on. Other settings stay as usual,
// as do those without a value of at most 16: they may be timers in milliseconds, which a busy machine would exceed.
func smallLimits(_ string, values []string) (chosen int) {
	smallest := 17
	for i, value := range values {
		if value == "true" {
			return i
		}
		if n, _ := strconv.Atoi(value); n > 0 && n < smallest {
			chosen, smallest = i, n
		}
	}
	return chosen
}

// rejectionLatency keeps a client that retries without a pause from taking the CPUs of the others.
const rejectionLatency = 10 * time.Millisecond

func (v *visit) prepare(ctx context.Context) (err error) {
	if v.topic, err = v.driver.NewTopic(ctx, Use{Kind: v.kind, Fixed: true}); err != nil {
		return err
	}
	v.setup.Topic = v.topic.Name()
	v.setup.Group = v.suite.UniqueName("situation")
	v.setup.Fatal = v.missing || v.denied
	if v.missing {
		v.setup.Topic = v.suite.MissingTopic
	}
	// The client's log is discarded, because a comparison would mistake its errors for those of a healthy client.
	if v.path, err = v.driver.Connect(io.Discard); err != nil {
		return err
	}
	if v.suite.ShortenPolls != nil {
		v.suite.ShortenPolls(v.path)
	}
	if v.setup.Fatal {
		for _, l := range v.path.allLinks() {
			l.Delay(rejectionLatency)
		}
	}
	if v.denied {
		err = v.deny(ctx)
	}
	if err != nil || v.kind != schedule.Consumer {
		return err
	}
	records := 1
	if v.slow {
		records = v.suite.Backlog
	}
	for partition := range v.topic.Partitions() {
		err = errors.Join(err, v.append(ctx, partition, records))
	}
	return errors.Join(err, v.topic.AddGroup(ctx, v.setup.Group))
}

// deny rejects the requests that need a permission, until ctx ends.
func (v *visit) deny(ctx context.Context) (err error) {
	in := Injection{Path: v.path, Topic: v.topic, Group: v.setup.Group, Hit: func() { v.rejected.Store(true) }}
	for _, q := range v.suite.Requests {
		for _, f := range q.Faults {
			if slices.Contains(v.suite.Denials, q.Name+"."+f.Name) {
				err = errors.Join(err, f.Inject(ctx, in))
			}
		}
	}
	return err
}

func (v *visit) append(ctx context.Context, partition, records int) error {
	values := make([]string, records)
	for i := range values {
		values[i] = v.nextValue()
	}
	return Persist(ctx, func() error { return v.topic.Append(ctx, partition, values) })
}

func (v *visit) nextValue() string { return strconv.FormatInt(v.issued.Add(1), 10) }

// release frees the path and the topic. A client that hangs keeps its ports, so that it reaches no other test.
func (v *visit) release(ctx context.Context) {
	if v.path != nil {
		v.path.cut()
		go func() {
			v.closing.Wait()
			v.path.close()
		}()
	}
	if v.topic != nil {
		_ = v.topic.Delete(ctx) // A topic that stays only takes memory.
	}
}
