package audit

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAVersionThatTheListOfReleasesShouldHaveIsDoubted(t *testing.T) {
	for broker, note := range map[string]string{
		"kafka=3.2.0":  "not tested; the tested versions are 0.8.2.1, 1.0.0, 2.4.1, 2.7.2, 2.8.2, 3.0.2, ",
		"kafka=1.1.1":  "not tested; ",
		"kafka=3.6.1":  "not tested; ",
		"kafka=3.6.9":  "not tested, and not known to be a release; ",
		"pulsar=3.1.9": "not tested, and not known to be a release; ",
	} {
		assert.Contains(t, unwrapped(audited(t, broker, Policy{}), View{}), note, broker)
	}
	assert.NotContains(t, unwrapped(audited(t, "kafka=3.2.3", Policy{}), View{}), "the tested versions are")
}

func TestReleaseThatTheDataLacksIsUntested(t *testing.T) {
	for _, client := range []string{"pulsar-client-go=v0.999.0", "kafka-go=v0.4.999", "franz-go=v1.20.999", "sarama=v1.999.0-rc.1"} {
		text := unwrapped(audited(t, client, Policy{}), View{})
		assert.Contains(t, text, "untested", client)
		assert.NotContains(t, text, "fixes any", client)
	}
	assert.NotContains(t, unwrapped(audited(t, "kafka-go=v0.4.51", Policy{}), View{}), "untested")
}
