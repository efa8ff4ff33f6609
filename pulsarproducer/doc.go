// Package pulsarproducer tests whether a Go producer honors its timeouts while its Pulsar broker does not respond, and
// resumes afterwards.
//
// # The incidents
//
// Before v0.17.0 a producer of pulsar-client-go did nothing else while it reconnected: Send returned only once the
// broker was back, regardless of SendTimeout, and the callbacks of SendAsync were not called
// (apache/pulsar-client-go#515). In a service that sends while it handles requests, every request hung.
//
// A topic can get more partitions while it is used, and the client then creates a producer for each new partition. If
// the broker does not respond in time, v0.17.0 closes the producers of all other partitions
// (apache/pulsar-client-go#1437).
//
// # A bug of the broker
//
// On a topic with deduplication, Pulsar 3.0.0 drops every chunk of a message except the first, and still acknowledges
// the message (apache/pulsar#20948).
package pulsarproducer
