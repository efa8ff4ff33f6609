package numbered

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/goroutine"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// Broker is a running broker of any kind.
type Broker interface {
	*testenv.Kafka | *testenv.Pulsar | *testenv.RocketMQ
}

// Topic is a topic of numbered messages. Any goroutine may call Handled, Send, Next, Key, Read and Committed. The other
// methods are for the test's goroutine.
type Topic struct {
	// Name and Group are the topic and the consumer group that the client under test must use.
	Name, Group string
	// DeadLetters is the topic in which poison messages belong. It is empty with [Spec.NoDeadLetters], and if
	// the Spec has neither Poison nor DeadLetters.
	DeadLetters string

	// A topic adds the checks to the layers below it, which are in the files base*, feed*, record*, explain* and aim*. Each layer
	// embeds the one before it, and so cannot use a later one.
	aimer
	commits
	unflushed
	instances
	deployments *deployments
	// headStart is nil unless the topic's next check can skip waits.
	headStart *headStart
	// forcesRetries says that the topic's own faults make the producer repeat a send that was stored.
	forcesRetries bool
}

// NewTopic creates a topic, and on RocketMQ its group. From then on, each fault must affect the client, as in a
// [testenv.Incident]. The case must end with [Topic.RequireHandled] for a consumer, and [Topic.RequireStored] for a
// producer. A client that no such call has checked since the last fault is checked when the test function returns.
//
// On Pulsar, the subscription brokerfault-keeper retains all messages for the checks. On a Kafka that the case has
// started, a share group begins with the topic's first record.
func NewTopic[B Broker](env *testenv.Env, broker B, spec Spec) *Topic {
	owners := hooks.Of(env)
	owners.Test.Helper()
	spec.Name = cmp.Or(spec.Name, env.UniqueName("orders"))
	spec.Group = cmp.Or(spec.Group, env.UniqueName("billing"))
	t := newTopic(env, any(broker).(hooks.PublicBroker), spec)
	t.numberBase = numberings.newBase()
	healthy := t.findHealthyNumber()
	switch {
	case spec.Partitions < 0 || spec.Partitions > maxPartitions:
		owners.Reject("Spec.Partitions is %d: it takes 0 to %d", spec.Partitions, maxPartitions)
	case spec.Keys < 0:
		owners.Reject("Spec.Keys is %d: it cannot be negative", spec.Keys)
	case spec.WatchFor < 0:
		owners.Reject("Spec.WatchFor is %v: it cannot be negative", spec.WatchFor)
	case spec.Ordered && spec.AnyOrder:
		owners.Reject("Spec.Ordered and Spec.AnyOrder contradict each other: set one of them")
	case spec.Repeats && spec.ExactlyOnce:
		owners.Reject("Spec.Repeats and Spec.ExactlyOnce contradict each other: set one of them")
	case spec.OwnOffsets && spec.CommitsAtClose:
		owners.Reject("Spec.OwnOffsets and Spec.CommitsAtClose contradict each other: set one of them")
	case t.form.Value(t.form.Stored(healthy)) != healthy:
		owners.Reject("Spec.Decode must return the number that Spec.Encode was given, such as %s: set both, or neither", healthy)
	}
	if spec.Finite { // The producer may have nothing left to send after a fault.
		owners.Judge.MaySkip(evidence.RecoverySeenCheck)
	}
	t.form.Decode = t.decode
	t.recognizePoison()
	stored := store.Spec{
		Name: spec.Name, Group: spec.Group, Partitions: spec.Partitions, FIFO: spec.FIFO,
		Form: t.form, Headers: sortedHeaders(spec.Headers),
	}
	if spec.Keys > 0 {
		stored.Keys = t.keyOf
	}
	isPlain := spec.Keys == 0 && spec.Headers == nil && spec.Poison == nil && !spec.ExactlyOnce
	log, partitions, err := backend.Create(env, broker, stored, isPlain)
	if err != nil {
		owners.Reject("create the numbered topic: %v", err)
	}
	t.begin(broker, log, partitions, healthy)
	owners.Test.Cleanup(numberings.add(t.history))
	env.Note("the message #1 of %q has the number %s", t.Name, t.numberOf(1))
	t.backend.OnRemoval(t.noteRemoval)
	owners.Record.NoteTopic(t.Name, t.Group)
	owners.Services.Add(t.deployments)
	owners.Programs.AtExit(t.evictDead)
	owners.Judge.BeforeEachFault(t.beforeFault)
	owners.Judge.AtEnd(t.judgeAtEnd)
	t.watchPoison()
	t.DeadLetters = t.deadLetterTopic
	t.watchGroup()
	return t
}

