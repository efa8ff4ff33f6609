package adapters

import (
	"fmt"
	"go/ast"
	"go/format"
	"reflect"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// location says where the adapter of a library is.
type location struct {
	// dir is the directory in the archive.
	dir string
	// declaration contains the adapter: a literal of its suite's Client that uses no local variables.
	declaration string
	// prefix is the start of the names that belong to this adapter alone, or empty.
	prefix string
	// episodes is like declaration, for the adapter with the library's own API.
	episodes string
}

// locations has each adapter, by the name of its library.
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
	// Package and Test are the names of the package and of the test function.
	Package, Test string
	// Name is the client's name in the names of the cases. Empty is the library's name.
	Name string
	// Trial is the only trial to run. Empty runs all claims and the sweep.
	Trial string
	// Prefix starts the names of the file's other declarations.
	Prefix string
	// Declared has the names that the package declares already, which the file avoids.
	Declared map[string]bool
	// Reserved has further names that the file must not declare, such as the imports of other files.
	Reserved []string
}

// The parts of a file take package, imports, test, suite, library, adapter, declarations, the adapter's function,
// and the trial.
const (
	fileHeader = `package %[1]s

import (
%[2]s
)
`
	suiteTests = `
// %[3]s runs every claim of %[4]s.
func %[3]s(t *testing.T) {
	%[4]s.Test(t, %[8]s())
}

// %[3]sSweep fails every request of the client in every way that a broker can.
func %[3]sSweep(t *testing.T) {
	%[4]s.Sweep(t, %[8]s())
}
`
	trialTest = `
// %[3]s runs one trial of the sweep as a standalone case.
func %[3]s(t *testing.T) {
	%[4]s.Trial(t, %[8]s(), %[9]q)
}
`
	replayTest = `
// %[3]s replays one episode as a standalone case.
func %[3]s(t *testing.T) {
	%[4]s.Replay(t, %[8]s(), %[9]q)
}
`
	adapterCode = `
// %[8]s adapts %[5]s to %[4]s. To test your own wrapper, call it here,
// with the settings of your service.
func %[8]s() %[4]s.Client {
	return %[6]s
}

%[7]s
`
)

// Source returns the text of the file.
func (s Standalone) Source() ([]byte, error) {
	lib, ok := library.Of(s.Module)
	if !ok {
		return nil, fmt.Errorf("there is no adapter for %q", s.Module)
	}
	name, suite := evidence.LibraryName(lib.Module), lib.Broker+"test"
	at, tests := locations[name], suiteTests
	if schedule.IsNamed(s.Trial) {
		at.declaration, tests = at.episodes, replayTest
	} else if s.Trial != "" {
		tests = trialTest
	}
	files, err := sources(at.dir, lib, s.Module)
	if err != nil {
		return nil, err
	}
	e, err := newExtractor(files, at.prefix, s.Prefix, s.Declared)
	if err != nil {
		return nil, err
	}
	e.reserved = s.Reserved
	literal := e.literal(at.declaration, suite+".Client")
	if literal == nil {
		return nil, fmt.Errorf("%s in testenv/%s has no literal of %s.Client", at.declaration, at.dir, suite)
	}
	var adapter string
	if tests == trialTest {
		adapter = withoutKnownBugs(e, literal.(*ast.CompositeLit), s.Trial)
	} else {
		adapter = e.extract(literal)
	}
	if s.Name != "" {
		adapter = strings.Replace(adapter, "{", fmt.Sprintf("{\nName: %q,", s.Name), 1)
	}
	e.use("testing")
	text, err := format.Source(fmt.Appendf(nil, fileHeader+tests+adapterCode,
		s.Package, e.importBlock(), s.Test, e.use(suite), name, adapter, e.declarations(), e.newName("UnderTest"), s.Trial))
	if err != nil {
		return nil, fmt.Errorf("format the test of %s: %w", name, err)
	}
	return text, nil
}

// withoutKnownBugs returns an adapter that excuses no failure of a trial, so that the test fails for as long as the
// bug exists.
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

// testenvPath returns the import path of testenv, which differs in a fork.
func testenvPath() string {
	at, _, _ := strings.Cut(reflect.TypeFor[Standalone]().PkgPath(), "/cmd/")
	return at
}
