package tally_test

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	kafkaframes "github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	rocketmqframes "github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing/framingtest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

// outcomes returns the names of the kinds that have succeeded, and then the errors.
func outcomes(t *tally.Tally) (all []string) {
	r := t.Read()
	for _, e := range r.Entries {
		if !e.Succeeded.IsZero() {
			all = append(all, e.Name)
		}
	}
	for _, e := range r.Errors {
		all = append(all, e.Kind.Name+map[bool]string{false: "=", true: ">"}[e.Code.Redirects]+e.Code.Name)
	}
	return all
}

// exchange passes requests and responses in turn through a tap, in small pieces, and requires that they arrive unchanged.
func exchange(t *testing.T, decode tally.Decoder, frames ...[]byte) *tally.Tally {
	counted := new(tally.Tally)
	w := framingtest.Through(t, counted.Tap(decode, link.Unchanged))
	var sent [2]string
	for i, frame := range frames {
		framingtest.InPieces(frame, 5, []link.Filter{w.Up, w.Down}[i%2].Pass)
		sent[i%2] += string(frame)
	}
	arrived := [2]string{string(w.Server()), string(w.Client())}
	require.Equal(t, sent, arrived)
	return counted
}

func sized(body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func kafkaRequest(r kmsg.Request) []byte { return new(kmsg.RequestFormatter).AppendRequest(nil, r, 7) }

func kafkaResponse(r kmsg.Response) []byte {
	header := []byte{0, 0, 0, 7}
	if r.IsFlexible() {
		header = append(header, 0)
	}
	return sized(r.AppendTo(header))
}

func TestKafkaErrorsAreFoundInEveryPartOfAResponse(t *testing.T) {
	produced := func(codes ...int16) kmsg.Response {
		r := &kmsg.ProduceResponse{Topics: make([]kmsg.ProduceResponseTopic, 1)}
		for _, code := range codes {
			r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ProduceResponseTopicPartition{ErrorCode: code})
		}
		return r
	}
	for response, want := range map[kmsg.Response][]string{
		&kmsg.HeartbeatResponse{}:                                      {"Heartbeat"},
		&kmsg.HeartbeatResponse{ErrorCode: 16}:                         {"Heartbeat>NOT_COORDINATOR"},
		&kmsg.HeartbeatResponse{ErrorCode: 999}:                        {"Heartbeat=error 999"},
		&kmsg.JoinGroupResponse{ErrorCode: kerr.MemberIDRequired.Code}: {"JoinGroup"},
		&kmsg.ApiVersionsResponse{ErrorCode: 35}:                       {"ApiVersions"},
		produced(19, 19):                                               {"Produce=NOT_ENOUGH_REPLICAS"},
		produced(19, 0):                                                {"Produce", "Produce=NOT_ENOUGH_REPLICAS"},
	} {
		request := response.RequestKind()
		if produce, is := request.(*kmsg.ProduceRequest); is {
			produce.Acks = -1
		}
		assert.Equal(t, want, outcomes(exchange(t, kafkaframes.Tally, kafkaRequest(request), kafkaResponse(response))))
	}
}

func TestKafkaCommitsCountByWhatTheyAdvance(t *testing.T) {
	for name, tt := range map[string]struct {
		offsets   []int64
		code      int16
		committed int64
		rewound   bool
	}{
		"advancing":    {offsets: []int64{3, 5}, committed: 5},
		"repeated":     {offsets: []int64{3, 3}, committed: 3},
		"out of order": {offsets: []int64{5, 3}, committed: 5, rewound: true},
		"rejected":     {offsets: []int64{3}, code: 15},
	} {
		var frames [][]byte
		for _, offset := range tt.offsets {
			asked := kmsg.OffsetCommitRequestTopic{Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}
			got := kmsg.OffsetCommitResponseTopic{Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: tt.code}}}
			frames = append(frames, kafkaRequest(&kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{asked}}),
				kafkaResponse(&kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{got}}))
		}
		counted := exchange(t, kafkaframes.Tally, frames...)
		assert.Equal(t, tt.committed, append(counted.Streams(), tally.Stream{})[0].Acknowledged.Count(), name)
		assert.Equal(t, tt.rewound, !counted.Read().Rewound.IsZero(), name)
	}
}

