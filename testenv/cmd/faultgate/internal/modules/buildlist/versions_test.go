package buildlist

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestVersionsAreThoseOfTheWorkspace(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	r.commit(map[string]string{"lib/go.mod": gomod("lib", "v1.0.0"), "svc/go.mod": gomod("svc", "v1.0.0"), "go.work": both})
	r.git("switch", "-q", "-c", "bump")
	r.commit(map[string]string{"lib/go.mod": gomod("lib", "v1.1.0")})
	for _, head := range []string{"svc/go.mod", "./svc", "bump"} {
		if head == "bump" {
			t.Chdir("svc")
		}
		base, h := versions(t, "main", head)
		assert.Equal(t, Version{Release: "v1.0.0"}, base, head)
		assert.Equal(t, Version{Release: "v1.1.0"}, h, head)
	}
	assert.Empty(t, r.git("status", "--porcelain"), "nothing is written into the checkout")

	t.Setenv("GOWORK", "off")
	base, head := versions(t, "main", "go.mod")
	assert.Equal(t, base, head, "on its own the service has the same version")
}

func TestWorkspaceThatGitDoesNotKeepIsThatOfBothSides(t *testing.T) {
	for name, at := range map[string]string{"untracked": "go.work", "above": "../go.work", "named": "ci/go.work"} {
		t.Run(name, func(t *testing.T) {
			proxy(t)
			above := newRepository(t)
			r := repository{t, filepath.Join(above.dir, "repo")}
			require.NoError(t, os.Mkdir(r.dir, 0o755))
			r.git("init", "-q", "-b", "main")
			r.commit(map[string]string{"lib/go.mod": gomod("lib", "v1.0.0"), "svc/go.mod": gomod("svc", "v1.0.0"), ".gitignore": "go.work*\n"})
			r.git("switch", "-q", "-c", "bump")
			r.commit(map[string]string{"lib/go.mod": gomod("lib", "v1.1.0"), "new/go.mod": gomod("new", "")})
			work := filepath.Join(r.dir, at)
			text := "go 1.24\n"
			for _, module := range []string{"lib", "svc", "new"} { // new is not in main
				dir, err := filepath.Rel(filepath.Dir(work), filepath.Join(r.dir, module))
				require.NoError(t, err)
				text += "\nuse ./" + dir + "\n"
			}
			if name == "named" {
				t.Setenv("GOWORK", work)
			}
			put(t, filepath.Dir(work), map[string]string{"go.work": text})
			t.Chdir(filepath.Join(r.dir, "svc"))
			base, head := versions(t, "main", "go.mod")
			assert.Equal(t, Version{Release: "v1.0.0"}, base)
			assert.Equal(t, Version{Release: "v1.1.0"}, head)
		})
	}
}

func TestWorkspaceThatLeavesTheModuleOutHasNoSay(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	r.commit(map[string]string{"lib/go.mod": gomod("lib", "v1.1.0"), "svc/go.mod": gomod("svc", "v1.0.0"), "go.work": "go 1.24\n\nuse ./lib\n"})
	base, head := versions(t, "main", "svc/go.mod")
	assert.Equal(t, Version{Release: "v1.0.0"}, base)
	assert.Equal(t, Version{Release: "v1.0.0"}, head)
}

