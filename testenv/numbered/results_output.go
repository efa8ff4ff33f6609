package numbered

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
)

// FromOutput returns the results that programs of [testenv.Env.RunProgram] print. Each line of their standard output is one
// result, once its line break is written. A line that is neither the value nor the number of a message is ignored, so a program
// may log there too. For another format, such as "stored order 17", set Encode and Decode in the topic's [Spec], and let Decode
// accept both formats. A value cannot contain a line break or a NUL byte.
//
// The program has to flush each line before it commits the message, as Python does only with -u. Order is required only among
// the lines of one program.
func FromOutput(programs ...*testenv.Service) Results {
	return Results{func(t *Topic) (source, error) {
		if len(programs) == 0 {
			return source{}, errors.New("FromOutput needs a service that RunProgram has returned")
		}
		var takes []func() []string
		for i, s := range programs {
			if slices.Contains(programs[:i], s) {
				return source{}, errors.New("FromOutput got the same program twice")
			}
			take, err := t.followOutput(s)
			if err != nil {
				return source{}, err
			}
			takes = append(takes, take)
		}
		follow := func(_ context.Context, found func(int, string)) error {
			for i, take := range takes {
				for _, line := range take() {
					if t.find(t.values.numberIn(line)) != 0 {
						found(i, line)
					}
				}
			}
			return nil
		}
		const advice = "the program has to flush each line, as Python does with -u, and a line has to be a message's value or number"
		return source{name: "the standard output", follow: follow, emptyAdvice: advice}, nil
	}}
}

// followOutput returns a function that takes the new lines of a program, and lets the faults of services hold that output.
func (t *Topic) followOutput(s *testenv.Service) (take func() []string, err error) {
	p := t.owners.ProgramOf(s)
	if p == nil {
		return nil, errors.New("FromOutput needs a service that RunProgram has returned in this case; a function calls Handled instead")
	}
	if take, err = p.Stdout.Follow(); err != nil {
		return nil, fmt.Errorf("FromOutput: %w", err)
	}
	isAdded := func(o service.Output) bool { return o.Valve == &p.Stdout }
	if !slices.ContainsFunc(t.owners.Services.Outputs(), isAdded) {
		t.owners.Services.AddOutput("the standard output of "+p.Name, &p.Stdout)
	}
	return take, nil
}
