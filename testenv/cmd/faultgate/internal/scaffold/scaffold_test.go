package scaffold

import (
	"encoding/json"
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

// repository is the checkout that this package is in.
const repository = "../../../../.."

// copied returns a minimal copy of the checkout with these packages.
func copied(t *testing.T, packages ...string) string {
	t.Helper()
	root := t.TempDir()
	files := []string{"go.mod", "testenv/case.go"}
	for _, p := range packages {
		found, err := filepath.Glob(filepath.Join(repository, p, "*.go"))
		require.NoError(t, err)
		for _, file := range found {
			files = append(files, filepath.Join(p, filepath.Base(file)))
		}
	}
	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(repository, file))
		require.NoError(t, err)
		require.NoError(t, os.MkdirAll(filepath.Join(root, filepath.Dir(file)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(root, file), text, 0o600))
	}
	return root
}

func TestSkeletonsOfEachLibraryCompileAndFailAtTheirCalls(t *testing.T) {
	tier.Harness(t)
	clients, err := filepath.Abs(filepath.Join(repository, "testenv/clients"))
	require.NoError(t, err)
	dir, replaced := t.TempDir(), map[string]string{}
	var packages []string
	for i, lib := range library.All {
		pkg := fmt.Sprint("skeleton", i)
		packages = append(packages, "./"+pkg)
		for _, kind := range kinds {
			name := string(kind)
			test := ClientTest{
				Dir: filepath.Join(dir, pkg), Client: lib.Module, Name: name + "-7", Claim: "a \"quoted\"\n claim", Kind: kind,
			}
			written, err := test.Write()
			require.NoError(t, err)
			require.Equal(t, filepath.Join(dir, pkg, name+"7_test.go"), written.File)
			require.Equal(t, "Test"+camel(name, true)+"7", written.Test)
			replaced[filepath.Join(clients, pkg, name+"_test.go")] = written.File
		}
		program := ClientTest{
			Dir: filepath.Join(dir, pkg), Client: lib.Module, Name: "program-7", Claim: "a \"quoted\" claim", Kind: Consumer,
			Programs: []string{"example.com/orders", "example.com/orders/cmd/audit"},
		}
		written, err := program.Write()
		require.NoError(t, err)
		replaced[filepath.Join(clients, pkg, "program_test.go")] = written.File
		command := ClientTest{
			Dir: filepath.Join(dir, pkg), Name: "command-7", Claim: "a \"quoted\" claim", Kind: Consumer,
			Command: &Command{Broker: lib.Broker, Dir: dir},
		}
		written, err = command.Write()
		require.NoError(t, err)
		replaced[filepath.Join(clients, pkg, "command_test.go")] = written.File
	}
	text, err := json.Marshal(map[string]any{"Replace": replaced})
	require.NoError(t, err)
	overlay := filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(overlay, text, 0o600))
	// The skeletons import libraries that the module does not, so let go update copies of go.mod and go.sum.
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(clients, name))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	modfile := "-modfile=" + filepath.Join(dir, "go.mod")
	flags := []string{"test", "-c", "-vet=off", "-mod=mod", modfile, "-overlay=" + overlay, "-o", dir + "/bin/"}
	build := exec.CommandContext(t.Context(), "go", append(flags, packages...)...)
	build.Dir = clients
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)

	for test, toDo := range map[string]string{
		"TestProducer7": "to do: return the send", "TestConsumer7": "to do: replace this line", "TestBroker7": "to do: make the call",
		"TestProgram7": "to do: give your program", "TestCommand7": "to do: give your program",
	} {
		run := exec.CommandContext(t.Context(), filepath.Join(dir, "bin", "skeleton0.test"), "-test.v", "-test.run", test)
		run.Dir = dir
		out, err = run.CombinedOutput()
		require.Error(t, err, "%s", out)
		for _, text := range []string{"verdict environment\n", `a "quoted" claim`, toDo, "broker   kafka "} {
			require.Contains(t, string(out), text)
		}
	}
}

