package judge

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// WithSigns attaches to a check's error what the workload has observed of the client and the broker, as evidence for
// assigning blame. It returns nil if err is nil.
func WithSigns(s verdict.Signs, err error) error {
	if err == nil {
		return nil
	}
	return &signedError{err, s.Or(signsIn(err))}
}

type signedError struct {
	error
	signs verdict.Signs
}

func (e *signedError) Unwrap() error { return e.error }

func signsIn(err error) verdict.Signs {
	if signed, is := errors.AsType[*signedError](err); is {
		return signed.signs
	}
	return verdict.Signs{}
}

// Unexplained marks err with a condition, why, that affected the client under test but would not affect a witness. See
// [WithSigns].
func Unexplained(why string, err error) error { return WithSigns(verdict.Signs{Unexplained: why}, err) }

// OfBroker returns evidence for assigning blame. act says what the broker did, in a clause that begins with "it". The
// act counts against the broker, unless mayBeProvoked says that an injected fault may have caused it.
func OfBroker(act string, mayBeProvoked bool) verdict.Signs {
	if mayBeProvoked && act != "" {
		return verdict.Signs{Unexplained: "the broker" + strings.TrimPrefix(act, "it") + ", which the fault may have caused"}
	}
	return verdict.Signs{BrokerAct: act}
}

// signs returns the evidence about a failure from the workload and the links. r must be read before the witness runs.
func (j *Judge) signs(f failure, r tally.Reading, w tally.Window) verdict.Signs {
	s := signsIn(f.err).Or(verdict.Signs{ClientAct: j.setting(f)})
	switch {
	case j.c.IsEpisode(): // The links mix the requests of all episodes.
		return s.Or(verdict.Signs{Unexplained: r.Rejection(w)})
	case f.Symptom.Conclusive():
		return s.Or(j.signsOfData(f, r, w))
	}
	return s.Or(j.signsOfStall(f, r, w))
}

// setting returns a clause that names the client setting, seen in its requests, that explains a failure, or "".
func (j *Judge) setting(f failure) string {
	// Outside a suite, a setting may belong to another client of the case. A loss still counts, because it is
	// attributed to acks only if all clients use the same value.
	if cause := j.observedCause(f); cause.Setting != "" && (j.c.OfSuite || f.Symptom == evidence.Loss) {
		return "its requests have the setting " + cause.Setting
	}
	return ""
}

func (j *Judge) signsOfData(f failure, r tally.Reading, w tally.Window) verdict.Signs {
	switch {
	case f.isOfProducer():
	case f.Symptom == evidence.Duplicates:
		return OfBroker(r.Replay(w), j.faults.MayForget() || !j.faults.AreKnown()).Or(j.signsOfSeek(r.Seek(w)))
	case f.Symptom == evidence.Order && r.Overtaken > 0 && r.Rewound.IsZero():
		return verdict.Signs{Unexplained: "the broker has delivered messages after later ones of their partition"}
	}
	return verdict.Signs{}
}

// signsOfSeek returns the evidence for blame when the client's seek explains duplicates. seek is a clause that begins
// with "it". A case may seek deliberately, and the links cannot tell whether the broker has moved to the requested
// position. Outside a suite, the seek therefore counts against the client only if the check says so with [WithSigns].
func (j *Judge) signsOfSeek(seek string) verdict.Signs {
	if j.c.OfSuite || seek == "" {
		return verdict.Signs{ClientAct: seek}
	}
	return verdict.Signs{Unexplained: "the client" + strings.TrimPrefix(seek, "it") + ", and the case may intend that seek"}
}

func (j *Judge) signsOfStall(f failure, r tally.Reading, w tally.Window) (s verdict.Signs) {
	if j.faults.AwaitsHealing() {
		return s
	}
	if f.Symptom == evidence.Stall {
		s.Omission = r.Neglect(w)
	}
	switch {
	case j.expectsRejections():
	case j.faults.AnyActive(): // A client has to leave a node that does not respond.
		s.Unexplained = r.Rejection(w)
	default:
		s.Unexplained = cmp.Or(r.Rejection(w), r.Throttling(w), r.Silence(w))
	}
	// A suite's witness reads the log without joining the client's group, so it cannot show that the group works.
	awaitsMessages := j.c.OfSuite && slices.Contains([]string{"consumer", "service"}, f.component) && strings.HasSuffix(f.Check, "/resumes")
	if awaitsMessages && r.IsStarved(w) && !j.leases.Tally().HasUnacknowledged() {
		s.Unexplained = cmp.Or(s.Unexplained, "the consumer keeps asking for messages, and gets none")
	}
	return s
}

// expectsRejections reports whether rejected requests count as part of the active fault, which the client must handle.
func (j *Judge) expectsRejections() bool {
	return j.faults.AwaitsHealing() || j.faults.AnyActive() && (j.c.OfSuite || j.witness != nil && j.witness.UnderFault)
}

// finalRejection returns the result of [tally.Reading.FinalRejection]. It returns empty strings for a conclusive symptom
// such as a loss, and if an active fault is expected to cause error responses.
func (j *Judge) finalRejection(f failure, r tally.Reading, w tally.Window) (request, clause string) {
	mayReject := func(i *lifecycle.Injection) bool { return i.IsActive() && (i.CausesErrors || !i.HitsNodes) }
	if f.Symptom.Conclusive() || j.expectsRejections() && j.faults.Any(mayReject) {
		return "", ""
	}
	return r.FinalRejection(w)
}

// isOfProducer reports whether the check is about what a producer has stored.
func (f failure) isOfProducer() bool {
	return slices.Contains([]string{"topic", "transaction", "producer"}, f.component)
}
