package kafkaclients

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	"github.com/segmentio/kafka-go/sasl/plain"
	"github.com/segmentio/kafka-go/sasl/scram"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

var kafkaGoFeatures = feature.API[kafkatest.Cluster]{
	Producer: kafkaGoProduceRecords, Consumer: kafkaGoConsumeRecords, Partitioners: []string{"Murmur2Balancer", "CRC32Balancer"},
	Admin: kafkaGoAdmin,
}

// kafkaGoMechanism returns nil without SASL.
func kafkaGoMechanism(at kafkatest.Cluster) (sasl.Mechanism, error) {
	switch at.SASL {
	case "PLAIN":
		return plain.Mechanism{Username: at.User, Password: at.Password}, nil
	case "SCRAM-SHA-256":
		return scram.Mechanism(scram.SHA256, at.User, at.Password)
	case "SCRAM-SHA-512":
		return scram.Mechanism(scram.SHA512, at.User, at.Password)
	case "":
		return nil, nil
	}
	return nil, fmt.Errorf("kafka-go has no %s: %w", at.SASL, errors.ErrUnsupported)
}

var kafkaGoCodecs = map[string]kafka.Compression{
	"gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4, "zstd": kafka.Zstd,
}

func kafkaGoProduceRecords(at kafkatest.Cluster, o feature.Options) (feature.Producer, error) {
	mechanism, err := kafkaGoMechanism(at)
	if err != nil {
		return feature.Producer{}, err
	}
	transport := &kafka.Transport{TLS: at.TLS, SASL: mechanism}
	w := &kafka.Writer{
		Addr: kafka.TCP(at.Addresses...), Topic: o.Topics[0], Transport: transport, ErrorLogger: kafkaGoLog(at),
		Compression: kafkaGoCodecs[o.Compression], BatchTimeout: o.Linger,
	}
	switch {
	case o.Unbatched:
		w.BatchSize = 1
	case o.Partitioner == "Murmur2Balancer":
		w.Balancer, w.BatchTimeout = kafka.Murmur2Balancer{}, 10*time.Millisecond
	case o.Partitioner == "CRC32Balancer":
		w.Balancer, w.BatchTimeout = kafka.CRC32Balancer{}, 10*time.Millisecond
	case o.Keyed:
		w.Balancer = &kafka.Hash{}
	case o.Partitions != nil:
		w.Balancer = kafka.BalancerFunc(func(m kafka.Message, _ ...int) int { return m.Partition })
	case o.CreatesTopics:
		setField(w, "AllowAutoTopicCreation", true)
		w.RequiredAcks = kafka.RequireAll // a leader that is not ready yet rejects records
	}
	send := func(ctx context.Context, records ...feature.Record) error {
		messages := make([]kafka.Message, len(records))
		for i, r := range records {
			messages[i] = kafka.Message{Partition: r.Partition, Key: r.Key, Value: r.Value, Time: r.Time}
			for _, h := range r.Headers {
				messages[i].Headers = append(messages[i].Headers, kafka.Header(h))
			}
		}
		err := w.WriteMessages(ctx, messages...)
		// The Writer does not wait for a new topic, so the caller must retry.
		for o.CreatesTopics && (errors.Is(err, kafka.LeaderNotAvailable) || errors.Is(err, kafka.UnknownTopicOrPartition)) && ctx.Err() == nil {
			pause(ctx, 250*time.Millisecond)
			err = w.WriteMessages(ctx, messages...)
		}
		return err
	}
	return feature.Producer{Send: send, Concurrent: true, Close: func() { _ = w.Close(); transport.CloseIdleConnections() }}, nil
}

func kafkaGoConsumeRecords(at kafkatest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
	mechanism, err := kafkaGoMechanism(at)
	if err != nil {
		return feature.Consumer{}, err
	}
	if len(o.Topics) != 1 || o.Assigned != nil {
		return feature.Consumer{},
			fmt.Errorf("a Reader has no patterns, pauses or rebalance callbacks: %w", errors.ErrUnsupported)
	}
	dialer := *kafka.DefaultDialer
	dialer.TLS, dialer.SASLMechanism = at.TLS, mechanism
	usual := kafka.ReaderConfig{Brokers: at.Addresses, Topic: o.Topics[0], Dialer: &dialer, ErrorLogger: kafkaGoLog(at)}
	var configs []kafka.ReaderConfig
	for _, usual.Partition = range o.Partitions {
		configs = append(configs, usual)
	}
	if configs == nil {
		usual.GroupID = o.Group
		configs = append(configs, usual)
	}
	return feature.Consumer{Run: func(ctx context.Context) (err error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		outcomes := make(chan error)
		for _, config := range configs {
			go func() { outcomes <- kafkaGoRead(ctx, kafka.NewReader(config), handle) }()
		}
		for range configs {
			err = errors.Join(err, <-outcomes)
			cancel()
		}
		return err
	}}, nil
}

func kafkaGoRead(ctx context.Context, reader *kafka.Reader, handle func(feature.Record)) error {
	defer reader.Close()
	for {
		m, err := reader.ReadMessage(ctx)
		if err != nil {
			return err
		}
		r := feature.Record{Topic: m.Topic, Partition: m.Partition, Offset: m.Offset, Key: m.Key, Value: m.Value, Time: m.Time}
		for _, h := range m.Headers {
			r.Headers = append(r.Headers, feature.Header(h))
		}
		handle(r)
	}
}
