package frames

import (
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

// Old releases of kmsg lack these keys.
const (
	getTelemetrySubscriptions kmsg.Key = 71
	pushTelemetry             kmsg.Key = 72
	shareGroupHeartbeat       kmsg.Key = 76
	shareFetch                kmsg.Key = 78
	shareAcknowledge          kmsg.Key = 79
	streamsGroupHeartbeat     kmsg.Key = 88
)

var roles = map[kmsg.Key]tally.Role{
	kmsg.Produce: tally.Send, kmsg.Fetch: tally.Receive, shareFetch: tally.Receive, kmsg.EndTxn: tally.Transaction,
	kmsg.OffsetCommit: tally.Acknowledge, kmsg.TxnOffsetCommit: tally.Acknowledge, shareAcknowledge: tally.Acknowledge,
	kmsg.Heartbeat: tally.Heartbeat, ConsumerGroupHeartbeat: tally.Heartbeat,
	shareGroupHeartbeat: tally.Heartbeat, streamsGroupHeartbeat: tally.Heartbeat,

	kmsg.JoinGroup: tally.Start, kmsg.SyncGroup: tally.Start, kmsg.OffsetFetch: tally.Start, kmsg.ListOffsets: tally.Start,
	kmsg.OffsetForLeaderEpoch: tally.Start, kmsg.InitProducerID: tally.Start,
	kmsg.AddPartitionsToTxn: tally.Start, kmsg.AddOffsetsToTxn: tally.Start,

	kmsg.ApiVersions: tally.Lookup, kmsg.SASLHandshake: tally.Lookup, kmsg.SASLAuthenticate: tally.Lookup, kmsg.Metadata: tally.Lookup,
	kmsg.FindCoordinator: tally.Lookup, getTelemetrySubscriptions: tally.Lookup, pushTelemetry: tally.Lookup,
}

func kindOf(key kmsg.Key) tally.Kind {
	waits := key == kmsg.JoinGroup || key == kmsg.SyncGroup
	return tally.Kind{Name: key.Name(), Role: roles[key], Waits: waits, Dispatched: key == shareFetch}
}

// redirecting has the errors that send a client to another node, offset or session, or that ask for other credentials.
var redirecting = strings.Fields(`NOT_LEADER_OR_FOLLOWER NOT_COORDINATOR NOT_CONTROLLER FENCED_LEADER_EPOCH
	UNKNOWN_TOPIC_ID OFFSET_OUT_OF_RANGE FETCH_SESSION_ID_NOT_FOUND INVALID_FETCH_SESSION_EPOCH SHARE_SESSION_NOT_FOUND
	INVALID_SHARE_SESSION_EPOCH SASL_AUTHENTICATION_FAILED`)

// remedies maps an error to the request that a client must send to recover from it.
var remedies = map[string]kmsg.Key{
	"NOT_LEADER_OR_FOLLOWER": kmsg.Metadata, "FENCED_LEADER_EPOCH": kmsg.Metadata,
	"KAFKA_STORAGE_ERROR": kmsg.Metadata, "INCONSISTENT_TOPIC_ID": kmsg.Metadata, "NOT_COORDINATOR": kmsg.FindCoordinator,
}

// rejoining lists the errors that make a classic group's member rejoin.
var rejoining = []string{"UNKNOWN_MEMBER_ID", "ILLEGAL_GENERATION", "REBALANCE_IN_PROGRESS"}

// isEssential reports whether producers or consumers depend on a request.
func isEssential(key kmsg.Key) bool {
	return roles[key].Recurs() || roles[key] == tally.Start && key != kmsg.OffsetForLeaderEpoch
}

// codeOf classifies an error code. isStale means that the request had a generation that the broker had already
// rejected.
func codeOf(key kmsg.Key, number int16, isStale bool) tally.Code {
	name := fmt.Sprint("error ", number)
	role := roles[key]
	if known := kerr.TypedErrorForCode(number); known != nil && known.Code == number {
		name = Failure{Code: number}.Name()
	}
	// A broker that is no longer a replica does not know the partition.
	hasMoved := number == kerr.UnknownTopicOrPartition.Code && (role == tally.Send || role == tally.Receive)
	code := tally.Code{Name: name, Redirects: hasMoved || slices.Contains(redirecting, name)}
	remedy, hasRemedy := remedies[name]
	switch rejoins := slices.Contains(rejoining, name); {
	case isStale && slices.Contains(revoking, name):
		code.Stale = true
	case rejoins && (key == kmsg.Heartbeat || role == tally.Acknowledge):
		code.Remedy = kmsg.JoinGroup.Name()
	case hasRemedy:
		code.Remedy = remedy.Name()
	case rejoins, slices.Contains(revoking, name), code.Redirects, role == tally.Acknowledge:
	default:
		code.Final = !kerr.IsRetriable(kerr.ErrorForCode(number)) && isEssential(key)
	}
	return code
}

// Tally is the [tally.Decoder] of Kafka. A response whose version kmsg does not know counts as neither success nor
// failure.
func Tally(c *tally.Conn) (up, down tally.Reader) {
	requests, responses := protocol()
	ask := func(frame []byte, f framing.Frame) {
		if f.Type != framing.Unknown {
			noteRequest(c, frame, f)
		}
	}
	respond := func(frame []byte, f framing.Frame) {
		if f.Type != framing.Unknown {
			c.Respond(correlationID(frame[framing.SizeBytes:]), frame)
		}
	}
	return tally.Whole(requests, ask), tally.Whole(responses, respond)
}

func correlationID(field []byte) tally.ID {
	return tally.ID{Number: uint64(binary.BigEndian.Uint32(field))}
}

func noteRequest(c *tally.Conn, frame []byte, f framing.Frame) {
	key := kmsg.Key(f.Type)
	kind := kindOf(key)
	confirm := func(kmsg.Response) {}
	var asked generation
	decoded := Request(frame)
	if kind.Role.Recurs() && kind.Role != tally.Transaction || key == kmsg.OffsetFetch {
		switch request := decoded.(type) {
		case nil:
		case *kmsg.ProduceRequest:
			if request.Acks == 0 {
				c.Tell(kind)
				for _, p := range partsOfRequest(c, request) {
					c.Note(kind, subjectOf(request, p), requestlog.Result{})
				}
				return
			}
			confirm = noteProduce(c, request)
		case *kmsg.FetchRequest:
			confirm = noteFetch(c, request)
		case *kmsg.OffsetFetchRequest:
			confirm = func(response kmsg.Response) { noteOffsets(c, request.Group, response) }
		case *kmsg.OffsetCommitRequest, *kmsg.TxnOffsetCommitRequest:
			asked = generationOf(request)
			confirm = noteCommit(c, request)
		default:
			asked = generationOf(request)
			if kind.Role != tally.Heartbeat {
				confirm = noteShareRequest(c, request)
			}
		}
	}
	noteMember(c, key, decoded)
	if key == ConsumerGroupHeartbeat && decoded != nil {
		c.NoteMemberEpoch(asked.number)
	}
	isStale := asked.number > 0 && c.UseGeneration(asked.String(), kind)
	noteJoin := watchJoin(c, key, decoded)
	parts := partsOfRequest(c, decoded)
	q := c.Await(correlationID(frame[requestBytes-4:]), kind, func(q *tally.Request, frame []byte) {
		var response kmsg.Response
		if key == kmsg.ApiVersions { // Even an error is a success here: it tells the client which version to use.
			c.Succeed(kind)
		} else {
			response = decodeAlone(frame, f)
		}
		if response != nil {
			codes := noteResponse(c, key, response, isStale)
			noteGeneration(c, asked, response, codes)
			noteJoin(response)
			notePositions(c, response)
			confirm(response)
		}
		q.End(resultsOf(c, key, parts, response)...)
	})
	for _, p := range parts {
		q.About(subjectOf(decoded, p), positionOf(p, "FetchOffset", "Offset"))
	}
}

// noteResponse records and returns the distinct errors of a response. It also records a success if there are none, or
// if any partition succeeded.
func noteResponse(c *tally.Conn, key kmsg.Key, response kmsg.Response, isStale bool) (codes []tally.Code) {
	kind := kindOf(key)
	top := fieldsOf(response)
	partitions := partitionsOf(response)
	parts := slices.Concat([]reflect.Value{top}, children("Groups", top), children("Coordinators", top),
		Topic{}.partsOf(response), partitions)
	for _, number := range errorsOf(parts) {
		code := codeOf(key, number, isStale)
		c.Fail(kind, code)
		codes = append(codes, code)
	}
	if len(codes) == 0 || slices.ContainsFunc(partitions, func(p reflect.Value) bool { return errorOf("ErrorCode", p) == 0 }) {
		c.Succeed(kind)
	}
	if _, isFetch := response.(*kmsg.FetchResponse); isFetch && slices.ContainsFunc(partitions, hasRecords) {
		c.DeliverRecords()
	}
	return codes
}

// noteProduce records a Produce request from its batch headers, which are never compressed. A message set from before
// Kafka 0.11 counts as one record.
func noteProduce(c *tally.Conn, request *kmsg.ProduceRequest) (confirm func(kmsg.Response)) {
	records := map[tally.Partition]int64{}
	for at, p := range partitionsIn(c, fieldsOf(request)) {
		var batch kmsg.RecordBatch
		records[at] = 1
		if batch.ReadFrom(p.FieldByName("Records").Bytes()) != nil || batch.Magic < 2 {
			c.SendUncounted()
			continue
		}
		records[at] = int64(batch.NumRecords)
		if batch.ProducerID >= 0 {
			c.Sequence(at.Topic, fmt.Sprint(at, batch.ProducerID, batch.ProducerEpoch), int64(batch.FirstSequence), records[at])
		} else {
			c.Send(at.Topic, records[at])
		}
	}
	return func(response kmsg.Response) {
		for at, p := range partitionsIn(c, fieldsOf(response)) {
			if errorOf("ErrorCode", p) == 0 {
				c.Confirm(records[at])
			}
		}
	}
}

func hasRecords(partition reflect.Value) bool {
	return partition.FieldByName("RecordBatches").Len() > 0
}

// errorOf returns the error code in a field of a response's part, or zero. It ignores MEMBER_ID_REQUIRED, which only
// gives a client its member ID.
func errorOf(field string, part reflect.Value) int16 {
	if code, _ := numberIn(part, field); code != int64(kerr.MemberIDRequired.Code) {
		return int16(code)
	}
	return 0
}

func errorsOf(parts []reflect.Value) (codes []int16) {
	for _, part := range parts {
		if code := errorOf("ErrorCode", part); code != 0 && !slices.Contains(codes, code) {
			codes = append(codes, code)
		}
	}
	return codes
}

func noteCommit(c *tally.Conn, request kmsg.Request) (confirm func(kmsg.Response)) {
	source := tally.Source{Group: fieldsOf(request).FieldByName("Group").String()}
	confirmations := map[tally.Partition][]func(){}
	move := tally.Move{Kind: tally.Commit, IsTentative: request.Key() != int16(kmsg.OffsetCommit)}
	move.IsAnonymous = generationOf(request).number <= 0
	for at, p := range partitionsIn(c, fieldsOf(request)) {
		move.Source = tally.Source{Group: source.Group, Topic: at.Topic}
		move.Partition = int(at.Number)
		move.Offset = p.FieldByName("Offset").Int()
		confirmations[at] = []func(){c.Commit(source, fmt.Sprint(at), move.Offset), c.CommitOffset(move)}
	}
	return func(response kmsg.Response) {
		for at, p := range partitionsIn(c, fieldsOf(response)) {
			for _, confirm := range confirmations[at] {
				if errorOf("ErrorCode", p) == 0 {
					confirm()
				}
			}
		}
	}
}

// maxAcquired bounds the records counted per acquired range. No broker sends that many.
const maxAcquired = 10_000

// noteShareRequest reads a ShareAcknowledge, or a ShareFetch, which can carry acknowledgements too (KIP-932).
func noteShareRequest(c *tally.Conn, request kmsg.Request) (confirm func(kmsg.Response)) {
	group := textOf(fieldOf(fieldsOf(request), "GroupID"))
	acknowledge := kindOf(shareAcknowledge)
	asked := maps.Collect(partitionsIn(c, fieldsOf(request)))
	for at, p := range asked {
		for first, last := range settledBy(children("AcknowledgementBatches", p)) {
			if first <= last {
				c.TryToAcknowledge(at.Source(group), first, last)
			}
		}
	}
	isFetch := request.Key() == int16(shareFetch)
	return func(response kmsg.Response) {
		lock := fieldsOf(response).FieldByName("AcquisitionLockTimeoutMillis")
		for at, p := range partitionsIn(c, fieldsOf(response)) {
			source := at.Source(group)
			batches := children("AcknowledgementBatches", asked[at])
			code := errorOf("ErrorCode", p)
			if isFetch {
				code = errorOf("AcknowledgeErrorCode", p)
			}
			switch {
			case len(batches) == 0:
			case code == 0:
				for first, last := range settledBy(batches) {
					c.Acknowledge(source, first, last)
				}
				c.Succeed(acknowledge)
			case isFetch:
				c.Fail(acknowledge, codeOf(shareAcknowledge, code, false))
			}
			for _, acquired := range children("AcquiredRecords", p) {
				first, last := offsetsOf(acquired)
				for i := range min(last-first+1, maxAcquired) {
					c.Deliver(source, first+i, nil, time.Duration(lock.Int())*time.Millisecond)
				}
			}
		}
	}
}

func offsetsOf(batch reflect.Value) (first, last int64) {
	return batch.FieldByName("FirstOffset").Int(), batch.FieldByName("LastOffset").Int()
}

// settledBy yields the ranges of offsets that acknowledgement batches settle. A batch has a single acknowledge type, or one
// per record. The range of a release or a renewal is empty.
func settledBy(batches []reflect.Value) iter.Seq2[int64, int64] {
	const release, renew = 2, 4
	return func(yield func(first, last int64) bool) {
		for _, batch := range batches {
			first, last := offsetsOf(batch)
			types := children("AcknowledgeTypes", batch)
			for i, kind := range types {
				from, to := first+int64(i), first+int64(i)
				if len(types) == 1 {
					to = last
				}
				if kind.Int() == release || kind.Int() == renew {
					to = from - 1
				}
				if !yield(from, to) {
					return
				}
			}
		}
	}
}