func TestGenerationIsStaleOnlyAfterTheBrokerHasRejectedIt(t *testing.T) {
	const fenced, illegal = 110, 22
	beat := func(epoch, granted int32, code int16) [][]byte {
		return [][]byte{
			kafkaRequest(&kmsg.ConsumerGroupHeartbeatRequest{MemberID: "m", MemberEpoch: epoch}),
			kafkaResponse(&kmsg.ConsumerGroupHeartbeatResponse{ErrorCode: code, MemberEpoch: granted}),
		}
	}
	commit := func(generation int32) [][]byte {
		got := []kmsg.OffsetCommitResponseTopic{{Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: illegal}}}}
		return [][]byte{
			kafkaRequest(&kmsg.OffsetCommitRequest{Version: 2, MemberID: "m", Generation: generation}),
			kafkaResponse(&kmsg.OffsetCommitResponse{Version: 2, Topics: got}),
		}
	}
	for name, tt := range map[string]struct {
		frames [][]byte
		stale  bool
	}{
		"it keeps its epoch":           {slices.Concat(beat(3, 0, fenced), beat(3, 0, fenced)), true},
		"its rejoin is rejected":       {slices.Concat(beat(3, 0, fenced), beat(0, 0, fenced), beat(0, 0, fenced)), false},
		"it is fenced after each join": {slices.Concat(beat(3, 0, fenced), beat(0, 3, 0), beat(3, 0, fenced)), false},
		"it keeps its generation":      {slices.Concat(commit(1), commit(1)), true},
		"each generation is rejected":  {slices.Concat(commit(1), commit(2)), false},
	} {
		errs := exchange(t, kafkaframes.Tally, tt.frames...).Read().Errors
		assert.Equal(t, tt.stale, slices.ContainsFunc(errs, func(e tally.Errors) bool { return e.Code.Stale }), name)
	}
}

func TestKafkaSendsCountAsConfirmedOrResent(t *testing.T) {
	const storageError = 56
	send := func(sequence int32, code int16) [][]byte {
		batch := kmsg.RecordBatch{Length: 49, Magic: 2, ProducerID: 7, FirstSequence: sequence, NumRecords: 3}
		asked := kmsg.ProduceRequestTopic{Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.AppendTo(nil)}}}
		got := kmsg.ProduceResponseTopic{Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: code}}}
		return [][]byte{
			kafkaRequest(&kmsg.ProduceRequest{Acks: -1, Topics: []kmsg.ProduceRequestTopic{asked}}),
			kafkaResponse(&kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{got}}),
		}
	}
	r := exchange(t, kafkaframes.Tally, slices.Concat(send(0, 0), send(3, storageError), send(3, 0))...).Read()
	assert.Equal(t, []any{int64(6), int64(3), "Metadata"}, []any{r.Confirmed, r.Resent, r.Errors[0].Code.Remedy})
}

func TestRequestsAreReadAfterTheTokensOfSASL(t *testing.T) {
	for name, tokens := range map[string][]string{
		"PLAIN": {"\x00u\x00a-password", ""},
		"SCRAM": {"n,,n=user,r=nonce", "r=nonce,s=salt,i=4096", "c=biws,r=nonce,p=proof", "v=signature"},
	} {
		frames := [][]byte{kafkaRequest(&kmsg.SASLHandshakeRequest{}), kafkaResponse(&kmsg.SASLHandshakeResponse{})}
		for _, token := range tokens {
			frames = append(frames, sized([]byte(token)))
		}
		frames = append(frames, kafkaRequest(&kmsg.HeartbeatRequest{}), kafkaResponse(&kmsg.HeartbeatResponse{}))
		counted := exchange(t, kafkaframes.Tally, frames...)
		assert.Equal(t, []string{"Heartbeat", "SASLHandshake"}, outcomes(counted), name)
		assert.False(t, counted.Read().Unreadable, name)
	}
}

func TestEachRocketMQBrokerNumbersItsOwnQueues(t *testing.T) {
	var frames [][]byte
	for _, at := range [][2]string{{"a", "9"}, {"b", "2"}, {"a", "9"}, {"b", "2"}} {
		fields := `"extFields":{"topic":"orders","queueId":"0","bname":"` + at[0] + `","commitOffset":"` + at[1] + `"}`
		frames = append(frames, sized(sized([]byte(`{"code":15,`+fields+`}`))), sized(sized([]byte(`{"flag":1}`))))
	}
	assert.Zero(t, exchange(t, rocketmqframes.Tally, frames...).Read().Rewound)
}

