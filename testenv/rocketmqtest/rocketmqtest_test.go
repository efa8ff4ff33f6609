package rocketmqtest_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

// The suite runs in a subprocess because this client is not a case.
func TestWhatAClientCannotDoIsNotRun(t *testing.T) {
	const itself = "ROCKETMQTEST_NOTHING"
	if os.Getenv(itself) == "1" {
		c := official()
		c.Name, c.Consume, c.KnownBad, c.Claims = "producer", nil, nil, []string{"ack-lost"}
		rocketmqtest.Test(t, c)
		return
	}
	self := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	self.Env = append(os.Environ(), itself+"=1", "BROKERFAULT_LIST=", "BROKERFAULT_REQUIRE=1")
	out, err := self.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), "the client has no consumer")
	require.NotContains(t, string(out), "--- PASS: "+t.Name()+"/")
}
