package adapters

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// extractor copies code out of a package, together with the declarations and imports that it uses. Declarations
// get new names, and constants are inlined.
//
// The client libraries are not available, so it resolves identifiers by name and not by type. An adapter must
// therefore declare each variable and type separately, and not shadow a package-level name.
type extractor struct {
	fset  *token.FileSet
	files map[string][]byte

	decls     map[string][]ast.Decl // a type has its methods, too
	constants map[string]ast.Expr
	imports   map[string]*ast.ImportSpec

	into        Standalone
	oldPrefix   string
	identifiers map[string]bool // in the source, and new names

	renamed map[string]string // the declarations and imports in use
	copied  map[ast.Decl]string
	order   []string // the files, by first use
}

func (s Standalone) newExtractor(files map[string][]byte, oldPrefix string) (*extractor, error) {
	e := &extractor{
		fset: token.NewFileSet(), files: files,
		decls: map[string][]ast.Decl{}, constants: map[string]ast.Expr{}, imports: map[string]*ast.ImportSpec{},
		into: s, oldPrefix: oldPrefix, identifiers: map[string]bool{},
		renamed: map[string]string{}, copied: map[ast.Decl]string{},
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, err := parser.ParseFile(e.fset, name, files[name], parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, fmt.Errorf("parse the embedded adapters: %w", err)
		}
		for _, decl := range file.Decls {
			e.index(decl)
		}
		for _, id := range references(file) {
			e.identifiers[id.Name] = true
		}
	}
	return e, nil
}

func (e *extractor) index(decl ast.Decl) {
	add := func(name string) { e.decls[name] = append(e.decls[name], decl) }
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		if decl.Recv == nil {
			add(decl.Name.Name)
		} else {
			add(references(decl.Recv.List[0].Type)[0].Name)
		}
	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.ImportSpec:
				e.imports[importName(spec)] = spec
			case *ast.TypeSpec:
				add(spec.Name.Name)
			case *ast.ValueSpec:
				if decl.Tok == token.CONST && len(spec.Values) == 1 {
					e.constants[spec.Names[0].Name] = spec.Values[0]
				} else {
					add(spec.Names[0].Name)
				}
			}
		}
	}
}

func importName(spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	withoutVersion, _, _ := module.SplitPathVersion(strings.Trim(spec.Path.Value, `"`))
	return strings.TrimSuffix(path.Base(withoutVersion), "-go")
}

// references returns the identifiers in a node, in source order, except the y of x.y and method names.
func references(node ast.Node) []*ast.Ident {
	var all []*ast.Ident
	members := map[*ast.Ident]bool{}
	for n := range ast.Preorder(node) {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			members[n.Sel] = true
		case *ast.FuncDecl:
			members[n.Name] = n.Recv != nil
		case *ast.Ident:
			if !members[n] {
				all = append(all, n)
			}
		}
	}
	return all
}

// literal returns the first composite literal of a type in a declaration, or nil.
func (e *extractor) literal(declaration, typ string) ast.Node {
	for _, decl := range e.decls[declaration] {
		for n := range ast.Preorder(decl) {
			if l, ok := n.(*ast.CompositeLit); ok && l.Type != nil && types.ExprString(l.Type) == typ {
				return l
			}
		}
	}
	return nil
}

// extract returns the text of a node with the new names, and copies what the node uses.
func (e *extractor) extract(node ast.Node) string {
	file := e.fset.File(node.Pos())
	if !slices.Contains(e.order, file.Name()) {
		e.order = append(e.order, file.Name())
	}
	var b strings.Builder
	text, from := e.files[file.Name()], file.Offset(node.Pos())
	for _, id := range references(node) {
		b.Write(text[from:file.Offset(id.Pos())])
		b.WriteString(e.use(id.Name))
		from = file.Offset(id.End())
	}
	b.Write(text[from:file.Offset(node.End())])
	return b.String()
}

// use returns the text that replaces an identifier, and copies its declaration or import.
func (e *extractor) use(name string) string {
	switch {
	case e.renamed[name] != "":
	case e.constants[name] != nil:
		return e.extract(e.constants[name])
	case e.imports[name] != nil && !e.into.Declared[name]:
		e.renamed[name] = name
	case e.imports[name] != nil || e.decls[name] != nil:
		e.renamed[name] = e.newName(name)
		for _, decl := range e.decls[name] {
			comment := strings.Replace(docComment(decl), "// "+name+" ", "// "+e.renamed[name]+" ", 1)
			e.copied[decl] = comment + e.extract(decl)
		}
	}
	return cmp.Or(e.renamed[name], name)
}

// newName returns an unused name with the new prefix.
func (e *extractor) newName(old string) string {
	rest := cmp.Or(strings.TrimPrefix(old, e.oldPrefix), "client")
	base := e.into.Prefix + strings.ToUpper(rest[:1]) + rest[1:]
	name := base
	for i := 2; e.into.Declared[name] || slices.Contains(e.into.Reserved, name) || name != old && e.identifiers[name]; i++ {
		name = fmt.Sprint(base, i)
	}
	e.identifiers[name] = true
	return name
}

func docComment(decl ast.Decl) string {
	var b strings.Builder
	for n := range ast.Preorder(decl) {
		if c, ok := n.(*ast.Comment); ok && c.Pos() < decl.Pos() {
			b.WriteString(c.Text + "\n")
		}
	}
	return b.String()
}

// declarations returns the copied declarations. Those of one file keep their order.
func (e *extractor) declarations() string {
	file := func(d ast.Decl) int { return slices.Index(e.order, e.fset.File(d.Pos()).Name()) }
	inOrder := func(a, b ast.Decl) int { return cmp.Or(file(a)-file(b), cmp.Compare(a.Pos(), b.Pos())) }
	texts := seq.Map(slices.SortedFunc(maps.Keys(e.copied), inOrder), func(decl ast.Decl) string { return e.copied[decl] })
	return strings.Join(texts, "\n\n")
}

// importBlock returns the imports in use, in three groups that gofmt will sort.
func (e *extractor) importBlock() string {
	var standard, others, own string
	for name, spec := range e.imports {
		line := spec.Path.Value + "\n"
		if spec.Name != nil || e.renamed[name] != name {
			line = e.renamed[name] + " " + line
		}
		switch {
		case e.renamed[name] == "":
		case strings.Contains(line, pins.Harness+"/testenv"):
			own += line
		case strings.Contains(line, "."):
			others += line
		default:
			standard += line
		}
	}
	return standard + "\n" + others + "\n" + own
}
