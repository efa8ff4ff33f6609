package judge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/subject"
)

const franzModule = "github.com/twmb/franz-go"

func TestOnlyAWrapperIsToldToTestItsLibraryAlone(t *testing.T) {
	const trial, client = "run.produce.response-lost.once", " -client github.com/IBM/sarama=v1.60.1"
	for name, want := range map[string]string{
		"orders/leader-killed/bus":                     "faultgate run -case /leader-killed/" + client,
		"orders/sweep/bus/" + trial:                    "faultgate sweep -trial " + trial + client,
		"orders/" + trial + "/bus":                     "faultgate sweep -trial " + trial + client,
		"kafkaclients/leader-killed/sarama-by-default": "",
	} {
		require.Equal(t, want, libraryAlone(name, "github.com/IBM/sarama", "v1.60.1"))
	}
	require.Equal(t, "faultgate run -case /leader-killed/",
		libraryAlone("orders/leader-killed/bus", "github.com/IBM/sarama", subject.Unversioned))
	require.Empty(t, libraryAlone("orders/leader-killed/bus", "example.com/kafka", "v1.0.0"))
}

func TestWrapperIsToldOfTheReleaseThatFixesItsFailure(t *testing.T) {
	const name = "orders/callers-give-up/bus"
	lost := evidence.FailedCheck{Check: "topic/no-loss", Symptom: evidence.Loss}
	hints := libraryFix(name, franzModule, "v1.19.5", lost)
	require.Len(t, hints, 1)
	require.Regexp(t, `v1.20.7 fixes.*finding \S+.*go get `+franzModule+`@v`, hints[0])
	require.Empty(t, libraryFix(name, franzModule, "v1.20.7", lost))
}
