package main

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/google/shlex"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/brokerfault/brokerfault/testenv/servicetest"
)

const (
	serviceFileName     = "faultgate.yaml"
	maxServiceFileBytes = 1 << 20
)

//go:embed servicefile.yaml
var serviceFileStart string

// newServiceFile writes a commented start into the current directory.
func newServiceFile(c *cobra.Command) error {
	f, err := os.OpenFile(serviceFileName, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("write the file of a service: %w", err)
	}
	_, err = io.WriteString(f, serviceFileStart)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(serviceFileName))
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "Describe your service in %s, then run:\n  faultgate service -f %[1]s\n", serviceFileName)
	return err
}

// readFile gives the flags that the command line lacks the values in the file. The service runs in its directory.
func (s *serviceCommand) readFile(c *cobra.Command) error {
	f, err := os.Open(s.file)
	if err != nil {
		return fmt.Errorf("--file: %w", err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxServiceFileBytes+1))
	if err == nil {
		err = s.applyFile(c, text)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.file, err)
	}
	s.service.Dir = filepath.Dir(s.file)
	return nil
}

// applyFile quotes no value in its errors, since it may be a secret.
func (s *serviceCommand) applyFile(c *cobra.Command, text []byte) error {
	document, err := parseYAML(text)
	if err != nil {
		return err
	}
	keys := slices.DeleteFunc(flagNames(c), func(name string) bool { return name == "file" || name == "help" })
	return eachKey(document, append(keys, "command", "accept"), func(key string, value *yaml.Node) (err error) {
		switch {
		case isBlank(value):
		case key == "command":
			s.fileCommand, err = commandOf(value)
		case key == "env":
			s.service.Env, err = variablesOf(value)
		case key == "accept":
			s.service.Accepted, err = acceptedOf(value)
		case !c.Flags().Changed(key):
			err = setFlag(c.Flags().Lookup(key), value)
		}
		return err
	})
}

func parseYAML(text []byte) (*yaml.Node, error) {
	if len(text) > maxServiceFileBytes {
		return nil, errors.New("it is larger than 1 MiB")
	}
	var found *yaml.Node
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF) && found == nil:
			return nil, errors.New("it is empty; faultgate new writes a start")
		case errors.Is(err, io.EOF):
			return found, nil
		case err != nil:
			problem := quotedAnchor.ReplaceAllString(strings.TrimPrefix(err.Error(), "yaml: "), "anchor")
			return nil, fmt.Errorf("%s; save it as UTF-8, indent with spaces, and put a value with { or * in single quotes", problem)
		case isBlank(document.Content[0]):
		case found != nil:
			return nil, atLine(document.Content[0], "a second document; a file describes one service")
		default:
			found = document.Content[0]
		}
	}
}

// quotedAnchor matches what the parser quotes of a value that begins with an asterisk.
var quotedAnchor = regexp.MustCompile(`anchor '.*'`)

func atLine(n *yaml.Node, format string, args ...any) error {
	return fmt.Errorf("line %d: %s", n.Line, fmt.Sprintf(format, args...))
}

