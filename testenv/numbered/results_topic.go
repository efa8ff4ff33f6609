package numbered

import (
	"context"
	"errors"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// FromTopic returns the results that a service writes to another topic, which may be on another broker of the case. Only the
// service may write to it. If it writes neither the input's value nor its number, give the output's [Spec] an Encode and a
// Decode for that format, where Decode returns the number of the input's message.
//
// A record counts once its transaction has committed. Order is required only among the records of one partition of the output.
func FromTopic(output *Topic) Results {
	return Results{func(input *Topic) (source, error) {
		switch {
		case output == nil || output.env != input.env:
			return source{}, errors.New("FromTopic needs a topic that NewTopic has returned in this case")
		case output == input:
			return source{}, errors.New("FromTopic got the topic itself: pass it the topic to which the service writes")
		}
		tail := new(store.Tail)
		input.env.CloseAtEnd("the reader of the results", tail.Close)
		return source{
			name:   fmt.Sprintf("the topic %q", output.Name),
			follow: func(ctx context.Context, found func(int, string)) error { return output.follow(ctx, tail, found) },
			advice: fmt.Sprintf("give the Spec of %q an Encode and a Decode for that format, where Decode returns the number of "+
				"the input's message", output.Name),
		}, nil
	}}
}

// follow calls found with each value of an output topic that tail has not read yet.
func (t *Topic) follow(ctx context.Context, tail *store.Tail, found func(partition int, value string)) error {
	if t.history.Len() > 0 {
		return poll.Stop(errors.New("it has numbered messages of its own, which would count as results: " +
			"call neither Feed, Append, Send, Next nor a check of that topic"))
	}
	return tail.Read(ctx, t.backend.store, t.backend.partitions, func(partition int, r store.Record) { found(partition, r.Value) })
}
