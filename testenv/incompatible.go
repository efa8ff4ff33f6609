package testenv

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// upgrade is the latest restart of a cluster's nodes with another version.
type upgrade struct {
	release string
	at      time.Time
}

// upgraded returns the zero value if the cluster runs the version that it was started with.
func (b *Broker) upgraded() upgrade {
	if u := b.upgrade.Load(); u != nil && u.release != b.plan.release() {
		return *u
	}
	return upgrade{}
}

// reportUpgrade records the second version of a broker that has run with two.
func (e *Env) reportUpgrade() {
	for _, b := range e.brokers {
		if release := b.upgraded().release; release != "" {
			e.attr("broker_upgraded_to", release)
		}
	}
}

// incompatibility is the error of a wait that failed while the broker rejected the client's protocol.
type incompatibility struct {
	// pair says which client does not work with which broker, and rejection how that is known.
	pair, rejection string
	err             error
}

func (i *incompatibility) Error() string {
	return fmt.Sprintf("%s: %s; %v", i.pair, i.rejection, i.err)
}
func (i *incompatibility) Unwrap() error { return i.err }

func isIncompatibility(err error) bool { return errors.As(err, new(*incompatibility)) }

// rejectionErrors match how clients print each protocol's error for a request that the broker does not implement.
var rejectionErrors = map[string]*regexp.Regexp{
	"kafka":    regexp.MustCompile(`UNSUPPORTED_VERSION|\[35\] Unsupported Version|The version of API is not supported|Broker: API version not supported`),
	"pulsar":   regexp.MustCompile(`UnsupportedVersionError`),
	"rocketmq": regexp.MustCompile(`request type \d+ not supported|code = Unimplemented`),
}

// asIncompatibility returns the error of a failed wait, marked if a broker rejects the client's requests as unsupported.
// Loss and its kind remain what they are.
func (e *Env) asIncompatibility(err error) error {
	if e.c.Client.none || e.interrupted(err) != "" || slices.ContainsFunc(symptomsOf(err, true), Symptom.Conclusive) {
		return err
	}
	for _, b := range e.brokers {
		rejection := b.rejection(e.ctx, 1)
		if pattern := rejectionErrors[b.plan.name]; rejection == "" && pattern != nil && pattern.MatchString(err.Error()) {
			rejection = fmt.Sprintf("the broker responds with %q", pattern.FindString(err.Error()))
		}
		if rejection != "" {
			return WithSymptom(Incompatible, &incompatibility{e.pair(b), rejection, err})
		}
	}
	return err
}

// rejection describes a request that the broker does not support, and that clients have sent so many times.
func (b *Broker) rejection(ctx context.Context, times int) string {
	if b.plan.rejection == nil || !b.active {
		return ""
	}
	return b.plan.rejection(ctx, times)
}

func (e *Env) pair(b *Broker) string {
	release := b.upgraded().release
	if release == "" {
		release = b.plan.release()
	}
	module, version := e.library()
	return fmt.Sprintf("%s %s does not work with %s %s", evidence.LibraryName(module), version, b.plan.name, release)
}

// A wait ends early once the client has repeated an unsupported request, and has had time to choose another version.
const (
	rejectionPatience = 10 * time.Second
	rejectionRepeats  = 3
)

// untilRejected returns a probe whose failure is final once the client keeps sending an unsupported request.
func (e *Env) untilRejected(probe Probe) Probe {
	next := time.Now().Add(rejectionPatience)
	return func(ctx context.Context) error {
		err := probe(ctx)
		if err == nil || e.c.Client.none || time.Now().Before(next) {
			return err
		}
		next = time.Now().Add(rejectionPatience)
		if slices.ContainsFunc(e.brokers, func(b *Broker) bool { return b.rejection(ctx, rejectionRepeats) != "" }) {
			return Permanent(err)
		}
		return err
	}
}

// afterUpgrade returns that the library may not work with a broker that was upgraded and is healthy, or "".
func (e *Env) afterUpgrade() string {
	for _, b := range e.brokers {
		if b.upgraded().release != "" {
			ctx, cancel := context.WithTimeout(e.ctx, e.scaled(readyAnswers))
			healthy := b.ready(ctx) == nil
			cancel()
			if healthy {
				return fmt.Sprintf("%s, which is healthy, after the upgrade from %s", e.pair(b), b.plan.release())
			}
		}
	}
	return ""
}
