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
	// They would move Kafka away from its fixed ports, or need a resolver within the client's process.
	"AddBroker", "RemoveBroker", "RotateBrokers", "MoveBrokers", "Redirect", "MoveHosts", "FailLookups",
	// They take a function or a token of the case.
	"ElectUnclean", "ExpireToken",
	// They are narrower forms of Fail.
	"FailPartition", "FailTopic",
	// They need a consumer that a case has brought into a certain state.
	"ExpireRecords", "OmitLeaderEpochs",
	// The tools of Kafka do the same.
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
