package servicetest

import "github.com/brokerfault/brokerfault/testenv/internal/placeholders"

var placeholder, expand, placeholdersIn = placeholders.Pattern, placeholders.Expand, placeholders.In

var ports = []string{"port", "port2", "port3", "port4", "port5", "port6", "port7", "port8", "port9"}

// values are those of the placeholders, by name.
type values map[string]string

func (v values) expand(template string) string {
	return expand(template, func(name string) string { return v[name] })
}

func (v values) expandAll(templates []string) (texts []string) {
	for _, t := range templates {
		texts = append(texts, v.expand(t))
	}
	return texts
}
