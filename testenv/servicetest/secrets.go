package servicetest

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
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
	s.AddValues(messageVariable, service.secretsInMessage())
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

// secretHeaders returns the headers that are not plainly free of secrets.
func (s Service) secretHeaders() (all []hooks.Secret) {
	in := s.inputs()
	for i, header := range s.Headers {
		name, value, hasValue := strings.Cut(header, "=")
		if hasValue && !in.IsPlain(name, value) {
			all = append(all, hooks.Secret{Word: header, Prefix: name + "=", Name: in.VariableWith(value, "HEADER"+strconv.Itoa(i+1))})
		}
	}
	return all
}

// messageVariable stands for the message template, and for each secret in it.
const messageVariable = "MESSAGE"

// messageField matches the name of an XML element, or else a value with its optional name, as JSON and NAME=VALUE have them.
// It captures the name, and the value in quotes or without.
var messageField = regexp.MustCompile(`<[/?]?[\w:.-]+|(?:"?([\w.$@-]+)"?\s*[:=]\s*)?(?:"((?:\\.|[^"\\])*)"|([^\s,;&"<>{}\[\]]*))`)

// secretsInMessage returns the values in the message template that are not plainly free of secrets.
func (s Service) secretsInMessage() (all []string) {
	in := s.inputs()
	const separator = "\x00"
	for _, m := range messageField.FindAllStringSubmatch(strings.Join(literalsOf(s.Message), separator), -1) {
		for value := range strings.SplitSeq(m[2]+m[3], separator) {
			if value != "null" && !in.IsPlain(m[1], value) {
				all = append(all, value)
			}
		}
	}
	return all
}

// secretMessage returns the message template if it may have a secret.
func (s Service) secretMessage() []hooks.Secret {
	if len(s.secretsInMessage()) == 0 {
		return nil
	}
	return []hooks.Secret{{Word: s.Message, Name: messageVariable}}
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
