package export

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/tier"
)

// It builds the command and the cases of kafka-go, and takes about a minute.
func TestExportedCaseOfAnOpenBugFails(t *testing.T) {
	tier.Harness(t)
	_, db := load(t)
	out := runFailing(t, db.Finding("kafkaclients/transactions-aborted/kafka-go"), strings.NewReplacer())
	assert.Contains(t, out, "observed: ")
	assert.NotContains(t, out, "not the bug")
}
