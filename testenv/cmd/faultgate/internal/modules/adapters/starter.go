package adapters

import (
	"bytes"
	"embed"
	"fmt"
	"go/format"
	"regexp"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// starters has a short example client for each library, under the library's name. The full adapters cover every
// release, broker version and feature, which makes them too long to be somebody's first test.
//
//go:embed starters
var starters embed.FS

const (
	starterPrefix = "ordersBus"
	// firstPushConsumer is the first release of rocketmq-clients with a push consumer. Earlier releases get a starter
	// with the simple consumer, whose options that release has renamed.
	firstPushConsumer = "v5.1.3"
)

var starterName = regexp.MustCompile(`\t+Name: +"orders-bus",\n`)

// starterFile is a format string for the package, imports, test, suite, the client's function and the declarations.
const starterFile = `package %[1]s

import (
%[2]s
)

func %[3]s(t *testing.T) { %[4]s.Test(t, %[5]s()) }
func %[3]sSweep(t *testing.T) { %[4]s.Sweep(t, %[5]s()) }

%[6]s
`

// Starter returns the text of a file that runs all claims and the sweep with the library's starter, in place of its
// adapter. It ignores Trial.
func (s Standalone) Starter() ([]byte, error) {
	lib, ok := library.Of(s.Module)
	if !ok {
		return nil, fmt.Errorf("there is no starter for %q", s.Module)
	}
	name := evidence.LibraryName(lib.Module)
	if name == "rocketmq-clients" && semver.IsValid(s.Version) && semver.Compare(s.Version, firstPushConsumer) < 0 {
		name += "-simple"
	}
	text, err := starters.ReadFile("starters/" + name + ".txt")
	if err != nil {
		return nil, fmt.Errorf("read the starter of %s: %w", name, err)
	}
	var nameField []byte
	if s.Name != "" {
		nameField = fmt.Appendf(nil, "Name: %q,\n", s.Name)
	}
	text = starterName.ReplaceAllLiteral(bytes.ReplaceAll(text, []byte(lib.Module), []byte(s.Module)), nameField)
	e, err := s.newExtractor(map[string][]byte{name: text}, starterPrefix)
	if err != nil {
		return nil, err
	}
	e.use("testing")
	client := e.use(starterPrefix + "UnderTest")
	suite := e.use(lib.Broker + "test")
	text, err = format.Source(fmt.Appendf(nil, starterFile, s.Package, e.importBlock(), s.Test, suite, client, e.declarations()))
	if err != nil {
		return nil, fmt.Errorf("format the test of %s: %w", name, err)
	}
	return text, nil
}