// newTopic returns a topic that lacks its backend and its history.
func newTopic(env *testenv.Env, broker hooks.PublicBroker, spec Spec) *Topic {
	b := &base{name: spec.Name, groupName: spec.Group, env: env, owners: hooks.Of(env), spec: spec}
	b.form = clientcall.Form{Encode: spec.Encode, Decode: spec.Decode}
	b.wireNumber = b.numberOf
	b.nodes = hooks.OfBroker(broker)
	b.pace = new(pace)
	b.capacity = maxMessages
	b.tester = goroutine.Entry()
	t := &Topic{Name: spec.Name, Group: spec.Group, base: b, stops: &stops{base: b}, shots: &shots{base: b}}
	t.results = &results{base: b, stops: t.stops}
	t.handler.Name = "Handled"
	t.released = map[history.ID]reason{}
	t.counted = map[history.ID]bool{}
	t.pending = map[*service.Runner][]history.ID{}
	t.isFlushed = map[*service.Runner]bool{}
	t.deployments = &deployments{topic: t, consumers: map[*service.Runner]bool{}}
	return t
}

// begin starts the history of a topic that exists. healthy is the number of a message that is not poison.
func (t *Topic) begin(broker any, log store.Log, partitions int, healthy string) {
	spec := t.spec
	t.history = history.New(history.Promises{
		Repeats: spec.Repeats, Once: spec.ExactlyOnce, Keyed: spec.Keys > 0, Ledgers: log.Promises().Ledgers,
		SharedOrder: true, AtLeastOnce: true, Base: t.numberBase,
	})
	t.open(broker, log, partitions)
	t.began = time.Now()
	t.pace.partitions = make([]progress, t.traits.Partitions)
	t.reference = newReferenceTopic(pacedStore{t.backend, t.base, &t.appends}, healthy)
	t.report = report.Reporter{T: t.owners.Test, Env: t.env, History: t.history, RecordName: report.NumberOf}
	t.owners.Record.KeepHistory(t.history)
}

// open sets the backend for the topic's group.
func (t *Topic) open(broker any, log store.Log, partitions int) {
	t.backend = backend.Open(log, backend.Config{
		Env: t.env, Broker: broker, Name: t.name, Group: t.groupName, Partitions: partitions, HasKeys: t.spec.Keys > 0, Form: t.form,
		History: t.history,
	})
	t.traits = t.backend.Traits()
}

// Append makes the reference client append n messages to each partition now, up to 100,000. It ends the case if
// the topic would have more than 2,000,000 messages, or if the broker does not take a message of that size.
//
// On Pulsar, a large append puts many small messages into one entry, as a batching producer does, unless the Spec has
// Keys, Headers, Poison or ExactlyOnce. The budget of [Topic.RequireHandled] does not grow with the backlog.
func (t *Topic) Append(n int) {
	t.report.T.Helper()
	if n < 1 || n > maxAppend {
		t.owners.Reject("Append(%d): it takes 1 to %d", n, maxAppend)
	}
	t.rejectExcess()
	if total := t.history.Len() + n*t.reference.Partitions(); total > t.capacity {
		t.owners.Reject("Append(%d): %q would have %d messages, and the limit is %d: append fewer",
			n, t.Name, total, t.capacity)
	}
	t.appended = true
	t.headStart = nil
	t.env.Note("the reference client appends %d messages to each partition of %q", n, t.Name)
	t.withReferenceFor(t.reference.timeFor(n*t.reference.Partitions()), t.reference.appending(n))
}

// Handled records that the handler under test has processed a message. value is the message's value, or its number as text.
// The result counts the topic's messages from 1, as a failure does when it names the message #17. For a value that was never
// sent, Handled returns zero. Before the first fault, such a value counts as a mistake in the case. Afterward, it fails
// [Topic.RequireHandled].
//
// Handled returns immediately, except while a redeployment or a kill keeps the service at work. If the handler is not
// yours to change, or stores its work somewhere, call [Topic.ReadResults] instead.
func (t *Topic) Handled(value []byte) int {
	if t.results.isDeclared() {
		t.results.noteError(poll.Stop(t.results.errBothReport()))
		return int(t.find(t.form.Value(value)))
	}
	t.owners.Judge.NoteWork()
	t.used.Store(true)
	number := t.form.Value(value)
	if n := t.findExcess(number); n != 0 {
		return n
	}
	t.results.handlings.Add(1)
	if id := t.find(number); id != 0 && !t.deployments.admit(id) {
		return int(id)
	}
	return int(t.results.recordHandled(0, number))
}

