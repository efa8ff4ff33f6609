package store

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// TokenLife is a token lifetime that outlasts any test.
const TokenLife = 24 * time.Hour

// PulsarClient returns a reference client that is disconnected when its holder, such as a *testenv.Env, ends.
func PulsarClient(holder interface{ CloseAtEnd(string, func()) }, p *testenv.Pulsar) *reference.Client {
	_, hosts, _ := strings.Cut(p.ServiceURL(), "://")
	client := &reference.Client{
		Brokers: strings.Split(hosts, ","), Resolve: p.Bypass,
		Credentials: func() (*tls.Config, string) { return p.TLSConfig(), p.Token(TokenLife) },
	}
	if attached := hooks.OfBroker(p).Attached(); attached != nil {
		client.Listener = attached.ListenerName
	}
	holder.CloseAtEnd("the reference client", client.Disconnect)
	return client
}

// Pulsar is a [Topic] with a subscription.
type Pulsar struct {
	Broker *testenv.Pulsar
	Client *reference.Client
	// Topic is a fully qualified name, such as "persistent://public/default/orders".
	Topic, Subscription string
	Partitioned         bool
	Encoding
	// Batch is the most values in one entry, which has the key and the properties of its first value. Zero means one.
	Batch int
	// PacksBacklogs lets an append of at least [Backlog] small values put many into each entry, whatever Batch is.
	PacksBacklogs bool
}

func (s Pulsar) String() string {
	return fmt.Sprintf("topic %q, subscription %q", s.Topic, s.Subscription)
}

// Partition returns the name of a partition, which is the topic's own if it has no partitions.
func (s Pulsar) Partition(p int) string {
	if !s.Partitioned {
		return s.Topic
	}
	return fmt.Sprintf("%s-partition-%d", s.Topic, p)
}

// maxPending is how many entries are sent before their receipts are read. The broker stops reading at that many.
const maxPending = 1000

const (
	// Backlog is the number of values from which an entry for each costs the broker seconds. Fewer are never packed,
	// because the broker delivers a whole entry again if one of its messages is not acknowledged.
	Backlog = 5000
	// maxPacked and maxPackedBytes keep an entry below a consumer's queue, and below a lowered limit of the broker.
	maxPacked, maxPackedBytes = 100, 16 << 10
)

func (s Pulsar) valuesPerEntry(values []string) int {
	if s.PacksBacklogs && len(values) >= Backlog {
		return max(1, min(maxPacked, maxPackedBytes/max(1, s.encode(values[0]).size())))
	}
	return max(1, s.Batch)
}

// Append implements [Topic].
func (s Pulsar) Append(ctx context.Context, partition int, values []string) error {
	perEntry := s.valuesPerEntry(values)
	for batch := range s.batches(values, maxPending*perEntry) {
		var entries []wire.Entry
		for messages := range slices.Chunk(batch, perEntry) {
			e := wire.Item{Key: messages[0].key, Properties: messages[0].headers}.Alone()
			e.Payloads = seq.Map(messages, func(m message) []byte { return m.value })
			entries = append(entries, e)
		}
		switch err := s.Client.Append(ctx, s.Partition(partition), entries...); {
		case errors.Is(err, reference.ErrTooLarge):
			return tooLarge(err, "maxMessageSize")
		case errors.Is(err, reference.ErrTerminated):
			return &RejectionError{Cause: err, Remedy: "terminate the topic only after the last check, which appends messages too"}
		case err != nil:
			return err
		}
	}
	return nil
}

// Start returns the ID of the partition's first ledger.
func (s Pulsar) Start(ctx context.Context, partition int) (int64, error) {
	stats, err := s.ledgerStats(ctx, partition)
	if len(stats.Ledgers) == 0 {
		return 0, cmp.Or(err, errors.New("the broker reports no ledger"))
	}
	return stats.Ledgers[0].LedgerID, err
}

// Scan implements [Topic].
func (s Pulsar) Scan(ctx context.Context, partition int, last string, read func(Record)) error {
	_, err := s.ScanFrom(ctx, partition, 0, last, read)
	return err
}