func TestLinkNamesTheRocketMQBrokerIfACommitDoesNot(t *testing.T) {
	counted := new(tally.Tally)
	var nodes []string
	counted.Watch(tally.Source{Topic: "orders"}, func(m tally.Move) func() {
		nodes = append(nodes, m.Node)
		return nil
	})
	for _, at := range [][2]string{{"broker", "9"}, {"broker-2", "2"}} {
		w := framingtest.Through(t, counted.Tap(tally.Decoder(rocketmqframes.Tally).At(at[0]), link.Unchanged))
		w.Up.Pass(sized(sized([]byte(`{"code":15,"extFields":{"topic":"orders","queueId":"0","commitOffset":"` + at[1] + `"}}`))))
	}
	assert.Zero(t, counted.Read().Rewound)
	assert.Equal(t, []string{"broker", "broker-2"}, nodes)
}

func TestShareFetchDeliversAndAcknowledges(t *testing.T) {
	fetch := func(types ...int8) []byte {
		p := kmsg.ShareFetchRequestTopicPartition{}
		if len(types) > 0 {
			p.AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{{LastOffset: 2, AcknowledgeTypes: types}}
		}
		topics := []kmsg.ShareFetchRequestTopic{{Partitions: []kmsg.ShareFetchRequestTopicPartition{p}}}
		return kafkaRequest(&kmsg.ShareFetchRequest{Version: 1, GroupID: new("billing"), Topics: topics})
	}
	acquired := func(code int16) []byte {
		p := kmsg.ShareFetchResponseTopicPartition{
			AcknowledgeErrorCode: code, AcquiredRecords: []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{{LastOffset: 2}},
		}
		topics := []kmsg.ShareFetchResponseTopic{{Partitions: []kmsg.ShareFetchResponseTopicPartition{p}}}
		return kafkaResponse(&kmsg.ShareFetchResponse{Version: 1, Topics: topics})
	}
	for name, tt := range map[string]struct {
		types   []int8
		code    int16
		replays int
	}{"accepted": {[]int8{1}, 0, 3}, "one is released": {[]int8{1, 2, 3}, 0, 2}, "the acknowledgement fails": {[]int8{1}, 121, 0}} {
		counted := exchange(t, kafkaframes.Tally, fetch(), acquired(0), fetch(tt.types...), acquired(tt.code))
		assert.Equal(t, tt.replays, counted.Read().Replays, name)
	}
}

func TestPulsarResponsesAreMatchedToTheirCommands(t *testing.T) {
	command := func(kind int, fields wire.Fields) []byte { return wire.Command{Type: kind, Fields: fields}.Frame() }
	subscribe := command(wire.Subscribe, wire.Fields{}.WithText(wire.SubscribeName, "billing").WithUint(5, 9))
	rejection := func(text string) []byte {
		return command(wire.Error, wire.Fields{}.WithUint(1, 9).WithUint(wire.ErrorCode, 6).WithText(wire.ErrorText, text))
	}
	for text, want := range map[string]string{"fenced": "SUBSCRIBE=ServiceNotReady", "redo the lookup": "SUBSCRIBE>ServiceNotReady"} {
		assert.Equal(t, []string{want}, outcomes(exchange(t, pulsarframes.Tally, subscribe, rejection(text))))
	}

	id := func(entry uint64) wire.Fields {
		return wire.Fields{}.WithUint(wire.IDLedger, 3).WithUint(wire.IDEntry, entry)
	}
	message := func(entry uint64) []byte {
		return command(wire.Message, wire.Fields{}.WithBytes(wire.MessageID, id(entry)))
	}
	messages := append(message(1), message(2)...)
	for name, tt := range map[string]struct {
		ack     wire.Fields
		replays int
	}{
		"one":               {wire.Fields{}.WithBytes(3, id(2)), 1},
		"both":              {wire.Fields{}.WithBytes(3, id(1)).WithBytes(3, id(2)), 2},
		"cumulative":        {wire.Fields{}.WithUint(2, 1).WithBytes(3, id(2)), 2},
		"a part of a batch": {wire.Fields{}.WithBytes(3, id(2).WithUint(5, 1)), 0},
		"in a transaction":  {wire.Fields{}.WithBytes(3, id(2)).WithUint(6, 1), 0},
	} {
		counted := exchange(t, pulsarframes.Tally, subscribe, messages, command(wire.Ack, tt.ack), messages)
		assert.Equal(t, tt.replays, counted.Read().Replays, name)
		assert.EqualValues(t, 2, counted.Streams()[0].Repeated.Count(), name)
	}
	ack, seek := command(wire.Ack, wire.Fields{}.WithBytes(3, id(2))), command(28, wire.Fields{})
	assert.Equal(t, 1, exchange(t, pulsarframes.Tally, subscribe, messages, append(ack, seek...), messages).Read().SoughtReplays)
	assert.Equal(t, 1, exchange(t, pulsarframes.Tally, subscribe, append(message(2), message(1)...)).Read().Overtaken)
}