func TestReplacedDirectoryIsThatOfTheRevision(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	outside := t.TempDir()
	put(t, outside, map[string]string{"go.mod": "module example.com/outside\n\ngo 1.16\n"})
	entrance := filepath.Join(t.TempDir(), "entrance")
	require.NoError(t, os.Symlink(r.dir, entrance))
	put(t, r.dir, map[string]string{".git/info/exclude": "own\n"})
	require.NoError(t, os.Symlink("lib", "own"))
	for name, to := range map[string]string{
		"relative": "../lib", "absolute": filepath.Join(r.dir, "lib"),
		"through a link": "../link", "through one that git does not keep": "../own", "from outside": filepath.Join(entrance, "lib"),
	} {
		svc := "module example.com/svc\n\ngo 1.16\n\nrequire (\n\texample.com/lib v0.0.0\n\texample.com/outside v0.0.0\n)\n\n" +
			"replace (\n\texample.com/lib => " + strconv.Quote(to) + "\n\texample.com/outside => " + strconv.Quote(outside) + "\n)\n"
		_ = os.Remove("link")
		require.NoError(t, os.Symlink("lib", "link"))
		base := r.commit(map[string]string{"lib/go.mod": gomod("lib", "v1.0.0"), "svc/go.mod": svc})
		put(t, r.dir, map[string]string{"lib/go.mod": gomod("lib", "v1.1.0")})
		b, h := versions(t, base, "svc/go.mod")
		assert.Equal(t, Version{Release: "v1.0.0"}, b, name)
		assert.Equal(t, Version{Release: "v1.1.0"}, h, name)
	}
}

func TestDirectoryInASubmoduleIsThatOfItsCommit(t *testing.T) {
	proxy(t)
	lib := newRepository(t)
	lib.commit(map[string]string{"go.mod": gomod("lib", "v1.0.0")})
	r := newRepository(t)
	r.git("submodule", "--quiet", "add", lib.dir, "lib")
	r.commit(map[string]string{"svc/go.mod": gomod("svc", "v1.0.0"), "go.work": both})
	r.git("switch", "-q", "-c", "bump")
	lib.commit(map[string]string{"go.mod": gomod("lib", "v1.1.0")})
	r.git("submodule", "--quiet", "update", "--remote")
	r.commit(nil)
	base, head := versions(t, "main", "svc/go.mod")
	assert.Equal(t, Version{Release: "v1.0.0"}, base)
	assert.Equal(t, Version{Release: "v1.1.0"}, head)

	r.git("submodule", "--quiet", "deinit", "--all")
	require.Error(t, refusal(t.Context(), "main", "HEAD"), "there is no go.mod at the top")
	b, _, err := Open(t.Context(), "main", "svc/go.mod")
	require.NoError(t, err)
	_, err = b.Versions(t.Context(), []string{client})
	require.ErrorContains(t, err, "the submodule lib is not checked out; run git submodule update --init")
}

func TestCopyOfAGoModIsComparedWhereItTellsTheVersion(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	apart := filepath.Join(t.TempDir(), "old.mod")
	const replaced = "\nrequire example.com/lib v0.0.0\n\nreplace example.com/lib => ../lib"
	put(t, r.dir, map[string]string{"lib/go.mod": gomod("lib", "v1.1.0"), "svc/go.mod": gomod("svc", "v1.1.0", replaced)})
	put(t, filepath.Dir(apart), map[string]string{"old.mod": gomod("svc", "v1.0.0", replaced)})
	base, head := versions(t, apart, "svc/go.mod")
	assert.Equal(t, Version{Release: "v1.0.0"}, base, "from go 1.17 on go.mod lists what is built")
	assert.Equal(t, Version{Release: "v1.1.0"}, head)

	// If the module is a dependency of the replaced module, its version is unknown, not absent.
	put(t, filepath.Dir(apart), map[string]string{"old.mod": gomod("svc", "", replaced)})
	base, _ = versions(t, apart, "svc/go.mod")
	require.ErrorContains(t, base.Err, "resolve example.com/client in "+apart+": example.com/lib is replaced by ")
	require.ErrorContains(t, base.Err, "and there is no go.mod there")
}

