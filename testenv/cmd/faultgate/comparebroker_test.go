package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// An upgrade may break on one version of a broker only.
func TestCompareJudgesOnTheBrokerThatIsNamed(t *testing.T) {
	cases(t)
	onFour := strings.Replace(healsAtTwo, `client.Version < "v1.2.0"`, `client.Version < "v1.2.0" && os.Getenv("BROKERFAULT_KAFKA") == "4.4.0"`, 1)
	require.NoError(t, os.WriteFile("x_test.go", []byte(onFour), 0o600))
	downgrade := []string{"compare", "-base", "go.mod", "-head", "old.mod"}
	out, _ := says(t, results.ExitOK, downgrade...)
	require.Contains(t, out, "1 unchanged")
	out, _ = says(t, results.ExitFailed, append(downgrade, "-broker", "kafka=4.4.0")...)
	require.Contains(t, out, "1 regressed")
	_, words := says(t, exitUsage, append(downgrade, "-broker", "kafka=3.9.2,4.4.0")...)
	require.Contains(t, words, "--broker: a comparison takes one version of each broker; run one comparison for each version")
}
