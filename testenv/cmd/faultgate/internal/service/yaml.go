package service

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
)

func parseYAML(text []byte) (*yaml.Node, error) {
	if len(text) > maxBytes {
		return nil, errors.New("it is larger than 1 MiB")
	}
	documents, err := documentsOf(text)
	switch {
	case err != nil:
		return nil, explainSyntax(text, err)
	case len(documents) == 0:
		return nil, errors.New("it is empty; faultgate new writes a template")
	case len(documents) > 1:
		return nil, atLine(documents[1], "a second document; a file describes one service")
	case roomAfter(documents[0], maxBytes) < 0:
		return nil, errors.New("it is larger than 1 MiB when its aliases are expanded")
	}
	return documents[0], nil
}

func documentsOf(text []byte) (documents []*yaml.Node, err error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return documents, nil
		case err != nil:
			return nil, err
		case !isBlank(document.Content[0]):
			documents = append(documents, document.Content[0])
		}
	}
}

// roomAfter subtracts the size of a node, with its aliases expanded, from room. It stops as soon as the result is
// negative.
func roomAfter(n *yaml.Node, room int) int {
	for todo := []*yaml.Node{n}; len(todo) > 0 && room >= 0; {
		last := resolved(todo[len(todo)-1])
		room -= len(last.Value) + len(last.Content)
		todo = append(todo[:len(todo)-1], last.Content...)
	}
	return room
}

var (
	parserPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)
	// quotedAnchor matches what the parser quotes of a value that begins with an asterisk.
	quotedAnchor = regexp.MustCompile(`anchor '.*'`)
)

// explainSyntax returns an error with the line of a mistake and its likely cause. The parser names only the beginning
// of the enclosing block, so this finds the shortest prefix of the file that gives the same error.
func explainSyntax(text []byte, err error) error {
	lines := slices.Collect(bytes.Lines(text))
	at := sort.Search(len(lines)-1, func(i int) bool {
		_, ofPart := documentsOf(bytes.Join(lines[:i+1], nil))
		return ofPart != nil && ofPart.Error() == err.Error()
	})
	problem := quotedAnchor.ReplaceAllString(parserPrefix.ReplaceAllString(err.Error(), ""), "anchor")
	line := string(lines[at])
	value := strings.TrimLeft(line, " \t")
	advice := "check the quotes and the indentation"
	switch {
	case strings.Contains(problem, "UTF-"), strings.Contains(problem, "control characters"):
		advice = "save the file as UTF-8"
	case strings.HasPrefix(value, "```"):
		advice = "remove the Markdown code fence"
	case bytes.Contains(bytes.Join(lines[:at+1], nil), []byte(":\u00a0")):
		advice = "replace the no-break space after a colon with a space"
	case strings.Contains(line[:len(line)-len(value)], "\t"):
		advice = "indent with spaces"
	case strings.Contains(problem, "mapping values") && strings.Count(strings.TrimRight(value, "\r\n")+" ", ": ") > 1:
		advice = `put a value that has ": " in single quotes`
	case strings.Contains(problem, "escape"):
		advice = "put a value with a backslash in single quotes"
	case !strings.Contains(problem, "mapping values") && strings.ContainsAny(value, "{*@%`"):
		advice = "put a value with {, *, @ or % in single quotes"
	}
	return fmt.Errorf("line %d: %s; %s", at+1, problem, advice)
}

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

// synonyms maps the keys of other tools, and the long forms of ours, to our keys.
var synonyms = map[string]string{
	"environment": "env", "variables": "env", "cmd": "command", "args": "command", "entrypoint": "command",
	"input": "in", "inputs": "in", "output": "out", "outputs": "out",
}

// eachKey calls visit for each entry of a mapping, in order. It rejects a key that is not in keys, unless keys is nil.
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
		if keys != nil && strings.HasPrefix(key, "x-") { // As in Compose, such a key only holds anchors.
			continue
		}
		if keys != nil && !slices.Contains(keys, key) {
			if near := cmp.Or(synonyms[key], render.NearestName(key, keys)); slices.Contains(keys, near) {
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

// typographic matches a word processor's curly quotes, and its dashes before a flag.
var typographic = regexp.MustCompile(`(^|[={])[‘“„‚]|^[–—]\w`)

var errTypographic = errors.New(`a typographic quote or dash, which would be passed as text: type ', " or -`)

// textOf returns a value as it is written, so 1.10 and 007 are unchanged. It also restores a bare {brokers}, which YAML
// reads as a mapping.
func textOf(n *yaml.Node) (string, error) {
	n = resolved(n)
	switch {
	case n.ShortTag() == "!!null":
		return "", nil
	case n.Kind == yaml.ScalarNode && n.Style == 0 && typographic.MatchString(n.Value):
		return "", atLine(n, "%v", errTypographic)
	case n.Kind == yaml.ScalarNode && n.Style&yaml.TaggedStyle == 0:
		return n.Value, nil
	case n.Kind == yaml.MappingNode && n.Style == yaml.FlowStyle && len(n.Content) == 2 && n.Content[1].ShortTag() == "!!null":
		return "{" + n.Content[0].Value + "}", nil
	}
	return "", atLine(n, "expected one value; put a text that begins with {, [ or ! in single quotes")
}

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
