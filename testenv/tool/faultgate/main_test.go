package main

import (
	"bufio"
	"bytes"
	"fmt"
	gobuild "go/build"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	gomodule "golang.org/x/mod/module"
	modzip "golang.org/x/mod/zip"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/child"
)

// standIn stands for the command. It compiles only with v1.1.0 of its dependency, which the tests module pins to v1.0.0.
const standIn = `package main

import ("fmt"; "os"; "os/signal"; "syscall"; "example.com/parser")

func main() {
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	fmt.Printf("%q %s %q\n", os.Args[1:], parser.New, os.Getenv("GOFLAGS"))
	if os.Args[1] == "wait" {
		fmt.Println(os.Getpid(), os.Getppid())
		<-ended
		os.Exit(7)
	}
	os.Exit(4)
}
`

// packages are the launcher and its imports, relative to the root of the module.
var packages = []string{"testenv/tool/faultgate", "testenv/internal/support/system/child"}

const root = "../../.."

func TestLauncherImportsNoOtherModule(t *testing.T) {
	for _, dir := range packages {
		p, err := gobuild.ImportDir(filepath.Join(root, dir), 0)
		require.NoError(t, err)
		for _, path := range p.Imports {
			if strings.Contains(path, ".") {
				assert.Contains(t, packages, strings.TrimPrefix(path, module+"/"))
			}
		}
	}
}

func TestToolRunsTheCommandWhateverTheModulePins(t *testing.T) {
	for name, c := range map[string]struct{ setUp, flags, proxy string }{
		"a release":                 {},
		"offline after a first run": {setUp: "go tool faultgate first || true", proxy: "off"},
		"a clone":                   {setUp: "go mod edit -replace " + module + "=../clone"},
		"a workspace":               {setUp: "go work init ."},
		"a vendor directory":        {setUp: "go mod vendor && go clean -modcache", flags: "-mod=vendor"},
		"another go.mod":            {setUp: "cp go.mod other.mod && cp go.sum other.sum", flags: "-modfile=other.mod"},
	} {
		t.Run(name, func(t *testing.T) {
			enterTestsModule(t)
			shell(t, c.setUp)
			flags := strings.TrimSpace("-modcacherw " + c.flags)
			t.Setenv("GOFLAGS", flags)
			if c.proxy != "" {
				t.Setenv("GOPROXY", c.proxy)
			}
			var stderr bytes.Buffer
			cmd := exec.CommandContext(t.Context(), "go", "tool", "faultgate", "run", "a b")
			cmd.Stderr = &stderr
			out, _ := cmd.Output()
			assert.Equal(t, `["run" "a b"] v1.1.0 "`+flags+"\"\n", string(out), stderr.String())
			assert.Equal(t, 4, cmd.ProcessState.ExitCode())
		})
	}
}

// waiting is a command that waits for a signal under go tool.
type waiting struct {
	goTool            *exec.Cmd
	command, launcher int
	out               *bufio.Reader
	stderr            bytes.Buffer
}

func startWaiting(t *testing.T) *waiting {
	t.Helper()
	w := &waiting{goTool: exec.CommandContext(t.Context(), "go", "tool", "faultgate", "wait")}
	w.goTool.Stderr = &w.stderr
	out, err := w.goTool.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, w.goTool.Start())
	w.out = bufio.NewReader(out)
	_, err = w.out.ReadString('\n')
	require.NoError(t, err, &w.stderr)
	_, err = fmt.Fscanln(w.out, &w.command, &w.launcher)
	require.NoError(t, err)
	return w
}

