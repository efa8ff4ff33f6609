// Package rocketmqclients tests github.com/apache/rocketmq-client-go, the client for RocketMQ's remoting protocol,
// during and after broker outages.
//
// The client refreshes a topic's route from the name server every 30 seconds. Three incidents come from its behavior
// between refreshes. Sends failed while one of several brokers restarted (apache/rocketmq-client-go#730), although each
// was retried (apache/rocketmq-client-go#736). A consumer received nothing more from a broker that had been down, if
// the service had sent to the same topic during the outage (apache/rocketmq-client-go#1071).
//
// Release v2.1.0 commits past a failed message that it could not send back to the broker, and so loses it when the
// consumer stops (apache/rocketmq-client-go#797).
//
// The client copies its credentials, so a new secret key requires a new producer.
package rocketmqclients
