package check

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The usual limits. A wait fails when the client has made no progress for this long, so a slow client passes.
const (
	UsualLimit    = 30 * time.Second
	ProducerLimit = 45 * time.Second
	// ConsumerLimit lets a rebalance wait for a lost member: 45 to 60 s with default settings.
	ConsumerLimit = 75 * time.Second
	// LingerLimit is how long Close, and the goroutines of a closed client, may take to end. It lets a request that was
	// pending time out (30 s by default), and its back-off end.
	LingerLimit = 75 * time.Second
)

// BeforeFault ends the texts of the checks of a client's start. A claim without a fault leaves it out.
const BeforeFault = " before the fault"

// Shared values of Check.Act.
const (
	hangs     = "the call hangs, which no fault excuses"
	callsBack = "the calls of the application's functions are its own"
	storms    = "the pace of its retries is its own"
	spins     = "the goroutine is its own"
	leaks     = "it has opened what is left, and has not closed it"
)

// The checks of the producer's calls.
var (
	ProducerStarts = define(Check{
		ID: "producer/starts", Text: "every caller's records are acknowledged" + BeforeFault, Limit: ProducerLimit,
		Doc: "`Produce` returns a producer, and every caller gets an acknowledgement. Before the first fault, " +
			"a failure makes the case inconclusive.",
	})
	ProducerResumes = define(Check{
		ID: "producer/resumes", Text: "every caller's records are acknowledged", Limit: ProducerLimit,
		Doc: "Every caller gets new acknowledgements.",
	})
	ProducerReturns = define(Check{
		ID: "producer/returns", Text: "every call of Send returns", Limit: ConsumerLimit,
		Rule: unreported, Heading: "neither stored nor reported, although later messages were acknowledged",
		Doc: "Every call returns after the fault. In a case, each message of `Next` is stored or gets a result.",
	})
	ProducerWithholdsAck = define(Check{
		ID:      "producer/withholds-ack",
		Text:    "no record is acknowledged while the broker cannot store it safely",
		Symptom: evidence.Violation,
		Doc:     "No call is acknowledged while the broker cannot store its records safely.",
	})
	ProducerUninterrupted = define(Check{
		ID: "producer/uninterrupted", Text: "acknowledgements never pause for long", Symptom: evidence.Violation,
		Doc: "No call fails or pauses for long, in the claims that say so.",
	})
	ProducerRejectsBadName = define(Check{
		ID: "producer/rejects-bad-name", Text: "the record to an illegal name fails", Limit: UsualLimit,
		Doc: "A record to an illegal topic name fails (in `bad-name`).",
	})
	ProducerNewTopic = define(Check{
		ID: "producer/new-topic", Text: "the first record to another topic is acknowledged", Limit: UsualLimit,
		Doc: "A producer that serves several topics sends to a new one while its bootstrap broker is unreachable (in `bootstrap-cut`).",
	})
	ProducerStopsFailing = define(Check{
		ID: "producer/stops-failing", Text: "no call fails any more", Limit: ProducerLimit,
		Doc: "After the fault, a round of calls has no error.",
	})
	ProducerNoTimeouts = define(Check{
		ID: "producer/no-timeouts", Text: "no call hangs until its timeout after the fault", Symptom: evidence.Stall,
		Doc: "No call hangs for 20 s on a healthy broker and then fails.",
	})
	ProducerCloses = define(Check{
		ID: "producer/closes", Text: "the producer's stop function returns", Limit: ProducerLimit,
		Act: hangs,
		Doc: "`stop` returns.",
	})
	ProducerWaits = define(Check{
		ID: "producer/waits", Level: Advisory, Text: "no call fails immediately", Symptom: evidence.Violation,
		Doc: "No call fails within 200 ms while leaders are elected (in `leaders-missing`). sarama and kafka-go get this warning.",
	})
	ProducerRetries = define(Check{
		ID: "producer/retries", Level: Advisory, Text: "no call fails because of one transient error",
		Doc: "A single transient error reaches no caller (in `errors-recur` and the sweep).",
	})
	ProducerAbsorbsBurst = define(Check{
		ID: "producer/absorbs-burst", Level: Advisory, Text: "no send of a burst fails while the network is only slow",
		Symptom: evidence.Violation,
		Doc: "In `RequireDelivery`, no send fails during the latency. " +
			"A producer that rejects sends while its buffer is full gets this warning.",
	})
	SendCancels = define(Check{
		ID: "send/cancels", Text: "Send returns when its context ends", Limit: 10 * time.Second,
		Act: hangs,
		Doc: "`Send` returns when its context ends (in `calls-cancelled`, `callers-give-up` and `buffers-full`), " +
			"and within 30 s when `stop` has returned too (in `close-during-outage` and `close-unreachable`).",
	})
	SendTimesOut = define(Check{
		ID: "send/times-out", Text: "Send returns after its timeout during an outage", Limit: 20 * time.Second,
		Act: hangs,
		Doc: "`Send` returns after its timeout during an outage (in `sends-time-out` and `resends-time-out`).",
	})
)