func TestCopyOfAGoModIsNotComparedWithAWorkspace(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	r.commit(map[string]string{"lib/go.mod": gomod("lib", "v1.1.0"), "svc/go.mod": gomod("svc", "v1.0.0"), "go.work": both})
	apart := t.TempDir()
	put(t, apart, map[string]string{"go.mod": gomod("svc", "v1.1.0"), "old.mod": gomod("svc", "v1.1.0")})
	put(t, r.dir, map[string]string{"svc/old.mod": gomod("svc", "v1.1.0")})
	var cause *Unresolved
	for _, base := range []string{filepath.Join(apart, "old.mod"), filepath.Join(apart, "go.mod"), "svc/old.mod"} {
		for _, pair := range [][2]string{{base, "svc/go.mod"}, {"svc/go.mod", base}, {base, base}} {
			if pair[0] == pair[1] && base != "svc/old.mod" {
				continue
			}
			err := refusal(t.Context(), pair[0], pair[1])
			require.ErrorAs(t, err, &cause, pair)
			require.ErrorContains(t, err, base+" is outside the workspace "+throughLinks(filepath.Join(r.dir, "go.work")))
		}
	}
	t.Setenv("GOWORK", "off")
	require.NoError(t, refusal(t.Context(), "svc/old.mod", "svc/go.mod"))
}

func TestOnlyReleasesHaveAVersion(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	put(t, r.dir, map[string]string{
		"fork/go.mod": "module " + client + "\n\ngo 1.24\n", "svc/go.mod": gomod("svc", "v1.0.0"),
		"go.work":    "go 1.24\n\nuse (\n\t./svc\n\t./fork\n)\n",
		"own/go.mod": gomod("own", "v1.0.0", "replace "+client+" => ../fork"),
	})
	for _, file := range []string{"svc/go.mod", "own/go.mod"} {
		_, head := versions(t, file, file)
		require.NoError(t, head.Err, file)
		require.Empty(t, head.Release, file)
		require.Equal(t, throughLinks(filepath.Join(r.dir, "fork")), head.Source, file)
	}
}

func TestModuleGraphThatCannotBeReadIsNoAbsence(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	put(t, r.dir, map[string]string{"go.mod": "module example.com/svc\n\ngo 1.24\n\nrequire example.com/lib v1.0.0\n"})
	_, head := versions(t, "go.mod", "go.mod")
	require.ErrorContains(t, head.Err, "resolve example.com/client in go.mod: go list: exit status 1: go: example.com/lib@v1.0.0: ")
}

