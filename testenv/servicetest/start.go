package servicetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/deployed"
)

// warmUp starts the service and the feed, and returns when messages flow at a rate that the service handles.
func (r *run) warmUp() {
	r.t.Helper()
	s := &startup{run: r, bytes: bytesFromClients(r.broker), suspicions: map[string]*suspicion{}, staleRecords: -1}
	r.render(r.first()) // The output command may need its files.
	r.openOutput()
	r.launch(r.first(), r.log)
	s.began = time.Now()
	if !r.onlyState() {
		for _, in := range r.inputs {
			in.ReadResults(r.resultsOf(in))
		}
	}
	if r.Verify == "" {
		s.awaitIDs()
	} else {
		s.awaitState()
	}
	r.owners.EndIf(r.owners.Judge.RequireRunningService())
	r.report.Conclude(check.ServiceStarts, r.bypassesLink())
	if rocket, isRocketMQ := r.broker.(*rocketMQBroker); isRocketMQ {
		r.signs.oneWay = rocket.sendsOneWay()
	}
}

// sampleSize is how many messages of each key the service gets together before the first fault.
const sampleSize = 8

// awaitIDs is the warm-up of a service whose output has the ID of each message.
func (s *startup) awaitIDs() {
	s.t.Helper()
	s.supply(1)
	// The feed fills ever larger batches until it sees a result, so it would pile up a backlog during a slow start.
	if s.in.shape == viaTopic {
		s.awaitSoon(s.Startup, poll.That("the service has not connected", func() bool {
			return s.hasConnected() || s.owners.Judge.HasProgramFailed()
		}))
	}
	s.eachInput(deployed.Topic.Feed)
	s.await(check.ServiceStarts.Within(s.Startup+max(s.Recovery, check.ServiceStarts.Limit)), s.probe)
	// The messages sent so far are excused, because a consumer may start at the end of its topic and never see them.
	for _, in := range s.inputs {
		in.excuse(check.ServiceStarts, in.History().Query((*history.State).All))
	}
	s.watchGroup()
	s.report.Conclude(check.ServiceStarts.Saying("every message reaches the output before the fault"), s.passesAll())
}

// passesAll returns an error unless every message of a sample reaches the output. Without this check, a message that the
// service drops on a healthy broker would be blamed on a fault.
func (s *startup) passesAll() error {
	s.t.Helper()
	began := time.Now()
	s.supply(sampleSize)
	s.pauseFeed() // The sample has to be stored before the wait begins.
	s.resumeFeed()
	patience := s.limit
	if s.Filters {
		_ = s.awaitNew() // Later messages show that the service has worked off the sample.
		patience = 0
	}
	incomplete := s.awaitAll(patience)
	s.fitFeed(began)
	if len(incomplete) > 0 && s.merges(incomplete[0]) {
		return errMerges
	}
	gaps := s.describeMissing(s.inputs)
	if gaps == nil || s.Filters {
		return s.checkFanOut()
	}
	advice := "name each topic that the service writes to with -out or -dead-letter"
	if others := s.otherTopics(); len(others) > 0 {
		advice += fmt.Sprintf(" (it also uses %q)", others)
	}
	return fmt.Errorf("%w; %s, or use -filters if it drops messages on purpose", gaps, advice)
}

// fitFeed adapts the feed to the time that the service has needed for a sample.
func (s *startup) fitFeed(began time.Time) {
	took := poll.Since(began)
	s.eachInput(func(t deployed.Topic) { t.Fit(sampleSize, took) })
}

func (s *startup) checkFanOut() (err error) {
	s.t.Helper()
	if len(s.outTopics) > 1 {
		s.require("the output is read", func(ctx context.Context) error {
			return s.read(ctx, func(seen *sightings) { err = s.fansOut(seen) })
		})
	}
	return err
}

