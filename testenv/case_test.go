package testenv

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCaseNamesItsBrokerWhileItIsListed(t *testing.T) {
	t.Setenv("BROKERFAULT_LIST", "1")
	d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{Name: "orders/one", Broker: "kafka"}) })
	require.True(t, d.Skipped(), d.text())
	require.Equal(t, "kafka", d.attrs["broker"])
	d, _ = scenario(t, func(tb testing.TB) { New(tb, Case{Name: "orders/one"}) })
	require.NotContains(t, d.attrs, "broker")
}

func TestBrokerOfACaseMayHaveAnyLetterCase(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{Name: "orders/one", Broker: "RocketMQ"}) })
	require.Equal(t, "rocketmq", d.attrs["broker"])
}

func TestUnknownBrokerOfACaseIsRefused(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{Name: "orders/one", Broker: "kafak"}) })
	d.requireVerdict(t, "environment")
	require.Equal(t, `Case.Broker is "kafak"; it takes kafka, pulsar or rocketmq`, d.attrs["reason"])
	require.NotContains(t, d.attrs, "broker")
}

func TestFailureThatIsListedSaysWhyAndWhatHelps(t *testing.T) {
	bad := Combination{Evidence: "it asks the broker that hangs", Helps: "restart the consumer", Fails: "it reads", Open: "https://example.com/1"}
	d := timedScenario(t, func(tb testing.TB) {
		e := New(tb, Case{Claim: "the consumer reads on", KnownBad: []Combination{bad}})
		e.Inject(harmless).Heal()
		e.Recovers("it reads", short, times)
	})
	require.Equal(t, "the consumer reads on", d.attrs["claim"])
	require.Equal(t, bad.Evidence, d.attrs["known_bad"])
	require.Equal(t, bad.Helps, d.attrs["helps"])
	require.Equal(t, bad.Open, d.attrs["reported"])
	require.Contains(t, d.text(), "workaround:  restart the consumer")
}
