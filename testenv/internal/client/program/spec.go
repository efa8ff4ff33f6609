package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
)

// Spec is the internal form of testenv.ProgramSpec. The fields are documented there.
type Spec struct {
	Package string
	Command []string
	Args    []string
	Env     []string
	Dir     string
}

func (s Spec) validate() error {
	switch {
	case s.Package != "" && len(s.Command) > 0:
		return errors.New("the spec has both Package and Command: set one of them, and put the arguments into Args")
	case s.Package == "" && (len(s.Command) == 0 || s.Command[0] == ""):
		return errors.New("the spec needs a Package or a Command")
	case s.Package == "" && StartsContainer(slices.Concat(s.Command, s.Args)):
		return errors.New("the command starts a container, which signals and the clean-up would not reach: " +
			"run the program itself, or test its image with faultgate service")
	case slices.ContainsFunc(slices.Concat(s.Command, s.Args, s.Env), func(word string) bool { return strings.Contains(word, "\x00") }):
		return errors.New("an argument or a variable has a NUL byte")
	}
	for i, variable := range s.Env {
		if err := CheckVariable(i, variable); err != nil {
			return err
		}
	}
	return nil
}

// Prepare finds or builds the program, and returns its command. Its errors quote no argument and no value of a variable.
func (s Spec) Prepare(ctx context.Context) (c supervisor.Command, err error) {
	if err := s.validate(); err != nil {
		return c, err
	}
	if c.Dir, err = FindDir(s.Dir); err != nil {
		return c, err
	}
	for _, variable := range s.Env {
		if IsPassedOn(variable) {
			c.Env = append(c.Env, FromThisProcess(variable)...)
		} else {
			c.Env = append(c.Env, variable)
		}
	}
	if s.Package == "" {
		c.Args = slices.Concat(s.Command, s.Args)
		c.Args[0], err = Find(c.Args[0], c.Dir)
		return c, err
	}
	path, root, err := s.build(ctx)
	if err != nil {
		return c, fmt.Errorf("build %q: %w", s.Package, cmp.Or(context.Cause(ctx), err))
	}
	c.Args = append([]string{path}, s.Args...)
	if s.Dir == "" {
		c.Dir = root
	}
	return c, nil
}

// build returns the program of the package, and the directory of its module.
func (s Spec) build(ctx context.Context) (path, root string, err error) {
	pkg, err := findPackage(ctx, s.Package)
	if err != nil {
		return "", "", err
	}
	path, err = executableOf(ctx, pkg)
	return path, pkg.root, err
}
