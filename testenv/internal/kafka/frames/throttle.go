package frames

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
)

// Throttle returns an editor of requests. Their response tells the client to pause, as that of a broker does when a
// quota is exceeded (KIP-219). Requests that are too old for that are left alone.
func Throttle(pause time.Duration) framing.Editor {
	return func(frame []byte, take func() bool) *framing.Outcome {
		x := decodeRequest(frame)
		if x == nil {
			return nil
		}
		if produce, is := x.request.(*kmsg.ProduceRequest); is && produce.Acks == 0 { // it gets no response
			return nil
		}
		return &framing.Outcome{Undecided: true, Opposite: x.onResponse(func(frame []byte) kmsg.Response {
			response := x.decodeResponse(frame)
			if r, can := response.(kmsg.ThrottleResponse); can {
				if _, clientPauses := r.Throttle(); clientPauses && take() {
					fieldsOf(response).FieldByName("ThrottleMillis").SetInt(pause.Milliseconds())
					return response
				}
			}
			return nil
		})}
	}
}
