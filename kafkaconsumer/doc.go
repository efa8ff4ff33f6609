// Package kafkaconsumer tests whether a Go consumer reads all that is there after a Kafka broker, or the
// network, kept it from reading for a while.
//
// # The incidents
//
// Retention does not wait for a consumer that is cut off. Releases of franz-go before v1.21.7 look for the place
// to read on by the timestamp of the last record that was read. Where the records that are left have older
// timestamps, as from a sender whose clock is slow, the consumer skips them, and no error says so
// (twmb/franz-go#1416).
//
// With Rack a consumer reads from the replica that is nearest to it (KIP-392). If the broker of that replica goes
// away, while the leader stays, releases before v1.22.4 stay with it: the consumer reads nothing until the
// broker is back, or half an hour has passed (RecheckPreferredReplicaInterval).
//
// After a group's coordinator has moved, the client looks for the new one (FindCoordinator). If a commit waits for the
// result, the next commit cancels it. Releases before v1.15.4 cancel FindCoordinator as well, which fails a heartbeat
// that waits for the same result. The client takes this for its own shutdown and never rejoins (twmb/franz-go#650).
//
// With AutoCommitMarks, a service may mark a record after its partition was revoked. Releases before v1.22.3 commit that
// mark, which takes the group's position back (redpanda-data/connect#4477).
//
// The other cases describe their incidents in their own files. Four are bugs of the broker: fenced_test.go,
// oversizedcommit_test.go, staticmember_test.go and retentionreset_test.go.
package kafkaconsumer
