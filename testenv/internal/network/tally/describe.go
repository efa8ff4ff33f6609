package tally

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Describe describes the error response that is relevant to a failure, or returns "". For a stalled client, pass
// [Other]: the error must then still occur, or be the last response to its kind of request. For wrong data, pass the
// role of the requests that carry the data, to get their latest error.
func (r Reading) Describe(w Window, role Role) string {
	errs := slices.DeleteFunc(slices.Clone(r.Errors), func(e Errors) bool {
		bears := e.Kind.Role == role
		if role == Other {
			bears = r.stillOccurs(e, w) || r.named(e.Kind.Name).Succeeded.Before(e.Latest().At)
		}
		return !bears || e.isRoutine(w) || !e.Latest().At.After(w.Began)
	})
	if len(errs) == 0 {
		return ""
	}
	if lasting := slices.DeleteFunc(slices.Clone(errs), func(e Errors) bool { return !r.stillOccurs(e, w) }); len(lasting) > 0 {
		errs = lasting
	}
	return r.describeErrors(slices.MaxFunc(errs, func(a, b Errors) int { return a.Latest().At.Compare(b.Latest().At) }), w)
}

func (r Reading) describeErrors(e Errors, w Window) string {
	times := "once"
	if n := e.Since(w.Began).Count(); n > 1 {
		times = fmt.Sprintf("%d times", n)
	}
	if r.stillOccurs(e, w) {
		return fmt.Sprintf("%s got %s %s, and still does", e.Kind.Name, e.Code.Name, times)
	}
	return fmt.Sprintf("%s got %s %s, last %v ago", e.Kind.Name, e.Code.Name, times, w.Now.Sub(e.Latest().At).Round(100*time.Millisecond))
}

// DescribeRequests says whether the clients still send the requests with a role, and with what result. It returns "" if
// they never have.
func (r Reading) DescribeRequests(w Window, role Role) string {
	var e Entry
	for _, other := range r.Entries {
		if other.Role == role && other.Asked.After(e.Asked) {
			e = other
		}
	}
	client, request := "the consumer", e.Name
	if role == Send {
		client = "the producer"
	}
	if e.Nodes != "" {
		request += " to " + e.Nodes
	}
	// After a successful send or acknowledgement there is nothing to retry, so a shorter pause shows that the client is idle.
	isDone := role != Receive && !e.Succeeded.Before(e.Asked) && w.Now.Sub(e.Succeeded) >= settleFor
	switch {
	case e.Asked.IsZero():
		return ""
	case e.Unanswered.IsZero() && (isDone || w.Now.Sub(e.Asked) > Pause):
		return fmt.Sprintf("%s has sent no %s%s", client, e.Name, w.since(e.Asked))
	case role == Receive:
		return fmt.Sprintf("%s still sends %s, and %s", client, request, r.describeDeliveries(w))
	case w.Now.Sub(e.Succeeded) < settleFor:
		return fmt.Sprintf("%s still sends %s, and the broker accepts it", client, request)
	}
	return fmt.Sprintf("%s still sends %s, and none has succeeded%s", client, request, w.since(e.Succeeded))
}

func (r Reading) describeDeliveries(w Window) string {
	if w.Now.Sub(r.Delivered) < settleFor {
		return "gets messages"
	}
	return "has got no message" + w.since(r.Delivered)
}

// since returns " for 12s", or "" for the zero time.
func (w Window) since(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return fmt.Sprint(" for ", w.Now.Sub(t).Round(time.Second))
}

// maxListed bounds the clauses about subscriptions, and those about partitions.
const maxListed = 3

// DescribeConsumers returns a clause for each Pulsar subscription, and clauses for what keeps messages from a Kafka
// consumer.
func (r Reading) DescribeConsumers(w Window) (clauses []string) {
	for _, name := range slices.Sorted(maps.Keys(r.Consumers))[:min(len(r.Consumers), maxListed)] {
		consumers := Count(r.Consumers[name], "consumer")
		clauses = append(clauses, fmt.Sprintf("the client has %s of the subscription %q, and %s", consumers, name, r.describeDeliveries(w)))
		var idleSince time.Time
		for source, subscribed := range r.WithoutPermits {
			if source.Group == name && w.Now.Sub(subscribed) > Pause {
				idleSince = Later(idleSince, subscribed)
			}
		}
		if !idleSince.IsZero() {
			clauses = append(clauses, fmt.Sprintf("a consumer has granted no permits (FLOW) since it subscribed %s", w.ago(idleSince)))
		}
	}
	if r.IsUnassigned {
		clauses = append(clauses, "the latest SyncGroup has given its member no partition")
	}
	return append(clauses, r.describeUnstable(w)...)
}

