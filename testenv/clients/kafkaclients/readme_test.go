package kafkaclients

import (
	"context"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// TestKafkaGoReadme tests a wrapper that follows kafka-go's README: the writer does not wait for acknowledgements, and
// the read loop exits at the first error from ReadMessage.
func TestKafkaGoReadme(t *testing.T) {
	kafkatest.Test(t, kafkaGoReadme())
}

func kafkaGoReadme() kafkatest.Client {
	return kafkatest.Client{
		Client: kafkaGoClient,
		Name:   "kafka-go-readme",
		Produce: func(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
			write, stop := kafkaGoSend(func() *kafka.Writer {
				return &kafka.Writer{Addr: kafka.TCP(at.Addresses...), BatchTimeout: 5 * time.Millisecond}
			})
			send := func(ctx context.Context, topic string, values ...string) error {
				for _, v := range values {
					if err := write(ctx, topic, v); err != nil {
						return err
					}
				}
				return nil
			}
			return send, stop, nil
		},
		Consume: func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
			r := kafka.NewReader(kafka.ReaderConfig{Brokers: at.Addresses, GroupID: group, Topic: topic, StartOffset: kafka.FirstOffset})
			defer r.Close()
			for {
				m, err := r.ReadMessage(ctx) // commits the message as well
				if err != nil {
					return err
				}
				handle(string(m.Value))
			}
		},
		Repeats: true,
		Claims:  []string{"followers-hang", "handler-hangs", "connections-reset"},
		KnownBad: map[string][]testenv.Combination{
			"followers-hang": {{
				Client: "v0.4.51", Versions: ">=v0.4.8", Check: "producer/withholds-ack", Symptom: testenv.Violation,
				Open:     byDesign,
				Evidence: "no broker acknowledges; when a leader was killed, 5 to 484 records were lost",
				Helps:    "Writer.RequiredAcks: kafka.RequireAll",
			}, {
				Client: "v0.4.51", Versions: ">=v0.4.8", Check: "topic/order", Symptom: testenv.Order, Sometimes: true, Open: byDesign,
				Evidence: "a write returns before the broker has read it, so the next one can overtake it on another connection",
				Helps:    "Writer.RequiredAcks: kafka.RequireAll",
			}},
			"handler-hangs": {{
				Client: "v0.4.51", Versions: ">=v0.4.8", Check: "consumer/no-early-commit", Symptom: testenv.Loss,
				Open:     byDesign,
				Evidence: "ReadMessage commits a record before the service has handled it",
				Helps:    "FetchMessage, and CommitMessages once the record is handled",
			}},
			"connections-reset": {{
				Client: "v0.4.51", Versions: ">=v0.4.8", Check: "consumer/resumes", Symptom: testenv.Stall,
				Open:     byDesign,
				Evidence: "ReadMessage returns the error of a commit that failed, and the loop ends",
				Helps:    "end the loop only when its context ends",
			}, {
				Client: "v0.4.51", Versions: ">=v0.4.8", Check: "consumer/no-early-commit", Symptom: testenv.Loss,
				Sometimes: true, Open: byDesign,
				Evidence: "if the broker has stored that commit and only its response is lost, the record is never handled",
				Helps:    "FetchMessage, and CommitMessages once the record is handled",
			}},
		},
	}
}
