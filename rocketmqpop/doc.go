// Package rocketmqpop tests pop, which is RocketMQ's receive call: whether its messages are delivered, and in order,
// after a lost response, a failed call or a restart. The cases of the client use rocketmq-clients. Those of the broker
// make raw gRPC calls, because only such calls can choose their attempt IDs.
//
// Read incident_test.go first. It has the case rocketmqpop/lost-answer-collides, which tests the incident from the
// setup to the recovery.
//
// A pop makes its messages invisible until they are acknowledged or their invisible time ends. In a FIFO group, which
// RocketMQ calls orderly, they also block their queue meanwhile. PopKv is the broker's newer implementation of pop
// (popConsumerKVServiceInit and popConsumerKVServiceEnable). It is off by default, and on in these cases unless their
// name says otherwise.
//
// The proxy runs in cluster mode, because in local mode a route contains the proxy's own port, and clients bypass the
// link. It accepts polls and invisible times of a second, where its default minimums are 5 s and 10 s.
package rocketmqpop