func TestEmptyPullIsNoRocketMQError(t *testing.T) {
	frame := func(header string) []byte { return sized(sized([]byte(header))) }
	for code, want := range map[string]string{"0": "PULL_MESSAGE", "19": "PULL_MESSAGE", "2": "PULL_MESSAGE=SYSTEM_BUSY"} {
		counted := exchange(t, rocketmqframes.Tally, frame(`{"code":11,"opaque":4}`), frame(`{"code":`+code+`,"opaque":4,"flag":1}`))
		assert.Equal(t, []string{want}, outcomes(counted))
	}
}

func TestSuccessIsDatedByItsRequest(t *testing.T) {
	remoting := func(header string) []byte { return sized(sized([]byte(header))) }
	for name, tt := range map[string]struct {
		decode            tally.Decoder
		request, response []byte
	}{
		"Kafka":    {kafkaframes.Tally, kafkaRequest(&kmsg.ProduceRequest{Acks: -1}), kafkaResponse(&kmsg.ProduceResponse{})},
		"Pulsar":   {pulsarframes.Tally, wire.Command{Type: wire.Send}.Frame(), wire.Command{Type: wire.SendReceipt}.Frame()},
		"RocketMQ": {rocketmqframes.Tally, remoting(`{"code":11,"opaque":4}`), remoting(`{"code":0,"opaque":4,"flag":1}`)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				counted := new(tally.Tally)
				w := framingtest.Through(t, counted.Tap(tt.decode, link.Unchanged))
				w.Up.Pass(tt.request)
				time.Sleep(time.Second)
				w.Down.Pass(tt.response)
				entries := counted.Read().Entries
				require.Len(t, entries, 1)
				assert.Equal(t, time.Second, entries[0].Succeeded.Sub(entries[0].Worked))
			})
		})
	}
}

// tapped returns a link to a target, with a tap.
func tapped(t testing.TB, target string, decode tally.Decoder) (*link.Link, *tally.Tally) {
	l, err := link.Listen("tapped")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	counted := new(tally.Tally)
	l.Forward(func() (string, error) { return target, nil })
	l.Inspect(counted.Tap(decode, link.Unchanged))
	return l, counted
}

func TestCallsOfGRPCHaveTheirOwnStatusOrThatOfGRPC(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	// The server responds with the request, or fails if that is empty.
	server := grpc.NewServer(grpc.ForceServerCodec(rawgrpc.Codec{}), grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
		var message []byte
		if err := s.RecvMsg(&message); err != nil || len(message) == 0 {
			return status.Error(codes.Unavailable, "")
		}
		return s.SendMsg(&message)
	}))
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	l, counted := tapped(t, listener.Addr().String(), rocketmq.Tally)
	conn, err := rawgrpc.Dial(l.Address())
	require.NoError(t, err)
	defer conn.Close()
	call := func(method string, request []byte) {
		_ = conn.Invoke(context.Background(), "/service/"+method, &request, new([]byte))
	}
	withStatus := func(code uint64) wire.Fields { return wire.Fields{}.WithBytes(1, wire.Fields{}.WithUint(1, code)) }
	call("SendMessage", withStatus(20000).WithBytes(9, make([]byte, 100_000)))
	call("ReceiveMessage", withStatus(40401))
	call("AckMessage", withStatus(42900))
	call("AckMessage", nil)
	want := []string{"ReceiveMessage", "SendMessage", "AckMessage=TOO_MANY_REQUESTS", "AckMessage=the gRPC status Unavailable"}
	assert.Equal(t, want, outcomes(counted))
}

