package up

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// onlyInCases are the faults that the table leaves out.
var onlyInCases = []string{
	// These faults would move Kafka off its fixed ports, or need a resolver in the client's process.
	"AddBroker", "RemoveBroker", "RotateBrokers", "MoveBrokers", "Redirect", "MoveHosts", "FailLookups",
	// These faults take a function or a token from the case.
	"ElectUnclean", "ExpireToken",
	// These faults are narrower forms of Fail.
	"FailPartition", "FailTopic",
	// These faults need a consumer that a case has put in a specific state.
	"ExpireRecords", "OmitLeaderEpochs",
	// Kafka's own tools do this.
	"AddPartitions",
}

func TestEachFaultOfTestenvIsInTheTableOrLeftOutOnPurpose(t *testing.T) {
	var source []byte
	for _, file := range []string{"faults.go", "frames.go"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		source = append(source, text...)
	}
	for _, broker := range []any{&testenv.Kafka{}, &testenv.Pulsar{}, &testenv.RocketMQ{}} {
		for m := range reflect.TypeOf(broker).Methods() {
			if m.Type.NumOut() == 1 && m.Type.Out(0) == reflect.TypeFor[testenv.Fault]() {
				inTable := regexp.MustCompile(`\.` + m.Name + `\b`).Match(source)
				assert.NotEqual(t, inTable, slices.Contains(onlyInCases, m.Name), "%s belongs either in the table or in onlyInCases", m.Name)
			}
		}
	}
}
