package installed_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"al.essio.dev/pkg/shellescape"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

const (
	ciStep = "GOWORK=off go -C brokertests tool faultgate run -own"
	// lowered is an older release of a small dependency of brokerfault, which a newer brokerfault then raises.
	lowered = "al.essio.dev/pkg/shellescape v1.6.0"
)

// caseWithoutBroker calls the service under a fault of its own, so that each CI step costs only its build.
const caseWithoutBroker = `package brokertests

import (
	"context"
	"testing"
	"time"

	"example.com/service"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOpens(t *testing.T) {
	env := testenv.Incident(t, "https://example.com/17", kgo.NewClient)
	nothing := func(context.Context) error { return nil }
	env.Inject(testenv.Fault{Name: "nothing happens", Apply: nothing, Bites: nothing, Met: nothing}).Heal()
	env.Recovers("the service opens its client", time.Minute, func(context.Context) error {
		_, stop, err := service.Open([]string{"127.0.0.1:1"}, "orders")
		if err == nil {
			stop()
		}
		return err
	})
}
`

// The fork has this checkout's files. The test compiles brokerfault's own packages twice.
func TestCIStepKeepsPassingAsItsModuleAges(t *testing.T) {
	tier.Harness(t)
	root, err := filepath.Abs("../../../../../..")
	require.NoError(t, err)
	page, err := os.ReadFile(filepath.Join(manual, "reference", "ci.md"))
	require.NoError(t, err)
	const update = "GOWORK=off go -C brokertests tool faultgate pin -brokerfault main"
	require.Contains(t, string(page), "\n"+ciStep+"\n")
	require.Contains(t, string(page), "\n"+update+"\n")

	f := serveFork(t)
	f.run(t, "git --work-tree="+shellescape.Quote(root)+" add -A; git checkout -q .; cp go.mod go.sum .git")
	f.run(t, "go get "+strings.Replace(lowered, " ", "@", 1))
	older := f.commit(t)
	f.run(t, "git push -q origin HEAD:main; cp .git/go.mod .git/go.sum .")
	newer := f.commit(t)
	f.run(t, "git push -q origin HEAD:next; git checkout -q "+older)
	// The command finds its clone by the file names of one package, so the others need not be compiled there.
	installForFork(t, "-gcflags="+pins.Harness+`/testenv/cmd/faultgate/internal/modules/repo="-trimpath=`+root+"=>"+f.clone+`"`)

	service{client: franz, version: "v1.22.4"}.create(t)
	shell(t, 0, "go work init .; git init -q")
	out := shell(t, 0, "faultgate new -client franz-go -name opens -issue https://example.com/17")
	require.Regexp(t, `\+ replace `+pins.Harness+" => "+f.module+` v\S+-`+older+"\n", out)
	require.Contains(t, out, "\n  "+ciStep+"\n")
	assert.NotContains(t, out, "not a known dependency")
	require.NoError(t, os.WriteFile("brokertests/opens_test.go", []byte(caseWithoutBroker), 0o600))
	shell(t, 0, "faultgate pin brokertests; git add -A; git commit -qm 'Add a case'")
	require.Contains(t, shell(t, 0, "cat brokertests/go.mod"), lowered)

	passes := func(after, version string) {
		t.Helper()
		out := shell(t, 0, ciStep)
		require.Contains(t, out, "1 recovered", after)
		require.Contains(t, out, version, after)
		require.Empty(t, shell(t, 0, "git status --porcelain"), after)
		t.Logf("after %s:\n%s", after, out)
	}
	checkout := t.TempDir()
	shell(t, 0, "git clone -q . "+shellescape.Quote(checkout))
	require.NoError(t, os.RemoveAll(f.clone))
	t.Chdir(checkout)
	passes("a checkout in another directory without the clone", "v1.22.4")

	shell(t, 0, "go get "+franz+"@v1.22.5; go mod tidy; git add -A; git commit -qm 'Bump the client'")
	shell(t, 0, "git -C "+shellescape.Quote(f.bare)+" branch -f main next")
	passes("a bump of the client, and a commit in the fork", "v1.22.5")

	require.Regexp(t, `\+ replace `+pins.Harness+" => "+f.module+` v\S+-`+newer+"\n", shell(t, 0, update))
	require.NotContains(t, shell(t, 0, "git commit -qam 'Update brokerfault'; cat brokertests/go.mod"), lowered)
	passes("a newer brokerfault", "v1.22.5")
}

