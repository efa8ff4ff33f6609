package comparison

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/changedcode"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// maxUnexecuted is the most functions of a module that a note names.
const maxUnexecuted = 30

// changedModule is a module of a client with the functions that the head has changed.
type changedModule struct {
	path      string
	functions []changedcode.Function
}

// CoverChanges makes the head measure the coverage of the clients' changed functions. After the run, note names those
// that were not executed. No failure of this changes the decision.
func (p *Plan) CoverChanges(ctx context.Context) (note, remove func()) {
	unknown := func(what string, err error) {
		p.note("it is not known which changed functions of %s the tests execute: %v", what, err)
	}
	nothing := func() {}
	if p.Suite.MeasuresCoverage() {
		return nothing, nothing
	}
	dir, remove, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		unknown("the clients", err)
		return nothing, nothing
	}
	coverage := &suite.Coverage{Dir: dir}
	var changed []changedModule
	for _, head := range p.Head.Clients {
		functions, err := changedFunctions(ctx, p.Base.Clients, head, dir)
		if err != nil {
			unknown(head.Module, err)
		} else if len(functions) > 0 {
			changed, p.Head.Coverage = append(changed, changedModule{head.Module, functions}), coverage
			for _, f := range functions {
				coverage.Packages = append(coverage.Packages, f.Package())
			}
		}
	}
	return func() {
		for _, m := range changed {
			if left, err := changedcode.Unexecuted(m.functions, coverage.Profiles()); err != nil {
				unknown(m.path, err)
			} else {
				p.note("%s", m.describe(left))
			}
		}
	}, remove
}

// changedFunctions returns none for a module that the base lacks.
func changedFunctions(ctx context.Context, base []suite.Client, head suite.Client, scratch string) ([]changedcode.Function, error) {
	i := slices.IndexFunc(base, func(c suite.Client) bool { return library.Current(c.Module) == library.Current(head.Module) })
	if i < 0 || base[i] == head {
		return nil, nil
	}
	before, errBase := suite.SourceOf(ctx, base[i], scratch)
	after, errHead := suite.SourceOf(ctx, head, scratch)
	if err := errors.Join(errBase, errHead); err != nil {
		return nil, err
	}
	return changedcode.Functions(head.Module, before, after)
}

func (m changedModule) describe(unexecuted []changedcode.Function) string {
	if len(unexecuted) == 0 {
		return fmt.Sprintf("the tests entered every changed function of %s (%d)", m.path, len(m.functions))
	}
	var names []string
	for _, f := range unexecuted {
		names = append(names, f.Name)
	}
	if len(names) > maxUnexecuted {
		names = append(names[:maxUnexecuted], fmt.Sprintf("and %d more", len(names)-maxUnexecuted))
	}
	return fmt.Sprintf("no test executed %d of the %d changed functions of %s: %s", len(unexecuted), len(m.functions), m.path, strings.Join(names, ", "))
}
