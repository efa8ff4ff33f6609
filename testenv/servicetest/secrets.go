package servicetest

import (
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/support/hooks"
)

func (s Service) inputs() program.Inputs {
	return program.Inputs{
		Command: s.Command, Env: s.Env, Dir: s.Dir, IsOfImage: s.Image != "", Literals: literalsOf,
		Names: slices.Concat([]string{s.In, s.Out, s.Group, s.DeadLetter}, s.MoreIn, s.MoreOut),
	}
}

// secretsOf returns the secrets of a service, apart from those of its Config file.
func secretsOf(service Service) *program.Secrets {
	s := service.inputs().Secrets()
	for _, one := range service.secretHeaders() {
		s.AddValues(one.Name, literalsOf(one.Word[len(one.Prefix):]))
	}
	for _, one := range service.urlsAndScripts() {
		texts := append(literalsOf(strings.TrimPrefix(one.Word, "command:")), one.Word)
		s.AddValues(one.Name, slices.DeleteFunc(texts, program.IsUsualText))
	}
	return s
}

// literalsOf returns the text around the placeholders of a template. The values of placeholders come from the test, so
// they are not hidden.
func literalsOf(template string) []string {
	return strings.Split(expand(template, func(string) string { return "\x00" }), "\x00")
}

// secretHeaders returns the headers whose names say that they have a credential.
func (s Service) secretHeaders() (all []hooks.Secret) {
	in := s.inputs()
	for i, header := range s.Headers {
		name, value, hasValue := strings.Cut(header, "=")
		if hasValue && program.NamesCredential(name) && !in.IsPlain(name, value) {
			all = append(all, hooks.Secret{Word: header, Prefix: name + "=", Name: in.VariableWith(value, "HEADER"+strconv.Itoa(i+1))})
		}
	}
	return all
}

// urlsAndScripts returns the URLs and shell commands of a service. All are hidden, because a password can have any form there.
func (s Service) urlsAndScripts() []hooks.Secret {
	all := []hooks.Secret{{Word: s.Ready, Name: "READY"}, {Word: s.Verify, Name: "VERIFY"}}
	if strings.HasPrefix(s.In, "http://") {
		all = append(all, hooks.Secret{Word: s.In, Name: "INPUT"})
	}
	if strings.HasPrefix(s.Out, "command:") {
		all = append(all, hooks.Secret{Word: s.Out, Name: "OUTPUT"})
	}
	return slices.DeleteFunc(all, func(one hooks.Secret) bool { return one.Word == "" })
}