// Send calls send with the value of a new message, and returns its error. If the error is nil, the message must be
// stored; otherwise it may or may not be. Within a partition or key, the messages of successful calls that do not overlap
// must be stored in order, whichever goroutines make the calls. If send only queues the message, use [Topic.Next], or set
// [Spec.OnlyQueues] if the producer reports no result.
func (t *Topic) Send(send func(value []byte) error) error {
	call, value, done := t.issue(true)
	defer t.sends.noteReturn(call)
	err := send(value)
	done(err)
	return err
}

// Next returns the value of a new message for an asynchronous producer. Call done when the send succeeds or fails.
// As with [Topic.Send], acknowledged messages must be stored, in the order of the calls of Next. Their order is not
// compared with that of the messages of Send.
//
// A call that only queues a message always succeeds, so [testenv.BusyClient.Survives] times only the producer's first
// request. Let the call wait for done if the budget matters.
func (t *Topic) Next() (value []byte, done func(error)) {
	_, value, done = t.issue(false)
	return value, done
}

// issue returns a new message, and the function that records the result of sending it. blocks says that the call is one of Send.
func (t *Topic) issue(blocks bool) (call sendCall, value []byte, done func(error)) {
	t.used.Store(true)
	instance, starter := t.owners.Services.Caller()
	entry := goroutine.Entry()
	call = t.sends.begin(starter, starter == nil && (entry == t.tester || poll.RunsProbe(entry)), blocks)
	if t.history.Len() >= t.capacity {
		return call, t.issueExcess(entry), func(err error) { t.sends.finish(call, err) }
	}
	number := 0
	if instance != nil {
		number = instance.Number
	}
	message := t.reference.IssueFrom(number, call.caller, 1)
	return call, t.form.Stored(t.numberOf(message.First)), func(err error) {
		defer t.sends.finish(call, err)
		if err != nil {
			t.history.Append(history.Event{Kind: history.Failed, Span: message, Text: err.Error()})
			return
		}
		t.history.Append(history.Event{Kind: history.Acknowledged, Span: message})
	}
}

// Read returns the current values of each partition, in order, decoded with Spec.Decode if that is set. To check a
// service that forwards messages, see [FromTopic].
func (t *Topic) Read(ctx context.Context) ([][]string, error) {
	return store.ReadEach(ctx, t.reference.Partitions(), func(ctx context.Context, p int) ([]string, error) {
		records, err := store.Read(ctx, t.backend, p, "")
		if err != nil {
			return nil, evidence.OfHarness(fmt.Errorf("read partition %d of %q: %w", p, t.Name, err))
		}
		return seq.Map(records, func(r store.Record) string { return r.Value }), nil
	})
}

// Committed returns the group's position in each partition, below which all messages are committed. It is zero or less
// for a partition without a committed position. On Pulsar it is the ledger ID times a million plus the entry ID. For
// RocketMQ's gRPC consumers it advances on delivery, not on acknowledgement.
func (t *Topic) Committed(ctx context.Context) ([]int64, error) { return t.committed(ctx) }

// Key returns the key that a producer under test must send with a message. value is the message's value, or its number
// as text. The result is empty if Spec.Keys is zero, or if the value was never sent.
func (t *Topic) Key(value []byte) string { return t.keyOf(t.form.Value(value)) }

// Feed makes the reference client append up to twenty messages a second to each partition, and 400 to all of them, until
// the test ends. It keeps a backlog of what the consumer reports to [Topic.Handled] in about three seconds, or of one batch
// if the consumer waits for full batches. It adds few messages during an outage. For a large backlog, call [Topic.Append].
//
// Network faults do not affect the reference client. Injecting the first fault blocks until Handled has seen a message of
// every partition. The messages before that one are not required, because a consumer may begin at the end.
func (t *Topic) Feed() {
	t.report.T.Helper()
	if !t.feeding {
		t.feeding = true
		t.noteWrite("feeds %q from now on")
		t.env.Go(t.feed)
	}
}
