package pins

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
)

const (
	franz  = "github.com/twmb/franz-go"
	kmsg   = franz + "/pkg/kmsg"
	kadm   = franz + "/pkg/kadm"
	sarama = "github.com/IBM/sarama"

	orders = "module orders;require " + franz + " v1.20.6;require " + kmsg + " v1.12.0"
)

type files map[string]string

// write creates the files in a new directory. A semicolon stands for a line break.
func (all files) write(t *testing.T) string {
	t.Helper()
	t.Setenv("GOWORK", "")
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	root := t.TempDir()
	all.writeIn(t, root)
	return root
}

func (all files) writeIn(t *testing.T, root string) {
	t.Helper()
	for name, text := range all {
		if base := filepath.Base(name); (base == "go.mod" || base == "go.work") && !strings.Contains(text, ";go 1.") {
			text += ";go 1.27"
		}
		path := filepath.Join(root, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(strings.ReplaceAll(text, ";", "\n")), 0o600))
	}
}

// load returns the module in the directory t, and its services.
func (all files) load(t *testing.T) (*Module, []*Module) {
	t.Helper()
	if all["t/go.mod"] == "" {
		all["t/go.mod"] = "module t"
	}
	tests, err := Load(filepath.Join(all.write(t), "t"))
	require.NoError(t, err)
	services, err := tests.Services()
	require.NoError(t, err)
	return tests, services
}

func TestDirsFindsTheServices(t *testing.T) {
	for name, tt := range map[string]struct {
		files files
		want  string
	}{
		"none":               {files{}, ""},
		"enclosing":          {files{"go.mod": orders}, "."},
		"another repository": {files{"go.mod": orders, "t/.git": ""}, ""},
		"replaced":           {files{"go.mod": "module tools", "a/go.mod": "module a", "b/go.mod": "module b", "t/go.mod": "module t;replace a => ../a;replace b => ../b"}, "a b"},
		"library of service": {files{"go.mod": orders + ";require a v0.0.0", "a/go.mod": "module a", "t/go.mod": "module t;replace a => ../a"}, "."},
		"client directory":   {files{"go.mod": orders, "a/go.mod": "module " + franz, "t/go.mod": "module t;replace " + franz + " => ../a"}, "."},
		"inner directory":    {files{"t/a/go.mod": "module a", "t/go.mod": "module t;replace a => ./a"}, ""},
		"workspace":          {files{"go.work": "use ./a;use ./t", "a/go.mod": orders}, "a"},
		"program":            {files{"go.mod": orders, "t/cmd/main.go": "package main"}, ""},
		"vendored program":   {files{"go.mod": orders, "t/vendor/main.go": "package main", "t/a_test.go": "package main"}, "."},
		"brokerfault":        {files{"go.mod": orders, "t/go.mod": "module github.com/brokerfault/brokerfault/testenv/clients"}, ""},
		"within brokerfault": {files{"go.mod": "module github.com/brokerfault/brokerfault"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			tests, _ := tt.files.load(t)
			var want []string
			for dir := range strings.FieldsSeq(tt.want) {
				want = append(want, filepath.Join(tests.Dir, "..", dir))
			}
			services, err := tests.Services()
			require.NoError(t, err)
			var dirs []string
			for _, s := range services {
				dirs = append(dirs, s.Dir)
			}
			require.Equal(t, want, dirs)
		})
	}
}

func TestOnlyAServiceWithoutBrokerfaultNeedsATestsModule(t *testing.T) {
	const code = "package t"
	for name, tt := range map[string]struct {
		files files
		want  bool
	}{
		"code":                  {files{"t/a/a.go": code}, true},
		"code in a monorepo":    {files{"go.mod": "module tools", "t/a.go": code}, true},
		"only a client":         {files{"t/go.mod": orders}, true},
		"empty":                 {files{}, false},
		"tests of a service":    {files{"go.mod": "module a", "t/go.mod": orders, "t/a_test.go": code}, false},
		"requires brokerfault":  {files{"t/go.mod": orders + requires(Harness+" v1.0.0"), "t/a.go": code}, false},
		"module of brokerfault": {files{"t/go.mod": "module " + Harness, "t/a.go": code}, false},
	} {
		m, _ := tt.files.load(t)
		got, err := m.NeedsTestsModule()
		require.NoError(t, err)
		require.Equal(t, tt.want, got, name)
	}
}

