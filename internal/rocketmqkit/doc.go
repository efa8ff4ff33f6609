// Package rocketmqkit sets up rocketmq-clients for the cases: its log, a topic, producers and consumers.
//
// The package has to compile with v5.1.2, the oldest release that a case lists. That release has no push consumer and no
// EnableSsl, and its options of a simple consumer have other names, so the packages of cases supply those.
package rocketmqkit

// NotReported is the text of Open, in an entry of KnownBad, for a bug of which a search has found no report.
const NotReported = "no public report was found"
