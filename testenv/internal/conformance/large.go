package conformance

import (
	"context"
	"encoding/hex"
	"math/rand/v2"
	"strings"
	"time"
)

// The history knows a record by its number. A large record is that number, a dash and a payload that
// follows from the number, so a payload that is truncated or mixed up makes it an unknown record.

// text returns what is sent for a value.
func (h *history) text(value string) string {
	h.mu.Lock()
	e := h.find(value)
	h.mu.Unlock()
	if e == nil || e.length == 0 {
		return value
	}
	var seed [32]byte
	copy(seed[:], value)
	payload := make([]byte, e.length/2)
	_, _ = rand.NewChaCha8(seed).Read(payload) // it returns no error
	return value + "-" + hex.EncodeToString(payload)
}

// texts returns a new slice, which a client may change.
func (h *history) texts(values []string) []string {
	texts := make([]string, len(values))
	for i, value := range values {
		texts[i] = h.text(value)
	}
	return texts
}

// value undoes text. It returns a text that was never sent with a prefix that no value has.
func (h *history) value(text string) string {
	switch value, _, large := strings.Cut(text, "-"); {
	case h.text(value) == text:
		return value
	case large:
		return text
	}
	return "truncated " + text
}

// setLengths pads one in n later records to at least shortest and less than longest bytes. Zero n pads none.
func (h *history) setLengths(n, shortest, longest int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.nextLength = nil
	if n > 0 {
		h.nextLength = func() int {
			if rand.N(n) > 0 {
				return 0
			}
			return shortest + rand.N(longest-shortest)
		}
	}
}

// enlarge mixes records of up to a quarter of the byte limit with small ones.
func (r *run) enlarge() { r.history.setLengths(4, 2, smallBytes/4) }

func (r *run) shrink() { r.history.setLengths(0, 0, 0) }

// queueBehindLarge has small records wait for room behind a few large ones during an outage. One
// acknowledgement then frees room for many, and no further call wakes them up.
func (r *run) queueBehindLarge() {
	if r.client.Produce == nil {
		return
	}
	Idle(r)
	defer r.idling.Store(false)
	r.producerResumes(producerPatience)
	r.cut()
	r.history.setLengths(1, smallBytes/4, smallBytes/4+2)
	r.producer.callers[0].burst.Store(4)
	last(time.Second / 2)(r)
	r.shrink()
	returned := r.producer.sendBurst(callers)
	r.Do(last(lastingFor), Heal) // long enough to see a waiter that spins
	r.await(r.require("producer/returns"), "every call of Send returns", consumerPatience, returned)
}

// fillLimit sends one record that needs most of the byte limit, so it waits forever if failed records have kept their room.
func (r *run) fillLimit() {
	if r.shrink(); r.client.Produce == nil {
		return
	}
	Idle(r)
	defer r.idling.Store(false)
	defer r.shrink()
	r.producerResumes(producerPatience)
	r.history.setLengths(1, smallBytes*7/8, smallBytes*7/8+2)
	r.producer.callers[0].burst.Store(1)
	r.await(r.require("producer/returns"), "every call of Send returns", consumerPatience, r.producer.burstsReturn())
}

// exceedLimit appends a record above the byte limit, which a consumer must get past. It then mixes such records
// into calls. Those may fail, but must return and free their room.
func (r *run) exceedLimit() {
	const shortest, longest = smallBytes + 2, smallBytes * 3 / 2
	r.history.setLengths(1, shortest, longest)
	r.prepare("the reference client appends oversized records", func(ctx context.Context) error { return r.Append(ctx, 1) })
	if r.history.setLengths(2, shortest, longest); r.client.Produce != nil {
		r.await(r.require("producer/returns"), "every call of Send returns", consumerPatience, r.producer.sendBurst(2*callers))
	}
}
