package testenv

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRealBrokerInABubbleGetsOneError(t *testing.T) {
	t.Parallel()
	outside := newEchoRuntime(t).startOrdinary(t)
	server := Attached{Addresses: []string{outside.nodes.Links()["kafka-1/client"].Address()}}
	for name, run := range map[string]func(testing.TB){
		"ordinary test": func(t testing.TB) { StartKafka(t, KafkaSpec{}) },
		"case":          func(t testing.TB) { withoutClient(t, Case{}).StartKafka(KafkaSpec{}) },
		"attached":      func(t testing.TB) { withoutClient(t, Case{}).AttachKafka(server) },
		"fault":         func(t testing.TB) { outside.Inject(t, outside.Cut()) },
	} {
		t.Run(name, func(t *testing.T) {
			d := timedScenario(t, run)
			assert.True(t, d.Failed())
			assert.Contains(t, d.Text(), "synctest bubble")
			assert.NotContains(t, d.Text(), "faultgate doctor")
		})
	}
}

func FuzzTargetInjectsOnlyIntoABrokerOfItsOwnTest(f *testing.F) {
	ofFuzzTest := newEchoRuntime(f).startOrdinary(f)
	f.Add(0)
	f.Fuzz(func(t *testing.T, _ int) {
		require.NoError(t, echoAt(ofFuzzTest)())
		d, panicked := scenario(t, func(tb testing.TB) { ofFuzzTest.Inject(tb, ofFuzzTest.Kill()) })
		require.Nil(t, panicked)
		assert.True(t, d.Failed())
		assert.Contains(t, d.Text(), "start the broker inside the fuzz target")

		own := newEchoRuntime(t).startOrdinary(t)
		own.Inject(t, own.Kill())()
	})
}
