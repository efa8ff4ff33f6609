//go:build grid && cgo

package kafkaclients

import (
	"testing"
	"time"

	"github.com/IBM/sarama"

	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// These tests fill the columns of docs/reference/clients.md that no other test covers. Some of their claims fail.

func TestGridSaramaDefault(t *testing.T) {
	c := saramaWith(func(*sarama.Config) {})
	c.Transact, c.Repeats = nil, true // Transactions need idempotence.
	kafkatest.Test(t, c)
}

func TestGridSaramaRecommended(t *testing.T) {
	kafkatest.Test(t, saramaWith(func(c *sarama.Config) {
		saramaDurable(c)
		// The read timeout has to outlast a rebalance and a produce request.
		c.Consumer.Group.Rebalance.Timeout, c.Producer.Timeout, c.Net.ReadTimeout = 10*time.Second, 10*time.Second, 12*time.Second
	}))
}

func saramaWith(s saramaSettings) kafkatest.Client {
	c := saramaAdapter()
	c.Produce, c.Consume, c.Transact, c.KnownBad = s.produce, s.consume, s.transact, nil
	return c
}

func TestGridKafkaGoDefault(t *testing.T) {
	c := kafkaGoReadme()
	c.Claims = nil
	kafkatest.Test(t, c)
}

func TestGridConfluentDefault(t *testing.T) {
	c, s := confluentAdapter(), confluentSettings{}
	c.Produce, c.Consume, c.Transact = s.produce, s.consume, s.transact
	kafkatest.Test(t, c)
}
