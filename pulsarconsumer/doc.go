// Package pulsarconsumer tests whether a Go consumer resumes after an outage of its Pulsar broker.
//
// # The incidents
//
// With EnableZeroQueueConsumer a consumer asks the broker for one message at a time, when Receive is called. If the
// broker is restarted, or the topic unloaded, while it waits, the new connection has no such request: Receive blocks
// forever, while the service looks healthy (apache/pulsar-client-go#1330). From v0.17.0 on the client asks again once
// it is connected. Releases before v0.13.0 do not have the option; the case is not run with them.
//
// A broker that is killed forgets acknowledgements that it has not stored, and sends those messages again. A client
// that drops them as duplicates has to give their permits back. Before v0.13.0 it does not, and it hangs forever once
// the duplicates equal the size of its queue (apache/pulsar-client-go#1180).
//
// A producer can send a large message in chunks (EnableChunking). If the connection is lost between two of them, the
// broker sends the first ones again. Before v0.19.0 the consumer then discards all of them, and never gets the
// message (apache/pulsar-client-go#1446).
//
// A connection that is lost while its consumer resubscribes triggers a second reconnect. The second reconnect clears
// the queue of a consumer that is already connected, and the broker has no reason to send those messages again.
//
// A broker announces added partitions before their subscriptions are ready. A consumer that is rejected for one
// of them stops reading all the others (apache/pulsar-client-go#1426).
//
// A reader resubscribes at its latest message. With StartMessageIDInclusive it then returns that message a second
// time (apache/pulsar-client-go#605).
//
// # Bugs of the broker
//
// Pulsar 3.0.2 has three bugs that 3.0.3 fixes. A consumer of a compacted topic gets its acknowledged messages again
// after a reconnect (apache/pulsar#21074). A compacted topic loses its keys when its messages expire
// (apache/pulsar#21865). And a consumer skips its backlog once an operator has analyzed the backlog
// (apache/pulsar#22019).
//
// The fix of the first bug treats a subscription at the start of a ledger as a new subscription. Pulsar 4.2.4 moves a
// subscription there once it has acknowledged all of the previous ledger, so a consumer without a backlog still gets
// the compacted messages again.
//
// Pulsar 3.0.0 has three bugs that 3.0.2 does not have. Compaction drops a batch in which one key is deleted
// (apache/pulsar#20980). A subscription that is reset to a time can go back to the start of its topic
// (apache/pulsar#20368). And an exclusive consumer whose connection is dead locks out its replacement
// (apache/pulsar#21183).
//
// Pulsar 4.0.0 has two stalls that neither 3.0.2 nor 4.2.4 has. Expired messages count as unacknowledged forever
// (apache/pulsar#25581), and keys stay blocked after a Key_Shared consumer has joined twice (apache/pulsar#24736).
//
// In both 3.0.2 and 4.2.4, a message TTL makes a reader skip retained messages (apache/pulsar#26505).
//
// # Delayed messages
//
// A broker keeps the due times of delayed messages in memory. After a kill it has to rebuild them from the topic,
// without losing a message or delivering one early.
package pulsarconsumer
