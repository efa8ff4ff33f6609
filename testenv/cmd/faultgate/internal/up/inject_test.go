package up

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestUnfinishedFaultSaysWhetherItIsUndone(t *testing.T) {
	for fault, want := range map[string]string{
		"kill":          "and is then undone",
		"stop":          "and is then undone",
		"restart":       "and is not undone",
		"upgrade":       "and is not undone",
		"change-secret": "and is not undone.*GET /status",
	} {
		err := unfinished(Request{Fault: fault}, context.DeadlineExceeded)
		assert.True(t, hasCode(err, NoEffect), fault)
		assert.Regexp(t, want, err.Error())
		assert.NotContains(t, err.Error(), "did not take effect")
	}
}
