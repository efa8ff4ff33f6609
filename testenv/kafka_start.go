package testenv

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rewrite"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logfile"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// StartKafka starts a Kafka cluster, or reuses one (Case.Shares). It returns once every broker lists all brokers and
// responds at its advertised address, and the internal topics have leaders. If the cluster does not start, the test
// ends as inconclusive and quotes the errors in the brokers' logs. The clusters of one test have different
// cluster IDs.
func (e *Env) StartKafka(spec KafkaSpec) *Kafka {
	e.t.Helper()
	k, err := e.holder.StartKafka(spec)
	e.endIf(err)
	return k
}

func (h *holder) StartKafka(spec KafkaSpec) (*Kafka, error) {
	h.Helper()
	version, image, err := h.leases.Pick("kafka", spec.Version, spec.Image, h.Settings.Kafka)
	if err != nil {
		return nil, err
	}
	spec.Version = version
	spec.Image = image
	spec.Brokers = cmp.Or(spec.Brokers, 1)
	k := newKafka(h)
	k.control.Version = spec.Version
	// An authorizer rejects the votes of other controllers until it has read the ACLs, for which it needs their quorum.
	needsController := spec.Spares > 0 || spec.Authorizer && spec.Brokers > 1
	k.control.Topology = kafka.Topology{
		Brokers: spec.Brokers, Spares: spec.Spares, DedicatedController: spec.DedicatedController || needsController,
		Ordinal: h.earlierClusters + len(h.leases.All()), Config: spec.Config, BrokerConfig: spec.BrokerConfig,
		HostNames: spec.HostNames, Authorizer: spec.Authorizer,
	}
	k.control.Security.Require(spec.Security.TLS, spec.Security.ClientCertificate, spec.Security.SASL)
	k.control.Protocol = k.control.Security.Protocol(spec.Config)
	p, err := k.plan(spec)
	if err != nil {
		return nil, evidence.Environmentf(evidence.NotStarted, "start kafka: %v", err)
	}
	if err := h.leases.Start(h.scheduler, p); err != nil {
		return nil, err
	}
	k.openReference()
	if spec.HostNames {
		k.control.PublishNames(h.Scope.CloseAtEnd)
	}
	if h.Case.Shares && !k.nodes.IsShared() {
		// Old brokers do not support this request, but neither do they support the faults that need the result.
		k.control.Inherited, _ = k.control.Partitions(h.Scope.Context(), "")
	}
	return k, nil
}

func newKafka(h *holder) *Kafka {
	c := &kafka.Cluster{Wire: frames.New(), Security: new(kafka.Security)}
	h.observe((*observed.Clients).WatchKafka, c.Wire)
	if !h.Case.OfSuite {
		c.Sessions = frames.WatchSessions(c.Wire)
	}
	return &Kafka{
		Broker: &Broker{holder: h}, kafkaHandle: hooks.NewKafkaHandle(c),
		control: c, sent: new(sentRequests), other: new(otherAddresses),
	}
}

func (k *Kafka) openReference() {
	k.control.Reference = &reference.Client{Brokers: k.control.AdminAddresses, Legacy: k.Before(0, 10)}
	context.AfterFunc(k.nodes.Context(), k.control.Reference.Close)
}

