// Package lifecycle follows each fault through its life: it is applied, proven, met by the client, healed, and
// recovered from.
//
// An [Injection] is one such life, and [Faults] has those of a test in order. The rules are pure functions of an
// [Observation]. The package reports nothing itself: package judge turns its results into a verdict, and faultgate up
// into responses.
package lifecycle
