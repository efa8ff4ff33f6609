package gobuild

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFlagWithBlanksIsOneInGOFLAGS(t *testing.T) {
	for _, flag := range []string{"-modfile=/a/go.mod", "-modfile=/a b/go.mod", "-modfile=/a b's/go.mod", "-modfile=/a's/go.mod"} {
		cmd := exec.CommandContext(t.Context(), "go", "version") // go rejects GOFLAGS that it cannot split.
		cmd.Env = append(cmd.Environ(), "GOFLAGS="+quoted(flag))
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
	}
}
