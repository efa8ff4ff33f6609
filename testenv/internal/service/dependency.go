package service

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
)

// Dependency is something that a handler calls, and that can be down. It is safe for concurrent use.
type Dependency struct {
	Name string
	// down is nil while the dependency is up.
	down atomic.Pointer[outage]
}

// outage counts the calls that one injection has failed.
type outage struct{ failed atomic.Int64 }

// Call returns an error while the dependency is down.
func (d *Dependency) Call() error {
	o := d.down.Load()
	if o == nil {
		return nil
	}
	o.failed.Add(1)
	return errors.New(d.Name + " is down")
}

// Down returns a fault that fails every call until it is healed.
func (d *Dependency) Down() fault.Steps {
	var latest atomic.Pointer[outage]
	latest.Store(new(outage))
	return fault.Steps{
		Apply: func(context.Context) error {
			o := new(outage)
			if !d.down.CompareAndSwap(nil, o) {
				return fmt.Errorf("%s is down already: heal that fault first", d.Name)
			}
			latest.Store(o)
			return nil
		},
		Proof: func(context.Context) error {
			if latest.Load().failed.Load() == 0 {
				return fmt.Errorf("nothing has called %s: use its Call in the handler, and give the handler messages, as Feed does", d.Name)
			}
			return nil
		},
		Heal: func(context.Context) error {
			d.down.CompareAndSwap(latest.Load(), nil)
			return nil
		},
		Effect: func() string {
			failed := latest.Load().failed.Load()
			return fault.EffectIf(failed > 0, fmt.Sprintf("got %s from %s", evidence.Plural(failed, "error"), d.Name))
		},
	}
}
