package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

const repository = "../../../../../../.."

func TestEachClientHasAGroupOfItsOwn(t *testing.T) {
	c, err := readConfig(repository + "/.github/dependabot.yml")
	require.NoError(t, err)
	others, ofGo := c.groupOf("github.com/spf13/cobra"), c.groupOf("golang.org/x/mod")
	require.NotEmpty(t, others)
	require.NotEmpty(t, ofGo)
	require.NotEqual(t, others, ofGo)
	taken := map[string]bool{others: true, ofGo: true}
	for _, lib := range library.All {
		group := c.groupOf(lib.Module)
		assert.NotEmpty(t, group, "%s is in the groups %v", lib.Module, c.groupsOf(lib.Module))
		assert.False(t, taken[group], "%s shares the group %s", lib.Module, group)
		taken[group] = true
	}
	assert.Equal(t, c.groupOf("github.com/twmb/franz-go"), c.groupOf("github.com/twmb/franz-go/pkg/kmsg"))
}
