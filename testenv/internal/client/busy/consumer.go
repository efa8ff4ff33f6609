package busy

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// The proxies cannot tell clients apart, and a consumer keeps prefetching while its calls pause. A busy client therefore
// counts as a consumer only if the test's first consumer appears while that client starts.

// HasEarlierConsumer reports whether the test has a consumer before a busy client is opened. If the case may just have
// started one, that consumer gets a moment to send its first requests.
func (s *Set) HasEarlierConsumer(mayBeStarting bool) bool {
	return s.hasConsumer() || mayBeStarting && len(s.leases.All()) > 0 && s.sees(lingerFor, s.hasConsumer)
}

// NoteConsumer attributes a consumer that the proxies have seen to this client, which has just started.
func (c *Client) NoteConsumer() { c.mayConsume = c.set.hasConsumer() }

// FindConsumer determines after [Set.FindProducers] which client keeps asking for messages. Heartbeats do not prove the
// recovery of such a client. A consumer that has prefetched a long backlog asks for nothing before the fault, so it is
// not required to ask after the fault either.
func (s *Set) FindConsumer() {
	for _, c := range s.clients {
		began := time.Now()
		hasPolled := func() bool { return s.hasPolledAfter(began) }
		c.reported.Consumes = c.mayConsume && !c.reported.Publishes && s.sees(SteadyFor, hasPolled)
	}
}

// consumes reports whether the client asks for messages in a way that the proxies can see.
func (c *Client) consumes() bool {
	return c.reported.Consumes && !c.set.leases.Tally().Read().Unreadable
}

// hasToPoll reports whether the client has to ask for messages by the deadline. A consumer does not have to if its latest
// fetch may last until then, given that each call may take only one message.
func (c *Client) hasToPoll(j *judge.Judge, deadline poll.Deadline) bool {
	if !c.consumes() {
		return false
	}
	const margin = 2 // The calls may slow down.
	from, calls := c.forecast(deadline)
	requests := c.set.leases.Tally().Read()
	hasPolled := func() bool { return c.set.hasPolledAfter(from) }
	const advice = ": let its handler report to a numbered topic"
	if !hasPolled() && margin*requests.LatestBurst() > calls {
		if !j.ChecksConsumer() && !c.set.sees(deadline.Left(), hasPolled) {
			j.NotChecked(evidence.RecoverySeenCheck, "the consumer may have prefetched enough for its calls"+advice)
		}
		return false
	}
	if len(requests.Groups) > 1 && !j.ChecksConsumer() {
		j.NotChecked(evidence.RecoverySeenCheck, "the consumer's requests for messages may be those of another group"+advice)
	}
	return true
}

func (s *Set) hasConsumer() bool { return s.leases.Tally().Read().HasConsumer() }

func (s *Set) hasPolledAfter(t time.Time) bool {
	return s.leases.Tally().Read().Polled(time.Now()).After(t)
}
