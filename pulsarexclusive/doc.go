// Package pulsarexclusive tests whether a Go producer with exclusive access to a Pulsar topic releases that access.
//
// # The incident
//
// A service holds a topic exclusively (ProducerAccessModeExclusive), so that a standby takes over only once the service
// is gone. The connection is lost, and the producer is closed while it reconnects. From v0.17.0 on, Close returns but
// the reconnect continues. The broker registers an orphaned producer, and rejects every other producer with
// ProducerFenced, for as long as the old service's client is open (milvus-io/milvus#53492).
//
// Close notifies the broker on the producer's current connection (partitionProducer.doClose). That is still the lost
// connection until the reconnect has obtained a new one (grabCnx), so the producer that the reconnect then registers is
// never closed.
//
// # A creation that timed out
//
// The broker may register an exclusive producer, but its response may be late or lost. A client that times out and
// retries is then rejected for as long as it keeps its connection, because its own orphaned producer holds the topic.
// The protocol requires clients to close a producer whose creation has timed out. The Go client does so from v0.11.1 on
// (apache/pulsar-client-go#1061).
//
// # A bug of the broker
//
// Pulsar 3.0.2 does not admit a producer that waits for exclusive access when the topic's last shared producer closes
// (apache/pulsar#24516).
//
// # Limits
//
// Producers with shared access also leave such a registration behind, with less harm. The claim
// closed-while-reconnecting of testenv/pulsartest covers them.
package pulsarexclusive
