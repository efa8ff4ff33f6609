package servicetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
)

// warmUp starts the service and the feed, and returns when messages flow at a rate that the service handles.
func (r *run) warmUp() {
	r.t.Helper()
	first := r.instances[0]
	s := &startup{run: r, bytes: r.broker.links().BytesFromClients(), suspicions: map[string]*suspicion{}, staleRecords: -1}
	r.must(first.start())
	var feeding sync.WaitGroup
	r.feed.start(r.env.Context(), &feeding)
	r.env.CloseAtEnd("the feed", func() {
		if first.stdin != nil {
			first.stdin.end()
		}
		feeding.Wait()
	})
	r.await(check.ServiceStarts.Within(max(r.Recovery, check.ServiceStarts.Limit)), s.probe)
	// A consumer may start at the end of its topic.
	r.history.Append(history.Event{Kind: history.Excused, Name: check.ServiceStarts.ID, Span: history.Span{First: 1, N: r.history.Len()}})
	r.adoptGroup()
	r.feed.fitTo(r.measureThroughput())
	r.conclude(check.ServiceStarts, s.exited())
	_, r.connections = r.broker.links().ConnectionCounts()
}

// adoptGroup takes the group from the service's requests if none was named. Like a group that is prepared, it has
// committed offsets before the first fault.
func (r *run) adoptGroup() {
	_, groups := r.broker.requested()
	if r.names.group != "" || r.names.in == "" || len(groups) != 1 {
		return
	}
	r.names.group = groups[0]
	if k, isKafka := r.broker.(*kafkaBroker); isKafka {
		_ = r.allow(commitInterval, func(ctx context.Context) error {
			offsets, err := k.reference.Committed(ctx, r.names.group, r.names.in, keys)
			if err == nil && slices.Contains(offsets, -1) {
				return errors.New("a partition has no committed offset")
			}
			return err
		})
	}
}

// measureThroughput returns how many messages of each key the service handles in a second.
func (r *run) measureThroughput() float64 {
	const sample, patience = 8, 3 * time.Second
	r.feed.setRate(0)
	mark, began := r.history.Len(), time.Now()
	r.feed.sendNow(sample)
	seen, total, progressed := 0, 0, began
	for seen < sample*keys && time.Since(progressed) < patience && r.env.Context().Err() == nil {
		r.pause(pollInterval)
		streams, _, _ := r.read(r.env.Context())
		all := slices.Concat(streams...)
		if len(all) > total && time.Since(began) < r.Recovery {
			total, progressed = len(all), time.Now()
			seen = len(slices.DeleteFunc(all, func(s history.Stored) bool { return int(s.ID) <= mark }))
		}
	}
	if seen < sample*keys { // It writes in batches, which a low rate would never fill.
		return maxBurst
	}
	return sample / progressed.Sub(began).Seconds()
}

// A mistake is reported when its sign has lasted for idleFor while the service did nothing, or for signFor in
// all. A service that is still starting keeps a CPU busy, however slow the machine is.
const idleFor, signFor = 8 * time.Second, 60 * time.Second

// suspicion is the sign of a mistake.
type suspicion struct {
	since, sampled time.Time
	idle           time.Duration
}

// startup finds out why nothing reaches the output.
type startup struct {
	*run
	// bytes is what the links had got before the service started, and connected is when they got more.
	bytes      int64
	connected  time.Time
	suspicions map[string]*suspicion
	// staleRecords is how many records without an ID the output had at first, or -1.
	staleRecords int
}

func (s *startup) exited() error {
	if exits := s.instances[0].exitsSince(time.Time{}); len(exits) > 0 {
		// A usage text pushes the cause out of the log's end.
		firstLine, _, _ := strings.Cut(s.instances[0].log.String(), "\n")
		err := fmt.Errorf("the program exited on a healthy broker (%s); its log begins with %.200q", exits[0].status, firstLine)
		if s.runsConcurrently.Load() {
			return fmt.Errorf("%w; if its copies share a port, a file or a transactional ID, use -parallel 1", err)
		}
		return err
	}
	return nil
}

