package up

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// countLimit is the timeout for counting records. It allows for leader elections after the last fault.
const countLimit = 30 * time.Second

var errAttached = errors.New("an attached broker also has the records of others")

// Stored counts the records in the user's topics after a run.
type Stored struct {
	Records int64
	// Remark qualifies the count, if necessary. Err is set if counting failed.
	Remark string
	Err    error
}

func (s Stored) String() string {
	if s.Err != nil {
		return fmt.Sprintf("an unknown number of records: %v", s.Err)
	}
	return evidence.Plural(s.Records, "record") + s.Remark
}

// Stored heals all faults, and counts the records directly on the brokers, bypassing the fault proxies.
func (b *Broker) Stored(ctx context.Context) Stored {
	defer context.AfterFunc(ctx, func() { b.scope.Cancel(context.Canceled) })()
	if _, err := b.Heal(ctx, Request{}); err != nil && !hasCode(err, NoEffect) {
		return Stored{Err: err}
	}
	if b.spec.IsAttached() {
		return Stored{Err: errAttached}
	}
	count := b.countOnRocketMQ
	if b.cluster.kafka != nil {
		count = b.countOnKafka
	} else if b.cluster.pulsar != nil {
		count = b.countOnPulsar
	}
	var stored Stored
	_, err := poll.Until(ctx, poll.Options{Budget: countLimit, Every: time.Second / 4}, func(ctx context.Context) (err error) {
		stored, err = count(ctx)
		return err
	})
	if err != nil {
		return Stored{Err: err}
	}
	return stored
}

// countOnKafka sums the end offsets, which neither retention nor compaction lowers.
func (b *Broker) countOnKafka(ctx context.Context) (stored Stored, err error) {
	if b.cluster.kafka.Before(2, 1) {
		return Stored{Err: errors.New("counting them needs Kafka 2.1")}, nil
	}
	brokers := b.cluster.kafka.AdminAddresses()
	partitions, err := kafka.Partitions(ctx, cmp.Or(slices.Collect(maps.Values(brokers))...), "")
	if err != nil {
		return stored, err
	}
	for _, p := range partitions {
		ofTransactions := p.Topic == kafka.TransactionsTopic
		if strings.HasPrefix(p.Topic, "__") && !ofTransactions {
			continue
		}
		if brokers[p.Leader] == "" {
			return stored, fmt.Errorf("read the end of %s: %w", p, kerr.LeaderNotAvailable)
		}
		switch end, err := p.End(ctx, brokers[p.Leader], b.cluster.version); {
		case err != nil:
			return stored, fmt.Errorf("read the end of %s: %w", p, err)
		case !ofTransactions:
			stored.Records += end
		case end > 0:
			stored.Remark = ", including the markers and aborted records of transactions"
		}
	}
	if slices.Contains(b.leases.Observed().Values("acks"), "0") {
		stored.Remark += "; a client sent with acks=0, so it cannot notice a lost record"
	}
	return stored, nil
}

// countOnPulsar counts messages by reading the topics, because Pulsar's counters begin at zero after a restart, and an
// entry can be a batch.
func (b *Broker) countOnPulsar(ctx context.Context) (stored Stored, err error) {
	names := []string{""}
	for _, list := range []string{"tenants", "namespaces", "persistent"} {
		var below []string
		for _, name := range slices.DeleteFunc(names, func(tenant string) bool { return tenant == "pulsar" }) {
			var some []string
			if err := b.cluster.pulsar.Admin(ctx, http.MethodGet, path.Join("/admin/v2", list, name), nil, &some); err != nil {
				return stored, err
			}
			below = append(below, some...)
		}
		names = below
	}
	client := store.PulsarClient(b.scope, b.cluster.pulsar)
	for _, topic := range slices.DeleteFunc(names, func(topic string) bool { return strings.Contains(topic, "/__") }) {
		messages, err := client.Read(ctx, topic)
		if err != nil {
			return stored, err
		}
		stored.Records += int64(len(messages))
	}
	stored.Remark = ", without any that Pulsar has deleted because no subscription needed them"
	return stored, nil
}

// systemTopic matches the topics in which RocketMQ keeps its own messages, and copies of the user's.
var systemTopic = regexp.MustCompile(`(?i)^(%RETRY%|%DLQ%|rmq_sys_|SCHEDULE_TOPIC_|TRANS_CHECK_|DefaultHeartBeatSyncerTopic$)`)

func (b *Broker) countOnRocketMQ(ctx context.Context) (stored Stored, err error) {
	for id := 1; id <= b.spec.Nodes; id++ {
		n, err := countOnMaster(ctx, store.RocketMQServer(b.cluster.rocketMQ, hooks.OfRocketMQ(b.cluster.rocketMQ).NodeAddress(id)))
		if err != nil {
			return stored, err
		}
		stored.Records += n
	}
	return stored, nil
}

func countOnMaster(ctx context.Context, master rocketmq.Server) (records int64, err error) {
	const getAllTopicConfig = 21
	_, body, err := master.Request(ctx, getAllTopicConfig, nil, nil)
	if err != nil {
		return 0, err
	}
	var all struct {
		TopicConfigTable map[string]struct{ WriteQueueNums int }
	}
	if err := json.Unmarshal(body, &all); err != nil {
		return 0, fmt.Errorf("read the list of topics: %w", err)
	}
	for topic, config := range all.TopicConfigTable {
		// Every broker has BenchmarkTest, with 1,024 empty queues.
		if systemTopic.MatchString(topic) || topic == rocketmq.Readiness || topic == "BenchmarkTest" {
			continue
		}
		for queue := range config.WriteQueueNums {
			end, err := master.MaxOffset(ctx, topic, queue)
			if err != nil {
				return 0, err
			}
			records += end
		}
	}
	return records, nil
}
