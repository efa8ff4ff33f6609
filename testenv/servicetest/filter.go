package servicetest

import (
	"context"
	"errors"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

// excuseFiltered sends the missing messages once more, without a fault. The service drops on purpose those that
// it drops again, and has lost the others.
func (r *run) excuseFiltered(output snapshot, asOf int) {
	r.t.Helper()
	missing := r.missing(output, asOf)
	if len(missing) == 0 {
		return
	}
	r.feed.repeat(missing)
	var backlog *catchUp
	if !r.await(check.ServiceResumes.Within(r.limit), func(ctx context.Context) error {
		if r.feed.isRepeating() {
			return errors.New("the input is not accepted")
		}
		if backlog == nil {
			backlog = r.newCatchUp()
		}
		return backlog.done(ctx)
	}) {
		r.giveUp(check.ServiceResumes)
	}
	r.pause(r.scaled(redeliveryTime)) // Later messages may have overtaken them.
	filtered := r.missing(r.mustRead(), asOf)
	for _, id := range missing {
		if slices.Contains(filtered, id) {
			r.history.Append(history.Event{Kind: history.Excused, Name: check.OutputNoLoss.ID, Span: history.One(id)})
		}
	}
	r.env.RecordCount("filtered", len(filtered))
}
