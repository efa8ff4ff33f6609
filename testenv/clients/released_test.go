package clients

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReleasedCaseNamesExist(t *testing.T) {
	released, err := os.ReadFile("testdata/released-cases.txt")
	require.NoError(t, err)
	list := exec.CommandContext(t.Context(), "go", "test", "-v", "./kafkaclients", "./rocketmqclients")
	list.Env = append(os.Environ(), "BROKERFAULT_LIST=1")
	listed, err := list.CombinedOutput()
	require.NoError(t, err, "%s", listed)
	for name := range strings.FieldsSeq(string(released)) {
		if !strings.Contains(string(listed), " case "+name+"\n") {
			t.Errorf("the released case %s is missing", name)
		}
	}
}