func TestAcknowledgementOfGRPCWithoutAResponseIsAnAttempt(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	id := []byte("id")
	server := grpc.NewServer(grpc.ForceServerCodec(rawgrpc.Codec{}), grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
		if method, _ := grpc.MethodFromServerStream(s); method == "/service/AckMessage" {
			<-s.Context().Done()
			return nil
		}
		delivery := []byte(wire.Fields{}.WithBytes(2, wire.Fields{}.WithBytes(3, wire.Fields{}.WithBytes(3, id))))
		return s.SendMsg(&delivery)
	}))
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	l, counted := tapped(t, listener.Addr().String(), rocketmq.Tally)
	conn, err := rawgrpc.Dial(l.Address())
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.Invoke(t.Context(), "/service/ReceiveMessage", new([]byte), new([]byte)))
	require.True(t, counted.HasUnacknowledged())

	request := []byte(wire.Fields{}.WithBytes(3, wire.Fields{}.WithBytes(1, id)))
	go func() { _ = conn.Invoke(t.Context(), "/service/AckMessage", &request, new([]byte)) }()
	assert.Eventually(t, func() bool { return !counted.HasUnacknowledged() }, 10*time.Second, 10*time.Millisecond)
}

func TestFailureOfAnAcknowledgementDoesNotPayForALaterDelivery(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	id := []byte("id")
	asked, redelivered := make(chan struct{}), make(chan struct{})
	server := grpc.NewServer(grpc.ForceServerCodec(rawgrpc.Codec{}), grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
		response := []byte(wire.Fields{}.WithBytes(2, wire.Fields{}.WithBytes(3, wire.Fields{}.WithBytes(3, id))))
		if method, _ := grpc.MethodFromServerStream(s); method == "/service/AckMessage" {
			_ = s.RecvMsg(new([]byte))
			close(asked)
			<-redelivered
			response = wire.Fields{}.WithBytes(1, wire.Fields{}.WithUint(1, 42900))
		}
		return s.SendMsg(&response)
	}))
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	l, counted := tapped(t, listener.Addr().String(), rocketmq.Tally)
	conn, err := rawgrpc.Dial(l.Address())
	require.NoError(t, err)
	defer conn.Close()
	receive := func() {
		assert.NoError(t, conn.Invoke(t.Context(), "/service/ReceiveMessage", new([]byte), new([]byte)))
	}
	receive()
	go func() {
		<-asked
		receive()
		close(redelivered)
	}()
	request := []byte(wire.Fields{}.WithBytes(3, wire.Fields{}.WithBytes(1, id)))
	require.NoError(t, conn.Invoke(t.Context(), "/service/AckMessage", &request, new([]byte)))
	assert.True(t, counted.HasUnacknowledged())
}

func TestSendWithoutAResponseIsAnExchangeOnlyIfItExpectsNone(t *testing.T) {
	for acks, want := range map[int16]bool{0: true, -1: false} {
		frame, arrived := kafkaRequest(&kmsg.ProduceRequest{Acks: acks}), make(chan struct{})
		target := linktest.Serve(t, func(conn *net.TCPConn) {
			_, _ = io.ReadFull(conn, make([]byte, len(frame)))
			close(arrived)
		})
		l, _ := tapped(t, target, kafkaframes.Tally)
		conn, err := net.DialTimeout("tcp", l.Address(), time.Minute)
		require.NoError(t, err)
		_, err = conn.Write(frame)
		require.NoError(t, err)
		<-arrived
		assert.Equal(t, want, l.Traffic().Exchanged != 0, "acks=%d", acks)
		_ = conn.Close()
	}
}

var decoders = []tally.Decoder{kafkaframes.Tally, pulsarframes.Tally, rocketmqframes.Tally, rocketmq.Tally}

func TestTLSPassesUnread(t *testing.T) {
	for _, decode := range decoders {
		assert.True(t, exchange(t, decode, []byte{0x16, 3, 1, 0, 5}, []byte{0x16, 3, 3}).Read().Unreadable)
	}
}

func FuzzDecodersPassAnyBytesOn(f *testing.F) {
	for key := range int16(kmsg.MaxKey + 1) {
		if request := kmsg.RequestForKey(key); request != nil {
			f.Add(uint8(0), kafkaRequest(request), kafkaResponse(request.ResponseKind()))
		}
	}
	f.Add(uint8(1), wire.Command{Type: wire.Lookup, Fields: wire.Fields{}.WithUint(2, 1)}.Frame(), wire.Command{Type: wire.Error}.Frame())
	f.Add(uint8(2), sized(sized([]byte(`{"code":15,"flag":2}`))), sized(sized([]byte(`{"flag":1}`))))
	f.Add(uint8(3), []byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x0e\x01\x04\x00\x00\x00\x01\x04\x0c/AckMessage"+"x"),
		[]byte("\x00\x00\x0f\x01\x05\x00\x00\x00\x01\x00\x0bgrpc-status\x010"))
	f.Fuzz(func(t *testing.T, decoder uint8, requests, responses []byte) {
		exchange(t, decoders[int(decoder)%len(decoders)], requests, responses)
	})
}