// ScanFrom implements [Log].
func (s Pulsar) ScanFrom(ctx context.Context, partition int, from int64, _ string, read func(Record)) (settled int64, err error) {
	var at Cursor
	defer at.close()
	if from > 0 {
		ledger, entry := wire.Position(from)
		at.pulsar = s.Client.CursorAfter(s.Partition(partition), reference.Position{Ledger: ledger, Entry: entry - 1})
	}
	err = s.Follow(ctx, partition, &at, func(r Record) {
		r.Key = ""
		read(r)
	})
	if at.pulsar.AwaitsChunks() { // A later scan needs the first chunk too.
		return 0, err
	}
	return math.MaxInt64, err
}

// Follow implements [Topic].
func (s Pulsar) Follow(ctx context.Context, partition int, at *Cursor, read func(Record)) error {
	if at.pulsar == nil {
		at.pulsar = s.Client.Cursor(s.Partition(partition))
	}
	return at.pulsar.Scan(ctx, func(m reference.Message) { read(s.record(wire.Offset(m.Ledger, m.Entry), m.Key, m.Payload)) })
}

// Promises implements [Topic].
func (Pulsar) Promises() Promises { return Promises{FailsOver: true, Ledgers: true} }

// HidesDelivered implements [Topic].
func (Pulsar) HidesDelivered() bool { return false }

// Committed returns the positions after the subscription's mark-delete positions. It queries each partition separately,
// because a broker queried for all of them makes the same requests to itself.
func (s Pulsar) Committed(ctx context.Context, partitions int) ([]int64, error) {
	return ReadEach(ctx, partitions, s.position)
}

func (s Pulsar) position(ctx context.Context, partition int) (int64, error) {
	stats, err := s.ledgerStats(ctx, partition)
	if err != nil {
		return 0, err
	}
	cursor, ok := stats.Cursors[url.QueryEscape(s.Subscription)]
	if !ok {
		return -1, nil // Zero would be a valid position: the start of the broker's first ledger.
	}
	last, err := parsePosition(cursor.MarkDeletePosition)
	return last + 1, err
}

// Range has the offsets from First to Last, both included.
type Range struct{ First, Last int64 }

// Acknowledged returns the entries beyond the mark-delete position that the broker reports as acknowledged.
func (s Pulsar) Acknowledged(ctx context.Context, partition int) ([]Range, error) {
	stats, err := s.ledgerStats(ctx, partition)
	if err != nil {
		return nil, err
	}
	return parseRanges(stats.Cursors[url.QueryEscape(s.Subscription)].IndividuallyDeletedMessages)
}

// openClosed matches a range of positions that excludes its start, such as "(3:4..3:9]". Some releases write the two dots as
// one character.
var openClosed = regexp.MustCompile(`\((\d+:-?\d+)(?:\.\.|‥)(\d+:-?\d+)]`)

func parseRanges(text string) (ranges []Range, _ error) {
	for _, match := range openClosed.FindAllStringSubmatch(text, -1) {
		before, errBefore := parsePosition(match[1])
		last, errLast := parsePosition(match[2])
		if err := errors.Join(errBefore, errLast); err != nil {
			return nil, err
		}
		ranges = append(ranges, Range{First: before + 1, Last: last})
	}
	return ranges, nil
}

// Withholds describes a broker that does not dispatch: every consumer of the subscription has permits, yet entries
// remain unread.
func (s Pulsar) Withholds(ctx context.Context, partitions int) (string, error) {
	for p := range partitions {
		switch withholds, err := s.withholds(ctx, p); {
		case err != nil:
			return "", err
		case withholds:
			return "the consumer has asked for messages, and the broker does not dispatch those that it has", nil
		}
	}
	return "", nil
}

func (s Pulsar) withholds(ctx context.Context, partition int) (bool, error) {
	subscription, errStats := s.subscriptionStats(ctx, partition)
	internal, errInternal := s.ledgerStats(ctx, partition)
	if err := errors.Join(errStats, errInternal); err != nil {
		return false, err
	}
	for _, c := range subscription.Consumers {
		if c.AvailablePermits <= 0 || c.BlockedConsumerOnUnackedMsgs || subscription.BlockedSubscriptionOnUnackedMsgs {
			return false, nil
		}
	}
	next, errNext := parsePosition(internal.Cursors[url.QueryEscape(s.Subscription)].ReadPosition)
	last, errLast := parsePosition(internal.LastConfirmedEntry)
	hasUnread := errNext == nil && errLast == nil && next <= last
	return len(subscription.Consumers) > 0 && hasUnread, nil
}

