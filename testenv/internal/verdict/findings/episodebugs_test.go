package findings

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBugExplainsOnlyItsOwnFailures(t *testing.T) {
	const (
		pulsar    = "github.com/apache/pulsar-client-go"
		franz     = "github.com/twmb/franz-go"
		confluent = "github.com/confluentinc/confluent-kafka-go/v2"

		lost     = "records violate topic/no-loss: "
		hangs    = "Send does not return: "
		leak     = "a goroutine of pulsar.(*partitionProducer).runEventsLoop outlives Close: "
		stalled  = "Transact does not return from kgo.(*Client).ProduceSync: transactions_"
		rejected = "_start.produce.not-leader-or-follower.x1_0ms.send.a.x8"
	)
	for _, c := range []struct{ module, release, check, failure, finding string }{
		{pulsar, "v0.22.0", "calls/complete", hangs + "producer_buffer=1_chunks=true_0ms.send-large.a.x1", "chunks-exceed-queue"},
		{pulsar, "v0.22.0", "calls/complete", hangs + "producer_chunks=true_0ms.send-large.a.x1", ""},
		{pulsar, "v0.22.0", "calls/complete", hangs + "producer_buffer=1_chunks=true_0ms.send.a.x1", ""},
		{pulsar, "v0.22.0", "calls/complete", "Close does not return: producer_buffer=1_chunks=true_0ms.send-large.a.x1", ""},

		{pulsar, "v0.17.0", "goroutines/released", leak + "producer_0ms.producer.topic-not-found.x2", "self-close-leak"},
		{pulsar, "v0.23.0", "goroutines/released", leak + "producer_0ms.producer.topic-not-found.x2", "self-close-leak"},
		{pulsar, "v0.16.0", "goroutines/released", leak + "producer_0ms.producer.topic-not-found.x2", ""},
		{pulsar, "unversioned", "goroutines/released", leak + "producer_0ms.producer.topic-not-found.x2", ""},
		// A wrapper that never closes its producer has a bug of its own.
		{pulsar, "v0.22.0", "goroutines/released", leak + "producer_start.warm-up_0ms.send.a.x1", ""},

		{franz, "v1.22.5", "calls/complete", stalled + "start.metadata.former-address.x3", "coordinator-address"},
		{franz, "v1.22.5", "calls/complete", stalled + "0ms.produce.response-lost.x1", ""},
		// A fixed bug excuses no failure, because an upgrade removes the bug.
		{franz, "v1.20.0", "calls/complete", "the callback of SendAsync is never called: producer_0ms.produce.unknown-producer-id.x1", ""},

		{confluent, "v2.15.1", "topic/no-loss", lost + "producer_acks=idempotent_batch=1" + rejected, "not-leader-or-follower"},
		{confluent, "v2.15.1", "topic/no-loss", lost + "producer_acks=idempotent_in-flight=1" + rejected, ""},
		{confluent, "v2.15.1", "topic/no-loss", lost + "producer_acks=idempotent_0ms.produce.response-lost.x1", ""},
	} {
		explanation := ""
		for _, entry := range OfEpisodes(c.module, c.release) {
			if entry.Check == c.check && regexp.MustCompile(entry.Fails).MatchString(c.failure) {
				explanation += entry.Evidence
			}
		}
		assert.Contains(t, explanation, c.finding, "%s %s", c.release, c.failure)
		assert.Equal(t, c.finding == "", explanation == "", "%s %s: %s", c.release, c.failure, explanation)
	}
}
