package testenv

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

// StartKafka starts a Kafka cluster, or reuses one (Case.Shares). It returns once every broker lists all
// brokers and responds at its advertised address, and the internal topics have leaders. If the cluster
// does not start, the test ends with the verdict environment and the brokers' last log lines. The
// clusters of one test have different cluster IDs.
func (e *Env) StartKafka(spec KafkaSpec) *Kafka {
	e.t.Helper()
	spec.Version, spec.Image = e.pick("kafka", spec.Version, spec.Image, e.settings.Kafka)
	if spec.Brokers == 0 {
		spec.Brokers = 1
	}
	k := e.newKafka()
	k.version = spec.Version
	// An authorizer rejects the votes of other controllers until it has read the ACLs, for which it needs their quorum.
	needsController := spec.Spares > 0 || spec.Authorizer && spec.Brokers > 1
	k.topology = &kafka.Topology{
		Brokers: spec.Brokers, Spares: spec.Spares, DedicatedController: spec.DedicatedController || needsController,
		Ordinal: len(e.brokers), Config: spec.Config, BrokerConfig: spec.BrokerConfig,
		HostNames: spec.HostNames, Authorizer: spec.Authorizer,
	}
	k.security.Require(spec.Security.TLS, spec.Security.ClientCertificate, spec.Security.SASL)
	k.protocol = k.security.Protocol(spec.Config)
	p, err := k.plan(spec)
	if err != nil {
		e.endUnproven(evidence.NotStarted, "start kafka: %v", err)
	}
	e.start(p)
	k.openReference()
	if spec.HostNames {
		k.publishNames()
	}
	if e.c.Shares && !k.shared {
		*k.inherited, _ = k.partitions(e.ctx, "") // old brokers lack the request, and the faults that need the result
	}
	return k
}

// newKafka returns a handle that has no cluster yet.
func (e *Env) newKafka() *Kafka {
	k := &Kafka{
		wire: frames.New(), sent: &sentRequests{}, other: &otherAddresses{}, security: &kafka.Security{},
		inherited: new([]kafka.Partition), groups: new(sync.Map),
	}
	e.observe((*observed.Clients).WatchKafka, k.wire)
	if !e.ofSuite {
		k.sessions = frames.WatchSessions(k.wire)
	}
	return k
}

func (k *Kafka) openReference() {
	k.reference = &reference.Client{Brokers: k.adminAddresses, Legacy: k.Before(0, 10)}
	context.AfterFunc(k.env.ctx, k.reference.Close)
	k.watchCommits()
}

func (k *Kafka) plan(spec KafkaSpec) (plan, error) {
	bill, err := kafka.Jars(spec.Version)
	topology := *k.topology
	topology.Config = spec.Config
	if err == nil {
		err = topology.Check(spec.Version)
	}
	if err == nil {
		err = k.security.Check(spec.Version, spec.Config)
	}
	if err != nil {
		return plan{}, err
	}
	bill.Image = kafka.Layout.In(spec.Image)
	// Only the harness's own plaintext listener can be rewritten.
	custom := kafka.SetsListeners(spec.Config) || slices.ContainsFunc(slices.Collect(maps.Values(spec.BrokerConfig)), kafka.SetsListeners)
	nodes, err := limited(kafka.Nodes(bill, topology, k.security), spec.DataLimit, spec.Config, "log.dir", "log.dirs", "metadata.log.dir")
	if err != nil {
		return plan{}, err
	}
	return plan{
		name:       "kafka",
		version:    spec.Version,
		image:      spec.Image,
		secured:    k.security.Any(),
		concurrent: !custom && !spec.HostNames && !kafka.HasOneAddress(spec.Version),
		frames:     k.readableFrames,
		newLinks:   k.newLinks,
		usesLinks:  kafka.HasOneAddress(spec.Version),
		setting:    "BROKERFAULT_KAFKA=" + cmp.Or(spec.Image, spec.Version),
		nodes:      nodes,
		fits: func(runtime string) error {
			if runtime == "container" && spec.Brokers > 1 && kafka.HasOneAddress(spec.Version) {
				return errors.New("before 0.10.2 a broker has one address for clients and brokers alike, " +
					"and the one for clients does not lead from container to container: ask for one broker, or set BROKERFAULT_BACKEND=process")
			}
			return nil
		},
		spec:    []any{spec, topology.Ordinal},
		secrets: k.security,
		attach: func(b *Broker) {
			k.Broker, k.security = b, b.secrets.(*kafka.Security)
			for id := spec.Brokers + 1; id <= topology.Size(); id++ {
				b.state.setAbsent(kafka.NodeName(id), true)
			}
		},
		ready:   k.answers,
		warm:    func(ctx context.Context) error { return k.probes().AssignsProducerIDs(ctx) },
		settled: func(ctx context.Context) error { return k.probes().Settled(ctx) },
		before: func(node string) Probe {
			id, isBroker := kafka.BrokerID(node)
			if !isBroker || !kafka.HasZooKeeper(spec.Version) {
				return nil
			}
			return func(ctx context.Context) error { return k.probes().Unregistered(ctx, id) }
		},
		with: func(c Change) (plan, error) {
			next := spec
			next.Config = c.on(spec.Config)
			if c.Version != "" {
				next.Version, next.Image = c.Version, c.Image
			}
			return k.plan(next)
		},
		standstill: k.lacksMajority,
		rejection:  k.rejection,
		step: func() map[string]string {
			set := kafka.ProtocolOf(spec.Version)
			maps.DeleteFunc(set, func(key, _ string) bool { _, own := spec.Config[key]; return own })
			return set
		},
		verifyChange: k.verifyChange,
		handshakes:   map[string]handshake{kafka.ClientPort: kafka.HandshakeOver(k.security.Protocol(spec.Config))},
		inspect:      k.inspect,
		cache:        frames.NewCache(),
		countErrors:  func() { k.wire.CountErrors(frames.IsError) },
	}, nil
}

func (k *Kafka) probes() kafka.Probes {
	return kafka.Probes{View: view{k.Broker}, Version: k.version, Brokers: k.IDs(), Protocol: k.protocol, HostNames: k.topology.HostNames}
}

// answers is the readiness probe.
func (k *Kafka) answers(ctx context.Context) error {
	if err := k.probes().Ready(ctx); err != nil {
		return err
	}
	return k.admitsClients(ctx)
}
