package main

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
)

// recordInCase edits the source of a case whose bug the release fixes.
func (r release) recordInCase(root string, e results.Entry) error {
	dir := filepath.Join(root, strings.TrimPrefix(e.Package, "github.com/brokerfault/brokerfault"))
	files, _ := filepath.Glob(filepath.Join(dir, "*_test.go")) // The pattern is valid.
	var found []*listing
	for _, file := range files {
		some, err := listingsIn(file, e)
		if err != nil {
			return err
		}
		found = append(found, some...)
	}
	if len(found) != 1 {
		return fmt.Errorf("edit the KnownBad of %s yourself: %d literals in %s may be its list", e.Case, len(found), dir)
	}
	l := found[0]
	if r.product.Module != "" { // A broker's entries have no ranges, and stay open while the default broker has the bug.
		l.closeEntries(r.version)
	}
	if l.owner != nil {
		l.addKnownGood(r.product.At(r.version).Literal())
	}
	return l.write()
}

// listing is the KnownBad of a case in its source file, with the edits to apply.
type listing struct {
	file, source string
	// bad is the list with its key. owner is the testenv.Case, or nil for a suite's claim, which must hold unless it is listed.
	bad   *ast.KeyValueExpr
	owner *ast.CompositeLit
	edits []edit
}

// edit replaces the source between two positions.
type edit struct {
	from, to token.Pos
	text     string
}

func listingsIn(file string, e results.Entry) (all []*listing, err error) {
	source, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	tree, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	// The adapters of a package share the names of the claims, and differ in their versions.
	isListed := func(entry *ast.CompositeLit) bool { return textOf(entry, "Client") == e.KnownBad[0].Client }
	for node := range ast.Preorder(tree) {
		switch n := node.(type) {
		case *ast.CompositeLit:
			if bad := fieldOf(n, "KnownBad"); textOf(n, "Name") == e.Case && len(entriesOf(bad)) > 0 {
				all = append(all, &listing{file: file, source: string(source), bad: bad, owner: n})
			}
		case *ast.KeyValueExpr:
			if e.ClaimID != "" && unquoted(n.Key) == e.ClaimID && slices.ContainsFunc(entriesOf(n), isListed) {
				all = append(all, &listing{file: file, source: string(source), bad: n})
			}
		}
	}
	return all, nil
}

// closeEntries ends each range before the release that has the fix, and removes Open.
func (l *listing) closeEntries(version string) {
	for _, entry := range entriesOf(l.bad) {
		versions := textOf(entry, "Versions")
		if affected, _ := versionrange.Parse(versions); affected.Contains(version) { // The case has validated its ranges.
			value := fieldOf(entry, "Versions").Value
			l.edits = append(l.edits, edit{value.Pos(), value.End(), strconv.Quote(versions + " <" + version)})
		}
		if open := fieldOf(entry, "Open"); open != nil {
			l.remove(entry.Elts, slices.Index(entry.Elts, ast.Expr(open)))
		}
	}
}

// remove deletes one of several elements of a literal, and leaves the others in their lines.
func (l *listing) remove(elements []ast.Expr, i int) {
	beginsLine := i == 0 || strings.Contains(l.source[elements[i-1].End()-1:elements[i].Pos()-1], "\n")
	if beginsLine && i+1 < len(elements) {
		l.edits = append(l.edits, edit{elements[i].Pos(), elements[i+1].Pos(), ""})
		return
	}
	l.edits = append(l.edits, edit{elements[i-1].End(), elements[i].End(), ""})
}

func (l *listing) addKnownGood(entry string) {
	if good := entriesOf(fieldOf(l.owner, "KnownGood")); len(good) > 0 {
		end := good[len(good)-1].End()
		l.edits = append(l.edits, edit{end, end, ", " + entry})
		return
	}
	l.edits = append(l.edits, edit{l.bad.End(), l.bad.End(), ",\nKnownGood: []testenv.Combination{" + entry + "}"})
}

func (l *listing) write() error {
	slices.SortFunc(l.edits, func(a, b edit) int { return int(b.from - a.from) })
	source := l.source
	for _, e := range l.edits {
		source = source[:e.from-1] + e.text + source[e.to-1:] // The first position of a file set is 1.
	}
	formatted, err := format.Source([]byte(source))
	if err != nil {
		return fmt.Errorf("edit %s: %w", l.file, err)
	}
	return os.WriteFile(l.file, formatted, 0o644)
}

// fieldOf returns a field of a struct literal, or nil.
func fieldOf(literal *ast.CompositeLit, name string) *ast.KeyValueExpr {
	return seq.Find(only[*ast.KeyValueExpr](literal.Elts), func(pair *ast.KeyValueExpr) bool {
		key, ok := pair.Key.(*ast.Ident)
		return ok && key.Name == name
	})
}

// textOf returns the value of a field if that is a string literal, or else "".
func textOf(literal *ast.CompositeLit, name string) string {
	if pair := fieldOf(literal, name); pair != nil {
		return unquoted(pair.Value)
	}
	return ""
}

func unquoted(e ast.Expr) (text string) {
	if literal, ok := e.(*ast.BasicLit); ok {
		text, _ = strconv.Unquote(literal.Value) // A number has no text.
	}
	return text
}

// entriesOf returns the elements of a list that is the value of a key, which may be nil.
func entriesOf(pair *ast.KeyValueExpr) []*ast.CompositeLit {
	if pair == nil {
		return nil
	}
	if list, ok := pair.Value.(*ast.CompositeLit); ok {
		return only[*ast.CompositeLit](list.Elts)
	}
	return nil
}

// only returns the expressions of one type.
func only[T ast.Expr](all []ast.Expr) (some []T) {
	for _, e := range all {
		if one, ok := e.(T); ok {
			some = append(some, one)
		}
	}
	return some
}
