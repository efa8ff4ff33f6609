package conformance

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

// Claim is a sequence of steps. All checks follow the last one.
type Claim struct {
	Name, Text string
	// Needs is the part of the client that is tested. The reference client stands in for a producer.
	Needs Part
	// AboutConsumer says that a claim with both parts is pointless without the consumer.
	AboutConsumer bool
	// Uses is what the suite must provide or verify before the claim runs.
	Uses Feature
	// Retries says that the claim does not apply to a consumer with a dead-letter queue.
	Retries bool
	Steps   []Step
	// Aliases has the texts that checks had in earlier releases, by check ID. A check runs under such a
	// text if [Client.KnownBad] names it in Fails.
	Aliases Aliases

	on func(Driver) bool // nil is every driver
	// waits says that the claim is long and mostly idle, so it starts first.
	waits bool
}

type step = Step

// Part is a part of a client.
type Part int

// Either stands for the parts that the client has.
const (
	Either Part = iota
	Producer
	Consumer
	// TransactionalProducer is tested with the consumer, if that is read-committed.
	TransactionalProducer
)

// Feature is something that not every client or broker version has.
type Feature int

// The features.
const (
	HandlerErrors Feature = iota + 1
	ReadCommitted
	MetadataRefresh
	LeaderMoves
	SmallBuffers
	Timeouts
	ByteLimits
)

