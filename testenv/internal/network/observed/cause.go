package observed

import (
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

const (
	off             = "off"
	readUncommitted = "read_uncommitted"
)

// Failure is what decides whether a setting can explain a failed check.
type Failure struct {
	Check   string
	Symptom evidence.Symptom
	// Failover says that a fault may have moved a leader, and has not only hit the client or its connections.
	Failover bool
}

// Cause is a setting that explains failures. The zero value is none.
type Cause struct {
	// Setting is the observed one, "acks=1", and Fix says what to change.
	Setting, Fix string
}

// Explain returns the observed setting that causes a failure.
func (c *Clients) Explain(f Failure) Cause {
	has := func(p Property, value string) bool { return slices.Contains(c.Values(p), value) }
	// A client with several values has several producers, and the one that lost a record is unknown.
	acks := strings.Join(c.Values(Acks), " ")
	component, _, _ := strings.Cut(f.Check, "/")
	ofProducer := component == "topic" || component == "transaction"
	// A consumer loses nothing to acks, but the output of a service does.
	lost := f.Symptom == evidence.Loss && (ofProducer || component == "output") || f.Check == "producer/withholds-ack"
	switch {
	case lost && acks == "0":
		return Cause{"acks=0", "set acks=all: with acks=0 the producer does not learn whether a record was stored"}
	case lost && acks == "1" && f.Failover:
		return Cause{"acks=1", "set acks=all: with acks=1 the leader acknowledges records that no follower has yet"}
	case ofProducer && (f.Symptom == evidence.Duplicates || f.Symptom == evidence.Order) && has(Idempotence, off):
		return Cause{"idempotence off", "enable idempotence, which needs acks=all: without it a retry can repeat or reorder records; " +
			"if the library has none, as kafka-go's Writer, allow that with Client.Repeats"}
	case component == "consumer" && f.Symptom == evidence.Phantom && has(Isolation, readUncommitted):
		return Cause{readUncommitted, "set isolation.level=read_committed: the consumer also reads aborted transactions"}
	}
	return Cause{}
}