func (w Window) ago(t time.Time) string { return fmt.Sprint(w.Now.Sub(t).Round(time.Second), " ago") }

func (r Reading) describeUnstable(w Window) (clauses []string) {
	byName := func(a, b Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Number, b.Number))
	}
	for _, p := range slices.SortedFunc(maps.Keys(r.Unstable), byName) {
		if u := r.Unstable[p]; w.Now.Sub(u.Since) > Pause && len(clauses) < maxListed {
			const format = "the last stable offset of partition %d has stayed at %d%s, behind the high watermark %d, " +
				"as it does while a transaction is open"
			clauses = append(clauses, fmt.Sprintf(format, p.Number, u.From, w.since(u.Since), u.To))
		}
	}
	return clauses
}

// DescribeDemand says that the clients' fetches leave a Kafka partition out, or returns "".
func (r Reading) DescribeDemand(w Window, d Demand) string {
	switch last := cmp.Or(d.Asked, d.Assigned); {
	case last.IsZero() || r.Of(Receive).Asked.Sub(last) < Pause:
		return ""
	case d.Asked.IsZero():
		return fmt.Sprintf("no fetch has asked for partition %d", d.Number)
	}
	return fmt.Sprintf("no fetch has asked for partition %d%s", d.Number, w.since(d.Asked))
}

// DescribeClosures returns a clause if the client has deleted a Pulsar subscription, and one if the broker has closed a
// consumer since the first fault began.
func (r Reading) DescribeClosures(w Window) (clauses []string) {
	if n := len(r.Deletions); n > 0 {
		d := r.Deletions[n-1]
		text := fmt.Sprintf("the client has deleted the subscription %q with UNSUBSCRIBE", d.Group)
		if d.IsAtEnd {
			text += ", and created it again at the latest message " + w.ago(d.Recreated)
		}
		clauses = append(clauses, text)
	}
	i := slices.IndexFunc(r.Errors, func(e Errors) bool { return e.Code.Closes && e.Latest().At.After(w.Began) })
	if i < 0 {
		return clauses
	}
	closure := r.Errors[i]
	closed := closure.Latest().At
	text := fmt.Sprintf("the broker closed a consumer with %s %s", closure.Code.Name, w.ago(closed))
	for _, e := range r.Errors {
		if e.Kind == closure.Kind && e.Latest().At.After(closed) {
			text += fmt.Sprintf(", then rejected %s with %s", e.Kind.Name, e.Code.Name)
		}
	}
	if r.HasSucceeded(closure.Kind.Name, closed) {
		text += ", and has accepted a new " + closure.Kind.Name
	}
	return append(clauses, text)
}

// DescribeThrottle describes the pause that the broker has imposed on the client since the first fault, or returns "".
func (r Reading) DescribeThrottle(w Window) string {
	t := r.Throttle
	if !t.Ends.After(w.Began) {
		return ""
	}
	const format = "the broker has throttled the client for %v in a response to %s %s, as it does when a quota is exceeded"
	return fmt.Sprintf(format, t.For, t.Request, w.ago(t.Ends.Add(-t.For)))
}

// DescribeSends says what has become of the messages that were sent, or returns "" if there are none.
func (r Reading) DescribeSends() string {
	if r.Sends.Count() == 0 {
		return ""
	}
	var rejected int64
	for _, e := range r.Errors {
		if e.Kind.Role == Send {
			rejected += e.Count()
		}
	}
	text := "the broker has confirmed " + Count(r.Confirmed, "message")
	if r.MiscountsSends {
		text += " (a batch may count as one)"
	}
	if r.Deduplicated > 0 {
		text += fmt.Sprintf(", of which it has dropped %d as duplicates", r.Deduplicated)
	}
	if rejected > 0 {
		text += ", and has rejected " + Count(rejected, "send")
	}
	if r.Resent > 0 {
		text += "; the producer has sent " + Count(r.Resent, "message") + " with a sequence number no higher than an earlier one"
	}
	return text
}

// Count returns a number with its noun, such as "1 message" or "2 messages".
func Count[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