// The checks of the consumer's progress and life cycle.
var (
	ConsumerStarts = define(Check{
		ID: "consumer/starts", Text: "every partition is consumed" + BeforeFault, Limit: ConsumerLimit,
		Doc: "The consumer joins the group that it was given, and handles a record of every partition. " +
			"Before the first fault, a failure makes the case inconclusive.",
	})
	ConsumerResumes = define(Check{
		ID: "consumer/resumes", Text: "every partition is consumed", Limit: ConsumerLimit,
		Doc: "A new record of every partition is handled. In claims about \"the same consumer\", `Consume` must not return meanwhile.",
	})
	ConsumerCommits = define(Check{
		ID: "consumer/commits", Text: "the group commits what it has handled",
		Rule: owed, Heading: "handled, and not committed",
		Doc: "The group commits or acknowledges all that it has handled, within the budget (in a case with a numbered topic).",
	})
	ConsumerCommitsAdvance = define(Check{
		ID: "consumer/commits-advance", Text: "the group commits every partition", Limit: ProducerLimit,
		Doc: "After a fault, the committed position of every partition advances (in claims that state a limit for it).",
	})
	ConsumerFirstRecords = define(Check{
		ID:    "consumer/first-records",
		Text:  "the first records of the new topic are handled",
		Limit: 3 * time.Second,
		Needs: []string{"consumer/resumes"},
		Doc:   "A recreated topic is read from its first record (in `topic-recreated`).",
	})
	ConsumerPrefetches = define(Check{
		ID: "consumer/prefetches", Text: "its queue is full again", Limit: UsualLimit,
		Doc: "A Pulsar consumer or reader fetches messages while its handler hangs (in `consumer-queue` and `reader-queue`).",
	})
	ConsumerReconnects = define(Check{
		ID: "consumer/reconnects", Text: "it is connected again", Limit: UsualLimit,
		Doc: "A Pulsar consumer or reader reconnects while its handler hangs (in `consumer-queue` and `reader-queue`).",
	})
	ConsumerShares = define(Check{
		ID: "consumer/shares", Text: "every member receives records", Limit: ConsumerLimit,
		Doc: "Every member gets records (in `members-change`).",
	})
	ConsumerSettles = define(Check{
		ID: "consumer/settles", Text: "the group settles", Symptom: evidence.Violation,
		Doc: "After a fault, the members of a group stop leaving and joining it, and its rebalance ends (in a case with a numbered topic).",
	})
	ConsumerDeliversOnce = define(Check{
		ID: "consumer/delivers-once", Text: "a settled group gets each record once", Limit: UsualLimit,
		Rule: repeatedWhileSteady, Heading: "handled again while nothing disturbed the consumer",
		Doc: "A group that has recovered does not keep handling records more than once. In episodes, only a repeat " +
			"by another member counts.",
	})
	ConsumerKeepsRunning = define(Check{
		ID:    "consumer/keeps-running",
		Text:  "Consume does not return before its context ends",
		Needs: []string{"consumer/resumes"},
		Doc:   "Once it has delivered records, `Consume` returns only for its context or a handler's error.",
	})
	ConsumerCloses = define(Check{
		ID: "consumer/closes", Text: "Consume returns when its context ends", Limit: ConsumerLimit,
		Act: hangs,
		Doc: "`Consume` returns when its context ends.",
	})
	ConsumerStopsHandling = define(Check{
		ID:      "consumer/stops-handling",
		Text:    "no records are handled after Consume has returned",
		Symptom: evidence.Violation,
		Act:     callsBack,
		Doc: "After `Consume` has returned, the handler is called at most 32 more times (Kafka, Pulsar). In episodes, " +
			"a consumer with `Drains` has no call under way.",
	})
	// This check only warns, because the request to leave may get lost, and static members stay on purpose.
	ConsumerLeaves = define(Check{
		ID:      "consumer/leaves",
		Level:   Advisory,
		Text:    "a closed consumer leaves its group",
		Symptom: evidence.Violation,
		Needs:   []string{"consumer/closes"},
		Doc:     "A consumer that is closed leaves its group (in `repeated-restarts`). A static member gets this warning.",
	})
	// This check only warns, because at-least-once delivery does not need a final commit.
	ConsumerCommitsAtClose = define(Check{
		ID:      "consumer/commits-at-close",
		Level:   Advisory,
		Text:    "a closed consumer has committed what it has handled",
		Symptom: evidence.Duplicates,
		Needs:   []string{"consumer/closes"},
		Doc:     "A consumer that is closed commits what it has handled, in at least two of four stops (in `repeated-restarts`).",
	})
	ConsumerAcknowledges = define(Check{
		ID: "consumer/acknowledges", Text: "a handled message is acknowledged if later ones are", Symptom: evidence.Violation,
		Rule: passedOver, Heading: "handled, and not acknowledged although later ones are",
		Hint: "acknowledge the message on every path of the handler",
		Doc: "No handled message stays unacknowledged while later ones are acknowledged (in a case with a numbered topic, on Pulsar, " +
			"in a share group and with RocketMQ's proxy).",
	})
	ConsumerNoStaleCommit = define(Check{
		ID: "consumer/no-stale-commit", Text: "the group's committed position never goes back", Symptom: evidence.Duplicates,
		Rule: staleCommits, Heading: "the group's committed position went back",
		Doc: "No commit takes the group's position back, unless it reports records that the group has read again " +
			"(in a case with a numbered topic).",
	})
	// This check only warns, because some libraries leave it to the caller to drop the records of a lost partition.
	ConsumerNoEvictedCommit = define(Check{
		ID:      "consumer/no-evicted-commit",
		Level:   Advisory,
		Text:    "an evicted member does not take back its successor's commit",
		Symptom: evidence.Duplicates,
		Rule:    staleCommits,
		Heading: ConsumerNoStaleCommit.Heading,
		Doc: "An evicted member does not take back its successor's commit (in `member-evicted`). kafka-go gets this warning, " +
			"as does franz-go with `CommitRecords` and without `BlockRebalanceOnPoll`.",
	})
)

