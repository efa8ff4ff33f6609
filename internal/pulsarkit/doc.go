// Package pulsarkit has the setup that the cases of pulsar-client-go share: a client that logs to the evidence, a
// topic, probes that send, a consumer that remembers its messages, and a fresh client as the witness.
//
// The kit sets only a client's address and logger, and the topic of a producer or consumer. A case states all other
// options itself. The cases are also built with old releases of the client, so the kit uses only what v0.9.0 has.
package pulsarkit

// NotReported is the Open text of a known bug that has no public report.
const NotReported = "no public report was found"