func TestGoToolReportsHowTheCommandEnded(t *testing.T) {
	enterTestsModule(t)
	t.Run("it handles a signal of go tool", func(t *testing.T) {
		w := startWaiting(t)
		require.NoError(t, w.goTool.Process.Signal(syscall.SIGTERM))
		require.EqualError(t, w.goTool.Wait(), "exit status 7")
	})
	t.Run("it is killed", func(t *testing.T) {
		w := startWaiting(t)
		require.NoError(t, syscall.Kill(w.command, syscall.SIGKILL))
		require.EqualError(t, w.goTool.Wait(), "exit status 3")
		assert.Contains(t, w.stderr.String(), "faultgate: environment: the command ended without a result (signal: killed)")
	})
	t.Run("it ends with a killed launcher", func(t *testing.T) {
		if runtime.GOOS != "linux" {
			t.Skip("only Linux ends a process with its parent")
		}
		w := startWaiting(t)
		require.NoError(t, syscall.Kill(w.launcher, syscall.SIGKILL))
		survived := time.AfterFunc(time.Minute, func() { _ = syscall.Kill(w.command, syscall.SIGKILL) })
		_, _ = io.Copy(io.Discard, w.out) // The pipe is open while the command runs.
		assert.True(t, survived.Stop(), "the command outlives the launcher")
		_ = w.goTool.Wait()
	})
}

func TestCommandThatCannotBeBuiltIsAProblemOfTheEnvironment(t *testing.T) {
	enterTestsModule(t)
	t.Setenv("GOPROXY", "off")
	cmd := exec.CommandContext(t.Context(), "go", "tool", "faultgate", "run")
	out, _ := cmd.CombinedOutput()
	assert.Contains(t, string(out), "faultgate: environment: build the command in ")
	assert.Equal(t, child.ExitEnvironment, cmd.ProcessState.ExitCode())
}

// enterTestsModule publishes a brokerfault that has this launcher and [standIn], and enters a module that requires it.
func enterTestsModule(t *testing.T) {
	t.Helper()
	tier.Harness(t)
	top := t.TempDir()
	for _, dir := range packages {
		require.NoError(t, os.CopyFS(filepath.Join(top, "clone", dir), os.DirFS(filepath.Join(root, dir))))
	}
	t.Chdir(top)
	shell(t, "find clone -name '*_test.go' -exec rm {} +")
	proxy, err := filepath.Abs("proxy")
	require.NoError(t, err)
	for name, value := range map[string]string{
		"GOPROXY": "file://" + proxy, "GOSUMDB": "off", "GOMODCACHE": t.TempDir(), "GOFLAGS": "-modcacherw", "GOWORK": "",
	} {
		t.Setenv(name, value)
	}
	for version, name := range map[string]string{"v1.0.0": "Old", "v1.1.0": "New"} {
		write(t, version, "go.mod", "module example.com/parser\n")
		write(t, version, "parser.go", "package parser\n\nconst "+name+` = "`+version+`"`)
		publish(t, version, "example.com/parser", version)
	}
	write(t, "clone", "go.mod", "module "+module+"\n\ngo 1.27\n\nrequire example.com/parser v1.1.0\n\n"+
		"tool "+module+"/testenv/cmd/faultgate\n")
	write(t, "clone", "testenv/cmd/faultgate/main.go", standIn)
	shell(t, "go -C clone mod tidy && go clean -modcache")
	publish(t, "clone", module, "v0.1.0")
	write(t, "tests", "go.mod", "module example.com/tests\n\ngo 1.27\n\nreplace example.com/parser => example.com/parser v1.0.0\n")
	t.Chdir("tests")
	shell(t, "go get -tool "+module+"/testenv/tool/faultgate@v0.1.0")
}

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	file := filepath.Join(dir, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}

// publish adds the module in dir to the proxy below the current directory.
func publish(t *testing.T, dir, path, version string) {
	t.Helper()
	var archive bytes.Buffer
	require.NoError(t, modzip.CreateFromDir(&archive, gomodule.Version{Path: path, Version: version}, dir))
	gomod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	require.NoError(t, err)
	for name, text := range map[string]string{
		version + ".info": `{"Version": "` + version + `"}`, version + ".mod": string(gomod), version + ".zip": archive.String(),
	} {
		write(t, filepath.Join("proxy", path, "@v"), name, text)
	}
}

func shell(t *testing.T, script string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput()
	require.NoError(t, err, "%s\n%s", script, out)
}
