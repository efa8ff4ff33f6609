package servicetest

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

func init() {
	hooks.OfService = func(service any) hooks.Service { return privateService{service.(Service)} }
}

// privateService implements [hooks.Service].
type privateService struct{ Service }

func (s privateService) Plan() (claims []string, fixed string, err error) {
	p, err := s.parse()
	if err != nil {
		return nil, "", err
	}
	return namesOf(p.selected()), p.fixed(), nil
}

func (s privateService) CaseName() string { return s.caseName() }

func (s privateService) Redact(text string) string { return secretsOf(s.Service).Hide(text) }

func (s privateService) Secrets() []hooks.Secret {
	return slices.Concat(s.inputs().SecretArguments(), s.secretHeaders(), s.secretMessage(), s.urlsAndScripts())
}
