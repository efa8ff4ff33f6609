package gobuild

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

func TestOwnCheckoutStandsInOnlyForACloneThatIsMissing(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "clone"), 0o700))
	source, err := filepath.Abs("../../../../../..")
	require.NoError(t, err)
	for named, want := range map[string]string{"./clone": "./clone", "./missing": source, dir + "/missing": source} {
		gomod := filepath.Join(t.TempDir(), "go.mod")
		require.NoError(t, os.WriteFile(gomod, []byte("module tests\n\nreplace "+pins.Harness+" => "+strconv.Quote(named)+"\n"), 0o600))
		f, err := parse(gomod)
		require.NoError(t, err)
		provideHarness(f, dir)
		require.Equal(t, want, f.Replace[0].New.Path)
	}
}
