package comparison

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func directory(t *testing.T, files map[string]string) string {
	t.Helper()
	dir, all := t.TempDir(), fstest.MapFS{}
	for name, text := range files {
		all[name] = &fstest.MapFile{Data: []byte(text)}
	}
	require.NoError(t, os.CopyFS(dir, all))
	return dir
}

func names(functions []function) (all []string) {
	for _, f := range functions {
		all = append(all, f.Name)
	}
	return all
}

func TestOnlyChangedCodeOfTheLibraryCounts(t *testing.T) {
	const added = "\nfunc added() { print() }"
	base := directory(t, map[string]string{"bus/a.go": "package bus\nfunc moved() { print(1,\n2) }\nfunc (q *queue[T]) Push() { print(1) }\nfunc gone() { print() }"})
	head := directory(t, map[string]string{
		"bus/a.go":      "package bus\nfunc (q *queue[T]) Push() {\nprint(2)\n}" + added + "\nfunc empty() {}",
		"bus/b.go":      "package bus\n// A comment.\nfunc moved() {\n\n// Another.\nprint(1, 2)\n}",
		"bus/a_test.go": "package bus" + added, "bus/a_plan9.go": "package bus" + added, "cmd/main.go": "package main" + added,
		"nested/go.mod": "", "nested/a.go": "package nested" + added, "testdata/a.go": "not Go",
	})
	changed, err := differingFunctions("example.com/m", base, head)
	require.NoError(t, err)
	require.Equal(t, []string{"bus.queue.Push", "bus.added"}, names(changed))

	profiles := directory(t, map[string]string{
		"1": "mode: set\nexample.com/m/bus/a.go:2.27,4.2 1 0\nexample.com/m/bus/a.go:5.14,5.25 1 0\nexample.com/m/bus/b.go:3.14,6.2 1 1\n",
		"2": "mode: set\nexample.com/m/bus/a.go:2.27,4.2 1 1\n",
	})
	left, err := unexecuted(changed, []string{filepath.Join(profiles, "1"), filepath.Join(profiles, "2")})
	require.NoError(t, err)
	require.Equal(t, []string{"bus.added"}, names(left))
}

func TestModuleWithCgoIsRejected(t *testing.T) {
	dir := directory(t, map[string]string{"a.go": "package bus\nimport \"C\""})
	_, err := differingFunctions("example.com/m", dir, dir)
	require.ErrorIs(t, err, errCgo)
}
