package servicetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// warmUp starts the service and the feed, and returns when messages flow at a rate that the service handles.
func (r *run) warmUp() {
	r.t.Helper()
	first := r.instances[0]
	s := &startup{run: r, bytes: bytesFromClients(r.broker), suspicions: map[string]*suspicion{}, staleRecords: -1}
	r.launch(first)
	s.began = time.Now()
	if r.Verify == "" {
		s.awaitIDs()
	} else {
		s.awaitState()
	}
	if rocket, isRocketMQ := r.broker.(*rocketMQBroker); isRocketMQ {
		r.signs.oneWay = rocket.sendsOneWay()
	}
	r.reading.Lock()
	r.signs.early = slices.Collect(maps.Keys(r.signs.written))
	r.reading.Unlock()
	_, r.connections = r.broker.links().ConnectionCounts()
}

func (r *run) startFeed() {
	var feeding sync.WaitGroup
	r.feed.start(r.env.Context(), &feeding)
	r.env.CloseAtEnd("the feed", func() {
		if stdin := r.instances[0].Stdin; stdin != nil {
			stdin.End()
		}
		feeding.Wait()
	})
}

func (r *run) holdFeed() {
	r.feed.hold()
	_ = r.awaitOptional(r.scaled(r.limit), r.feed.drained)
}

// awaitIDs is the warm-up of a service whose output has the ID of each message.
func (s *startup) awaitIDs() {
	s.t.Helper()
	s.startFeed()
	s.await(check.ServiceStarts.Within(s.Startup+max(s.Recovery, check.ServiceStarts.Limit)), s.probe)
	// The messages sent so far are excused, because a consumer may start at the end of its topic and never see them.
	s.history.Append(history.Event{Kind: history.Excused, Name: check.ServiceStarts.ID, First: 1, N: s.history.Len()})
	s.adoptGroup()
	s.feed.fitTo(s.measureThroughput())
	s.report.Conclude(check.ServiceStarts, s.exited())
	s.report.Conclude(check.ServiceStarts.Saying("every message reaches the output before the fault"), cmp.Or(s.passesAll(), s.exited()))
}

// passesAll returns an error unless every message of a burst reaches the output. Without this check, a message that the
// service drops on a healthy broker would be blamed on a fault.
func (s *startup) passesAll() error {
	s.t.Helper()
	s.feed.burst()
	_ = s.awaitOptional(s.scaled(10*time.Second), s.feed.drained)
	asOf := s.history.Now()
	if !s.Filters {
		s.awaitOutput(asOf)
	}
	if s.merges(asOf) {
		return errMerges
	}
	output := s.mustRead()
	gaps := s.report.Describe(s.gaps(output, asOf))
	if gaps == nil || s.Filters {
		return s.fansOut(output)
	}
	advice := "name each topic that the service writes to with -out or -dead-letter"
	if others := s.otherTopics(); len(others) > 0 {
		advice += fmt.Sprintf(" (it also uses %s)", s.secrets.Hide(fmt.Sprintf("%q", others)))
	}
	return fmt.Errorf("%w; %s, or use -filters if it drops messages on purpose", gaps, advice)
}

// groupsLikeOurs returns the service's groups whose names contain the test's group name, which may be empty. Frameworks
// extend the name that they are given: NestJS appends -server.
func (r *run) groupsLikeOurs() []string {
	_, groups := r.broker.requested()
	return slices.DeleteFunc(groups, func(group string) bool { return !strings.Contains(group, r.names.group) })
}

// adoptGroup switches to the group in the service's requests if that is not the prepared group. Among several, it picks
// the group that commits offsets of the input. It waits for these offsets, which a prepared group has from the start.
func (r *run) adoptGroup() {
	groups := r.groupsLikeOurs()
	if r.in.shape != viaTopic || len(groups) == 0 || slices.Contains(groups, r.names.group) {
		return
	}
	if len(groups) == 1 {
		r.names.group = groups[0]
	}
	k, isKafka := r.broker.(*kafkaBroker)
	if !isKafka {
		return
	}
	for began := time.Now(); poll.Since(began) < commitInterval && r.env.Context().Err() == nil; r.pause(pollInterval) {
		for _, group := range groups {
			if offsets, err := positionOf(r.env.Context(), k, group, r.names.inputs[0]); err == nil && !slices.Contains(offsets, -1) {
				r.names.group = group
				return
			}
		}
	}
}

