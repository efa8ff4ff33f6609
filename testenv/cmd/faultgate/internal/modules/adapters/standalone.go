package adapters

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/format"
	"path"
	"strings"
	"text/template"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

type location struct {
	// dir is the directory in the archive.
	dir string
	// declaration names the declaration that contains the adapter: a literal of its suite's Client that uses no local
	// variables.
	declaration string
	// prefix is the start of the names that belong to this adapter alone, or empty.
	prefix string
	// episodes is like declaration, for the adapter that runs episodes with the library's own API.
	episodes string
}

var locations = map[string]location{
	"franz-go":           {"kafkatest", "adapter", "franzGo", "franzWithAPI"},
	"sarama":             {"clients/kafkaclients", "saramaAdapter", "sarama", "saramaWithAPI"},
	"kafka-go":           {"clients/kafkaclients", "kafkaGoAdapter", "kafkaGo", "kafkaGoWithAPI"},
	"confluent-kafka-go": {"clients/kafkaclients", "confluentAdapter", "confluent", "confluentWithAPI"},
	"pulsar-client-go":   {"pulsartest", "clientGo", "", "clientGoWithAPI"},
	"rocketmq-clients":   {"rocketmqtest", "official", "", "officialWithAPI"},
	"rocketmq-client-go": {"clients/rocketmqclients", "clientGo", "", "clientGoWithAPI"},
}

// Standalone is a test file that runs a conformance suite with a copy of an adapter.
type Standalone struct {
	// Module is the current or the former module path of the library.
	Module string
	// Version is the library's version that the file has to compile with. Empty means a recent one.
	Version string
	// Package and Test are the names of the package and of the test function.
	Package, Test string
	// Name is the client's name in the names of the cases. It defaults to the library's name.
	Name string
	// Trial is the trial or schedule that [Standalone.Source] runs.
	Trial string
	// Prefix starts the names of the file's other declarations.
	Prefix string
	// Declared has the names that the package declares already, which the file avoids.
	Declared map[string]bool
	// Reserved has further names that the file must not declare, such as the imports of other files.
	Reserved []string
}

// standaloneFile is executed with a [standaloneParts].
var standaloneFile = template.Must(template.New("").Parse(`package {{.Package}}

import (
{{.Imports}}
)

// {{.Test}} {{if .Replays}}replays one episode{{else}}runs one trial of the sweep{{end}} as a standalone case.
func {{.Test}}(t *testing.T) {
	{{.Suite}}.{{if .Replays}}Replay{{else}}Trial{{end}}(t, {{.Function}}(), {{printf "%q" .Trial}})
}

// {{.Function}} adapts {{.Library}} to {{.Suite}}. To test your own wrapper, call it here,
// with the settings of your service.
func {{.Function}}() {{.Suite}}.Client {
	return {{.Adapter}}
}

{{.Declarations}}
`))

type standaloneParts struct {
	Standalone
	// Replays reports whether Trial is the schedule of an episode.
	Replays bool
	// Suite is the name under which the suite is imported. Function returns Adapter, which needs Declarations.
	Library, Suite, Imports, Function, Adapter, Declarations string
}

// Source returns the text of a file that runs Trial with the library's adapter.
func (s Standalone) Source() ([]byte, error) {
	parts := standaloneParts{Standalone: s, Replays: schedule.IsNamed(s.Trial)}
	found, err := s.find(parts.Replays)
	if err != nil {
		return nil, err
	}
	e := found.extractor
	if !parts.Replays {
		parts.Adapter = withoutKnownBugs(e, found.literal, s.Trial)
	} else {
		parts.Adapter = e.extract(found.literal)
	}
	if s.Name != "" {
		parts.Adapter = strings.Replace(parts.Adapter, "{", fmt.Sprintf("{\nName: %q,", s.Name), 1)
	}
	e.use("testing")
	parts.Library = found.library
	parts.Suite = e.use(found.suite)
	parts.Function = e.newName("UnderTest")
	parts.Imports = e.importBlock()
	parts.Declarations = e.declarations()

	var b bytes.Buffer
	if err := standaloneFile.Execute(&b, parts); err != nil {
		return nil, fmt.Errorf("write the test of %s: %w", found.library, err)
	}
	text, err := format.Source(b.Bytes())
	if err != nil {
		return nil, fmt.Errorf("format the test of %s: %w", found.library, err)
	}
	return text, nil
}

// Paths returns the repository paths of the files of a library's adapter. episodes selects the adapter that runs
// episodes instead of the one that runs claims.
func Paths(module string, episodes bool) ([]string, error) {
	found, err := Standalone{Module: module}.find(episodes)
	if err != nil {
		return nil, err
	}
	found.extractor.extract(found.literal)
	var paths []string
	for _, name := range found.extractor.order {
		if imported, _ := importedLibraries(name, found.extractor.files[name]); len(imported) > 0 { // It was parsed before.
			paths = append(paths, path.Join("testenv", found.dir, name))
		}
	}
	return paths, nil
}

type adapterSource struct {
	library, suite, dir string
	literal             *ast.CompositeLit
	extractor           *extractor
}

// find returns the library's adapter for claims, or the one for episodes.
func (s Standalone) find(episodes bool) (*adapterSource, error) {
	lib, ok := library.Of(s.Module)
	if !ok {
		return nil, fmt.Errorf("there is no adapter for %q", s.Module)
	}
	name := evidence.LibraryName(lib.Module)
	suite := lib.Broker + "test"
	at := locations[name]
	if episodes {
		at.declaration = at.episodes
	}
	files, err := sources(Directory(at.dir), lib, s.Module)
	if err != nil {
		return nil, err
	}
	e, err := s.newExtractor(files, at.prefix)
	if err != nil {
		return nil, err
	}
	literal, found := e.literal(at.declaration, suite+".Client").(*ast.CompositeLit)
	if !found {
		return nil, fmt.Errorf("%s in testenv/%s has no literal of %s.Client", at.declaration, at.dir, suite)
	}
	return &adapterSource{library: name, suite: suite, dir: at.dir, literal: literal, extractor: e}, nil
}

// withoutKnownBugs returns the source of an adapter with no known bugs listed, so that the trial fails for as long as
// its bug exists.
func withoutKnownBugs(e *extractor, adapter *ast.CompositeLit, trial string) string {
	var b strings.Builder
	b.WriteString(e.extract(adapter.Type) + "{\n")
	for _, field := range adapter.Elts {
		if name := references(field)[0].Name; name != "KnownBad" && name != "KnownGood" {
			b.WriteString(e.extract(field) + ",\n")
		}
	}
	b.WriteString("// The trial must pass. Without this entry, an open bug of the library would skip the test.\n")
	fmt.Fprintf(&b, "KnownGood: map[string][]%s.Combination{%q: {{}}},\n}", e.use("testenv"), trial)
	return b.String()
}