// watchGroup makes the numbered topics follow the service's group, if its requests show one.
func (r *run) watchGroup() {
	r.t.Helper()
	r.adoptGroup()
	_, groups := r.broker.requested()
	r.eachInput(func(t deployed.Topic) { t.Watch(seq.When(len(groups) > 0, r.names.group)) })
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

func (s *startup) probe(ctx context.Context) error {
	if err := s.unexpectedSASL(); err != nil {
		return testenv.Permanent(err)
	}
	if s.connected.IsZero() && s.hasConnected() {
		s.connected = time.Now()
	}
	if err := s.ready(ctx); err != nil {
		return s.starting(err)
	}
	workingKeys, allKeys := 0, keys*len(s.inputs)
	s.eachInput(func(t deployed.Topic) { workingKeys += t.CountReached(0) })
	if wrong := s.wrongGroup(); wrong != nil {
		if workingKeys > 0 {
			return testenv.Permanent(wrong)
		}
		return s.suspect("group", idleFor, wrong)
	}
	switch {
	case workingKeys == allKeys && !s.hasConnected(): // The service may have connected during the read.
		return testenv.Permanent(errors.New("messages reach the output, but not through the broker of the test"))
	case workingKeys == allKeys:
		return nil
	case workingKeys > 0:
		// The keys are sent together, so a service that writes one result for a batch may never show one of them.
		return s.suspect("keys", s.Recovery/2,
			fmt.Errorf("only %d of %d keys reach the output: the service has to read all partitions of each input; "+
				"if the service merges messages, check its state with -verify and -filters", workingKeys, allKeys))
	}
	return s.diagnose(s.output.latest())
}

func (s *startup) ready(ctx context.Context) error {
	if s.Ready == "" || s.isReady {
		return nil
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.first().values.expand(s.Ready), nil)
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

// diagnose returns the likeliest reason for an empty output.
func (s *startup) diagnose(output outputState) error {
	if rejection := s.rejection(); rejection != nil && s.in.shape == viaHTTP {
		return s.unstarted("input", fmt.Errorf("the input is not accepted: %w", rejection))
	}
	if s.connected.IsZero() {
		return s.unstarted("connection", fmt.Errorf("the service has not connected to %s", s.address()))
	}
	if err := s.wrongTopic(); err != nil {
		return s.suspect("topic", idleFor, err)
	}
	if output.err != nil {
		return s.suspect("reader", idleFor, output.err)
	}
	if output.deadLetters > 0 {
		return s.suspect("dead letters", idleFor,
			fmt.Errorf("all messages go to the dead-letter topic: check whether the service accepts the message %s",
				s.firstMessage()))
	}
	if s.staleRecords < 0 {
		s.staleRecords = output.anonymous
	}
	// Startup log lines prove nothing, so require about one record per message.
	if n := output.anonymous - s.staleRecords; n >= 50 && n >= s.countSent()/2 {
		return s.suspect("id", idleFor/2,
			fmt.Errorf("no output has an ID such as %s; the latest is %q: put {id} into a field that the service keeps, "+
				"or check its state with -verify and -filters", s.prefix.id(1), output.example))
	}
	// A service may collect messages for long. A short Recovery says nothing about the time that it needs to join its group.
	patience := max(idleFor, s.Recovery/2)
	if output.anonymous > s.staleRecords {
		return s.suspect("empty", patience,
			fmt.Errorf("no output has an ID such as %s; the latest is %q", s.prefix.id(1), output.example))
	}
	return s.suspect("empty", patience,
		fmt.Errorf("the output %q is empty: check its name, and whether the service accepts the message %s",
			s.Out, s.firstMessage()))
}

// suspect returns err, made permanent once the symptom has lasted long enough.
func (s *startup) suspect(sign string, patience time.Duration, err error) error {
	one, now := s.suspicions[sign], time.Now()
	if one == nil {
		one = &suspicion{since: now, sampled: now}
		s.suspicions[sign] = one
	}
	if !s.first().Process().IsBusy() {
		one.idle += min(now.Sub(one.sampled), 4*pollInterval)
	}
	one.sampled = now
	if one.idle > s.scaled(patience) || poll.Between(one.since, now) > s.scaled(signFor+patience) {
		return testenv.Permanent(err)
	}
	return err
}

func (s *startup) firstMessage() string {
	return s.messageValues(1, 0).expand(s.Message)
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
			return fmt.Errorf("the service uses the topics %q, but not %q: pass it {%s}, or name its fixed topic as the %[3]sput",
				others, given.topics[0], given.role)
		}
	}
	return nil
}

func (s *startup) wrongGroup() error {
	if _, groups := s.broker.requested(); len(groups) > 0 && len(s.groupsLikeOurs()) == 0 {
		return fmt.Errorf("the service uses the group %q, not %q: pass it {group}, or name its fixed group",
			groups[0], s.names.group)
	}
	return nil
}

var errMerges = errors.New("the service merges messages: some that were missing from the output arrived when they were sent again alone. " +
	"Their IDs cannot show a loss, so check the service's state with -verify and -filters")

// merges reports whether the service omits IDs when messages arrive together, like a counter that writes one total per
// batch. To find out, it resends one missing message per key. A merging service then writes only these, whereas a
// filter drops them again and a slow service also writes the earlier ones.
func (s *startup) merges(in *input) bool {
	s.t.Helper()
	began := time.Now()
	_ = in.AwaitNew(s.limit)
	lag := poll.Since(began)
	s.pauseFeed()
	defer s.resumeFeed()

	missing := in.Missing()
	latest := map[int]history.ID{}
	for _, id := range missing {
		latest[in.PartitionOf(id)] = id
	}
	// If every missing message were resent, no earlier one would be left to tell a slow service from a merging one.
	if len(missing) == len(latest) {
		return false
	}
	s.resend(in, slices.Collect(maps.Values(latest)))
	// An aggregation may write only once per interval. The lag was a random fraction of that interval, so wait longer.
	_ = s.awaitOptional(min(s.scaled(redeliveryTime)+4*lag, s.scaled(s.limit)), poll.That("none has arrived", func() bool {
		return len(in.arrivals()) > 0 || len(in.Missing()) < len(missing)
	}))
	merges := len(in.arrivals()) > 0 && len(in.Missing()) == len(missing)
	for _, id := range latest { // Their results do not reach the history any more.
		in.excuse(check.ServiceStarts, history.One(id))
	}
	return merges
}

// tapRequests decodes the service's requests until report is called, which records their fields for a comparison.
func (r *run) tapRequests() (report func()) {
	wire, stop := observed.Tap(hooks.OfBroker(r.broker.links()).Frames(), observed.Decoders[r.Broker])
	r.t.Cleanup(stop)
	wire.SetPart("service")
	return func() {
		stop()
		for _, t := range wire.Traits() {
			r.owners.Record.ReportTrait(t)
		}
	}
}
