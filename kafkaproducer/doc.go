// Package kafkaproducer tests whether a Go producer keeps its records, and sends again, after a Kafka broker was slow
// to respond or down.
//
// # The incidents
//
// A producer buffers unacknowledged records, up to a limit. While a broker hangs, the buffer fills and further sends
// block. They have to resume once the broker responds.
//
// With MaxBufferedBytes, the acknowledgement of a large record frees space for several small ones. Releases of franz-go
// before v1.17.1 unblock only one send for each acknowledged record, and the others block forever (twmb/franz-go#777).
//
// A service cancels a send when the request that caused it ends. In v1.17.1, the producer deadlocks if a blocked send
// is canceled just as space frees up. Every other send then blocks forever, even if its context ends
// (twmb/franz-go#831). v1.18.0 fixes this.
//
// While the only replicas of a topic are down, none of its partitions has a leader. Records have to wait for a leader,
// but v1.21.2 fails them immediately.
//
// A leader may store a record and be killed before it responds. The caller then cancels the record, although it is
// stored. Releases before v1.22.2 reuse its sequence number for the next record: the broker treats the next record as a
// duplicate, and acknowledges it without storing it.
//
// A client that may create topics (AllowAutoTopicCreation) and consumes by a pattern (ConsumeRegex) requests the
// metadata of its new topics separately. Before v1.22.4 it deadlocks if that request fails: it gets no more metadata,
// and a record to a new topic waits forever.
//
// firstbatch_test.go and transactionbatch_test.go are bugs of the broker, and describe their incidents themselves.
//
// Releases before v1.15.0 lack MaxBufferedBytes, so the cases are not run with them.
package kafkaproducer
