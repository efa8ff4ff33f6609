package testenv

import (
	"errors"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// cohortLease returns the lease whose process faults the test shares with other tests, or nil.
func (e *Env) cohortLease() *Broker {
	if i := slices.IndexFunc(e.brokers, func(b *Broker) bool { return b.inCohort && b.active }); i >= 0 {
		return e.brokers[i]
	}
	return nil
}

// withCohort injects or heals a fault. If the fault hits the other tests of a cohort, it waits for them,
// and only one of them acts. It reports whether this one has.
func (e *Env) withCohort(f *lifecycle.Injection, verb string, act func() error) (acted bool, err error) {
	b := e.cohortLease()
	if b == nil || !f.OfBroker {
		return true, act()
	}
	arrived := time.Now()
	err = b.grant.Together(e.ctx, verb+": "+f.Name, func() error {
		if acted = true; time.Since(arrived) > time.Second {
			e.Note("%s: waited %v for the other tests on this cluster", f.Name, time.Since(arrived).Round(time.Second))
		}
		return act()
	})
	if err == nil && !acted {
		e.timeline.Add("broker", "%s: another test on this cluster has done the step %q for all of them", f.Name, verb)
	}
	return acted, err
}

// leaveCohort reports whether other tests remain, which then heal the faults that they share with this one.
func (e *Env) leaveCohort() bool {
	b := e.cohortLease()
	return b != nil && !b.grant.Leave()
}

// enrolLinks exposes the lease's private links to the process faults of its cohort.
func (b *Broker) enrolLinks() {
	b.linking.Lock()
	defer b.linking.Unlock()
	if b.inCohort {
		b.cohortLinks[b.lease] = b.links
	}
}

func (b *Broker) withdrawLinks() {
	b.linking.Lock()
	defer b.linking.Unlock()
	delete(b.cohortLinks, b.lease)
}

// eachCohortLink applies a function to the other links in front of a port, node/port.
func (b *Broker) eachCohortLink(name string, apply func(*link.Link) error) error {
	if !b.inCohort {
		return nil
	}
	b.linking.Lock()
	defer b.linking.Unlock()
	errs := apply(b.advertised[name]) // some nodes reach each other through it
	for other, links := range b.cohortLinks {
		if other != b.lease {
			errs = errors.Join(errs, apply(links[name]))
		}
	}
	return errs
}
