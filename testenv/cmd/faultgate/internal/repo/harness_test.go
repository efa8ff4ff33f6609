package repo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	gomodule "golang.org/x/mod/module"
)

var remotes = map[string]struct{ module, shown string }{
	"https://github.com/team/brokerfault":                {module: "github.com/team/brokerfault"},
	"https://GitHub.com/Team/brokerfault.git/":           {module: "github.com/Team/brokerfault"},
	"git@github.com:team/brokerfault.git":                {module: "github.com/team/brokerfault"},
	"ssh://git@git.example.com:2222/a/b/brokerfault.git": {module: "git.example.com/a/b/brokerfault.git"},
	"git://git.example.com/brokerfault":                  {module: "git.example.com/brokerfault.git"},
	"https://ci:secret@example.com/brokerfault.git":      {"example.com/brokerfault.git", "https://example.com/brokerfault.git"},
	"https://secret@example.com:8443/brokerfault.git":    {shown: "https://example.com:8443/brokerfault.git"},
	"https://ci:sec/r@t@example.com/brokerfault.git":     {shown: "https://example.com/brokerfault.git"},
	"work:team/brokerfault":                              {},
	"/srv/git/brokerfault.git":                           {},
	"../example.com/brokerfault":                         {},
	"file:///srv/example.com/brokerfault":                {},
}

func TestRemoteHasAModulePathAndIsShownWithoutCredentials(t *testing.T) {
	for remote, want := range remotes {
		assert.Equal(t, want.module, moduleAt(remote), remote)
		if want.shown == "" {
			want.shown = remote
		}
		assert.Equal(t, want.shown, withoutCredentials(remote))
	}
}

func FuzzRemote(f *testing.F) {
	for remote := range remotes {
		f.Add(remote)
	}
	f.Fuzz(func(t *testing.T, remote string) {
		if module := moduleAt(remote); module != "" {
			assert.NoError(t, gomodule.CheckPath(module))
		}
		if strings.HasPrefix(remote, "https://") {
			assert.NotContains(t, withoutCredentials(remote), "@")
		}
	})
}