func TestCheckGivesTheCommandThatPinsTheServicesVersions(t *testing.T) {
	const replace, pin = "replace " + franz, "go mod edit -replace=" + franz + "="
	bumped := strings.Replace(orders, "v1.20.6", "v1.21.0", 1)
	for name, tt := range map[string]struct {
		files        files
		chosen, want string
	}{
		"same":             {files: files{"go.mod": orders}},
		"client not used":  {files: files{"go.mod": "module orders;require " + kmsg + " v1.0.0"}},
		"another library":  {files: files{"go.mod": orders + ";require " + sarama + " v1.45.0"}},
		"unused replace":   {files: files{"go.mod": orders + ";" + replace + " v1.0.0 => ./x"}},
		"chosen":           {files: files{"go.mod": bumped + ";require " + kmsg + " v1.13.0"}, chosen: franz},
		"carrier chosen":   {files{"go.mod": bumped}, kmsg, pin + franz + "@v1.21.0 "},
		"bumped":           {files{"go.mod": bumped}, "", pin + franz + "@v1.21.0 && go get -t ./...)"},
		"carrier":          {files{"go.mod": orders + ";require " + kmsg + " v1.13.0"}, "", "edit -replace=" + kmsg + "=" + kmsg + "@v1.13.0 "},
		"fork":             {files{"go.mod": orders + ";" + replace + " => a.org/fork v1.20.6"}, "", pin + "a.org/fork@v1.20.6 "},
		"directory":        {files{"go.mod": orders + ";" + replace + ` => "./my fork"`}, "", "'-replace=" + franz + "=../my fork' "},
		"vendored":         {files{"go.mod": bumped, "t/vendor/modules.txt": ""}, "", " && go mod vendor)"},
		"go.work replaces": {files{"go.mod": orders, "go.work": "use .;" + replace + " => ./x"}, "", pin + "../x "},
		"go.work raises":   {files{"go.mod": orders, "go.work": "use .;use ./a", "a/go.mod": "module a;require " + franz + " v1.21.0"}, "", "@v1.21.0 "},
		"tests in go.work": {files{"go.mod": bumped, "go.work": "use .;use ./t", "t/go.mod": "module t;" + replace + " => " + franz + " v1.20.6"}, "", "@v1.21.0)"},
		"one of two":       {files: files{"a/go.mod": bumped, "b/go.mod": orders, "t/go.mod": "module t;replace a => ../a;replace b => ../b"}},
		"carrier not yet tidied": {files{
			"go.mod":   orders + ";" + replace + " => ./x;replace " + kmsg + " v1.12.0 => ./old;replace " + kmsg + " v1.13.0 => ./new",
			"x/go.mod": "module " + franz + ";require " + kmsg + " v1.13.0", "old/go.mod": "module " + kmsg, "new/go.mod": "module " + kmsg,
		}, "", kmsg + "=../new "},
		"indirect before Go 1.17": {files{
			"go.mod":   "module orders;go 1.16;require a.org/bus v0.0.0;replace a.org/bus => ./a;" + replace + " => ./x",
			"a/go.mod": "module a.org/bus;go 1.16;require " + franz + " v1.0.0", "x/go.mod": "module " + franz + ";go 1.16",
		}, "", pin + "../x "},
	} {
		t.Run(name, func(t *testing.T) {
			tests, services := tt.files.load(t)
			b := Build{Clients: []string{franz}, Sources: map[string]Source{
				franz: {Version: "v1.20.6"}, kmsg: {Version: "v1.12.0"}, sarama: {Version: "v1.62.0"},
			}}
			if err := tests.Check(t.Context(), services, b, strings.Fields(tt.chosen)); tt.want == "" {
				require.NoError(t, err)
			} else {
				require.Error(t, err)
				require.Contains(t, strings.Join(strings.Fields(err.Error()), " "), tt.want)
				for line := range strings.Lines(strings.ReplaceAll(err.Error(), filepath.Dir(tests.Dir), "/src/orders")) {
					require.LessOrEqual(t, len(line), 110, "go test indents the line: %s", line)
				}
			}
		})
	}
}

