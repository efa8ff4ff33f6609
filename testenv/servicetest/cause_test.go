package servicetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
)

func TestAdvisedOutageOutlastsTheLibrary(t *testing.T) {
	assert.Equal(t, 310*time.Second, outageThatOutlasts([]string{"apache-kafka-java 4.0.0", "confluent-kafka-python 2.16.2"}))
	assert.Zero(t, outageThatOutlasts([]string{"kgo 1.22"}))
}

func TestExcerptIsFromTheTimeOfTheLoss(t *testing.T) {
	const prefix idPrefix = "70000000"
	log := &program.Log{}
	var sent marks
	_, _ = fmt.Fprintln(log, "error at the start")
	sent.mark(log, 1)
	sent.mark(log, 2)
	_, _ = fmt.Fprint(log, strings.Repeat("busy\n", 20)+"write failed\n"+strings.Repeat("busy\n", 20)+"dropped "+prefix.id(2)+"\n")
	end := log.Size()
	_, _ = fmt.Fprintln(log, "restarted")
	assert.Contains(t, sent.around(log, 1, prefix, end), "was sent:\nwrite failed\nbusy")
	assert.Equal(t, "the service's log after 700000000000002 was sent:\ndropped 700000000000002", sent.around(log, 2, prefix, end))
}
