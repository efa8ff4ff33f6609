// Package kafkaconsumer tests whether a Go consumer reads all remaining records after a Kafka broker or the network has
// blocked it for a while.
//
// # The incidents
//
// Retention does not wait for a consumer that is cut off. Releases of franz-go before v1.21.7 choose the offset at
// which to resume by the timestamp of the last consumed record. If the remaining records have older timestamps, as from
// a sender whose clock is slow, the consumer skips them, without an error (twmb/franz-go#1416).
//
// With the Rack option, a consumer fetches from the nearest replica (KIP-392). If the broker of that replica goes down
// while the leader stays up, releases before v1.22.4 keep trying that replica. The consumer reads nothing until the
// broker is back, or half an hour has passed (RecheckPreferredReplicaInterval).
//
// After a group's coordinator has moved, the client looks for the new one (FindCoordinator). If a commit waits for the
// result, the next commit cancels it. Releases before v1.15.4 cancel FindCoordinator as well, which fails a heartbeat
// that waits for the same result. The client mistakes this for its own shutdown and never rejoins (twmb/franz-go#650).
//
// With AutoCommitMarks, a service may mark a record after its partition was revoked. Releases before v1.22.3 commit
// that mark, which rewinds the group's offset (redpanda-data/connect#4477).
//
// The other cases describe their incidents in their own files. Those with a broker's release in KnownBad are bugs of the
// broker, such as fenced_test.go and streamsgroup_test.go.
package kafkaconsumer
