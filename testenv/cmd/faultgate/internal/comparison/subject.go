package comparison

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

const maxNamed = 3

// Subject returns a headline of what changed, from old to new: "franz-go v1.22.4 → v1.22.5, bus.go".
func (sc *Scope) Subject() string {
	var parts []string
	for _, ch := range sc.changed {
		parts = append(parts, changedModules(ch.base.clients(), ch.head.clients())...)
	}
	for _, u := range sc.untested {
		parts = append(parts, transition(evidence.LibraryName(u.Module), u.Base, u.Head))
	}
	for _, u := range sc.Brokers {
		parts = append(parts, transition(u.Broker, u.From, u.To))
	}
	for _, file := range sc.codeFiles {
		parts = append(parts, filepath.Base(file))
	}
	if sc.code && len(sc.codeFiles) == 0 {
		parts = append(parts, "your code")
	}
	for _, ch := range sc.imports {
		parts = append(parts, changedModules(build{ch.base}.clients(), build{ch.head}.clients())...)
	}
	if more := len(parts) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(parts[:maxNamed], ", "), more)
	}
	return strings.Join(parts, ", ")
}

func changedModules(base, head []suite.Client) (parts []string) {
	versionIn := func(side []suite.Client, module string) string {
		return seq.Find(side, func(c suite.Client) bool { return library.Current(c.Module) == library.Current(module) }).Version
	}
	for _, c := range slices.Concat(head, base) {
		from, to := versionIn(base, c.Module), versionIn(head, c.Module)
		part := transition(evidence.LibraryName(c.Module), from, to)
		if from != to && !slices.Contains(parts, part) {
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 && len(head) > 0 { // Both sides take it from one directory, whose files differ.
		return []string{"the source of " + evidence.LibraryName(head[0].Module)}
	}
	return parts
}

func transition(name, from, to string) string {
	return name + " " + cmp.Or(from, "none") + " → " + cmp.Or(to, "none")
}