func parsePosition(position string) (offset int64, err error) {
	var ledger, entry int64
	if _, err := fmt.Sscanf(position, "%d:%d", &ledger, &entry); err != nil {
		return 0, fmt.Errorf("read the position %q: %w", position, err)
	}
	return wire.Offset(ledger, entry), nil
}

// Members returns the addresses of the subscription's consumers in the first partition.
func (s Pulsar) Members(ctx context.Context) (addresses []string, err error) {
	stats, err := s.subscriptionStats(ctx, 0)
	for _, c := range stats.Consumers {
		addresses = append(addresses, c.Address)
	}
	return addresses, err
}

// SubscriptionType returns the type of the subscription, such as "Key_Shared", or "" if it does not exist.
func (s Pulsar) SubscriptionType(ctx context.Context) (string, error) {
	stats, err := s.subscriptionStats(ctx, 0)
	return stats.Type, err
}

type subscriptionStats struct {
	Type                             string
	BlockedSubscriptionOnUnackedMsgs bool
	Consumers                        []struct {
		Address                      string
		AvailablePermits             int
		BlockedConsumerOnUnackedMsgs bool
	}
}

func (s Pulsar) subscriptionStats(ctx context.Context, partition int) (subscriptionStats, error) {
	var stats struct{ Subscriptions map[string]subscriptionStats }
	err := s.Broker.Admin(ctx, http.MethodGet, s.adminPath(partition)+"/stats", nil, &stats)
	return stats.Subscriptions[s.Subscription], err
}

type ledgerStats struct {
	LastConfirmedEntry string
	Ledgers            []struct{ LedgerID int64 }
	Cursors            map[string]struct{ MarkDeletePosition, ReadPosition, IndividuallyDeletedMessages string }
}

func (s Pulsar) ledgerStats(ctx context.Context, partition int) (stats ledgerStats, err error) {
	err = s.Broker.Admin(ctx, http.MethodGet, s.adminPath(partition)+"/internalStats", nil, &stats)
	return stats, err
}

// compactor is the subscription whose position says how far a topic is compacted.
const compactor = "__compaction"

// LeftOut returns the values that the compacted view of a partition lacks: those that a later message with their key
// has replaced or deleted, up to the compactor's position.
func (s Pulsar) LeftOut(ctx context.Context, partition int) (values []string, err error) {
	s.Subscription = compactor
	horizon, err := s.position(ctx, partition)
	if err != nil || horizon <= 0 {
		return nil, err
	}
	var at Cursor
	defer at.close()
	latest := map[string]string{}
	err = s.Follow(ctx, partition, &at, func(r Record) {
		if r.Key == "" || r.Offset >= horizon {
			return
		}
		if earlier, isReplaced := latest[r.Key]; isReplaced {
			values = append(values, earlier)
		}
		latest[r.Key] = r.Value
	})
	return values, err
}

// Retention returns the policies by which messages leave the topic, as JSON under their names in the admin API. It omits
// those that are not set, or that the broker does not report.
func (s Pulsar) Retention(ctx context.Context) map[string]string {
	kind, name, _ := strings.Cut(s.Topic, "://")
	namespace := "namespaces/" + name[:max(0, strings.LastIndex(name, "/"))]
	policies := map[string]string{}
	for _, policy := range []string{"messageTTL", "retention", "backlogQuotaMap"} {
		// A broker without policies for single topics rejects the first request.
		for _, path := range []string{kind + "/" + name + "/" + policy + "?applied=true", namespace + "/" + policy} {
			var value json.RawMessage
			if s.Broker.Admin(ctx, http.MethodGet, "/admin/v2/"+path, nil, &value) == nil {
				policies[policy] = string(value)
				break
			}
		}
	}
	return policies
}

func (s Pulsar) adminPath(partition int) string {
	return "/admin/v2/" + strings.Replace(s.Partition(partition), "://", "/", 1)
}
