package knownbugs

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFailureOfACaseIsRecognizedByItsIssueOrItsSignature(t *testing.T) {
	const (
		sarama = "github.com/IBM/sarama"
		issue  = "https://github.com/influxdata/telegraf/issues/19446"
		hangs  = "a call has not returned for 12s; it hangs in sarama.(*syncProducer).SendMessages"
	)
	for name, tt := range map[string]struct {
		module, version, issue, observed string
		matches                          bool
	}{
		"its issue":       {sarama, "v1.60.0", issue + "#issuecomment-1", "timeout", true},
		"its signature":   {sarama, "v1.60.0", "", hangs, true},
		"a fixed version": {sarama, "v1.60.1", issue, hangs, false},
		"another error":   {sarama, "v1.60.0", "", "timeout", false},
		"another library": {"github.com/twmb/franz-go", "v1.60.0", issue, hangs, false},
		"no version":      {sarama, "unversioned", issue, hangs, false},
	} {
		bug, found := Recognize(tt.module, tt.version, tt.issue, tt.observed)
		assert.Equal(t, tt.matches, found, name)
		if found {
			assert.Contains(t, bug.String(), "A producer stalls in the middle of a batch", name)
		}
	}
}

func TestReportOfSeveralBugsIdentifiesNone(t *testing.T) {
	const franz = "github.com/twmb/franz-go"
	for _, report := range []string{"blob/v1.22.4/CHANGELOG.md", "blob/v1.21.3/CHANGELOG.md#v1213", "issues/1426"} {
		bug, found := Recognize(franz, "v1.20.7", "https://"+franz+"/"+report, "timeout")
		assert.False(t, found, "%s is taken for %s", report, bug.Finding)
	}
}
