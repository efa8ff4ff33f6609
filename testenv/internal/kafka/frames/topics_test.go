package frames

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing/framingtest"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

var orders = Topic{Name: "orders", ID: [16]byte{7}}

func produceTo(topics ...string) *kmsg.ProduceRequest {
	r := &kmsg.ProduceRequest{Version: 9, Acks: -1}
	for _, topic := range topics {
		r.Topics = append(r.Topics, kmsg.ProduceRequestTopic{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: []byte("orders")}}})
	}
	return r
}

func TestOnlyFramesOfTheTopicAreDropped(t *testing.T) {
	for _, most := range []int{1, 1 << 16} {
		r := New()
		dropped := r.Add(framing.Match{Type: produce, Nth: 2, Where: orders.InRequest}, framing.Drop())
		w := framingtest.NewWire(t, r)
		first, other := encode(produceTo("orders")), encode(produceTo("orders-2"))
		framingtest.InPieces(slices.Concat(first, other, encode(produceTo("refunds", "orders")), other), most, w.Up.Pass)
		assert.Equal(t, slices.Concat(first, other, other), w.Server())
		assert.EqualValues(t, 2, dropped.Matched())
	}
}

func TestResponseIsHeldByTheIDOfItsTopic(t *testing.T) {
	r := New()
	held := r.Add(framing.Match{Type: int(kmsg.Fetch), Direction: link.Down, Where: orders.InResponse}, framing.Hold())
	w := framingtest.NewWire(t, r)
	respond := func(id [16]byte) []byte {
		request := encode(&kmsg.FetchRequest{Version: 13}) // A fetch session need not list its topics.
		w.Up.Pass(request)
		frame := decodeRequest(request).encodeResponse(&kmsg.FetchResponse{Version: 13, Topics: []kmsg.FetchResponseTopic{{TopicID: id}}})
		w.Down.Pass(frame)
		return frame
	}
	other, own := respond([16]byte{8}), respond(orders.ID)
	require.EqualValues(t, 1, held.Acted())
	require.Equal(t, other, w.Client())
	held.Remove()
	framingtest.Becomes(t, slices.Concat(other, own), w.Client)
}

func TestRejectionOfOneTopicForwardsTheOthers(t *testing.T) {
	edit := Failure{Key: kmsg.Produce, Code: kerr.NotLeaderForPartition.Code}.editorOf(orders, AllPartitions)
	require.Nil(t, edit(encode(produceTo("refunds")), always))
	forwarded := Request(edit(encode(produceTo("refunds", "orders")), always).Forward).(*kmsg.ProduceRequest)
	assert.Len(t, forwarded.Topics[0].Partitions, 1)
	assert.Empty(t, forwarded.Topics[1].Partitions)
}

func TestErrorsAreFoundInEveryPartOfAResponse(t *testing.T) {
	inPartition := &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: 6}}}}}
	for response, want := range map[kmsg.Response]bool{
		&kmsg.HeartbeatResponse{}:                                      false,
		&kmsg.HeartbeatResponse{ErrorCode: 27}:                         true,
		&kmsg.JoinGroupResponse{ErrorCode: kerr.MemberIDRequired.Code}: false,
		&kmsg.ApiVersionsResponse{ErrorCode: 35}:                       false,
		inPartition:                                                    true,
	} {
		frame := decodeRequest(encode(response.RequestKind())).encodeResponse(response)
		assert.Equal(t, want, IsError(frame, framing.Frame{Type: int(response.Key())}), "%+v", response)
	}
}

func TestOnlyASecondAuthenticationIsAReauthentication(t *testing.T) {
	read, _ := protocol()
	var got []bool
	for _, request := range []kmsg.Request{
		&kmsg.SASLHandshakeRequest{}, &kmsg.SASLAuthenticateRequest{}, &kmsg.SASLAuthenticateRequest{}, &kmsg.SASLHandshakeRequest{}, &kmsg.SASLAuthenticateRequest{},
	} {
		frame, err := read(encode(request))
		require.NoError(t, err)
		got = append(got, frame.Reauthenticates)
	}
	assert.Equal(t, []bool{false, false, false, false, true}, got)
}

func TestRejectedCredentialsStayRejected(t *testing.T) {
	isExpired := ExpiredCredentials()
	presents := func(token string, again bool) bool {
		return isExpired(encode(&kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte(token)}), framing.Frame{Reauthenticates: again})
	}
	got := []bool{presents("old", false), presents("old", true), presents("old", false), presents("new", false), presents("new", true)}
	assert.Equal(t, []bool{false, true, true, false, false}, got)
}

func FuzzResponseConditions(f *testing.F) {
	f.Add(uint8(kmsg.Produce), uint8(9), []byte{0, 0, 0, 5, 0, 0, 0, 7, 0, 1, 0, 0, 0, 0, 0})
	for key := range uint8(kmsg.MaxKey + 1) {
		f.Add(key, uint8(0), make([]byte, 64))
	}
	f.Fuzz(func(_ *testing.T, key, version uint8, frame []byte) {
		IsError(frame, framing.Frame{Type: int(key), Version: int(version)})
		orders.InResponse(frame, framing.Frame{Type: int(key), Version: int(version)})
	})
}