func TestCheckRejectsAPinOfADependencyThatTheServiceHasChanged(t *testing.T) {
	tests, services := files{"go.mod": orders + ";require a.org/lz4 v1.1.0"}.load(t)
	b := Build{Clients: []string{franz}}
	pin := func(version string) {
		err := tests.PinDependencies([]Dependency{{"a.org/lz4", Source{Version: version}}})
		require.NoError(t, err)
		tests, err = Load(tests.Dir)
		require.NoError(t, err)
	}
	pin("v1.0.0")
	require.ErrorContains(t, tests.Check(t.Context(), services, b, nil), "a.org/lz4 is v1.0.0 in the test and v1.1.0 in the service")
	require.NoError(t, tests.Check(t.Context(), services, b, []string{franz}))
	pin("v1.1.0")
	require.NoError(t, tests.Check(t.Context(), services, b, nil))
}

func TestCheckRejectsAnotherPathOfTheLibrary(t *testing.T) {
	tests, services := files{"go.mod": "module orders;require github.com/Shopify/sarama v1.38.1"}.load(t)
	require.ErrorContains(t, tests.Check(t.Context(), services, Build{Clients: []string{sarama}}, nil), "new -client github.com/Shopify/sarama")
}

func TestPinFollowsTheService(t *testing.T) {
	tests, services := files{"go.mod": strings.Replace(orders, "orders", "a.org/orders/v2", 1) + ";require " + kadm + " v1.17.1;" +
		"require google.golang.org/grpc v1.48.0;require a.org/lib v1.0.0;replace a.org/lib => ./lib"}.load(t)
	require.NoError(t, tests.Pin(t.Context(), services[0], franz))
	tests, err := Load(tests.Dir)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{
		"replace a.org/orders/v2 => ..", "replace a.org/lib => ../lib", "replace " + franz + " => " + franz + " v1.20.6",
		"replace " + kadm + " => " + kadm + " v1.17.1", "replace " + kmsg + " => " + kmsg + " v1.12.0",
	}, tests.Directives())
	require.Equal(t, Source{Dir: services[0].Dir}, tests.Source("a.org/orders/v2"))
}

func TestPrintedToolStartsInAnyWorkspace(t *testing.T) {
	tests := "module t;tool " + Launcher
	clone := "module " + Harness + ";tool " + Command
	for want, all := range map[string]files{
		"go -C t tool faultgate":            {"go.mod": orders, "t/go.mod": tests},
		"GOWORK=off go -C t tool faultgate": {"go.work": "use .", "go.mod": orders, "t/go.mod": tests},
		"go -C t tool " + Launcher:          {"go.work": "use ./t;use ./clone", "clone/go.mod": clone, "t/go.mod": tests},
	} {
		m, _ := all.load(t)
		require.Equal(t, want, m.GoTool("t"))
	}
}

func TestGoLineIsRaisedToThoseOfBrokerfaultAndOfTheService(t *testing.T) {
	for _, tt := range []struct{ tests, service, want string }{
		{"1.21", "1.26.0", gocmd.OldestGo},
		{"1.27.0", "1.99.3", "1.99.3"},
		{"1.99.3", "1.27.1", "1.99.3"},
	} {
		tests, services := files{"go.mod": orders + ";go " + tt.service, "t/go.mod": "module t;go " + tt.tests}.load(t)
		require.NoError(t, tests.RaiseGoLine(services))
		saved, err := Load(tests.Dir)
		require.NoError(t, err)
		require.Equal(t, tt.want, saved.File().Go.Version)
	}
}
