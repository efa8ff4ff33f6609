// Package rocketmqproxy tests whether a gRPC client of RocketMQ fails over between proxies.
//
// A client takes the addresses of several proxies, separated by semicolons. Releases of rocketmq-clients before v5.1.3
// keep using one that is down, so sends fail although the other proxy works (apache/rocketmq-clients#1055).
package rocketmqproxy