// measureThroughput returns how many messages of each key the service handles in a second.
func (r *run) measureThroughput() float64 {
	const sample, patience = 8, 3 * time.Second
	r.feed.setRate(0)
	mark, began := r.history.Len(), time.Now()
	r.feed.sendNow(sample)
	seen := 0
	total := 0
	progressed := began
	for seen < sample*r.callers() && poll.Since(progressed) < patience && r.env.Context().Err() == nil {
		r.pause(pollInterval)
		output, _ := r.read(r.env.Context())
		all := slices.Concat(output.all()...)
		if len(all) > total && poll.Since(began) < r.Recovery {
			total = len(all)
			progressed = time.Now()
			seen = len(slices.DeleteFunc(all, func(s history.Stored) bool { return int(s.ID) <= mark }))
		}
	}
	// If a part of the sample is still missing, the service writes in batches, which a low rate would never fill.
	if seen < sample*r.callers() && !r.Filters {
		return maxBurst
	}
	return sample / max(progressed.Sub(began), pollInterval).Seconds()
}

// A configuration mistake is reported when its symptom has lasted for idleFor of idle time, or for signFor in total. Idle
// time does not depend on the machine's speed, because a service that is still starting keeps a CPU busy.
const idleFor, signFor = 8 * time.Second, 60 * time.Second

// suspicion tracks the symptom of a configuration mistake.
type suspicion struct {
	// since is when the symptom first appeared, and sampled is when it was last seen.
	since, sampled time.Time
	// idle is how long the service has been idle with the symptom.
	idle time.Duration
}

// startup finds out why nothing reaches the output.
type startup struct {
	*run
	// bytes is the links' byte count before the service started, and connected is when it first grew.
	bytes            int64
	began, connected time.Time
	// isReady says that the readiness URL has responded with 2xx.
	isReady    bool
	suspicions map[string]*suspicion
	// staleRecords is how many records without an ID the output had at first, or -1.
	staleRecords int
}

func (s *startup) hasConnected() bool { return bytesFromClients(s.broker) > s.bytes }

func (s *startup) exited() error {
	if exits := s.instances[0].ExitsSince(time.Time{}); len(exits) > 0 {
		// The error quotes the first line, because a program often prints the cause first and then a long usage text.
		firstLine, _, _ := strings.Cut(s.instances[0].Log.String(), "\n")
		err := fmt.Errorf("the program exited on a healthy broker (%s); its log begins with %.200q", exits[0].Status, firstLine)
		if s.runsConcurrently.Load() {
			return fmt.Errorf("%w; if its copies share a port, a file or a transactional ID, use -parallel 1", err)
		}
		return fmt.Errorf("%w; if it needs a variable of your shell, pass that with -env NAME", err)
	}
	return nil
}

func (s *startup) probe(ctx context.Context) error {
	if err := cmp.Or(s.unexpectedSASL(), s.exited()); err != nil {
		return testenv.Permanent(err)
	}
	if s.connected.IsZero() && s.hasConnected() {
		s.connected = time.Now()
	}
	if err := s.ready(ctx); err != nil {
		return s.starting(err)
	}
	output, err := s.read(ctx)
	workingKeys := s.keysAfter(0, output.streams)
	if wrong := s.wrongGroup(); wrong != nil {
		if workingKeys > 0 {
			return testenv.Permanent(wrong)
		}
		return s.suspect("group", idleFor, wrong)
	}
	switch {
	case workingKeys == s.callers() && !s.hasConnected(): // The service may have connected during the read.
		return testenv.Permanent(errors.New("messages reach the output, but not through the broker of the test"))
	case workingKeys == s.callers():
		return nil
	case workingKeys > 0:
		// The keys are sent together, so a service that writes one result for a batch may never show one of them.
		return s.suspect("keys", s.Recovery/2,
			fmt.Errorf("only %d of %d keys reach the output: the service has to read all partitions of each input; "+
				"if the service merges messages, check its state with -verify and -filters", workingKeys, s.callers()))
	}
	// The feed starts at a low rate, so that a slow service gets no backlog. But a service that writes nothing may be
	// waiting for a full batch, so the rate is raised.
	staysSilent := !s.connected.IsZero() && poll.Since(s.connected) > 4*time.Second
	if staysSilent || s.in.shape != viaTopic && s.feed.rejection() == nil {
		s.feed.setRate(fullRate)
	}
	return s.diagnose(output, err)
}

