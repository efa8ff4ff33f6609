//go:build cgo

package kafkaclients

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"time"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

var confluentFeatures = feature.API[kafkatest.Cluster]{
	Producer: confluentProduceRecords, Consumer: confluentConsumeRecords, Partitioners: []string{"murmur2_random"},
	Admin: confluentAdmin,
}

func confluentSecurity(at kafkatest.Cluster) (confluentSettings, error) {
	c, protocol := confluentSettings{}, "plaintext"
	if at.TLS != nil {
		protocol, c["ssl.ca.pem"] = "ssl", at.CA
		for _, own := range at.TLS.Certificates {
			key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
			if err != nil {
				return nil, err
			}
			c["ssl.key.pem"] = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
			c["ssl.certificate.pem"] = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate[0]}))
		}
	}
	if at.SASL != "" {
		protocol, c["sasl.mechanism"], c["sasl.username"], c["sasl.password"] = "sasl_"+protocol, at.SASL, at.User, at.Password
	}
	c["security.protocol"] = protocol
	return c, nil
}

func confluentAuthenticate(at kafkatest.Cluster, setToken func(kafka.OAuthBearerToken) error) error {
	if at.SASL != "OAUTHBEARER" {
		return nil
	}
	return setToken(kafka.OAuthBearerToken{TokenValue: at.Token(time.Hour), Expiration: time.Now().Add(time.Hour),
		Principal: at.User})
}

func confluentProduceRecords(at kafkatest.Cluster, o feature.Options) (feature.Producer, error) {
	c, err := confluentSecurity(at)
	if err != nil {
		return feature.Producer{}, err
	}
	switch {
	case o.Compression != "":
		c["compression.type"] = o.Compression
	case o.Linger > 0:
		c["linger.ms"] = int(o.Linger.Milliseconds())
	case o.Partitioner != "":
		c["partitioner"] = o.Partitioner
	case o.Unbatched:
		c["linger.ms"], c["batch.num.messages"] = 0, 1
	}
	p, err := kafka.NewProducer(c.config(at, nil))
	if err != nil {
		return feature.Producer{}, err
	}
	go confluentLog(at, p.Logs())
	if err := confluentAuthenticate(at, p.SetOAuthBearerToken); err != nil {
		p.Close()
		return feature.Producer{}, err
	}
	return feature.Producer{Close: p.Close, Concurrent: true, Send: func(ctx context.Context, records ...feature.Record) (err error) {
		outcomes := make(chan kafka.Event, len(records))
		for _, r := range records {
			m := &kafka.Message{
				TopicPartition: kafka.TopicPartition{Topic: &r.Topic, Partition: kafka.PartitionAny}, Key: r.Key,
				Value: r.Value, Timestamp: r.Time,
			}
			if o.Partitions != nil {
				m.TopicPartition.Partition = int32(r.Partition)
			}
			for _, h := range r.Headers {
				m.Headers = append(m.Headers, kafka.Header(h))
			}
			if err := p.Produce(m, outcomes); err != nil {
				return err
			}
		}
		for range records {
			select {
			case e := <-outcomes:
				err = errors.Join(err, e.(*kafka.Message).TopicPartition.Error)
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return err
	}}, nil
}

func confluentSubscribe(c *kafka.Consumer, o feature.Options) error {
	numbers := func(partitions []kafka.TopicPartition) (all []int) {
		for _, p := range partitions {
			all = append(all, int(p.Partition))
		}
		return all
	}
	switch {
	case o.Partitions != nil:
		var assigned []kafka.TopicPartition
		for _, p := range o.Partitions {
			assigned = append(assigned,
				kafka.TopicPartition{Topic: &o.Topics[0], Partition: int32(p), Offset: kafka.OffsetBeginning})
		}
		return c.Assign(assigned)
	case o.Pattern != "":
		return c.Subscribe("^"+o.Pattern, nil)
	case o.Assigned != nil:
		return c.SubscribeTopics(o.Topics, func(c *kafka.Consumer, event kafka.Event) error {
			switch e := event.(type) {
			case kafka.AssignedPartitions:
				o.Assigned(numbers(e.Partitions))
			case kafka.RevokedPartitions:
				_, _ = c.Commit() // The test checks the committed offsets.
				o.Revoked(numbers(e.Partitions))
			}
			return nil
		})
	}
	return c.SubscribeTopics(o.Topics, nil)
}

func confluentConsumeRecords(at kafkatest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
	settings, err := confluentSecurity(at)
	if err != nil {
		return feature.Consumer{}, err
	}
	if o.Revoked != nil {
		settings["enable.auto.commit"] = false
	}
	if !o.DefaultStart {
		settings["auto.offset.reset"] = "earliest"
	}
	c, err := kafka.NewConsumer(settings.config(at, kafka.ConfigMap{"group.id": o.Group}))
	if err != nil {
		return feature.Consumer{}, err
	}
	go confluentLog(at, c.Logs())
	run := func(ctx context.Context) error {
		defer c.Close()
		err := errors.Join(confluentAuthenticate(at, c.SetOAuthBearerToken), confluentSubscribe(c, o))
		for err == nil && ctx.Err() == nil {
			if m, is := c.Poll(50).(*kafka.Message); is {
				at := m.TopicPartition
				r := feature.Record{
					Topic: *at.Topic, Partition: int(at.Partition), Offset: int64(at.Offset), Key: m.Key, Value: m.Value,
					Time: m.Timestamp,
				}
				for _, h := range m.Headers {
					r.Headers = append(r.Headers, feature.Header(h))
				}
				handle(r)
			}
		}
		return err
	}
	return feature.Consumer{Run: run, Pause: func(topic string, paused bool) error {
		assigned, err := c.Assignment()
		assigned = slices.DeleteFunc(assigned, func(p kafka.TopicPartition) bool { return *p.Topic != topic })
		if paused {
			return errors.Join(err, c.Pause(assigned))
		}
		return errors.Join(err, c.Resume(assigned))
	}}, nil
}