// The checks of lookups and retries.
var (
	MetadataDiscovers = define(Check{
		ID: "metadata/discovers", Text: "the group discovers the new partitions", Limit: UsualLimit,
		Doc: "The group finds a new topic or partition. RocketMQ clients get 75 s.",
	})
	MetadataLooksUp = define(Check{
		ID: "metadata/looks-up", Text: "the client looks for the broker that has taken over", Limit: ConsumerLimit,
		Doc: "After an error that says that a broker has lost its role, the client looks for the successor (in the sweep).",
	})
	// The limit allows default settings and a rebalance. sarama waits three times for 30 s on one connection.
	RequestsTimeOut = define(Check{
		ID: "requests/time-out", Text: "the client gives up a request that gets no response", Limit: 150 * time.Second,
		Doc: "The client resumes although one request never gets a response (in the sweep).",
	})
	// The limit allows for a route refresh, which clients make every 30 s, and for the 30 s timeout of a pending pull.
	ReplicaIsRead = define(Check{
		ID: "replica/is-read", Text: "the consumer reads the replica", Limit: 75 * time.Second,
		Doc: "An unordered RocketMQ remoting consumer reads the replica while the master is down (in `master-killed`).",
	})
	RetriesBackOff = define(Check{
		ID: "retries/back-off", Text: "the client backs off between retries", Symptom: evidence.Violation,
		Needs: []string{"retries/back-off"}, Act: storms, Hint: "pause after each error, for example for 100 ms",
		Rule: storm, OfSamples: true, Heading: "too many retries",
		Doc: "During a fault, each client or worker makes at most 100 lookups or failing requests a second, plus 5 for each record. " +
			"A case allows three times as many failed connections, and 100 workers that call a `Dependency`. " +
			"In `storage-fails`, a producer reconnects at most 25 times a second. " +
			"If only the delays of a busy machine keep a client below its limit, the case is inconclusive.",
	})
	RetriesSlowDown = define(Check{
		ID: "retries/slow-down", Text: "the producer backs off while its writes fail", Symptom: evidence.Violation,
		Act: storms,
		Doc: "A Pulsar producer's pauses grow while its writes fail (in `storage-fails`).",
	})
)