func (s *startup) ready(ctx context.Context) error {
	if s.Ready == "" || s.isReady {
		return nil
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.instances[0].values.expand(s.Ready), nil)
	if err != nil {
		return withoutURL(err)
	}
	request.Close = true
	response, err := newHTTPClient().Do(request)
	if err != nil {
		return fmt.Errorf("the service is not ready: GET ${READY}: %w", withoutURL(err))
	}
	defer response.Body.Close()
	s.isReady = response.StatusCode/100 == 2
	if !s.isReady {
		return fmt.Errorf("the service is not ready: GET ${READY}: status %d", response.StatusCode)
	}
	return nil
}

// starting returns err, made permanent once Startup has elapsed.
func (s *startup) starting(err error) error {
	if limit := s.scaled(s.Startup); poll.Since(s.began) > limit {
		return testenv.Permanent(fmt.Errorf("%w, after %v: if it needs longer to start, raise -startup", err, limit))
	}
	return err
}

// unstarted returns err for a service that is not working yet. It applies suspect if the service has reported that it
// is ready, and starting otherwise.
func (s *startup) unstarted(sign string, err error) error {
	if s.isReady {
		return s.suspect(sign, idleFor, err)
	}
	return s.starting(err)
}

// diagnose returns the likeliest reason for an empty output. readErr is the error from reading the output.
func (s *startup) diagnose(output snapshot, readErr error) error {
	if rejection := s.feed.rejection(); rejection != nil && s.in.shape == viaHTTP {
		return s.unstarted("input", fmt.Errorf("the input is not accepted: %w", rejection))
	}
	if s.connected.IsZero() {
		return s.unstarted("connection", fmt.Errorf("the service has not connected to %s", s.address()))
	}
	if err := s.wrongTopic(); err != nil {
		return s.suspect("topic", idleFor, err)
	}
	if readErr != nil {
		// The user's output command may be wrong, so the error loses its mark as an error of the harness.
		return s.suspect("reader", idleFor, errors.New(readErr.Error()))
	}
	if len(output.deadLetters) > 0 {
		return s.suspect("dead letters", idleFor,
			fmt.Errorf("all messages go to the dead-letter topic: check whether the service accepts the message %s",
				s.firstMessage()))
	}
	if s.staleRecords < 0 {
		s.staleRecords = output.anonymous
	}
	// Startup log lines prove nothing, so require about one record per message.
	if n := output.anonymous - s.staleRecords; n >= 50 && n >= s.history.Len()/2 {
		return s.suspect("id", idleFor/2,
			fmt.Errorf("no output has an ID such as %s; the latest is %q: put {id} into a field that the service keeps, "+
				"or check its state with -verify and -filters", s.prefix.id(1), output.example))
	}
	if output.anonymous > s.staleRecords {
		return s.suspect("empty", s.Recovery/2,
			fmt.Errorf("no output has an ID such as %s; the latest is %q", s.prefix.id(1), output.example))
	}
	return s.suspect("empty", s.Recovery/2,
		fmt.Errorf("the output %q is empty: check its name, and whether the service accepts the message %s",
			s.secrets.Hide(s.Out), s.firstMessage()))
}

// suspect returns err, made permanent once the symptom has lasted long enough.
func (s *startup) suspect(sign string, patience time.Duration, err error) error {
	one, now := s.suspicions[sign], time.Now()
	if one == nil {
		one = &suspicion{since: now, sampled: now}
		s.suspicions[sign] = one
	}
	if !s.instances[0].Process().IsBusy() {
		one.idle += min(now.Sub(one.sampled), 4*pollInterval)
	}
	one.sampled = now
	if one.idle > s.scaled(patience) || poll.Between(one.since, now) > s.scaled(signFor+patience) {
		return testenv.Permanent(err)
	}
	return err
}