func TestFirstCaseCreatesItsPackage(t *testing.T) {
	root := copied(t)
	for _, name := range []string{"first", "second"} {
		written, err := Case{Root: root, Package: "kafkalag", Name: name, Issue: "https://example.com/" + name}.Write()
		require.NoError(t, err)
		require.FileExists(t, written.File)
	}
	p, err := build.ImportDir(filepath.Join(root, "cases", "kafkalag"), 0)
	require.NoError(t, err)
	require.Equal(t, "Package kafkalag has the cases of https://example.com/first.", p.Doc)
	require.Contains(t, p.TestImports, "github.com/brokerfault/brokerfault/internal/tier")
}

func TestWhatCannotBeWrittenIsRefused(t *testing.T) {
	root := copied(t, "kafkatxn")
	good := Case{Root: root, Package: "kafkatxn", Name: "unseen", Issue: "https://example.com/1"}
	for name, tt := range map[string]struct {
		change func(*Case)
		want   string
	}{
		"a package without cases":      {func(c *Case) { c.Package = "testenv" }, `"testenv" is not a scenario package`},
		"a package elsewhere":          {func(c *Case) { c.Package = "../kafkatxn" }, "is not a scenario package"},
		"an upper-case name":           {func(c *Case) { c.Name = "Unseen" }, `"Unseen" is no name of a case`},
		"a name with its package":      {func(c *Case) { c.Name = "kafkatxn/unseen" }, "is no name of a case"},
		"a name with an underscore":    {func(c *Case) { c.Name = "un_seen" }, "is no name of a case"},
		"a name with a hyphen at last": {func(c *Case) { c.Name = "unseen-" }, "is no name of a case"},
		"a name without end":           {func(c *Case) { c.Name = strings.Repeat("a", 61) }, "is no name of a case"},
		"the name of a case": {
			func(c *Case) { c.Name = "unconfirmed-commit-same-client" },
			"the case kafkatxn/unconfirmed-commit-same-client is there already, in unconfirmedcommitsameclient_test.go",
		},
		"the name of a file":           {func(c *Case) { c.Name = "client" }, "client_test.go is there already"},
		"no URL":                       {func(c *Case) { c.Issue = "KAFKA-1884" }, `"KAFKA-1884" is no address of a report`},
		"a URL without a host":         {func(c *Case) { c.Issue = "https:///issues/1" }, "is no address of a report"},
		"a URL of a file":              {func(c *Case) { c.Issue = "file:///issues/1" }, "is no address of a report"},
		"a URL with a blank":           {func(c *Case) { c.Issue = "https://example.com/a b" }, "is no address of a report"},
		"no checkout":                  {func(c *Case) { c.Root = filepath.Join(root, "kafkatxn") }, "is no checkout of the suite"},
		"a package with a hyphen":      {func(c *Case) { c.Package = "kafka-lag" }, "is not a scenario package"},
		"a new package and TestMain":   {func(c *Case) { c.Package, c.Name = "kafkalag", "main" }, "TestMain cannot be a case"},
		"a new package and a bad name": {func(c *Case) { c.Package, c.Name = "kafkalag", "" }, "is no name of a case"},
	} {
		t.Run(name, func(t *testing.T) {
			c := good
			tt.change(&c)
			_, err := c.Write()
			require.ErrorContains(t, err, tt.want)
		})
	}
	kept, err := os.ReadFile(filepath.Join(root, "kafkatxn", "client_test.go"))
	require.NoError(t, err)
	require.Contains(t, string(kept), "func TestMain", "the file is as it was")
	require.NoDirExists(t, filepath.Join(root, "cases", "kafkalag"))

	_, err = good.Write()
	require.NoError(t, err)
	_, err = good.Write()
	require.ErrorContains(t, err, "the case kafkatxn/unseen is there already, in unseen_test.go")
}