// The checks of what a client holds and leaves behind.
var (
	ClientCloses = define(Check{
		ID: "client/closes", Text: "the client closes", Limit: LingerLimit,
		Act: hangs,
		Doc: "The functions given to `CloseAtEnd` return.",
	})
	GoroutinesNoBusyLoop = define(Check{
		ID: "goroutines/no-busy-loop", Text: "no goroutine runs in a busy loop", Symptom: evidence.Violation, Act: spins,
		Rule: busyLoops, OfSamples: true, Heading: "goroutines that keep running without work",
		Doc: "No goroutine keeps running for about 8 s while there is little traffic.",
	})
	GoroutinesReleased = define(Check{
		ID: "goroutines/released", Text: "the closed clients leave no goroutines running", Limit: LingerLimit,
		Symptom: evidence.Violation, Act: leaks, Needs: []string{"producer", "consumer", "connections/released"},
		Rule: leftGoroutines, OfSamples: true, Heading: "goroutines",
		Doc: "Closed producers and consumers, including those that failed to start, leave no goroutines (in claims and episodes).",
	})
	ConnectionsReleased = define(Check{
		ID: "connections/released", Text: "the closed clients leave no connections open", Limit: ProducerLimit,
		Symptom: evidence.Violation, Act: leaks,
		Rule: leftConnections, OfSamples: true, Heading: "open connections",
		Doc: "Closed producers and consumers leave no connections (in episodes), or none that add up (in `repeated-restarts`).",
	})
	ResourcesBounded = define(Check{
		ID: "resources/bounded", Text: "no connections or goroutines pile up", Limit: LingerLimit,
		Symptom: evidence.Violation, Act: leaks, Needs: []string{"producer", "consumer"}, Hint: "close a client before you replace it",
		Rule: piledUp, OfSamples: true, Heading: "grown",
		Doc: "Connections and goroutines do not keep growing over eight outages or more, and a service does not multiply them. " +
			"A case leaves no clients running that it has opened since its first fault. " +
			"In `repeated-outages` on Linux, a connection counts until the client closes its socket.",
	})
	BrokerNoProducer = define(Check{
		ID: "broker/no-producer", Text: "the broker has no producer", Limit: 10 * time.Second, Needs: []string{"producer"},
		Doc: "A closed Pulsar producer is not left registered on the broker (in `closed-while-reconnecting` and `creation-times-out`).",
	})
	BrokerNoProducerLater = define(Check{
		ID: "broker/no-producer-later", Text: "none comes back", Needs: []string{"producer"},
		Doc: "Such a producer does not register again within 2 s (in `closed-while-reconnecting`).",
	})
)

// The checks of the harness's own part. A failure says nothing about the client.
var (
	ReferenceWorks = define(Check{
		ID: "reference/works", Text: "the reference client reads the topic", Limit: time.Minute,
		Doc: "The reference client can prepare a step and read the topic. A failure is never the client's.",
	})
	BrokerEnforcesQuota = define(Check{
		ID: "broker/enforces-quota", Text: "the broker rejects each producer while the quota is exceeded",
		Doc: "Pulsar keeps rejecting producers while a backlog quota is exceeded (in the claims about quotas).",
	})
)
