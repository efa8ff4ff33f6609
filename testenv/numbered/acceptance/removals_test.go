package acceptance

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProducerOwesNoMessageThatAFaultHasRemoved(t *testing.T) {
	t.Parallel()
	sends := func(c compactedCase) { require.NoError(c.t, c.orders.Send(c.publish)) }
	pretends := func(c compactedCase) { require.NoError(c.t, c.orders.Send(func([]byte) error { return nil })) }
	around := func(before, after func(compactedCase)) func(compactedCase) {
		return func(c compactedCase) {
			sends(c)
			before(c)
			c.env.Inject(ownFault())
			require.NoError(c.t, c.kafka.DeleteTopic(c.env.Context(), c.orders.Name))
			require.NoError(c.t, c.kafka.CreateTopic(c.env.Context(), c.orders.Name, 1))
			c.producer = c.newProducer()
			value, done := c.orders.Next()
			done(c.write(value, value))
			after(c)
			c.orders.RequireStored()
		}
	}
	nothing := func(compactedCase) {}
	runScripted(t, map[string]scriptedCase{
		"all were stored":              {omits: "DeleteTopic or ElectUnclean may have removed them", steps: around(sends, nothing)},
		"one before it was never sent": {fails: "not stored", steps: around(pretends, nothing)},
		"one after it is never sent":   {fails: "not stored", steps: around(sends, pretends)},
	})
}