func resolved(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isBlank(n *yaml.Node) bool {
	return n.ShortTag() == "!!null" || n.ShortTag() == "!!str" && strings.TrimSpace(n.Value) == ""
}

// eachKey visits a mapping in its order. Nil keys allows any.
func eachKey(n *yaml.Node, keys []string, visit func(key string, value *yaml.Node) error) error {
	if n.Kind != yaml.MappingNode {
		return atLine(n, "expected lines of the form KEY: VALUE")
	}
	seen := map[string]bool{}
	for pair := range slices.Chunk(n.Content, 2) {
		key := pair[0].Value
		if seen[key] {
			return atLine(pair[0], "the key %.40q is repeated; write several values as a list", key)
		}
		seen[key] = true
		if keys != nil && !slices.Contains(keys, key) {
			if near := nearest(key, keys); near != "" {
				return atLine(pair[0], "unknown key %q; did you mean %q?", key, near)
			}
			return atLine(pair[0], "unknown key %.40q; the keys are %s", key, strings.Join(keys, ", "))
		}
		if err := visit(key, resolved(pair[1])); err != nil {
			return err
		}
	}
	return nil
}

// textOf returns a value as it is written, so 1.10 and 007 stay. YAML reads a bare {brokers} as a mapping.
func textOf(n *yaml.Node) (string, error) {
	switch n = resolved(n); {
	case n.ShortTag() == "!!null":
		return "", nil
	case n.Kind == yaml.ScalarNode && n.Style&yaml.TaggedStyle == 0:
		return n.Value, nil
	case n.Kind == yaml.MappingNode && n.Style == yaml.FlowStyle && len(n.Content) == 2 && n.Content[1].ShortTag() == "!!null":
		return "{" + n.Content[0].Value + "}", nil
	}
	return "", atLine(n, "expected one value; put a text that begins with {, [ or ! in single quotes")
}

// textsOf returns the items of a list, or a single value.
func textsOf(n *yaml.Node) (texts []string, err error) {
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	for _, item := range items {
		text, err := textOf(item)
		if err != nil {
			return nil, err
		}
		if item.ShortTag() != "!!null" {
			texts = append(texts, text)
		}
	}
	return texts, nil
}

var yamlBooleans = map[string]string{"yes": "true", "on": "true", "no": "false", "off": "false"}

func setFlag(f *pflag.Flag, n *yaml.Node) error {
	texts, err := textsOf(n)
	if _, takesSeveral := f.Value.(pflag.SliceValue); len(texts) > 1 && !takesSeveral {
		return atLine(n, "%s takes one value", f.Name)
	}
	for _, text := range texts {
		text = strings.TrimSpace(text)
		switch kind := f.Value.Type(); {
		case text == "":
			continue
		case kind == "bool" && yamlBooleans[strings.ToLower(text)] != "":
			text = yamlBooleans[strings.ToLower(text)]
		case kind == "stringSlice" || kind == "duration":
			text = strings.ReplaceAll(text, " ", "")
		}
		if f.Value.Set(text) != nil {
			examples := map[string]string{"bool": "true or false", "duration": "a duration such as 45s", "int": "a number"}
			return atLine(n, "%s takes %s", f.Name, cmp.Or(examples[f.Value.Type()], "a list of names"))
		}
	}
	return err
}

func commandOf(n *yaml.Node) ([]string, error) {
	if n.Kind != yaml.ScalarNode {
		return textsOf(n)
	}
	words, err := shlex.Split(n.Value)
	if err != nil {
		return nil, atLine(n, "the command has an unclosed quote")
	}
	return words, nil
}

// variablesOf takes a mapping, or a list of NAME=VALUE.
func variablesOf(n *yaml.Node) (variables []string, err error) {
	if n.Kind != yaml.MappingNode {
		return textsOf(n)
	}
	err = eachKey(n, nil, func(name string, value *yaml.Node) error {
		if name == "<<" {
			return atLine(value, "merge keys are not supported")
		}
		text, err := textOf(value)
		variables = append(variables, name+"="+text)
		return err
	})
	return variables, err
}

func acceptedOf(n *yaml.Node) (all []servicetest.Accepted, err error) {
	if n.Kind != yaml.SequenceNode {
		return nil, atLine(n, "accept takes a list, whose items have claim, check and reason")
	}
	for _, item := range n.Content {
		if item = resolved(item); isBlank(item) {
			continue
		}
		var a servicetest.Accepted
		fields := map[string]*string{"claim": &a.Claim, "check": &a.Check, "reason": &a.Reason}
		if err := eachKey(item, []string{"claim", "check", "reason"}, func(key string, value *yaml.Node) error {
			text, err := textOf(value)
			*fields[key] = strings.TrimSpace(text)
			return err
		}); err != nil {
			return nil, err
		}
		if a.Check == "" || a.Reason == "" {
			return nil, atLine(item, "an accepted failure needs a check and a reason")
		}
		all = append(all, a)
	}
	return all, nil
}
