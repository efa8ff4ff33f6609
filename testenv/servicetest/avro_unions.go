package servicetest

import (
	"encoding/json"
	"strings"

	"github.com/twmb/avro"
)

// maxUnionSteps ends the search in a recursive schema, where each level of a template multiplies the choices.
const maxUnionSteps = 10_000

// unionWrapper wraps the objects in unions as {"type name": value}. Otherwise the library tries only a union's first
// record.
type unionWrapper struct{ steps int }

// wrap wraps the unions in a value. It leaves the parts that do not fit their type for the library to report.
func (w *unionWrapper) wrap(node *avro.SchemaNode, value json.RawMessage) json.RawMessage {
	var fields map[string]json.RawMessage
	var items []json.RawMessage
	_ = json.Unmarshal(value, &fields) // At most one of the two succeeds.
	_ = json.Unmarshal(value, &items)
	if fields == nil && items == nil || w.steps >= maxUnionSteps {
		return value
	}
	w.steps++
	schema, err := node.Schema(avro.WithLaxNames(nil)) // It resolves a reference by name.
	if err != nil {
		return value
	}
	node = schema.Root()
	switch {
	case node.Branches != nil:
		return w.wrapUnion(node, value, fields)
	case node.Items != nil && items != nil:
		for i, item := range items {
			items[i] = w.wrap(node.Items, item)
		}
		return rawJSON(items)
	case fields == nil:
		return value
	case node.Values != nil:
		for key, field := range fields {
			fields[key] = w.wrap(node.Values, field)
		}
	}
	for _, f := range node.Fields {
		if field, isSet := fields[f.Name]; isSet {
			fields[f.Name] = w.wrap(&f.Type, field)
		}
	}
	return rawJSON(fields)
}

func (w *unionWrapper) wrapUnion(union *avro.SchemaNode, value json.RawMessage, fields map[string]json.RawMessage) json.RawMessage {
	for _, branch := range union.Branches {
		schema, err := branch.Schema(avro.WithLaxNames(nil))
		if err != nil {
			continue
		}
		name, inner := branchName(schema.Root()), value
		for key, field := range fields {
			if len(fields) == 1 && strings.HasSuffix("."+name, "."+key) { // It has its wrapper already.
				inner = field
			}
		}
		inner = w.wrap(&branch, inner)
		if _, err := decodeAvroJSON(schema, inner); err == nil {
			return rawJSON(map[string]json.RawMessage{name: inner})
		}
	}
	return value
}

func branchName(node *avro.SchemaNode) string {
	switch {
	case node.Name == "":
		return node.Type
	case node.Namespace == "" || strings.Contains(node.Name, "."):
		return node.Name
	}
	return node.Namespace + "." + node.Name
}

// rawJSON encodes a value that was decoded from JSON, so encoding cannot fail.
func rawJSON(value any) json.RawMessage {
	text, _ := json.Marshal(value)
	return text
}
