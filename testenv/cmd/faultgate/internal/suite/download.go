package suite

import (
	"context"
	"slices"
)

// Download gets the Go modules that the tests need with these clients, and builds the
// tests, so that a later run with them needs no network.
func (s *Suite) Download(ctx context.Context, clients []Client) error {
	some := *s
	some.Libraries = Set{Clients: clients}.Modules()
	return some.eachModule(ctx, func(one *Suite, embedded string) error {
		return one.download(ctx, slices.DeleteFunc(slices.Clone(clients), func(c Client) bool {
			return c.Module != embedded && (embedded != "" || s.embeds(c.Module))
		}))
	})
}

func (s *Suite) download(ctx context.Context, clients []Client) error {
	env, done, err := s.withShipped(ctx, s.withPinned(clients))
	if err != nil {
		return err
	}
	defer done()
	temp, removeTemp, err := s.buildDir(ctx)
	if err != nil {
		return err
	}
	defer removeTemp()
	env = append(env, temp...)
	if _, err := s.goCommandIn(ctx, env, "mod", "download"); err != nil {
		return err
	}
	// Running none of the tests lets the go command keep the build and not link it again each time.
	build := append([]string{"test", "-vet=off", "-run=^$"}, s.Packages...)
	_, err = s.goCommandIn(ctx, env, build...)
	return err
}
