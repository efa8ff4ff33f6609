// Package ignore reads the values of --ignore, which audit and compare share, and records what each value has hidden.
//
// A value is a bug's ID, a need, a pattern of module paths as in GOPRIVATE, a broker's name, MODULE@VERSION,
// BROKER@VERSION, or the name of one of the user's cases. The methods that match return the first value that applies,
// or "" if none does.
package ignore

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/mod/modfile"
	gomodule "golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// Value is one value of --ignore.
type Value struct {
	Text string `json:"value"`
	// Hidden names what the value has kept from affecting the result.
	Hidden []string `json:"hidden,omitempty"`
}

// Flag returns the flag that passes a value, for a shell.
func Flag(value string) string { return "-ignore " + shellescape.Quote(value) }

// String returns the flag and what it has hidden.
func (v Value) String() string {
	if len(v.Hidden) == 0 {
		return Flag(v.Text) + ": nothing"
	}
	return Flag(v.Text) + ": " + strings.Join(v.Hidden, "; ")
}

// List has the values of one command line. A copy of a List is independent of the original.
type List []Value

// New returns the list of the distinct values that are not empty.
func New(values ...string) (l List) {
	for _, text := range seq.Distinct(seq.Map(values, strings.TrimSpace)) {
		if text != "" {
			l = append(l, Value{Text: text})
		}
	}
	return l
}

// Hide records that a value has hidden something, such as "the deletion of brokertests/pause". It does nothing if the
// list lacks the value.
func (l *List) Hide(value, what string) {
	i := slices.IndexFunc(*l, func(v Value) bool { return v.Text == value })
	if i < 0 || slices.Contains((*l)[i].Hidden, what) {
		return
	}
	changed := slices.Clone(*l)
	changed[i].Hidden = append(slices.Clip(changed[i].Hidden), what)
	*l = changed
}

func (l List) find(matches func(value string) bool) string {
	return seq.Find(l, func(v Value) bool { return matches(v.Text) }).Text
}

// Case returns the value that is the whole name of a case. A pattern never matches a case, so that a value that was
// written for modules cannot remove a test.
func (l List) Case(name string) string {
	return l.find(func(value string) bool { return value == name })
}

// localVersion stands for every directory in MODULE@VERSION, because a path depends on where the command runs.
const localVersion = "local"

// At returns the value that matches only one version of a module or broker. The version may be a release, FORK@VERSION
// or a directory.
func At(name, version string) string {
	if filepath.IsAbs(version) || modfile.IsDirectoryPath(version) {
		version = localVersion
	}
	return name + "@" + version
}

// Module returns the value that names a module in a version (see [At]). With an empty version, it returns only a value
// that names all versions.
func (l List) Module(module, version string) string {
	return l.find(func(value string) bool {
		return gomodule.MatchPrefixPatterns(value, module) || version != "" && value == At(module, version)
	})
}

// Broker returns the value that names a broker, such as kafka, in a version.
func (l List) Broker(name, version string) string {
	return l.find(func(value string) bool { return value == name || value == At(name, version) })
}

// Product returns the value that names a client or broker in a version. name is the module path or the broker's name.
// p is nil for a module without data.
func (l List) Product(p *findings.Product, name, version string) string {
	if p != nil && p.Module == "" {
		return l.Broker(name, version)
	}
	return l.Module(name, version)
}

// Accepts returns the value that accepts a bug in a version of its client or broker.
func (l List) Accepts(bug *findings.Finding, name, version string) string {
	return cmp.Or(l.Bug(bug), l.Product(bug.Product(), name, version))
}

// Bug returns the value that names a bug by its ID, by the ID of the bug that replaces it, or by a need.
func (l List) Bug(bug *findings.Finding) string {
	return l.find(func(value string) bool {
		return value == bug.ID() || value == bug.ReplacedBy || bug.HasNeed(value)
	})
}

// Validate returns an error for a value that can name neither a bug nor a module nor a broker. It would also reject the
// name of a user's case, which compare accepts, so compare does not call it.
func (l List) Validate(db findings.Database) error {
	for _, v := range l {
		name, version, hasVersion := strings.Cut(v.Text, "@")
		isBroker := db.Broker(name) != nil
		isModule := gomodule.CheckPath(name) == nil
		namesBug := func(bug *findings.Finding) bool { return bug.ID() == v.Text || bug.HasNeed(v.Text) }
		switch {
		case slices.ContainsFunc(db.Findings(), namesBug):
		case !hasVersion && (isBroker || isModule || isPattern(name)):
		case isBroker && version != "", isModule && isModuleVersion(version):
		case isModule:
			return fmt.Errorf("--ignore %q: the version must be complete, as in %s", v.Text, At(name, "v1.2.0"))
		default:
			return fmt.Errorf("--ignore %q is not a bug ID, a need, a module path, MODULE@VERSION or a broker", v.Text)
		}
	}
	return nil
}

func isPattern(text string) bool {
	_, err := path.Match(text, "")
	return err == nil && strings.ContainsAny(text, "*?[")
}

// isModuleVersion reports whether [At] can write a text as the version of a module.
func isModuleVersion(text string) bool {
	release := text[strings.LastIndex(text, "@")+1:]
	return text == localVersion || release != "" && release == gomodule.CanonicalVersion(release)
}
