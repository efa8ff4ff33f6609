package numbered

import (
	"context"
	"errors"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// FromTopic returns the results that a service writes to another topic, which may be on another broker of the case. Only the
// service may write to it. If it writes neither the input's value nor its number, give the output's [Spec] an Encode and a
// Decode for that format, where Decode returns the number of the input's message.
//
// A record counts once its transaction has committed. Order is required only among the records of one partition of the output.
// A fault of the service holds back its writes to the output, unless TLS hides them from the links.
func FromTopic(output *Topic) Results {
	return Results{func(input *Topic) (source, error) {
		switch {
		case output == nil || output.env != input.env:
			return source{}, errors.New("FromTopic needs a topic that NewTopic has returned in this case")
		case output == input:
			return source{}, errors.New("FromTopic got the topic itself: pass it the topic to which the service writes")
		}
		writes, err := output.holdWrites()
		if err != nil {
			return source{}, err
		}
		tail := new(store.Tail)
		input.env.CloseAtEnd("the reader of the results", tail.Close)
		return source{
			name:   fmt.Sprintf("the topic %q", output.Name),
			follow: func(ctx context.Context, found func(int, string)) error { return output.followOutput(ctx, tail, found) },
			point:  writes,
			advice: fmt.Sprintf("give the Spec of %q an Encode and a Decode for that format, where Decode returns the number of "+
				"the input's message", output.Name),
		}, nil
	}}
}

// holdWrites returns the point in front of the topic, or nil if the links cannot read the clients' requests.
func (t *Topic) holdWrites() (*aim.Point, error) {
	if t.nodes.Frames() == nil {
		return nil, nil
	}
	ctx, cancel := t.limited(check.UsualLimit)
	defer cancel()
	p := &aim.Point{Name: fmt.Sprintf("the topic %q", t.Name)}
	return p, t.backend.HoldWrites(ctx, p)
}

// followOutput calls found with each value of an output topic that tail has not read yet.
func (t *Topic) followOutput(ctx context.Context, tail *store.Tail, found func(partition int, value string)) error {
	if t.history.Len() > 0 {
		return poll.Stop(errors.New("it has numbered messages of its own, which would count as results: " +
			"call neither Feed, Append, Send, Next nor a check of that topic"))
	}
	return tail.Read(ctx, t.backend, t.traits.Partitions, func(partition int, r store.Record) { found(partition, r.Value) })
}