func (k *Kafka) plan(spec KafkaSpec) (lease.Plan, error) {
	distribution, err := kafka.Jars(spec.Version)
	if err != nil {
		return lease.Plan{}, err
	}
	topology := k.control.Topology
	topology.Config = spec.Config
	if err := cmp.Or(topology.Check(spec.Version), k.control.Security.Check(spec.Version, spec.Config)); err != nil {
		return lease.Plan{}, err
	}
	distribution.Image = kafka.Layout.In(spec.Image)
	// Concurrent tests need rewritten addresses, which the links can provide only for the harness's own listener.
	brokerConfigs := slices.Collect(maps.Values(spec.BrokerConfig))
	setsListeners := kafka.SetsListeners(spec.Config) || slices.ContainsFunc(brokerConfigs, kafka.SetsListeners)
	nodes, err := lease.LimitData(kafka.Nodes(distribution, topology, k.control.Security), spec.DataLimit, spec.Config,
		"log.dir", "log.dirs", "metadata.log.dir")
	if err != nil {
		return lease.Plan{}, err
	}
	return lease.Plan{
		Name:       "kafka",
		Version:    spec.Version,
		Image:      spec.Image,
		Secured:    k.control.Security.Any(),
		Concurrent: !setsListeners && !spec.HostNames && !kafka.HasOneAddress(spec.Version),
		Frames:     k.readableFrames,
		NewLinks:   k.newLinks,
		UsesLinks:  kafka.HasOneAddress(spec.Version),
		Setting:    "BROKERFAULT_KAFKA=" + cmp.Or(spec.Image, spec.Version),
		Nodes:      nodes,
		Fits: func(name string) error {
			if name == "container" && spec.Brokers > 1 && kafka.HasOneAddress(spec.Version) {
				return errors.New("before 0.10.2 a broker has one address for clients and brokers alike, " +
					"and other containers cannot reach it: use one broker, or set BROKERFAULT_BACKEND=process")
			}
			return nil
		},
		Spec:    []any{spec, topology.Ordinal},
		Secrets: k.control.Security,
		Bind: func(whole *lease.Selection) {
			k.bind(whole)
			k.control.Target = whole
			k.control.Security = whole.Secrets().(*kafka.Security)
			for id := spec.Brokers + 1; id <= topology.Size(); id++ {
				whole.SetAbsent(kafka.NodeName(id), true)
			}
		},
		Ready:   k.control.Ready,
		Warm:    k.control.AssignsProducerIDs,
		Settled: k.control.Settled,
		Before: func(node string) Probe {
			id, isBroker := kafka.BrokerID(node)
			if !isBroker || !kafka.HasZooKeeper(spec.Version) {
				return nil
			}
			return func(ctx context.Context) error { return k.control.Unregistered(ctx, id) }
		},
		Assist: func(n runtime.Node) poll.Probe { return topology.EndFormerSession(spec.Version, n) },
		With: func(c lease.Change) (lease.Plan, error) {
			next := spec
			next.Config = c.On(spec.Config)
			if c.Version != "" {
				next.Version = c.Version
				next.Image = c.Image
			}
			return k.plan(next)
		},
		Standstill: k.control.LacksMajority,
		Rejection:  k.rejection,
		Step: func() map[string]string {
			protocol := kafka.ProtocolOf(spec.Version)
			for key := range spec.Config { // The case's own settings take precedence.
				delete(protocol, key)
			}
			return protocol
		},
		VerifyChange: k.control.VerifyChange,
		Handshakes:   map[string]lease.Handshake{kafka.ClientPort: kafka.HandshakeOver(k.control.Security.Protocol(spec.Config))},
		Inspect:      k.inspect,
		Cache:        frames.NewCache(),
		Backlog:      k.control.Backlog,
	}, nil
}

// inspect installs the layers of a link. From the client to the broker, they count traffic, record request versions,
// inject frame faults, cache lookups and rewrite addresses. On a shared cluster, the test's private links always
// terminate TLS, because they have to rewrite the addresses in responses.
func (k *Kafka) inspect(_ string, l *link.Link) {
	l.Inspect(k.layers(l, k.sent.at(l), k.nodes.Plan().Cache.Behind(k.control.Wire.At(l)), k.nodes.Routes()))
}

