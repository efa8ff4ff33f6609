package comparison

import (
	"context"
	"errors"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

type changedModule struct {
	path      string
	functions []function
	err       error
}

// coverChanges makes the head write the coverage of the clients' changed functions to dir, and returns the changed
// modules.
func (p *Plan) coverChanges(ctx context.Context, dir string) (changed []changedModule) {
	coverage := &suite.Coverage{Dir: dir}
	for _, head := range p.Head.Clients {
		functions, err := changedFunctions(ctx, p.Base.Clients, head, dir)
		if err != nil {
			changed = append(changed, changedModule{path: head.Module, err: err})
			continue
		}
		if len(functions) > 0 {
			changed = append(changed, changedModule{path: head.Module, functions: functions})
			p.Head.Coverage = coverage
		}
		coverage.Packages = seq.Set(coverage.Packages, seq.Map(functions, function.Package))
	}
	return changed
}

// coverage returns, for each changed module, the changed functions that no test ran. Errors here do not affect the
// decision.
func (r *runner) coverage() (all []gate.Coverage) {
	for _, m := range r.changed {
		c := gate.Coverage{Module: m.path, Changed: len(m.functions), Raced: len(r.raced) > 0}
		err := m.err
		var left []function
		if err == nil {
			left, err = unexecuted(m.functions, r.plan.Head.Coverage.Profiles())
		}
		if err != nil {
			c.Unknown = err.Error()
		}
		c.NotRun = seq.Map(left, func(f function) string { return f.Name })
		all = append(all, c)
	}
	return all
}

// changedFunctions returns the functions of a client module that are new or changed on the head, or nil if the base
// lacks the module.
func changedFunctions(ctx context.Context, base []suite.ModuleVersion, head suite.ModuleVersion, scratch string,
) ([]function, error) {
	i := slices.IndexFunc(base, func(c suite.ModuleVersion) bool { return library.Current(c.Module) == library.Current(head.Module) })
	if i < 0 || base[i] == head {
		return nil, nil
	}
	before, errBase := gobuild.SourceOf(ctx, base[i], scratch)
	after, errHead := gobuild.SourceOf(ctx, head, scratch)
	if err := errors.Join(errBase, errHead); err != nil {
		return nil, err
	}
	return differingFunctions(head.Module, before, after)
}
