// Package waits has the durations of numbered topics and of the faults of services, each with its reason.
//
// A [Wait] allows for a client, a broker or a store that is slow, so BROKERFAULT_SCALE extends it. The plain durations at the
// end allow for nothing: they set how often something is done, or are a part of a fault.
package waits

import "time"

// Wait is a duration before BROKERFAULT_SCALE is applied. Its type keeps it from being used without that.
type Wait time.Duration

const (
	millisecond = Wait(time.Millisecond)
	second      = Wait(time.Second)
)

// The waits for the reference client and the links.
const (
	// BestEffort is the timeout of a request whose failure decides nothing.
	BestEffort = 5 * second
	// Position is the timeout of a reading of the group's position. It is short, because the broker may be down.
	Position = second
	// Eviction is how long the next process waits for a broker that does not remove the members of the former.
	Eviction = 2 * second
	// Disconnect is how long the links get to notice that the connections of a process have ended.
	Disconnect = 500 * millisecond
	// Unconfirmed is how long a broker may take to store a request that it does not respond to.
	Unconfirmed = 500 * millisecond
)

// The waits for a consumer.
const (
	// Settle outlasts the acknowledgements, duplicates and results that are in flight.
	Settle = 2 * second
	// Start is how long a restart waits to learn whether the topic has a consumer.
	Start = 10 * second
	// Warm is how long a consumer works before the first fault, because a rewind shows only with several messages.
	Warm = second
	// Quiet bounds the part of a budget in which the topic is not fed, because a consumer may commit only after more messages.
	Quiet = 15 * second
	// Nack outlasts the default delay of a Pulsar message after a Nack. That is a minute, and pulsar-client-go looks for such
	// messages only once a minute.
	Nack = 150 * second
	// Hidden is how long RocketMQ may hide the messages of a push consumer that has ended. The proxy renews their invisible
	// time until it gives the client up, and the last renewal lasts for another minute.
	Hidden = 150 * second
	// Redelivery is how long a broker may take to deliver a message whose invisible time has expired.
	Redelivery = 10 * second
	// Share is how long an instance gets to receive its share of the messages. It covers both rounds of a cooperative rebalance.
	Share = 20 * second
	// Calm is how long a group of several members has to work without a change. It outlasts the usual back-off of a member
	// that has left.
	Calm = 10 * second
	// LongestCalm bounds that time for a group whose changes were far apart.
	LongestCalm = 20 * second
	// Lag is how long a store may take to list what it has confirmed, or the case's own reader to report it.
	Lag = 10 * second
	// Conflict is how long two different lines of a message may wait for its value, which would show that both belong to the log.
	Conflict = 5 * second
	// Results is the timeout of one read of the results.
	Results = 10 * second
)

// The waits for a producer.
const (
	// Linger is how long a producer gets to send the messages that it has acknowledged early.
	Linger = 10 * second
	// Resend is the budget of a producer in RequireDelivery. It outlasts the longest default back-off, which is Pulsar's minute.
	Resend = 75 * second
	// Silence outlasts the default timeouts of a connection. pulsar-client-go needs up to 90 s.
	Silence = 150 * second
	// Leftover is how long the next instance waits to learn whether its predecessor's goroutines send their buffer.
	Leftover = 5 * second
)

