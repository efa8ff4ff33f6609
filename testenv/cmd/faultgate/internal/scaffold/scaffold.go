package scaffold

import (
	"bytes"
	"cmp"
	_ "embed" // for case.tmpl
	"errors"
	"fmt"
	"go/format"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

//go:embed case.tmpl
var caseText string

var caseTemplate = template.Must(template.New("case").Option("missingkey=zero").Parse(caseText))

// entryPoints has, for each library, the function by which a generated case identifies it, and that function's package
// path within the module.
var entryPoints = map[string]struct{ alias, pkg, symbol string }{
	"franz-go":           {"", "/pkg/kgo", "kgo.NewClient"},
	"sarama":             {"", "", "sarama.NewClient"},
	"kafka-go":           {"", "", "kafka.NewReader"},
	"confluent-kafka-go": {"", "/kafka", "kafka.NewProducer"},
	"pulsar-client-go":   {"", "/pulsar", "pulsar.NewClient"},
	"rocketmq-clients":   {"rmq ", "", "rmq.NewProducer"},
	"rocketmq-client-go": {"rocketmq ", "", "rocketmq.NewProducer"},
}

// brokerTerms has each broker's name in package testenv, and the method that returns its address.
var brokerTerms = map[string]struct{ name, address string }{
	"kafka": {"Kafka", "Addresses"}, "pulsar": {"Pulsar", "ServiceURL"}, "rocketmq": {"RocketMQ", "Endpoint"},
}

// Case is a case to be written into a scenario package of a checkout.
type Case struct {
	// Root is the directory of the checkout.
	Root string
	// Package is the name of a package of cases, which begins with a broker's. Write creates it in cases/ if necessary.
	Package string
	// Name is the case's name within its package: "unconfirmed-commit".
	Name string
	// Issue is the URL of the public report; empty where there is none.
	Issue string
	// Claim states what must hold. If it is empty, it is derived from the test's name.
	Claim string
	// Kind selects the skeleton.
	Kind Kind

	// wrapper is the zero value if the case is about the library itself.
	wrapper Wrapper
	// programs is empty if a consumer's case runs a function.
	programs []string
	// command is nil unless a consumer's case runs a program that has no known library.
	command *Command
}

// Wrapper is code between a service and its client library.
type Wrapper struct {
	// Package is a package of Module that imports the library, directly or not.
	Package, Module string
	// IsOwn reports whether the wrapper is part of the service, and so has no releases.
	IsOwn bool
}

// name returns the path by which a case identifies the wrapper.
func (w Wrapper) name() string {
	if w.IsOwn {
		return w.Package
	}
	return w.Module
}

const longestName = 60

var (
	nameForm    = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)
	packageForm = regexp.MustCompile(`^[a-z0-9]+$`)
)

func checkName(name, of, example string) error {
	if len(name) <= longestName && nameForm.MatchString(name) {
		return nil
	}
	return fmt.Errorf("%q is no name of %s: it begins with a letter, "+
		"and has up to %d lower-case letters and digits with single hyphens between words, like %s",
		name, of, longestName, example)
}

// Write checks the case and writes its skeleton. It never replaces a file.
func (c Case) Write() (WrittenTest, error) {
	i := slices.IndexFunc(library.All, func(l library.Library) bool { return strings.HasPrefix(c.Package, l.Broker) })
	if i < 0 || !packageForm.MatchString(c.Package) {
		return WrittenTest{}, fmt.Errorf("%q is not a scenario package, whose name begins with kafka, pulsar or rocketmq and has only "+
			"lower-case letters and digits; for another directory, name the library with --client", c.Package)
	}
	harness, err := checkout(c.Root)
	if err != nil {
		return WrittenTest{}, err
	}
	dir := filepath.Join(c.Root, c.Package)
	if _, err := os.Stat(dir); err != nil { // Only the founding packages are at the top level.
		dir = filepath.Join(c.Root, "cases", c.Package)
	}
	_, err = readPackage(dir)
	isNew := errors.Is(err, errNoGoFile)
	if err != nil && !isNew {
		return WrittenTest{}, err
	}
	s, err := c.writeInto(dir, harness, library.All[i].Module)
	if err != nil || !isNew {
		return s, err
	}
	if err := c.createPackage(dir, harness); err != nil {
		return WrittenTest{}, errors.Join(err, os.Remove(s.File))
	}
	return s, nil
}

// mainTest is a format string for the package and the module path of brokerfault.
const mainTest = `package %s

import (
	"os"
	"testing"

	"%s/internal/tier"
)

// tier.Cases keeps go test -short from starting a broker.
func TestMain(m *testing.M) { os.Exit(tier.Cases(m)) }
`

func (c Case) createPackage(dir, harness string) error {
	doc := fmt.Sprintf("// Package %s has the cases of %s.\npackage %[1]s\n", c.Package, cmp.Or(c.Issue, "one incident"))
	if err := create(filepath.Join(dir, "doc.go"), []byte(doc)); err != nil {
		return err
	}
	if err := create(filepath.Join(dir, "main_test.go"), fmt.Appendf(nil, mainTest, c.Package, harness)); err != nil {
		return errors.Join(err, os.Remove(filepath.Join(dir, "doc.go")))
	}
	return nil
}

