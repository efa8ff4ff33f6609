package export

import (
	"embed"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"text/template"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// programs holds a template file for each library. Each defines "symbol", "imports", a constructor body for each kind
// of schedule, and optionally "declarations". The templates receive a [choices].
//
//go:embed programs/*.tmpl
var programs embed.FS

var constructors = map[schedule.Kind]struct{ field, signature string }{
	schedule.Producer:     {"Producer", "s episode.Setup) (episode.Producer, error)"},
	schedule.Transactions: {"Transactor", "s episode.Setup) (episode.Producer, error)"},
	schedule.Consumer:     {"Consumer", "s episode.Setup, app episode.Application) (episode.Consumer, error)"},
}

// replayTest is the format of a test. Its arguments are the steps, suite, module, symbol, field, schedule, signature,
// body and name.
const replayTest = `
// TestBug creates the client many times, and makes these calls and faults with each:
//
//	%[1]s
func TestBug(t *testing.T) {
	%[2]s.Replay(t, %[2]s.Client{
		Client: testenv.Client{Module: %[3]q, Symbol: %[4]s},
		Name: %[9]q, Strict: true,
		API: episode.API[%[2]s.Cluster]{%[5]s: newClient},
	}, %[6]q)
}

func newClient(at %[2]s.Cluster, %[7]s {%[8]s
}
`

// program returns a test that replays a schedule with only the settings and calls that it needs, in plain Go. It
// returns "" if the library's template lacks one of them.
func program(module string, plan schedule.Schedule, checks []string) (string, error) {
	lib, _ := library.Of(module)
	templates, err := template.ParseFS(programs, "programs/"+evidence.LibraryName(lib.Module)+".tmpl")
	if err != nil || templates.Lookup(string(plan.Kind)) == nil {
		return "", nil //nolint:nilerr // The library has no template.
	}
	c, parts := newChoices(plan, checks), map[string]string{}
	for _, name := range []string{"symbol", "imports", "declarations", string(plan.Kind)} {
		if templates.Lookup(name) == nil {
			continue
		}
		var b strings.Builder
		if err := templates.ExecuteTemplate(&b, name, c); err != nil {
			return "", err
		}
		parts[name] = b.String()
	}
	if !c.isCovered() {
		return "", nil
	}
	plan.Settings = nil // They are in the code.
	if slices.Equal(checks, []string{check.CallsErrorsHidden.ID}) {
		plan.Forbids = schedule.Word(checks[0]) // A warning alone would pass.
	}
	suite, constructor := lib.Broker+"test", constructors[plan.Kind]
	code := fmt.Sprintf(replayTest, strings.Join(plan.Lines()[1:], "\n//\t"), suite, module, parts["symbol"],
		constructor.field, plan, constructor.signature, parts[string(plan.Kind)], evidence.NameWithoutWrapper(module))
	code += parts["declarations"]
	return withImports(code,
		[]string{"context", "crypto/rand", "errors", "slices", "strconv", "strings", "sync", "testing", "time"},
		strings.Fields(strings.ReplaceAll(parts["imports"], "MODULE", module)),
		[]string{Module + "/testenv", Module + "/testenv/episode", Module + "/testenv/" + suite})
}

// withImports returns code as a formatted Go file that imports the packages in groups that it uses.
func withImports(code string, groups ...[]string) (string, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", "package bug\n"+code, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	var used []string
	for n := range ast.Preorder(file) {
		if selector, is := n.(*ast.SelectorExpr); is {
			used = append(used, fmt.Sprint(selector.X))
		}
	}
	var b strings.Builder
	for _, group := range groups {
		for _, imported := range group {
			if slices.Contains(used, strings.TrimSuffix(path.Base(imported), "-go")) {
				fmt.Fprintf(&b, "%q\n", imported)
			}
		}
		b.WriteString("\n")
	}
	text, err := format.Source([]byte("package bug\n\nimport (\n" + b.String() + ")\n" + code))
	return string(text), err
}
