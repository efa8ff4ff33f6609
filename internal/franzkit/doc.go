// Package franzkit has the setup that the Kafka cases share: franz-go clients that log to the evidence and are closed
// when the test ends, a topic, a consumer that remembers what it has read, and witnesses.
//
// A client gets its seed brokers and a logger, and a client of a [Topic] also its default topic. Every other option is
// the case's choice, because the kit has to compile with each release that a case lists, from v1.15.3 on.
package franzkit
