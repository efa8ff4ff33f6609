package pulsartest

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
)

// driver is the reference client of the shared claims.
type driver struct {
	*scene
	topic     string
	reference pulsar.Client
	producers []pulsar.Producer // by partition
}

func (d *driver) Links() *testenv.Broker { return d.broker.Broker }

func (d *driver) String() string {
	return fmt.Sprintf("topic %q, subscription %q", d.topic, subscription)
}

// Size has bursts that exceed the default queues and permits of 1,000 messages a partition.
func (d *driver) Size() (partitions, burst int) { return 3, 12288 }

func (d *driver) partition(p int) string { return fmt.Sprintf("%s-partition-%d", d.topic, p) }

func (d *driver) CreateTopic(ctx context.Context, partitions int) error {
	if err := d.broker.CreatePartitionedTopic(ctx, d.topic, partitions); err != nil {
		return err
	}
	d.env.Within("the reference client creates its producers", time.Minute, func(context.Context) error {
		for len(d.producers) < partitions {
			p, err := d.reference.CreateProducer(pulsar.ProducerOptions{Topic: d.partition(len(d.producers)), DisableBatching: d.client.Key != nil})
			if err != nil {
				return err
			}
			d.producers = append(d.producers, p)
		}
		return nil
	})
	return nil
}

func (d *driver) Append(ctx context.Context, partition int, values []string) error {
	return d.sendAll(ctx, d.producers[partition], values...)
}

// offset orders the entries of a partition. The messages of a batch share one.
func offset(ledger, entry int64) int64 { return ledger*1_000_000 + entry }

func (d *driver) Read(ctx context.Context, partition int, last string) (records []conformance.Record, err error) {
	r, err := d.reference.CreateReader(pulsar.ReaderOptions{Topic: d.partition(partition), StartMessageID: pulsar.EarliestMessageID()})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	for len(records) == 0 || records[len(records)-1].Value != last {
		m, err := r.Next(ctx)
		if err != nil {
			return nil, err
		}
		records = append(records, conformance.Record{Offset: offset(m.ID().LedgerID(), m.ID().EntryID()), Value: d.client.form().Value(m.Payload())})
	}
	return records, nil
}

// Committed returns the positions after the subscription's mark-delete positions.
func (d *driver) Committed(ctx context.Context, partitions int) ([]int64, error) {
	var stats struct {
		Partitions map[string]struct {
			Cursors map[string]struct{ MarkDeletePosition string }
		}
	}
	if err := d.broker.Admin(ctx, http.MethodGet, "/admin/v2/"+strings.Replace(d.topic, "://", "/", 1)+"/partitioned-internalStats", nil, &stats); err != nil {
		return nil, err
	}
	offsets := make([]int64, partitions)
	for p := range offsets {
		cursor, ok := stats.Partitions[d.partition(p)].Cursors[subscription]
		if !ok {
			continue
		}
		var ledger, entry int64
		if _, err := fmt.Sscanf(cursor.MarkDeletePosition, "%d:%d", &ledger, &entry); err != nil {
			return nil, fmt.Errorf("read the position %q: %w", cursor.MarkDeletePosition, err)
		}
		offsets[p] = offset(ledger, entry+1)
	}
	return offsets, nil
}

func (d *driver) Lose(kind conformance.Frames) testenv.Fault {
	return d.broker.Lose(map[conformance.Frames]testenv.PulsarCommands{
		conformance.Acks:       testenv.PulsarFromBroker("SEND_RECEIPT"),
		conformance.Deliveries: testenv.PulsarFromBroker("MESSAGE"),
		conformance.Commits:    testenv.PulsarFromClients("ACK"),
	}[kind])
}

// MoveLeaders unloads all partitions, as a broker does that hands them to another.
func (d *driver) MoveLeaders(partitions int) testenv.Fault {
	f := d.broker.Unload(d.partition(0))
	for p := 1; p < partitions; p++ {
		f = f.Then(d.broker.Unload(d.partition(p)).Apply)
	}
	f.Name = "every partition is unloaded"
	return f
}