func (s *startup) firstMessage() string {
	return s.secrets.Hide(s.messageValues(1, 0).expand(s.Message))
}

func (s *startup) address() string {
	if !s.uses["nameserver"] {
		return s.broker.addresses()["brokers"]
	}
	return s.broker.addresses()["nameserver"]
}

func (r *run) otherTopics() []string {
	requested, _ := r.broker.requested()
	return slices.DeleteFunc(requested, func(t string) bool {
		return slices.ContainsFunc(r.names.all(), func(known string) bool { return t == r.broker.canonical(known) })
	})
}

func (s *startup) wrongTopic() error {
	requested, _ := s.broker.requested()
	others := s.otherTopics()
	for _, given := range []struct {
		role   string
		topics []string
	}{{"in", s.names.inputs}, {"out", s.names.outputs}} {
		isUsed := slices.ContainsFunc(given.topics, func(t string) bool { return slices.Contains(requested, s.broker.canonical(t)) })
		if len(given.topics) > 0 && len(others) > 0 && !isUsed {
			return fmt.Errorf("the service uses the topics %s, but not %q: pass it {%s}, or name its fixed topic as the %[3]sput",
				s.secrets.Hide(fmt.Sprintf("%q", others)), s.secrets.Hide(given.topics[0]), given.role)
		}
	}
	return nil
}

func (s *startup) wrongGroup() error {
	if _, groups := s.broker.requested(); len(groups) > 0 && len(s.groupsLikeOurs()) == 0 {
		return fmt.Errorf("the service uses the group %q, not %q: pass it {group}, or name its fixed group",
			s.secrets.Hide(groups[0]), s.secrets.Hide(s.names.group))
	}
	return nil
}

var errMerges = errors.New("the service merges messages: some that were missing from the output arrived when they were sent again alone. " +
	"Their IDs cannot show a loss, so check the service's state with -verify and -filters")

// merges reports whether the service omits IDs when messages arrive together, like a counter that writes one total per
// batch. To find out, it resends one missing message per key. A merging service then writes only these, whereas a
// filter drops them again and a slow service also writes the earlier ones.
func (s *startup) merges(asOf int) bool {
	s.t.Helper()
	if len(s.missing(s.mustRead(), asOf)) == 0 {
		return false
	}
	began := time.Now()
	_ = s.awaitOptional(s.scaled(s.limit), s.newCatchUp().done)
	lag := poll.Since(began)
	s.holdFeed()
	defer s.feed.sendNow(1)

	missing := s.missing(s.mustRead(), asOf)
	latest := map[int]history.ID{}
	for _, id := range missing {
		latest[s.feed.callerOf(id)] = max(latest[s.feed.callerOf(id)], id)
	}
	// If every missing message were resent, no earlier one would be left to tell a slow service from a merging one.
	if len(missing) == len(latest) {
		return false
	}
	repeated := slices.Collect(maps.Values(latest))
	s.feed.repeat(repeated)
	// An aggregation may write only once per interval. The lag was a random fraction of that interval, so wait longer.
	_ = s.awaitOptional(min(s.scaled(redeliveryTime)+4*lag, s.scaled(s.limit)), func(ctx context.Context) error {
		output, err := s.read(ctx)
		if err == nil && len(s.missing(output, asOf)) == len(missing) {
			return errors.New("none has arrived")
		}
		return err
	})
	still := s.missing(s.mustRead(), asOf)
	arrived := slices.DeleteFunc(missing, func(id history.ID) bool { return slices.Contains(still, id) })
	wasNotResent := func(id history.ID) bool { return !slices.Contains(repeated, id) }
	return len(arrived) > 0 && !slices.ContainsFunc(arrived, wasNotResent)
}

// tapRequests decodes the service's requests until report is called, which records their fields for a comparison.
func (r *run) tapRequests() (report func()) {
	wire, stop := observed.Tap(hooks.OfBroker(r.broker.links()).Frames(), observed.Decoders[r.Broker])
	r.t.Cleanup(stop)
	wire.SetPart("service")
	return func() {
		stop()
		for _, t := range wire.Traits() {
			hooks.Of(r.env).Record.ReportTrait(t)
		}
	}
}
