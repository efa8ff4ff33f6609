package check

import "github.com/brokerfault/brokerfault/testenv/internal/evidence"

// The checks of a round trip with the protocol of another broker. They only warn, because a client need not support
// that broker.
var (
	ProtocolProduces = define(Check{
		ID: "protocol/produces", Level: Advisory, Text: "records are acknowledged", Limit: UsualLimit,
		Doc: "The producer works with the request versions of another Kafka release (in `feature-protocol-*`).",
	})
	ProtocolConsumes = define(Check{
		ID: "protocol/consumes", Level: Advisory, Text: "the group consumes and commits", Limit: UsualLimit,
		Doc: "The consumer joins, reads and commits every partition with those versions.",
	})
	ProtocolTransacts = define(Check{
		ID: "protocol/transacts", Level: Advisory, Text: "a transaction is committed", Limit: UsualLimit,
		Doc: "The transactional producer commits with those versions.",
	})
	ProtocolAccepted = define(Check{
		ID: "protocol/accepted", Level: Advisory, Text: "no request is rejected", Symptom: evidence.Incompatible,
		Doc: "The client sends no request that the release lacks, also while it closes. `ApiVersions` is exempt.",
	})
)
