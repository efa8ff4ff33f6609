package adapters

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A test file cannot be imported, so the cases kafkaclients/*/franz-go use a generated copy of the adapter.
const franzGoCopy = "clients/kafkaclients/franz_test.go"

func TestCopyOfFranzGoIsCurrent(t *testing.T) {
	text, err := Standalone{Module: "github.com/twmb/franz-go", Package: "kafkaclients", Test: "TestFranzGo", Prefix: "franz"}.Source()
	require.NoError(t, err)
	const header = "// Code generated from testenv/kafkatest/franz_test.go by go generate. DO NOT EDIT.\n\n"
	requireCurrent(t, testenvDir+"/"+franzGoCopy, append([]byte(header), text...))
}

func TestStandaloneTestHasTheWholeAdapterAndNoOtherCase(t *testing.T) {
	text, err := Standalone{Module: "github.com/Shopify/sarama", Package: "orders", Test: "TestBus", Name: "bus", Prefix: "bus"}.Source()
	require.NoError(t, err)
	for _, want := range []string{`Name: +"bus"`, `Module: "github.com/Shopify/sarama"`, `Transact:`, `KnownBad:`, `<-s.Context\(\).Done\(\)`, `// busPause waits`} {
		assert.Regexp(t, want, string(text))
	}
	assert.NotRegexp(t, `"github.com/IBM|by-default|TestMain|freshProducer`, string(text))
}