func TestTrailFollowsFetchesAndCommits(t *testing.T) {
	// fetch asks for an offset, and gets a batch of five records for each further argument.
	fetch := func(offset int64, batches ...int64) [][]byte {
		var got kmsg.FetchResponseTopicPartition
		for _, first := range batches {
			batch := kmsg.RecordBatch{FirstOffset: first, Length: 49, Magic: 2, LastOffsetDelta: 4}
			got.RecordBatches = batch.AppendTo(got.RecordBatches)
		}
		asked := kmsg.FetchRequestTopic{Topic: "t", Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: offset}}}
		topic := kmsg.FetchResponseTopic{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{got}}
		return [][]byte{
			kafkaRequest(&kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{asked}}),
			kafkaResponse(&kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}}),
		}
	}
	commit := func(offset int64, code int16) [][]byte {
		asked := kmsg.OffsetCommitRequestTopic{Topic: "t", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}
		got := kmsg.OffsetCommitResponseTopic{Topic: "t", Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: code}}}
		return [][]byte{
			kafkaRequest(&kmsg.OffsetCommitRequest{Group: "g", Topics: []kmsg.OffsetCommitRequestTopic{asked}}),
			kafkaResponse(&kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{got}}),
		}
	}
	returns := func(group string, offset int64) [][]byte {
		got := kmsg.OffsetFetchResponseTopic{Topic: "t", Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: offset}}}
		return [][]byte{
			kafkaRequest(&kmsg.OffsetFetchRequest{Group: group}),
			kafkaResponse(&kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{got}}),
		}
	}
	const timedOut = 7
	for name, tt := range map[string]struct {
		steps steps
		// want is the trail of offset 7.
		want tally.Trail
	}{
		"it is delivered":    {steps{fetch(0, 0, 5), fetch(10)}, tally.Trail{IsHeld: true, Deliveries: 1}},
		"it is awaited":      {steps{returns("g", -1), fetch(0, 0), fetch(5)}, tally.Trail{IsOwed: true}},
		"it is asked again":  {steps{fetch(0, 0, 5), fetch(5)}, tally.Trail{Deliveries: 1}},
		"it is skipped":      {steps{fetch(0, 0), fetch(8, 5)}, tally.Trail{From: 5, To: 8}},
		"it is passed over":  {steps{fetch(0, 0, 10), fetch(20)}, tally.Trail{}},
		"it precedes a read": {steps{fetch(10, 10)}, tally.Trail{}},
		"it is read again": {
			steps{fetch(5, 5), commit(10, 0), returns("g", 10), fetch(5, 5)}, tally.Trail{IsHeld: true, Deliveries: 2},
		},
		"a failed commit is applied": {
			steps{fetch(5, 5), commit(5, 0), commit(10, timedOut), returns("g", 10)},
			tally.Trail{IsHeld: true, Deliveries: 1, IsRepeatedUnasked: true},
		},
		"its commit is forgotten":   {steps{fetch(5, 5), commit(10, 0), returns("g", -1), fetch(0, 0, 5)}, tally.Trail{}},
		"the group is moved ahead":  {steps{fetch(0, 0), commit(5, 0), returns("g", 8), fetch(8)}, tally.Trail{IsOwed: true}},
		"the group begins too late": {steps{returns("g", -1), fetch(0, 0), returns("g", 8), fetch(8)}, tally.Trail{IsOwed: true}},
		"another group reads":       {steps{returns("g", -1), returns("other", -1), fetch(5, 5)}, tally.Trail{IsOwed: true}},
	} {
		got := exchange(t, kafkaframes.Tally, slices.Concat(tt.steps...)...).Demand("g", tally.Partition{Topic: "t"}).Trail(7)
		got.Received = time.Time{}
		assert.Equal(t, tt.want, got, name)
	}

	for isClosed, deliveries := range map[bool]int{true: 2, false: 0} {
		counted := new(tally.Tally)
		for range 2 {
			w, frames := framingtest.Through(t, counted.Tap(kafkaframes.Tally, link.Unchanged)), fetch(5, 5)
			w.Up.Pass(frames[0])
			if w.Down.Pass(frames[1]); isClosed {
				w.Up.End()
			}
		}
		got := counted.Demand("g", tally.Partition{Topic: "t"}).Trail(7)
		assert.Equal(t, deliveries, got.Deliveries, "two connections, of which the first is closed: %v", isClosed)
	}
}
