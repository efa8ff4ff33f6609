package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/controls"
)

// record edits the product's findings, and the cases of the fixed ones, in the repository at root.
func (r release) record(root string, outcomes []outcome) error {
	file := filepath.Join(root, "testenv/internal/verdict/findings/reproduced", strings.ToLower(r.product.Name)+".yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	edited, err := r.editFindings(string(text), outcomes)
	if err != nil {
		return fmt.Errorf("edit %s: %w", file, err)
	}
	errs := []error{os.WriteFile(file, []byte(edited), 0o644)}
	for _, o := range outcomes {
		if o.result != fixed {
			continue
		}
		for _, name := range o.finding.Cases {
			if i := slices.IndexFunc(o.probes, func(p controls.Probe) bool { return p.Entry.Case == name }); i >= 0 {
				errs = append(errs, r.recordInCase(root, o.probes[i].Entry))
			}
		}
	}
	return errors.Join(errs...)
}

// editFindings returns a file of findings with the outcomes. It edits single lines, because encoding the file again would
// reflow all of its texts.
func (r release) editFindings(text string, outcomes []outcome) (string, error) {
	const separator = "\n    - title:"
	parts := strings.Split(text, separator)
	product := addToList(parts[0], "retested", "recommended", r.version)
	for _, o := range outcomes {
		id := regexp.MustCompile(`\n +(id: |cases:\s+(\[\s*|- ))` + regexp.QuoteMeta(o.finding.ID()) + `[],\n]`)
		i := slices.IndexFunc(parts, id.MatchString)
		switch {
		case i < 0:
			return "", fmt.Errorf("no entry has the ID %s", o.finding.ID())
		case o.result == stillOpen:
			parts[i] = setField(parts[i], "last_seen", "impact", r.version)
		case o.result == fixed:
			parts[i] = setField(field("unreleased_fix").ReplaceAllString(parts[i], ""), "fixed", "impact", r.version)
			if slices.ContainsFunc(o.probes, func(p controls.Probe) bool { return p.Episode != nil }) {
				parts[i] = addToList(parts[i], "passes", "fails", r.version)
			}
		}
	}
	// A broker's recommended release changes only to get a fix.
	if r.product.Module != "" || slices.ContainsFunc(outcomes, func(o outcome) bool { return o.result == fixed }) {
		product = setField(product, "recommended", "broker", r.version)
	}
	parts[0] = product
	return strings.Join(parts, separator), nil
}

// field matches the line of a key, with the preceding line break. Its groups are the indentation and the value.
func field(key string) *regexp.Regexp { return regexp.MustCompile(`\n( +)` + key + `: (.*)`) }

// setField replaces the value of a key, or adds the key in the line below another one.
func setField(text, key, below, value string) string {
	line := "\n${1}" + key + ": " + value
	if field(key).MatchString(text) {
		return field(key).ReplaceAllString(text, line)
	}
	return field(below).ReplaceAllString(text, "${0}"+line)
}

// addToList is like [setField] for an item of a list that is written on one line.
func addToList(text, key, below, item string) string {
	var items []string
	if match := field(key).FindStringSubmatch(text); match != nil {
		items = strings.Split(strings.Trim(match[2], "[]"), ", ")
	}
	return setField(text, key, below, "["+strings.Join(slices.Compact(append(items, item)), ", ")+"]")
}
