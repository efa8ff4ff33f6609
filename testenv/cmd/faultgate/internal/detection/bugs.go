// Package detection measures how many released client bugs the general claims and the sweep detect, without the
// cases that were written for those bugs.
package detection

import (
	_ "embed"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

//go:embed bugs.yaml
var list string

// Bug is a bug of a released client that a later release fixes.
type Bug struct {
	ID, Module, Bad, Fixed, Summary string
	// Source is the address of a public report, or the name of a case.
	Source string
	// First has claims that are compared before the others. It only changes the order.
	First []string
}

// Bugs returns the benchmark's list.
func Bugs() ([]Bug, error) {
	var bugs []Bug
	d := yaml.NewDecoder(strings.NewReader(list))
	d.KnownFields(true)
	if err := d.Decode(&bugs); err != nil {
		return nil, fmt.Errorf("read bugs.yaml: %w", err)
	}
	return bugs, nil
}