// writeInto writes the skeleton of a case about a library. harness is the module path of brokerfault, and module that of
// the library, or empty for a command.
func (c Case) writeInto(dir, harness, module string) (WrittenTest, error) {
	if err := c.check(); err != nil {
		return WrittenTest{}, err
	}
	s := WrittenTest{
		File: filepath.Join(dir, strings.ReplaceAll(c.Name, "-", "")+"_test.go"),
		Case: c.Package + "/" + c.Name,
		Test: "Test" + camel(c.Name, true),
	}
	there, _ := readPackage(dir) // A new package has no names.
	if file := there.texts[s.Case]; file != "" {
		return WrittenTest{}, fmt.Errorf("the case %s is there already, in %s", s.Case, file)
	}
	if file := there.names[s.Test]; file != "" {
		return WrittenTest{}, fmt.Errorf("%s has a %s already: give the case another name", file, s.Test)
	}
	values, err := c.subjectValues(dir, module)
	if err != nil {
		return WrittenTest{}, fmt.Errorf("find the program: %w", err)
	}
	if c.Issue == "" && c.Root == "" && c.wrapper == (Wrapper{}) { // The case then finds its client itself.
		delete(values, "Import")
		delete(values, "Symbol")
	}
	if c.command == nil {
		s.Red = redArguments(c.Kind, s.Case, module, c.wrapper)
	}
	maps.Copy(values, map[string]string{
		"Package": c.Package, "Harness": harness, "Red": s.Red,
		"Test": s.Test, "Name": s.Case, "Claim": strings.Join(strings.Fields(c.Claim), " "), "Issue": c.Issue,
	})
	text, err := render(cmp.Or(c.Kind, Producer), values)
	if err != nil {
		return WrittenTest{}, err
	}
	return s, create(s.File, text)
}

// subjectValues returns what the skeleton of a case in dir says about its client and its broker.
func (c Case) subjectValues(dir, module string) (map[string]string, error) {
	if c.command != nil {
		values, err := c.command.values(dir)
		if err == nil {
			maps.Copy(values, brokerValues(c.command.Broker))
		}
		return values, err
	}
	lib, _ := library.Of(module)
	values := brokerValues(lib.Broker)
	if lib.Package == "rocketmqclients" { // It speaks the remoting protocol.
		values["Address"] = "NameServerAddress"
	}
	entry := entryPoints[evidence.LibraryName(module)]
	values["Import"] = entry.alias + strconv.Quote(module+entry.pkg)
	values["Symbol"] = entry.symbol
	if c.wrapper != (Wrapper{}) {
		values["Import"] = "_ " + strconv.Quote(c.wrapper.Package) + " // Remove the underscore once you call it."
		values["Symbol"] = fmt.Sprintf("testenv.Client{Module: %q}", c.wrapper.name())
	}
	if len(c.programs) > 0 {
		values["Program"] = c.programs[0]
		values["OtherPrograms"] = strings.Join(c.programs[1:], ", ")
	}
	return values, nil
}

func brokerValues(id string) map[string]string {
	return map[string]string{"BrokerID": id, "Broker": brokerTerms[id].name, "Address": brokerTerms[id].address}
}

func (c Case) check() error {
	if err := checkName(c.Name, "a case", "unconfirmed-commit"); err != nil {
		return err
	}
	if c.Name == "main" {
		return errors.New("TestMain cannot be a case: give the case another name")
	}
	if c.Issue == "" {
		return nil
	}
	u, err := url.Parse(c.Issue)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || strings.ContainsFunc(c.Issue, blank) {
		return fmt.Errorf("%q is no address of a report: it takes a URL like https://github.com/OWNER/NAME/issues/1", c.Issue)
	}
	return nil
}

func blank(r rune) bool { return r <= ' ' || r == '\u007f' }

// IsCheckout reports whether the module in root is a checkout of brokerfault, or of a fork.
func IsCheckout(root string) bool {
	_, err := checkout(root)
	return err == nil
}

// checkout returns the module path of root, or an error if it is not a checkout of brokerfault.
func checkout(root string) (module string, err error) {
	text, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err == nil {
		_, err = os.Stat(filepath.Join(root, "testenv", "case.go"))
	}
	if err != nil {
		return "", fmt.Errorf("%s is no checkout of the suite: run this in a clone of its repository: %w", root, err)
	}
	return modfile.ModulePath(text), nil
}

func render(kind Kind, values map[string]string) ([]byte, error) {
	var b bytes.Buffer
	errTemplate := caseTemplate.ExecuteTemplate(&b, string(kind), values)
	text, err := format.Source(b.Bytes())
	if err := cmp.Or(errTemplate, err); err != nil {
		return nil, fmt.Errorf("write the skeleton: %w", err)
	}
	return text, nil
}

// create creates a new file and its directory. It fails if the file exists.
func create(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("make the package's directory: %w", err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s is there already: give the case another name", path)
	}
	if err != nil {
		return fmt.Errorf("write the skeleton: %w", err)
	}
	_, err = f.Write(text)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write the skeleton: %w", errors.Join(err, os.Remove(path)))
	}
	return nil
}
