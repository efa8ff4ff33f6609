package conformance

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv"
)

// ReadsOnce is the last step of a claim whose consumer is a reader, which has no group and keeps its own
// position. It replaces the checks of a group: each record must have come once and in order.
func ReadsOnce(r *Run) {
	var v *validator
	if !r.prepare("the reference client reads the topic", func(ctx context.Context) (err error) {
		v, err = r.readBack(ctx)
		return err
	}) {
		return
	}
	v.AnyOrder, v.keys = false, nil
	skipped := func(v *validator) []string { return v.where(func(p placed) bool { return len(p.deliveries) == 0 }) }
	repeated := func(v *validator) []string {
		return v.where(func(p placed) bool { return len(p.deliveries) > v.copies[p.Value] })
	}
	ConsumerResumes(patience)(r)
	r.apply(v, r.require, []rule{
		{"consumer/complete", "the reader skips no record", testenv.Loss, skipped},
		{"consumer/no-replay", "the reader gets no record twice", testenv.Duplicates, repeated},
		{"consumer/order", "the reader gets the records in order", testenv.Order, (*validator).deliveredLate},
	}...)
	r.leaveAll()
	r.client.Consume = nil
}
