package kafkaclients

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

var saramaFeatures = feature.API[kafkatest.Cluster]{
	Producer: saramaProduceRecords, Consumer: saramaConsumeRecords, Partitioners: []string{"NewReferenceHashPartitioner"},
	Admin: saramaAdmin,
}

// saramaDefaultVersion returns a configuration with sarama's default protocol version, unless the test or the broker
// needs another version.
func saramaDefaultVersion(at kafkatest.Cluster, o feature.Options) *sarama.Config {
	c := saramaConfig(at)
	saramaSecure(c, at)
	if usual := sarama.NewConfig().Version; usual.IsAtLeast(sarama.V0_11_0_0) && c.Version.IsAtLeast(usual) && at.Before(4) && o.Compression == "" {
		c.Version = usual
	}
	return c
}

func saramaSecure(c *sarama.Config, at kafkatest.Cluster) {
	c.Net.TLS.Enable, c.Net.TLS.Config = at.TLS != nil, at.TLS
	if at.SASL == "" {
		return
	}
	s := &c.Net.SASL
	s.Enable, s.Version, s.Mechanism, s.User, s.Password = true, sarama.SASLHandshakeV1, sarama.SASLMechanism(at.SASL),
		at.User, at.Password
	s.TokenProvider = saramaTokens(at.Token)
	s.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &saramaSCRAM{sha512: at.SASL == "SCRAM-SHA-512"} }
}

type saramaTokens func(valid time.Duration) string

func (token saramaTokens) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: token(time.Hour)}, nil
}

// saramaSCRAM implements SCRAM, which sarama leaves to its users.
type saramaSCRAM struct {
	sha512, done bool
	mechanism    sasl.Mechanism
	session      sasl.Session
}

func (s *saramaSCRAM) Begin(user, password, _ string) error {
	auth := scram.Auth{User: user, Pass: password}
	s.mechanism = auth.AsSha256Mechanism()
	if s.sha512 {
		s.mechanism = auth.AsSha512Mechanism()
	}
	return nil
}

func (s *saramaSCRAM) Step(challenge string) (_ string, err error) {
	var message []byte
	if s.session == nil {
		s.session, message, err = s.mechanism.Authenticate(context.Background(), "")
	} else {
		s.done, message, err = s.session.Challenge([]byte(challenge))
	}
	return string(message), err
}

func (s *saramaSCRAM) Done() bool { return s.done }

var saramaCodecs = map[string]sarama.CompressionCodec{
	"gzip": sarama.CompressionGZIP, "snappy": sarama.CompressionSnappy, "lz4": sarama.CompressionLZ4,
	"zstd": sarama.CompressionZSTD,
}

func saramaProduceRecords(at kafkatest.Cluster, o feature.Options) (feature.Producer, error) {
	c := saramaDefaultVersion(at, o)
	switch {
	case o.Compression != "":
		c.Producer.Compression = saramaCodecs[o.Compression]
	case o.Linger > 0:
		c.Producer.Flush.Frequency = o.Linger
	case o.Unbatched:
		c.Producer.Flush.MaxMessages = 1
	case o.Partitioner != "":
		c.Producer.Partitioner = sarama.NewReferenceHashPartitioner
	case o.Partitions != nil:
		c.Producer.Partitioner = sarama.NewManualPartitioner
	case o.CreatesTopics:
		setField(c, "Metadata.AllowAutoTopicCreation", true)
		c.Metadata.Retry.Max = 40 // the default gives a busy broker less than a second
	}
	p, err := sarama.NewSyncProducer(at.Addresses, c)
	if err != nil {
		return feature.Producer{}, err
	}
	encoder := func(b []byte) sarama.Encoder {
		if b == nil {
			return nil
		}
		return sarama.ByteEncoder(b)
	}
	return feature.Producer{Close: func() { _ = p.Close() }, Concurrent: true, Send: func(_ context.Context, records ...feature.Record) error {
		messages := make([]*sarama.ProducerMessage, len(records))
		for i, r := range records {
			messages[i] = &sarama.ProducerMessage{
				Topic: r.Topic, Partition: int32(r.Partition), Key: encoder(r.Key), Value: encoder(r.Value), Timestamp: r.Time,
			}
			for _, h := range r.Headers {
				messages[i].Headers = append(messages[i].Headers, sarama.RecordHeader{Key: []byte(h.Key), Value: h.Value})
			}
		}
		return saramaSendMessages(p, messages)
	}}, nil
}