// enterSmallFork gives a fork the least that pin needs of brokerfault, with a tool that only prints its commit's name. It
// enters a service whose tests module takes brokerfault from the clone.
func enterSmallFork(t *testing.T) fork {
	t.Helper()
	installForFork(t)
	f := serveFork(t)
	f.run(t, `mkdir -p testenv/tool/faultgate
		printf 'module `+pins.Harness+`\ngo 1.27\nrequire `+lowered+`\n' > go.mod
		echo 'package testenv; import _ "al.essio.dev/pkg/shellescape"' > testenv/testenv.go
		echo 'package main; func main() { println("the first tool") }' > testenv/tool/faultgate/main.go
		go mod tidy`)
	t.Chdir(t.TempDir())
	shell(t, 0, `git init -q; go mod init example.com/service; echo 'package service' > service.go
		mkdir brokertests; cd brokertests; go mod init example.com/service/brokertests
		echo 'package brokertests; import _ "`+pins.Harness+`/testenv"' > a_test.go`)
	return f
}

func TestPinNamesARemoteOnlyIfItHasTheClonesCode(t *testing.T) {
	f := enterSmallFork(t)
	pin := func() string {
		t.Helper()
		return shell(t, 0, "faultgate pin -brokerfault "+shellescape.Quote(f.clone)+" brokertests")
	}
	source := func() pins.Source {
		t.Helper()
		tests, err := pins.Load("brokertests")
		require.NoError(t, err)
		return tests.Source(pins.Harness)
	}
	commit := f.commit(t)
	for _, c := range []struct{ change, reason string }{
		{"", "its commit is on none of its remotes"},
		{"git push -q origin HEAD:main; echo >> go.mod", "it has changes that are not committed"},
		{"git checkout -q .; git remote set-url origin " + shellescape.Quote(f.bare), "has no module path"},
		{"git remote set-url origin https://ci:secret@" + f.module + "-gone", "go list -m"},
	} {
		f.run(t, c.change)
		out := pin()
		assert.Contains(t, out, c.reason)
		assert.NotContains(t, out, "secret")
		assert.Equal(t, pins.Source{Dir: f.clone}, source(), c.reason)
	}
	assert.Contains(t, shell(t, results.ExitEnvironment, "faultgate pin -brokerfault main brokertests"), `check out "main" there`)

	f.run(t, "git remote add team "+f.url+"; git fetch -q team")
	assert.Contains(t, pin(), "colleagues and CI jobs need no clone")
	assert.Equal(t, f.module, source().Fork)
	assert.Contains(t, source().Version, commit)

	before := shell(t, 0, "cat brokertests/go.mod")
	shell(t, results.ExitEnvironment, "faultgate pin -brokerfault no-such-branch brokertests")
	assert.Equal(t, before, shell(t, 0, "cat brokertests/go.mod"))
}

func TestRecipeForACloneRunsTheCommitOfTheTestsModule(t *testing.T) {
	f := enterSmallFork(t)
	page, err := os.ReadFile(filepath.Join(manual, "reference", "ci.md"))
	require.NoError(t, err)
	f.commit(t)
	f.run(t, "git remote set-url origin "+shellescape.Quote(f.bare)+"; git push -q origin HEAD:main")
	pin := "faultgate pin -brokerfault " + shellescape.Quote(f.clone) + " brokertests"
	_, recipe, _ := strings.Cut(shell(t, 0, pin), "top directory of your repository:\n\n")
	recipe = strings.TrimSpace(strings.ReplaceAll(recipe, "\n  ", "\n"))
	assert.Contains(t, string(page), strings.Replace(recipe, shellescape.Quote(f.bare), "URL-OF-BROKERFAULT", 1))
	inJob := func() string {
		t.Helper()
		job := shellescape.Quote(t.TempDir())
		shell(t, 0, "git add -A; git commit -q --allow-empty -m change; git clone -q . "+job+"/service")
		return shell(t, 0, "cd "+job+"/service; "+strings.ReplaceAll(recipe, "/tmp/brokerfault", job+"/clone"))
	}

	f.run(t, `go get al.essio.dev/pkg/shellescape@v1.6.1; cd testenv/tool/faultgate
		echo 'package main; import _ "al.essio.dev/pkg/shellescape"; func main() { println("the second tool") }' > main.go`)
	f.commit(t)
	f.run(t, "git push -q origin HEAD:main")
	assert.Contains(t, inJob(), "the first tool")
	shell(t, 0, pin)
	assert.Contains(t, inJob(), "the second tool")
}

// manual is absolute because tests change the working directory.
var manual, _ = filepath.Abs("../../../../../../docs")
