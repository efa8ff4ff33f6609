// Package framing injects faults into single frames of a broker's protocol as they pass a link.
//
// A frame is a size and that many bytes. A [Protocol] knows what else the first of them mean: the
// packages kafka/frames, pulsar/frames and rocketmq/frames have one each, and test this package with
// their frames.
//
// Frames pass as they arrive, piece by piece: only an incomplete beginning is held back, and the
// frames that an [Editor] is to see. If a
// connection carries something that cannot be a frame of the protocol (TLS, another protocol),
// everything from there on passes unchanged, in both directions.
package framing
