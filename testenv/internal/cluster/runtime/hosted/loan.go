package hosted

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
)

// loan is the host's side of a borrowed cluster.
type loan struct {
	// ctx ends when the cluster is returned.
	ctx      context.Context
	cluster  *cluster
	requests sync.WaitGroup
	// entered and intact count the tests that have used the cluster, and those that have left it reusable.
	entered, intact atomic.Int64
}

func (l *loan) reusable() bool { return l.entered.Load() > 0 && l.intact.Load() == l.entered.Load() }

func (l *loan) do(ctx context.Context, r request) reply {
	c := l.cluster
	switch {
	case r.Op == opEnter:
		l.entered.Add(1)
		return reply{}
	case r.Op == opLeave:
		if r.Reusable {
			l.intact.Add(1)
		}
		return reply{}
	case r.Op == opPlace:
		answer := failure(c.place(ctx))
		answer.Nodes = c.states()
		return answer
	case r.Node == nil || c.member(r.Node.Name) == nil:
		return failure(fmt.Errorf("%q is no operation of a cluster or one of its nodes", r.Op))
	}
	m := c.member(r.Node.Name)
	answer := failure(m.do(ctx, r.Op, *r.Node))
	answer.Nodes = []nodeState{m.state()}
	return answer
}