func (s *startup) probe(ctx context.Context) error {
	if err := s.exited(); err != nil {
		return testenv.Permanent(err)
	}
	if s.connected.IsZero() && s.broker.links().BytesFromClients() > s.bytes {
		s.connected = time.Now()
	}
	streams, anonymous, err := s.read(ctx)
	working := s.keysAfter(0, streams)
	if wrong := s.wrongGroup(); wrong != nil {
		if working > 0 {
			return testenv.Permanent(wrong)
		}
		return s.suspect("group", idleFor, wrong)
	}
	switch {
	case working == keys && s.connected.IsZero():
		return testenv.Permanent(errors.New("messages reach the output, but not through the broker of the test"))
	case working == keys:
		return nil
	case working > 0:
		return s.suspect("keys", s.Recovery/2, fmt.Errorf("only %d of %d keys reach the output: the service has to read all partitions", working, keys))
	}
	// A low rate spares a slow service a backlog. One that stays silent may be waiting for a full batch.
	if !s.connected.IsZero() && time.Since(s.connected) > 4*time.Second || s.in.shape != viaTopic && s.feed.rejection() == nil {
		s.feed.setRate(fullRate)
	}
	return s.diagnose(anonymous, err)
}

// diagnose returns the likeliest reason for an empty output. readErr is that of the output's reader.
func (s *startup) diagnose(output sightings, readErr error) error {
	if rejection := s.feed.rejection(); rejection != nil && s.in.shape == viaHTTP {
		return s.suspect("input", idleFor, fmt.Errorf("the input is not accepted: %w", rejection))
	}
	if s.connected.IsZero() {
		return s.suspect("connection", idleFor, fmt.Errorf("the service has not connected to %s", s.address()))
	}
	if err := s.wrongTopic(); err != nil {
		return s.suspect("topic", idleFor, err)
	}
	if readErr != nil {
		return s.suspect("reader", idleFor, errors.New(readErr.Error())) // The command may be wrong, so it is not the harness's error.
	}
	if s.staleRecords < 0 {
		s.staleRecords = output.anonymous
	}
	// The lines of a start are no evidence, so there has to be about one record for each message.
	if n := output.anonymous - s.staleRecords; n >= 50 && n >= s.history.Len()/2 {
		return s.suspect("id", idleFor/2, fmt.Errorf("no output has an ID such as %s; the latest is %q: put {id} into a field that the service keeps", s.prefix.id(1), output.example))
	}
	if output.anonymous > s.staleRecords {
		return s.suspect("empty", s.Recovery/2, fmt.Errorf("no output has an ID such as %s; the latest is %q", s.prefix.id(1), output.example))
	}
	return s.suspect("empty", s.Recovery/2, fmt.Errorf("the output %q is empty: check its name, and whether the service accepts the message %s",
		s.secrets.hide(s.Out), s.secrets.hide(string(s.feed.message(1, 0)))))
}

// suspect returns an error, which is permanent once its sign has lasted.
func (s *startup) suspect(sign string, patience time.Duration, err error) error {
	one, now := s.suspicions[sign], time.Now()
	if one == nil {
		one = &suspicion{since: now, sampled: now}
		s.suspicions[sign] = one
	}
	if !s.instances[0].process().busy() {
		one.idle += min(now.Sub(one.sampled), 4*pollInterval)
	}
	if one.sampled = now; one.idle > s.scaled(patience) || now.Sub(one.since) > s.scaled(signFor+patience) {
		return testenv.Permanent(err)
	}
	return err
}

func (s *startup) address() string {
	if v := s.broker.addresses(); !s.uses["nameserver"] {
		return v["brokers"]
	}
	return s.broker.addresses()["nameserver"]
}

func (s *startup) wrongTopic() error {
	requested, _ := s.broker.requested()
	others := slices.DeleteFunc(slices.Clone(requested), func(t string) bool {
		return t == s.broker.canonical(s.names.in) || t == s.broker.canonical(s.names.out)
	})
	for _, given := range [][2]string{{"in", s.names.in}, {"out", s.names.out}} {
		if topic := given[1]; topic != "" && len(others) > 0 && !slices.Contains(requested, s.broker.canonical(topic)) {
			return fmt.Errorf("the service uses the topics %s, but not %q: pass it {%s}, or name its fixed topic as the %[3]sput",
				s.secrets.hide(fmt.Sprintf("%q", others)), s.secrets.hide(topic), given[0])
		}
	}
	return nil
}

func (s *startup) wrongGroup() error {
	if _, groups := s.broker.requested(); s.names.group != "" && len(groups) > 0 && !slices.Contains(groups, s.names.group) {
		return fmt.Errorf("the service uses the group %q, not %q: pass it {group}, or name its fixed group",
			s.secrets.hide(groups[0]), s.secrets.hide(s.names.group))
	}
	return nil
}