func saramaRecord(m *sarama.ConsumerMessage) feature.Record {
	r := feature.Record{
		Topic: m.Topic, Partition: int(m.Partition), Offset: m.Offset, Key: m.Key, Value: m.Value, Time: m.Timestamp,
	}
	for _, h := range m.Headers {
		r.Headers = append(r.Headers, feature.Header{Key: string(h.Key), Value: h.Value})
	}
	return r
}

func saramaConsumeRecords(at kafkatest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
	c := saramaDefaultVersion(at, o)
	if !o.DefaultStart {
		c.Consumer.Offsets.Initial = sarama.OffsetOldest
	}
	_, commits := reflect.TypeFor[sarama.ConsumerGroupSession]().MethodByName("Commit")
	switch {
	case o.Pattern != "":
		return feature.Consumer{}, fmt.Errorf("sarama has no patterns: %w", errors.ErrUnsupported)
	case o.Partitions != nil:
		return feature.Consumer{Run: func(ctx context.Context) error {
			return saramaConsumePartitions(ctx, at, c, o, handle)
		}}, nil
	case o.Revoked != nil && !commits:
		return feature.Consumer{}, fmt.Errorf("this release of sarama has no manual commits: %w", errors.ErrUnsupported)
	case o.Revoked != nil:
		c.Consumer.Offsets.AutoCommit.Enable = false
	}
	g, err := sarama.NewConsumerGroup(at.Addresses, o.Group, c)
	if err != nil {
		return feature.Consumer{}, err
	}
	consumer := feature.Consumer{Run: func(ctx context.Context) (err error) {
		defer g.Close()
		for err == nil && ctx.Err() == nil { // Consume returns after each rebalance.
			err = g.Consume(ctx, o.Topics, saramaRecordHandler{o, handle})
		}
		return err
	}}
	if pauser, can := g.(interface {
		Pause(map[string][]int32)
		Resume(map[string][]int32)
	}); can {
		consumer.Pause = func(topic string, paused bool) error {
			if all := map[string][]int32{topic: {0, 1, 2}}; paused {
				pauser.Pause(all)
			} else {
				pauser.Resume(all)
			}
			return nil
		}
	}
	return consumer, nil
}

func saramaConsumePartitions(ctx context.Context, at kafkatest.Cluster, c *sarama.Config, o feature.Options, handle func(feature.Record)) error {
	consumer, err := sarama.NewConsumer(at.Addresses, c)
	if err != nil {
		return err
	}
	defer consumer.Close()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, p := range o.Partitions {
		partition, err := consumer.ConsumePartition(o.Topics[0], int32(p), sarama.OffsetOldest)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, partition.AsyncClose)
		running.Go(func() {
			for m := range partition.Messages() {
				handle(saramaRecord(m))
			}
		})
	}
	<-ctx.Done()
	return nil
}

type saramaRecordHandler struct {
	feature.Options
	handle func(feature.Record)
}

func (h saramaRecordHandler) claimed(s sarama.ConsumerGroupSession) (partitions []int) {
	for _, p := range s.Claims()[h.Topics[0]] {
		partitions = append(partitions, int(p))
	}
	return partitions
}

func (h saramaRecordHandler) Setup(s sarama.ConsumerGroupSession) error {
	if h.Assigned != nil {
		h.Assigned(h.claimed(s))
	}
	return nil
}

func (h saramaRecordHandler) Cleanup(s sarama.ConsumerGroupSession) error {
	if h.Revoked != nil {
		s.(interface{ Commit() }).Commit()
		h.Revoked(h.claimed(s))
	}
	return nil
}

func (h saramaRecordHandler) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for {
		select {
		case m, open := <-c.Messages():
			if !open {
				return nil
			}
			h.handle(saramaRecord(m))
			s.MarkMessage(m, "")
		case <-s.Context().Done():
			return nil
		}
	}
}
