package main

import (
	"os"
	"regexp"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/servicetest"
)

// replayLine returns the shell command that runs some claims of one build on one broker. It refers to the values of
// -env, and to the other secrets, through shell variables.
func (s *serviceCommand) replayLine(c *cobra.Command, broker string, claims []string, d deployment) string {
	quote := s.quoterFor(d)
	words := append(decisiveSettings(), "faultgate service")
	if len(claims) > 0 {
		words = append(words, "-claim", strings.Join(claims, ","))
	}
	if c.Flags().Changed("broker") || broker != s.broker {
		words = append(words, "-broker", shellescape.Quote(broker))
	}
	if c.Flags().Changed("image") || d.image != s.service.Image {
		words = append(words, "-image", shellescape.Quote(d.image))
	}
	c.Flags().Visit(func(f *pflag.Flag) {
		for _, v := range valuesOf(f) {
			switch {
			case slices.Contains(onlyOutput, f.Name):
			case slices.Contains([]string{"broker", "image", "claim", "base", "base-broker", "strict"}, f.Name):
			case f.Name == "env":
				words = append(words, "-env", quoteVariable(v))
			case f.Name == "file": // The shell lacks the file's variables, and the name of a file is no secret.
				words = append(words, "-file", shellescape.Quote(v))
			case f.Value.Type() != "bool":
				words = append(words, "-"+f.Name, quote(v))
			case v == "true":
				words = append(words, "-"+f.Name)
			case s.file != "":
				words = append(words, "-"+f.Name+"=false")
			}
		}
	})
	if slices.Equal(d.command, s.fileCommand) {
		return strings.Join(words, " ")
	}
	words = append(words, "--")
	for _, word := range d.command {
		words = append(words, quote(word))
	}
	return strings.Join(words, " ")
}

// quoterFor returns a function that shell-quotes a word of the command line, without the secrets of a deployment.
func (s *serviceCommand) quoterFor(d deployment) func(word string) string {
	deployed := s.service
	deployed.Image = d.image
	deployed.Command = d.command
	secrets := hooks.OfService(deployed).Secrets()
	return func(word string) string {
		i := slices.IndexFunc(secrets, func(one hooks.Secret) bool { return one.Word == word })
		switch {
		case i < 0:
			return quoteWithoutSecrets(word, deployed.Env)
		case secrets[i].Prefix == "":
			return fromShell(secrets[i].Name)
		}
		return shellescape.Quote(secrets[i].Prefix) + fromShell(secrets[i].Name)
	}
}

var (
	onlyPlaceholders = regexp.MustCompile(`^(\{[a-z][a-z0-9_]*\})*$`)
	notInShellNames  = regexp.MustCompile(`^[0-9]|\W`)
)

// fromShell returns a shell expansion of the variable that fails if it is unset.
func fromShell(name string) string {
	return `"${` + notInShellNames.ReplaceAllString(name, "_") + `?}"`
}

func quoteVariable(variable string) string {
	name, value, _ := strings.Cut(variable, "=")
	if onlyPlaceholders.MatchString(value) {
		return shellescape.Quote(variable)
	}
	return shellescape.Quote(name+"=") + fromShell(name)
}

// quoteWithoutSecrets shell-quotes a word, and replaces the secret values of env in it with shell variables.
func quoteWithoutSecrets(word string, env []string) string {
	redacted := hooks.OfService(servicetest.Service{Env: env}).Redact(word)
	if redacted == word {
		return shellescape.Quote(word)
	}
	for _, variable := range env {
		name, value, hasValue := strings.Cut(variable, "=")
		if !hasValue {
			value = os.Getenv(name)
		}
		if value == "" || !strings.Contains(word, value) || !strings.Contains(redacted, "${"+name+"}") {
			continue
		}
		parts := strings.Split(word, value)
		for i, part := range parts {
			if part != "" {
				parts[i] = quoteWithoutSecrets(part, env)
			}
		}
		return strings.Join(parts, fromShell(name))
	}
	return shellescape.Quote(redacted)
}