// layers puts the other layers of [Kafka.inspect] around faults.
func (k *Kafka) layers(l *link.Link, sent *kafka.Requests, faults link.Inspector, routes rewrite.Routes) link.Inspector {
	c, leases := k.control, k.holder.leases
	layers := rewrite.Responses(faults, rewrite.Kafka(routes))
	layers = leases.Tap(l, frames.Tally, sent.Watch(layers))
	configs := append(slices.Collect(maps.Values(c.Topology.BrokerConfig)), c.Topology.Config)
	switch {
	case !c.Protocol.TLS():
	case k.nodes.IsShared():
		c.TerminatesTLS.Store(true)
		asBroker, asClient := c.Security.LinkTLS()
		layers = rewrite.TLS(layers, asBroker, asClient)
	case k.holder.Case.NoFault: // The case may be about the TLS handshake, and has no recovery to judge.
	case c.Security.Any() && leases.ReadsTLS(configs...):
		c.TerminatesTLS.Store(true)
		layers = rewrite.TLSOfClients(layers, c.LinkTLS)
	}
	return layers
}

// readableFrames returns the frame rules of the links, or nil if the links see only encrypted bytes.
func (k *Kafka) readableFrames() *framing.Rules {
	if k.control.Opaque() {
		return nil
	}
	return k.control.Wire
}

// sentRequests records what one test's clients have sent to each broker.
type sentRequests struct {
	byLink sync.Map // *link.Link to *kafka.Requests
}

func (s *sentRequests) at(l *link.Link) *kafka.Requests {
	requests, _ := s.byLink.LoadOrStore(l, new(kafka.Requests))
	return requests.(*kafka.Requests)
}

// versionsLimit is the timeout for asking a broker which API versions it accepts. It is short because the request delays
// a wait that is in progress. A broker that does not respond in time counts as having rejected nothing.
const versionsLimit = 2 * time.Second

// rejection describes a request that clients have sent at least the given number of times, in a version that the broker
// does not accept. The broker closes the connection then, so clients see nothing but EOF.
func (k *Kafka) rejection(ctx context.Context, times int) string {
	if kafka.HasOneAddress(k.control.Version) {
		return "" // The harness's own requests would pass through the links.
	}
	upgraded := k.nodes.Upgraded()
	for _, id := range k.control.Running() {
		found := ""
		if k.control.Opaque() {
			found = k.loggedRejection(id, times)
		} else {
			accepted, err := k.acceptedVersions(ctx, id)
			if err == nil {
				found = k.sent.at(k.control.Link(id)).Unsupported(accepted, upgraded.At, times)
			}
		}
		if found != "" {
			return found
		}
	}
	return ""
}

func (k *Kafka) acceptedVersions(ctx context.Context, id int) (kafka.Versions, error) {
	ctx, cancel := context.WithTimeout(ctx, k.nodes.Scaled(versionsLimit))
	defer cancel()
	if k.nodes.IsAttached() {
		return k.nodes.Attached().KafkaVersions(ctx, id)
	}
	return kafka.AcceptedVersions(ctx, k.control.Admin(id), cmp.Or(k.nodes.Upgraded().Release, k.control.Version))
}

// loggedRejection looks for a rejection in the broker's log, for links that see only encrypted bytes. Their cluster is
// not shared, so the log is about this test's clients. Several entries are required, because a single one may come from
// a client that has chosen another version since.
func (k *Kafka) loggedRejection(id, times int) string {
	node := k.part(kafka.NodeName(id)).nodes.Processes()[0]
	log, _ := logfile.ReadFrom(node.LogFile(), k.nodes.LogFrom(node)) // Without a log there is no evidence.
	if found := kafka.LoggedRejection.FindAllString(log, -1); len(found) >= max(times, lease.RejectionRepeats) {
		return "the broker logs " + found[len(found)-1]
	}
	return ""
}

func (k *Kafka) newLinks(faults link.Inspector) (map[string]*link.Link, error) {
	links, routes, err := k.nodes.CopyLinks(kafka.ClientPort)
	layers := rewrite.Responses(faults, rewrite.Kafka(routes))
	if k.control.Protocol.TLS() {
		asBroker, asClient := k.control.Security.LinkTLS()
		layers = rewrite.TLS(layers, asBroker, asClient)
	}
	for _, l := range links {
		l.Inspect(layers)
	}
	return links, err
}
