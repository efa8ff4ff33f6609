// Package explore runs random episodes of a client on a real broker, and reduces those that fail.
//
// An episode is a [schedule.Schedule]: settings, calls and faults. It creates a client behind links of its own, plays
// the schedule, lets the client settle, and judges its history with the rules of package check. Every fault ends
// by itself or with Close, so a correct client completes every call. Hundreds of episodes share one broker and a few topics.
//
// generate.go and aim.go draw schedules, producer.go and consumer.go play them, search.go groups their failures, shrink.go
// reduces them, suite.go replays them as cases, and reporter.go reports those. A suite supplies a [Driver].
// situations.go uses the same drivers and faults for fixed calls, whose endings a comparison reads.
package explore

import (
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// Driver is the harness's own client for one cluster. It is used concurrently, and bypasses the fault proxies.
type Driver interface {
	// Connect returns a new path to the cluster, with the client under test bound to it.
	Connect(log io.Writer) (*Path, error)
	NewTopic(ctx context.Context, use Use) (Topic, error)
	// Ping returns nil once the broker has responded to a cheap request.
	Ping(ctx context.Context) error
}

// Use describes what an episode needs of its topic. Episodes with an equal Use can share a topic.
type Use struct {
	Kind schedule.Kind
	// Failover says that the episodes have a fault with [Fault.Failover], which affects all users of the topic.
	Failover bool
	// Dedicated says that the episodes have a fault with [Fault.Dedicated], so they use the topic one at a time.
	Dedicated bool
	// Fixed asks for the same number of partitions in every run.
	Fixed bool
}

// Topic is a topic that several episodes use, each with a group of its own.
type Topic interface {
	// The embedded topic has no group.
	store.Topic
	Name() string
	// Partitions returns the current number of partitions.
	Partitions() int
	// AddGroup does what a new group needs before its first member starts.
	AddGroup(ctx context.Context, group string) error
	// CommittedBy is Committed for an episode's group. It returns nil if commits cannot be observed.
	CommittedBy(ctx context.Context, group string) ([]int64, error)
	Delete(ctx context.Context) error
}

// Persist repeats a request of a driver for up to 30 s, until it succeeds.
func Persist(ctx context.Context, request func() error) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return retry(ctx, request)
}

// Path holds the fault proxies (links) between one producer or group member and the cluster.
type Path struct {
	Client
	Rules *framing.Rules
	// Relay is nil unless the client uses gRPC.
	Relay *rawgrpc.Relay
	// CloseRest closes what has outlived the path's producer or consumers, and may be called again. It may be nil.
	CloseRest func()
	// links maps each address of the cluster to its proxy.
	links map[string]*link.Link
}

// NewPath opens links with these rules to a *testenv.Kafka, *testenv.Pulsar or *testenv.RocketMQ. The cache may be nil.
func NewPath(broker hooks.PublicBroker, rules *framing.Rules, cache *framing.Cache) (*Path, error) {
	inspect := link.Inspector(rules.Inspect)
	if cache != nil {
		inspect = cache.Behind(inspect)
	}
	links, err := hooks.OfBroker(broker).NewLinks(inspect)
	return &Path{Rules: rules, links: links}, err
}

// Link returns the proxy for a client address of the cluster.
func (p *Path) Link(address string) *link.Link { return p.links[address] }

// Addresses maps client addresses of the cluster to the addresses of their links.
func (p *Path) Addresses(of ...string) []string {
	return seq.Map(of, func(address string) string { return p.Link(address).Address() })
}

func (p *Path) allLinks() []*link.Link { return slices.Collect(maps.Values(p.links)) }

// cut ends all traffic but keeps the ports, so that a client that still dials them reaches no other test.
func (p *Path) cut() {
	for _, l := range p.links {
		l.Cut()
	}
	if p.Relay != nil {
		_ = p.Relay.Close()
	}
}

func (p *Path) close() {
	p.cut()
	for _, l := range p.links {
		_ = l.Close()
	}
}

// Client has the constructors of the client under test, for one path.
type Client struct {
	Producer, Transactor func(episode.Setup) (episode.Producer, error)
	Consumer             func(episode.Setup, episode.Application) (episode.Consumer, error)
}

// Bind returns an API's constructors for one cluster. Constructors that the API lacks must not be called.
func Bind[Cluster any](api episode.API[Cluster], at func() Cluster) Client {
	return Client{
		Producer:   func(s episode.Setup) (episode.Producer, error) { return api.Producer(at(), s) },
		Transactor: func(s episode.Setup) (episode.Producer, error) { return api.Transactor(at(), s) },
		Consumer: func(s episode.Setup, app episode.Application) (episode.Consumer, error) {
			return api.Consumer(at(), s, app)
		},
	}
}

// Request is a kind of request with the ways in which it can fail.
type Request struct {
	Name string
	// Weights is the relative frequency of this request's faults in each kind of episode. Connection faults have 5 to
	// 7.
	Weights map[schedule.Kind]int
	// AtStart says that a client sends the request mostly when it connects.
	AtStart bool
	// Causes are calls and faults that make a running client send it. Those that an episode cannot have are ignored.
	Causes []string
	// Sent returns how many such requests the client has sent on a path. It may be nil.
	Sent   func(*Path) int
	Faults []Fault
}

// Weights returns [Request.Weights].
func Weights(producer, transactions, consumer int) map[schedule.Kind]int {
	return map[schedule.Kind]int{schedule.Producer: producer, schedule.Transactions: transactions, schedule.Consumer: consumer}
}

// Fault is one way to fail. It must end by itself, or with its context.
type Fault struct {
	Name string
	// Counted says that it takes [Injection.Times], and Timed that it takes [Injection.For]. A fault that is only
	// counted may get zero times, and then applies until the context of Inject ends.
	Counted, Timed bool
	// Failover says that the fault may change a partition's leader ([episode.Setup.Failover]).
	Failover bool
	// Silent says that a request may get no response ([episode.Setup.Silent]). Such a fault never persists while a
	// client closes.
	Silent bool
	// Fatal says that a request may be rejected permanently ([episode.Setup.Fatal]).
	Fatal bool
	// Forgets says that the broker has lost a producer's sequence or a consumer's position, so that records may come again.
	Forgets bool
	// Dedicated says that the episode needs the topic to itself.
	Dedicated bool
	// Inject applies the fault, and may block. Its error is a harness failure.
	Inject func(ctx context.Context, in Injection) error
}

// Injection holds the target and the extent of a fault.
type Injection struct {
	*Path
	Topic Topic
	Group string
	Times int
	For   time.Duration
	// Hit is to be called whenever the fault takes effect. It does not block.
	Hit func()
}