func TestInterruptLeavesNoCopies(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	put(t, r.dir, map[string]string{"go.mod": gomod("svc", "v1.0.0"), "bin/go": "#!/bin/sh\ntouch \"$BEGUN\"\nexec sleep 60\n"})
	require.NoError(t, os.Chmod("bin/go", 0o700))
	begun := filepath.Join(t.TempDir(), "begun")
	t.Setenv("BEGUN", begun)
	t.Setenv("PATH", filepath.Join(r.dir, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("TMPDIR", t.TempDir())
	m, _, err := Open(t.Context(), "go.mod", "go.mod")
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := m.Versions(ctx, []string{client})
		ended <- err
	}()
	require.Eventually(t, func() bool { _, err := os.Stat(begun); return err == nil }, time.Minute, 10*time.Millisecond)
	copies, err := os.ReadDir(os.Getenv("TMPDIR"))
	require.NoError(t, err)
	require.Len(t, copies, 1)
	cancel()
	require.Error(t, <-ended)
	copies, err = os.ReadDir(os.Getenv("TMPDIR"))
	require.NoError(t, err)
	require.Empty(t, copies)
}

func TestBranchInAGoModComesWithTheCommandThatResolvesIt(t *testing.T) {
	t.Chdir(t.TempDir())
	put(t, ".", map[string]string{"go.mod": gomod("svc", "v1.0.0"), "new.mod": "module example.com/svc\n\nrequire " + client + " master\n"})
	require.ErrorContains(t, refusal(t.Context(), "go.mod", "new.mod"), "must be of the form v1.2.3; go mod tidy writes the version that a branch or a commit stands for")
}

func TestWhatStandsInPlaceOfAReleaseCanBeTheSame(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	fork := func(version string) string { return "replace " + client + " => example.com/fork " + version }
	r.commit(map[string]string{
		"fork/go.mod": "module " + client + "\n\ngo 1.24\n", "fork/client.go": "package client\n",
		"svc/go.mod": gomod("svc", "v1.0.0", fork("v1.0.1")), "own/go.mod": gomod("own", "v1.0.0", "replace "+client+" => ../fork"),
	})
	same := func(module string) bool {
		base, head := versions(t, "main", module+"/go.mod")
		require.NotEmpty(t, base.Source)
		return base.Same(head)
	}
	require.True(t, same("svc"))
	require.True(t, same("own"))
	r.git("switch", "-q", "-c", "bump")
	put(t, r.dir, map[string]string{"fork/client.go": "package client // changed\n", "svc/go.mod": gomod("svc", "v1.0.0", fork("v1.0.2"))})
	require.False(t, same("svc"))
	require.False(t, same("own"), "what is not committed may be anything")
	r.commit(nil)
	require.False(t, same("own"))
	put(t, r.dir, map[string]string{"fork/client.go": "package client\n"})
	r.commit(nil)
	require.True(t, same("own"))
}

func TestTidiedGoModLeavesOutWhatIsNotBuilt(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	// The private module cannot be downloaded, but go.mod lists every module in the build.
	put(t, r.dir, map[string]string{"go.mod": "module example.com/svc\n\ngo 1.24\n\nrequire example.com/private v1.0.0\nrequire example.com/other v1.0.0 // indirect\n"})
	_, head := versions(t, "go.mod", "go.mod")
	require.Equal(t, Version{}, head)
}

func TestTestsInAWorkspaceDoNotLiftTheVersionsOfAService(t *testing.T) {
	proxy(t)
	r := newRepository(t)
	const suitePath = "github.com/brokerfault/brokerfault"
	suite := "\nrequire " + suitePath + " v1.0.0\n\nreplace " + suitePath + " => ../suite"
	put(t, r.dir, map[string]string{
		"suite/go.mod": "module " + suitePath + "\n\ngo 1.24\n\nrequire " + client + " v1.2.0\n",
		"svc/go.mod":   gomod("svc", "v1.0.0"), "tests/go.mod": gomod("tests", "v1.2.0", suite), "go.work": "go 1.24\n\nuse (\n\t./svc\n\t./tests\n)\n",
	})
	_, head := versions(t, "svc/go.mod", "svc/go.mod")
	require.Equal(t, Version{Release: "v1.0.0"}, head)
	_, head = versions(t, "tests/go.mod", "tests/go.mod")
	require.Equal(t, Version{Release: "v1.2.0"}, head)

	// A service that depends on the tests module inherits that module's requirements.
	put(t, r.dir, map[string]string{"svc/go.mod": gomod("svc", "v1.0.0", "\nrequire example.com/tests v0.0.0\n\nreplace example.com/tests => ../tests")})
	_, head = versions(t, "svc/go.mod", "svc/go.mod")
	require.Equal(t, Version{Release: "v1.2.0"}, head)
}

func TestServiceKeepsItsWorkspaceIfOnlyItsTestsModuleNeedsItOff(t *testing.T) {
	for name, c := range map[string]struct{ work, ignore, want string }{
		"the tests module is outside": {work: both, want: "v1.1.0"},
		"the tests module is inside":  {work: both + "use ./svc/tests\n", want: "v1.0.0"},
		"the go.work is untracked":    {work: both, ignore: "go.work", want: "v1.0.0"},
	} {
		t.Run(name, func(t *testing.T) {
			proxy(t)
			t.Setenv("GOWORK", "off")
			newRepository(t).commit(map[string]string{
				"lib/go.mod": gomod("lib", "v1.1.0"), "svc/go.mod": gomod("svc", "v1.0.0"), "svc/tests/go.mod": gomod("tests", ""),
				"go.work": c.work, ".gitignore": c.ignore,
			})
			base, head, err := Open(t.Context(), "main", "svc/tests/go.mod")
			require.NoError(t, err)
			for _, tests := range []*Module{base, head} {
				service, err := tests.In(t.Context(), "svc")
				require.NoError(t, err)
				assert.Equal(t, Version{Release: c.want}, versionOf(t, service), tests.Name)
			}
		})
	}
}
