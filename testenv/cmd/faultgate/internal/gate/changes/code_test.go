package changes

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
)

func TestOwnTestsRunUnlessOnlyDocumentsHaveChanged(t *testing.T) {
	enterService(t, hermetic.Files{
		"README.md": "", "LICENSE": "", "docs/guide.md": "", "testdata/order.md": "", "schema.sql": "", ".github/ci.yml": "",
		"web/web.go":    "package web\n\nimport \"embed\"\n\n//go:embed all:pages help*.md\nvar pages embed.FS\n",
		"web/README.md": "", "web/help.md": "", "web/pages/en/index.md": "", "tools/go.mod": "module tools", "vendor/a/a.go": "package a",
	})
	for _, tt := range []struct {
		file                      string
		runs, isCode, isOnlyTests bool
	}{
		{file: "README.md"},
		{file: "LICENSE"},
		{file: "docs/guide.md"},
		{file: "docs/untracked.md"},
		{file: "web/README.md"},
		{file: ".cache/untracked.go"},
		{file: "web/help.md", runs: true, isCode: true},
		{file: "web/pages/en/index.md", runs: true, isCode: true},
		{file: "web/pages/untracked.md", runs: true, isCode: true},
		{file: "admin/admin.go", runs: true, isCode: true},
		{file: "schema.sql", runs: true, isCode: true},
		{file: "untracked.sql", runs: true, isCode: true},
		{file: "go.mod", runs: true},
		{file: "tools/go.mod", runs: true},
		{file: "vendor/a/a.go", runs: true},
		{file: "testdata/order.md", runs: true, isCode: true, isOnlyTests: true},
		{file: "orders_test.go", runs: true, isCode: true, isOnlyTests: true},
		{file: ".github/ci.yml", runs: true, isCode: true, isOnlyTests: true},
	} {
		t.Run(tt.file, func(t *testing.T) {
			committed, errUntracked := os.ReadFile(tt.file)
			hermetic.Files{tt.file: string(committed) + "\n// An edit.\n"}.Write(t, ".")
			sc, _ := findSinceCommit(t, Scope{Own: true, OwnCode: true})
			hermetic.Files{tt.file: string(committed)}.Write(t, ".")
			if errUntracked != nil {
				require.NoError(t, os.Remove(tt.file))
			}
			assert.Equal(t, tt.runs, !sc.IsEmpty())
			assert.Equal(t, tt.isCode, sc.code)
			assert.Equal(t, tt.isOnlyTests, sc.changesOnlyTests())
		})
	}
}

func TestUntrackedReportDoesNotMakeAnUpgradeAChangeOfCode(t *testing.T) {
	enterService(t, nil)
	goGet(t, logger+"@v1.1.0")
	hermetic.Files{"gate.xml": ""}.Write(t, ".")
	sc, _ := findSinceCommit(t, Scope{Own: true, OwnCode: true})
	assert.False(t, sc.IsEmpty())
	assert.Equal(t, "logger v1.0.0 → v1.1.0", sc.Subject())
}
