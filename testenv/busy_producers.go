package testenv

import (
	"slices"
	"time"
)

// lingerFor is how long a producer may keep a message before it sends it, if the links are to recognize it.
const lingerFor = 500 * time.Millisecond

// studyBusyClients notes before the first fault what the links see of each client. Its calls send messages if the links
// see some while only that client is in use, and none while all calls pause. Heartbeats do not show that such a client
// has recovered, and neither does the traffic of other clients.
func (e *Env) studyBusyClients() {
	for _, c := range e.busy {
		c.claim.Unlinked = trafficOf(e.brokers).Exchanged.Before(c.opened)
	}
	if len(e.busy) == 0 || publishedTo(e.brokers) == 0 {
		return
	}
	resume := pauseCalls(e.busy)
	for n, c := range e.busy {
		if !e.messagesCease() {
			// A producer has a long queue. It is the client with which the messages began.
			hasRival := slices.ContainsFunc(e.busy[n+1:], func(later *BusyClient) bool { return later.precedesMessages })
			c.claim.Publishes = c.precedesMessages && !hasRival
			continue
		}
		c.calls.setPaused(false)
		c.claim.Publishes = e.seesMessage(steadyFor)
		c.calls.setPaused(true)
	}
	resume()
	e.pause(lingerFor) // The fault has to hit clients at work.
	for _, c := range e.busy {
		if len(e.busy) > 1 && !c.claim.Publishes { // A consumer may have had nothing to receive meanwhile.
			c.calls.forgetTroubles()
		}
	}
}

// messagesCease reports whether the producers that have paused send their last message within two seconds.
func (e *Env) messagesCease() bool {
	for began := time.Now(); time.Since(began) < steadyFor; {
		if !e.seesMessage(lingerFor) {
			return true
		}
	}
	return false
}

// publishesAlone reports whether the links see a message within a limit, while the other busy clients pause.
func (c *BusyClient) publishesAlone(limit time.Duration) bool {
	if others := c.others(); len(others) > 0 {
		defer pauseCalls(others)()
		c.env.messagesCease()
	}
	return c.env.seesMessage(limit)
}

func (c *BusyClient) others() []*BusyClient {
	return slices.DeleteFunc(slices.Clone(c.env.busy), func(other *BusyClient) bool { return other.calls == c.calls })
}

func pauseCalls(clients []*BusyClient) (resume func()) {
	setPaused := func(paused bool) {
		for _, c := range clients {
			c.calls.setPaused(paused)
		}
	}
	setPaused(true)
	return func() { setPaused(false) }
}

func (e *Env) seesMessage(limit time.Duration) bool {
	before := publishedTo(e.brokers)
	for began := time.Now(); time.Since(began) < limit && e.pause(confirmInterval); {
		if publishedTo(e.brokers) > before {
			return true
		}
	}
	return false
}
