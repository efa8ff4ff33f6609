// Package rocketmqclients holds github.com/apache/rocketmq-client-go, the client of RocketMQ's
// remoting protocol, to what services expect of it while a broker is down and once it is back.
//
// The client gets the brokers of a topic from the name server, and again every 30 seconds. Three
// incidents came of what it does in between: sends failed while one broker of several was
// restarted (apache/rocketmq-client-go#730), although each was retried
// (apache/rocketmq-client-go#736). And a consumer got nothing more from a broker that had been away, where the
// service had sent to the same topic meanwhile (apache/rocketmq-client-go#1071).
//
// Release v2.1.0 commits past a failed message that it could not send back to the broker, and so loses it when the
// consumer stops (apache/rocketmq-client-go#797).
//
// The client copies the keys that it logs in with, so a changed secret key takes another producer.
package rocketmqclients