var table = []Claim{{
	Name:  "long-outage",
	Text:  "clients resume after an outage of 35 s, which outlasts the usual timeouts and retries",
	waits: true,
	Steps: []step{start(1), (*run).rush, (*run).cut, last(longFor), (*run).backlog},
}, {
	Name:  "outage-under-load",
	Text:  "clients resume after an outage of 3 s, with bursts during and after it",
	Steps: []step{start(2), (*run).rush, (*run).cut, (*run).burst, (*run).backlog, last(3 * time.Second), (*run).heal, (*run).resume, (*run).burst},
}, {
	Name:  "outage-while-busy",
	Text:  "a consumer that keeps handling and committing its queued records during an outage of 4 s resumes, and commits everything",
	Needs: Consumer,
	Steps: []step{start(1), (*run).slowHandler, (*run).cut, last(4 * time.Second), (*run).healLatest, last(2 * time.Second)},
}, {
	Name:  "repeated-outages",
	Text:  "clients resume after each of three short outages that hit requests in flight, and no connections or goroutines pile up",
	Steps: []step{start(1), withoutPileUp(3, (*run).rush, (*run).backlog, (*run).cut, last(300*time.Millisecond), (*run).heal, (*run).resume)},
}, {
	Name:  "many-disconnects",
	Text:  "clients resume after each of twelve disconnects, so no count of failures or back-off adds up over their lifetime",
	waits: true,
	Steps: []step{StartLight(1), repeat(12, (*run).cut, last(200*time.Millisecond), (*run).heal, (*run).resume)},
}, {
	Name:  "acks-lost-under-load",
	Text:  "when acknowledgements are lost during a burst, the records of concurrent callers are stored as promised",
	Needs: Producer, on: is[Interceptor],
	Steps: []step{start(0), (*run).rush, lose(Acks)},
}, {
	Name:  "deliveries-lost-under-load",
	Text:  "when deliveries and then commits are lost during a burst, the consumer skips nothing and commits everything",
	Needs: Consumer, on: is[Interceptor],
	Steps: []step{start(1), lose(Deliveries), (*run).heal, (*run).resume, lose(Commits)},
}, {
	Name: "partitions-move",
	Text: "clients resume when every partition loses its leader twice during a burst",
	Uses: LeaderMoves, on: is[Mover],
	Steps: []step{start(1), repeat(2, (*run).rush, (*run).burst, (*run).moveLeaders, last(time.Second), (*run).heal, (*run).resume)},
}, {
	Name: "buffers-full",
	Text: "clients with queues of 16 records resume after outages, and after calls are cancelled that wait for room",
	Uses: SmallBuffers,
	Steps: []step{StartLight(1), RequireTuning, (*run).overflow, (*run).jostle, repeat(2,
		(*run).shortenDeadlines, (*run).rush, (*run).backlog, (*run).cut, (*run).burst, last(time.Second), (*run).heal, (*run).resume,
	), (*run).cancelWhileFull},
}, {
	Name:  "buffers-stay-full",
	Text:  "a producer with a queue of 16 records resumes after its records have failed in an outage of 35 s, and leaves nothing running",
	Needs: Producer, Uses: SmallBuffers, waits: true,
	Steps: []step{StartLight(1), RequireTuning, (*run).warmUp, (*run).overflow, (*run).cut, last(longFor)},
}, {
	Name: "large-records",
	Text: "clients with limits of 64 KiB get past records that exceed them, and regain all their room after an outage with records of mixed sizes and cancelled calls",
	Uses: ByteLimits,
	Steps: []step{
		StartLight(1), RequireTuning, (*run).queueBehindLarge, (*run).exceedLimit, (*run).enlarge, (*run).overflow,
		(*run).shortenDeadlines, (*run).rush, (*run).backlog, (*run).cut, (*run).burst, last(time.Second), (*run).heal, (*run).resume, (*run).fillLimit,
	},
}, {
	Name:  "window-redelivered",
	Text:  "a consumer with a queue of 16 records resumes when it loses its connection with a full queue, and when its commits of a full queue are lost",
	Needs: Consumer, Uses: SmallBuffers, on: is[Interceptor],
	Steps: []step{
		StartLight(1), RequireTuning, (*run).overflow, (*run).fillQueue, (*run).resetConnections, last(2 * time.Second), (*run).heal, (*run).resume,
		(*run).fillQueue, lose(Commits),
	},
}, {
	Name:  "start-during-outage",
	Text:  "clients that start during an outage either return an error or work once it ends",
	Steps: []step{(*run).createTopic, (*run).backlog, (*run).cut, (*run).startProducer, (*run).join, last(3 * time.Second)},
}, {
	Name:  "close-during-outage",
	Text:  "a producer and a consumer close during an outage with records queued, and their successors lose nothing",
	Steps: []step{start(1), CloseUnder((*run).cut)},
}, {
	Name:  "reset-during-close",
	Text:  "a producer and a consumer close although their pending requests hang and then fail, and their successors lose nothing",
	Steps: []step{StartLight(1), (*run).rush, (*run).closeUntilReset},
}, {
	Name:  "calls-cancelled",
	Text:  "cancelled calls do not harm the records of other callers, and Send returns with its context during an outage",
	Needs: Producer,
	Steps: []step{
		start(0), (*run).shortenDeadlines, (*run).rush, last(time.Second), (*run).cut, last(time.Second), (*run).heal, (*run).resume,
		(*run).cancelDuringOutage, (*run).heal, (*run).replaceProducer,
	},
}, {
	Name:  "consumer-replaced",
	Text:  "a consumer that stops with records queued commits only handled ones, and its successor resumes at the committed offsets",
	Needs: Consumer,
	Steps: []step{
		start(1), (*run).awaitCommit, (*run).hangHandler, (*run).backlog, (*run).stopWithQueue, (*run).heal, (*run).leaveAll,
		(*run).backlog, (*run).rejoin,
	},
}, {
	Name:  "repeated-restarts",
	Text:  "clients that are closed and created again four times after an outage leave no connections or goroutines behind",
	Steps: []step{StartLight(1), (*run).cut, (*run).heal, (*run).resume, (*run).restartRepeatedly},
}, {
	Name:  "one-record-hangs",
	Text:  "while the handler hangs on one record and accepts all others, nothing is committed past that record",
	Needs: Consumer, on: is[Committer],
	// Clients commit every five seconds by default.
	Steps: []step{start(1), (*run).hangHandler, (*run).backlog, last(7 * time.Second)},
}, {
	Name:  "handler-fails",
	Text:  "a record whose handler fails is not committed, and is delivered again, also while every record fails once",
	Needs: Consumer, Uses: HandlerErrors,
	// The second record finds a retry mechanism that works only once.
	Steps: []step{
		StartLight(1), repeat(2, (*run).failHandler, last(2*time.Second), (*run).awaitRedelivery, (*run).heal),
		(*run).failAllHandlers, last(lastingFor),
	},
}, {
	Name:  "handler-keeps-failing",
	Text:  "a record whose handler fails up to six times is not committed, and is delivered again",
	Needs: Consumer, Uses: HandlerErrors, Retries: true,
	Steps: []step{StartLight(1), (*run).keepFailing},
}, {
	Name:  "handler-fails-at-close",
	Text:  "a record whose handler fails while the consumer stops is not committed, and its successor gets it",
	Needs: Consumer, Uses: HandlerErrors,
	Steps: []step{StartLight(1), (*run).failAtClose},
}, {
	Name:  "members-change",
	Text:  "a group skips nothing when a member joins while a handler is busy, and when another leaves during a rebalance",
	Needs: Consumer, on: is[Coordinator],
	Steps: []step{
		start(1), (*run).hangHandler, (*run).backlog, (*run).rebalance, last(4 * time.Second), (*run).heal, (*run).share,
		(*run).burst, (*run).rebalance, (*run).leave, (*run).share,
		(*run).leave, // the last member gains partitions while it keeps others
	},
}, {
	Name:  "long-rebalance",
	Text:  "a consumer with uncommitted records resumes after a rebalance of 10 s; stopped during another one, it returns once that ends",
	Needs: Consumer, on: is[Churner], waits: true,
	Steps: []step{
		StartLight(1), (*run).churn, last(6 * time.Second), (*run).heal, (*run).resume,
		(*run).churn, (*run).cancelMembers, last(6 * time.Second), (*run).heal, (*run).leaveAll, (*run).rejoin,
	},
}, {
	Name:  "endless-rebalance",
	Text:  "a consumer closes while its group keeps rebalancing",
	Needs: Consumer, on: is[Churner], waits: true,
	Steps: []step{StartLight(1), (*run).leaveAll, (*run).joinDuringChurn, last(2 * time.Second), (*run).leaveAll, (*run).heal, (*run).rejoin},
}, {
	Name:  "partitions-added",
	Text:  "a running consumer reads partitions that are added to its topic, from their first record",
	Needs: Consumer, Uses: MetadataRefresh, on: is[Grower],
	Steps: []step{StartLight(1), RequireTuning, (*run).addPartitions, (*run).discover},
}, {
	Name:  "refresh-fails",
	Text:  "a consumer whose periodic metadata refresh has failed still finds partitions that are added later",
	Needs: Consumer, Uses: MetadataRefresh, on: is[Refresher],
	Steps: []step{StartLight(1), RequireTuning, (*run).failRefresh, (*run).addPartitions, (*run).discover},
}, {
	Name:  "topic-created-late",
	Text:  "a consumer that starts before its topic exists either returns an error or reads the topic once it is created",
	Needs: Consumer, Uses: MetadataRefresh, on: is[Coordinator],
	Steps: []step{(*run).joinWithoutTopic, last(3 * time.Second), (*run).createTopic, (*run).startProducer, (*run).discover},
}, {
	Name:  "transactions-aborted",
	Text:  "a read-committed consumer gets every committed record, and neither aborted records nor transaction markers",
	Needs: Consumer, Uses: ReadCommitted, on: is[Transactor],
	// After the outage, one response has several transactions.
	Steps: []step{StartLight(1), (*run).abortTransactions, (*run).resume, (*run).cut, (*run).abortTransactions},
}}

// Around returns a claim that injects a user's fault into the workload, and heals it after a time.
func Around(fault func() testenv.Fault, lasts time.Duration) Claim {
	inject := func(r *run) {
		r.rushing.Store(true)
		r.inject(fault())
	}
	return Claim{Steps: []step{start(1), inject, (*run).burst, last(lasts), (*run).heal, (*run).resume, (*run).burst}}
}

// For returns the claims that apply to a type of driver. d may be a nil pointer.
func For(d Driver) []Claim {
	return slices.DeleteFunc(slices.Clone(table), func(c Claim) bool { return c.on != nil && !c.on(d) })
}

// Listed returns the claim as a suite lists it. No fault hits other tests on the same broker.
func (c Claim) Listed() claims.Claim {
	return claims.Claim{Name: c.Name, Text: c.Text, Concurrent: true, Heavy: true, Long: c.waits}
}

func is[T any](d Driver) bool {
	_, ok := d.(T)
	return ok
}

func repeat(n int, steps ...step) step {
	return func(r *run) {
		for _, step := range slices.Repeat(steps, n) {
			step(r)
		}
	}
}