// The waits of a fault that is aimed at a message.
const (
	// Aim bounds all steps of such a fault. Each of them has a limit of its own.
	Aim = 30 * 60 * second
	// Alone is how long the feed pauses for a message that has to reach the service alone. A consumer may be waiting for a batch.
	Alone = 2 * second
	// Idle is the time without progress after which a client is taken to stay as it is, as one does that waits for a batch.
	Idle = second
	// Delivery is the time that any message takes to reach a handler. A consumer that takes longer gathers messages.
	Delivery = 80 * millisecond
	// Receive lets a client receive the rest of a burst, and pass it to the service's own queues.
	Receive = 300 * millisecond
	// Retry is the time without a request after which a service has given up, on top of twice its longest pause so far.
	Retry = 3 * second
	// Traffic is how long a fault watches or awaits the requests to a store if it has no message to aim at.
	Traffic = second
	// OtherTopics is how long a hold waits for further topics once one is held. A consumer may handle them one after another.
	OtherTopics = 2 * second
	// Heartbeat is how long a message is held during a rebalance, of which a member learns with its next heartbeat.
	Heartbeat = 3500 * millisecond
	// Cancel lets a function return that does not wait for its work. It is shorter than any usual grace period.
	Cancel = 500 * millisecond
	// Return is how long a function has to return to show that it does not wait for a call of Handled.
	Return = 5 * second
	// Commit is the margin by which a hold outlasts the consumer's timer for commits, or precedes its tick.
	Commit = second
	// UsualHold precedes a kill. It outlasts the five seconds at which the clients of Kafka and RocketMQ commit by default.
	UsualHold = 5*second + Commit
	// LongestHold is for a consumer that is seen to commit only once in [RarestCommit].
	LongestHold = Wait(RarestCommit) + 5*second
)

// The times between two looks. Each balances the delay of a case against the CPU time that it leaves to the service.
const (
	// AtShot is for a shot, which is in memory.
	AtShot = 20 * time.Millisecond
	// AtGroup is for the broker's description of a group and for its position.
	AtGroup = 200 * time.Millisecond
	// AtDeadLetters is for the new messages of the dead-letter topic.
	AtDeadLetters = 300 * time.Millisecond
	// AtTopic is for whatever reads or counts all messages.
	AtTopic = time.Second
	// PerMessage spaces the looks at a large history. With a fixed pause, the CPU time of a backlog would grow with its square.
	PerMessage = time.Microsecond
	// AtResults is for the results of a consumer.
	AtResults = 100 * time.Millisecond
	// AtLargeResults is for results that take long to read.
	AtLargeResults = 2 * time.Second
	// AtOutput is for the output of a deployed service, whose claims share a machine. Each read may start a process.
	AtOutput = 250 * time.Millisecond
)

// The rates of the feed.
const (
	// Feed is the shortest time between two messages of a partition.
	Feed = 50 * time.Millisecond
	// DeployedFeed replaces Feed for a deployed service, whose claims share a machine.
	DeployedFeed = 100 * time.Millisecond
	// Trickle replaces Feed while the backlog of a partition is full.
	Trickle = time.Second
	// PaceSpan is the time over which the consumer's speed is measured.
	PaceSpan = 2 * time.Second
	// Batch is longer than most consumers need to store a batch. After such a pause, a consumer is waiting for more messages.
	Batch = 10 * time.Second
)

// The lengths of faults, and the limits of what a case can find.
const (
	// Outage is how long a network or a broker is down in RequireNoLoss.
	Outage = 2 * time.Second
	// StoreOutage is how long the link to a store is cut. A service may count the errors of connections apart from others.
	StoreOutage = 7 * time.Second
	// Burst is the longest time for which the network is slow during a burst of sends.
	Burst = 10 * time.Second
	// BurstLatency delays each direction meanwhile.
	BurstLatency = 250 * time.Millisecond
	// RarestCommit is the longest interval of commits that a kill outlasts.
	RarestCommit = time.Minute
	// InARow is the longest time between two checks that share their waits. A longer one would let the case affect a consumer unseen.
	InARow = 100 * time.Millisecond
)

// The thresholds by which a failure names its cause. They decide no verdict.
const (
	// Simultaneous is the time within which two links may see a service's actions in the wrong order.
	Simultaneous = 100 * time.Millisecond
	// Timeout is the shortest wait for a response that counts as the service's timeout.
	Timeout = time.Second
	// Retries is the shortest time over which unreadable requests count as the retries of one message.
	Retries = 2 * time.Second
)
