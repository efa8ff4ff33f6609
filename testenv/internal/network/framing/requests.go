package framing

import "sync"

// MostOpen bounds the requests of a connection that wait for their response. Some never get one, and
// only their body shows that, as Kafka's Produce with acks=0.
const MostOpen = 1 << 14

// Requests are those of a connection that have no response yet, in a protocol whose responses have
// the ID of their request but not its type. The zero value is ready for use.
type Requests struct {
	lock sync.Mutex
	open map[int32]int // ID to type
	// order has the IDs in the order of arrival, including some that have been answered.
	order []int32
}

// Sent records a request, before its bytes are passed on.
func (r *Requests) Sent(id int32, frameType int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	for len(r.order) > 0 {
		first := r.order[0]
		if _, awaited := r.open[first]; awaited && len(r.order) < MostOpen {
			break
		}
		delete(r.open, first)
		r.order = r.order[1:]
	}
	if r.open == nil {
		r.open = map[int32]int{}
	}
	r.open[id] = frameType
	r.order = append(r.order, id)
}

// Answered returns the type of the request with this ID, and forgets the request. The type of one
// that was not recorded is Unknown.
func (r *Requests) Answered(id int32) (frameType int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	frameType, known := r.open[id]
	if !known {
		return Unknown
	}
	delete(r.open, id)
	return frameType
}
