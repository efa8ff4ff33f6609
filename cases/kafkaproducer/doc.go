// Package kafkaproducer tests whether a franz-go producer keeps its records, and sends again, after a Kafka broker was
// slow to respond or down. A case with a broker's release in KnownBad is about a bug of Kafka.
//
// Releases of franz-go before v1.15.0 lack MaxBufferedBytes, so the cases are not run with them.
package kafkaproducer
