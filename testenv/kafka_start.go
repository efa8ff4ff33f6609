package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/link"
)

// StartKafka starts a Kafka of this Env's own, or takes over the one of an earlier test
// (Case.Shares), and returns once every broker names all brokers, answers at the address that it
// advertises to clients, and the internal topics of groups and transactions have leaders. If it
// does not start, the test ends with the verdict environment and the brokers' last
// log lines.
func (e *Env) StartKafka(spec KafkaSpec) *Kafka {
	e.t.Helper()
	spec.Version, spec.Image = e.pick("kafka", spec.Version, spec.Image, e.settings.Kafka)
	if spec.Brokers == 0 {
		spec.Brokers = 1
	}
	k := &Kafka{version: spec.Version, brokers: spec.Brokers, wire: frames.New()}
	if e.c.Concurrent || e.c.Shares {
		k.guests = mostGuests
	}
	k.security.Require(spec.Security.TLS, spec.Security.ClientCertificate, spec.Security.SASL)
	k.protocol = k.security.Protocol(spec.Config)
	p, err := k.plan(spec)
	if err != nil {
		e.endUnproven(evidence.NotStarted, "start kafka: %v", err)
	}
	p.spec, p.handle = spec, k
	started := e.start(p).plan.handle.(*Kafka)
	e.awaitProducerIDs(started)
	return started
}

func (k *Kafka) plan(spec KafkaSpec) (plan, error) {
	bill, err := kafka.Jars(spec.Version)
	if err == nil && (spec.Brokers < 0 || spec.Brokers > 9) {
		err = fmt.Errorf("%d brokers: there can be 1 to 9", spec.Brokers)
	}
	for id := range spec.BrokerConfig {
		if err == nil && (id < 1 || id > spec.Brokers) {
			err = fmt.Errorf("BrokerConfig has settings for broker %d: there are 1 to %d", id, spec.Brokers)
		}
	}
	if err == nil {
		err = k.security.Check(spec.Version, spec.Config)
	}
	if err != nil {
		return plan{}, err
	}
	bill.Image = kafka.Layout.In(spec.Image)
	guests := k.guests
	if k.security.Any() || kafka.HasOneAddress(spec.Version) || kafka.SetsListeners(spec.Config) {
		guests = 0
	}
	nodes, err := limited(kafka.Nodes(bill, spec.Brokers, spec.Config, spec.BrokerConfig, &k.security, guests), spec.DataLimit, spec.Config, "log.dir", "log.dirs", "metadata.log.dir")
	if err != nil {
		return plan{}, err
	}
	return plan{
		name:       "kafka",
		version:    spec.Version,
		image:      spec.Image,
		concurrent: guests > 0,
		setting:    "BROKERFAULT_KAFKA=" + cmp.Or(spec.Image, spec.Version),
		nodes:      nodes,
		fits: func(runtime string) error {
			if runtime == "container" && spec.Brokers > 1 && kafka.HasOneAddress(spec.Version) {
				return errors.New("before 0.10.2 a broker has one address for clients and brokers alike, " +
					"and the one for clients does not lead from container to container: ask for one broker, or set BROKERFAULT_BACKEND=process")
			}
			return nil
		},
		ready: func(b *Broker) Probe {
			k.Broker = b
			return k.answers
		},
		settled: func(*Broker) Probe { return k.settled },
		before: func(node string) Probe {
			id, isBroker := kafka.BrokerID(node)
			if !isBroker || !kafka.HasZooKeeper(spec.Version) {
				return nil
			}
			return func(ctx context.Context) error { return k.unregistered(ctx, id) }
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
		step: func() map[string]string {
			set := kafka.ProtocolOf(spec.Version)
			maps.DeleteFunc(set, func(key, _ string) bool { _, own := spec.Config[key]; return own })
			return set
		},
		verifyChange: k.verifyChange,
		handshakes:   map[string]handshake{kafka.ClientPort: kafka.HandshakeOver(k.security.Protocol(spec.Config))},
		inspect:      func(_ string, l *link.Link) { l.Inspect(k.wire.Inspect) },
	}, nil
}

// settled is the probe that nothing of an earlier test's faults is to come. A broker that was paused for longer
// than its session with the controller is taken for dead once it runs again, until it has reported; the controller
// finds that out before it answers.
func (k *Kafka) settled(ctx context.Context) error {
	if k.Before(0, 11) {
		return k.InSync(ctx)
	}
	there := k.runningBrokers()
	var errs error
	for _, id := range there { // with a ZooKeeper only the controller answers
		err := kafka.CouldCreate(ctx, k.admin(id), k.version, kafka.Topic{Name: "brokerfault-settled", Partitions: 1, Replicas: len(there)})
		if err == nil {
			return k.InSync(ctx)
		}
		errs = errors.Join(errs, fmt.Errorf("ask kafka-%d for a place for %d replicas: %w", id, len(there), err))
	}
	return errs
}

// answers is the readiness probe.
func (k *Kafka) answers(ctx context.Context) error {
	// A broker of 0.8 knows no brokers, itself included, before there is a topic.
	if err := k.coordinates(ctx); err != nil {
		return err
	}
	for _, id := range k.runningBrokers() {
		if err := k.complete(ctx, id); err != nil {
			return fmt.Errorf("ask kafka-%d: %w", id, err)
		}
		if err := k.shake(ctx, kafka.NodeName(id), kafka.ClientPort, k.Broker.plan.handshakes[kafka.ClientPort]); err != nil {
			return fmt.Errorf("connect to kafka-%d as clients do: %w", id, err)
		}
	}
	return k.admitsClients(ctx)
}

// complete asks one broker for its metadata, which has to name all brokers that are there and a
// leader of every partition that one of them could lead, and for the address that it advertises.
func (k *Kafka) complete(ctx context.Context, id int) error {
	known, err := kafka.Metadata(ctx, k.admin(id))
	if err != nil {
		return err
	}
	at := map[int]string{}
	for _, b := range known.Brokers {
		at[int(b.NodeID)] = net.JoinHostPort(b.Host, fmt.Sprint(b.Port))
	}
	there := k.runningBrokers()
	for _, other := range there {
		if at[other] == "" {
			return fmt.Errorf("it names the brokers %v, and not %d", at, other)
		}
	}
	if err := k.advertises(ctx, id, at[id]); err != nil {
		return err
	}
	for _, topic := range known.Topics {
		for _, p := range topic.Partitions {
			could := len(there) == k.brokers || slices.ContainsFunc(p.ISR, func(id int32) bool { return slices.Contains(there, int(id)) })
			if p.Leader < 0 && could {
				return fmt.Errorf("partition %d of %q has no leader", p.Partition, *topic.Topic)
			}
		}
	}
	return nil
}

// advertises returns an error unless a broker leads clients to its link. known is its address in
// the metadata for other brokers.
func (k *Kafka) advertises(ctx context.Context, id int, known string) error {
	switch {
	case kafka.HasOneAddress(k.version):
	case k.Before(0, 11):
		return nil // it does not return its settings
	default:
		set, err := kafka.DescribeConfigs(ctx, k.admin(id), k.version, id)
		if err != nil {
			return err
		}
		known = set["advertised.listeners"]
	}
	if !strings.Contains(known, k.link(id)) {
		return fmt.Errorf("it leads clients to %q, and not to %s", known, k.link(id))
	}
	return nil
}

// coordinates finds the coordinators, which makes the internal topics.
func (k *Kafka) coordinates(ctx context.Context) error {
	if dist.Before(k.version, 0, 8, 2) {
		return nil // there is nothing to ask for
	}
	if _, err := kafka.FindCoordinator(ctx, k.anyAdmin(), kafka.GroupCoordinator, kafka.AnyKey); err != nil {
		return fmt.Errorf("find the coordinator of a group: %w", err)
	}
	if dist.Before(k.version, 0, 11) {
		return nil
	}
	if _, err := kafka.FindCoordinator(ctx, k.anyAdmin(), kafka.TransactionCoordinator, kafka.AnyKey); err != nil {
		return fmt.Errorf("find the coordinator of a transaction: %w", err)
	}
	return nil
}

// unregistered returns an error until ZooKeeper runs and has dropped the broker's earlier
// registration.
func (k *Kafka) unregistered(ctx context.Context, id int) error {
	address, err := k.address(kafka.ZooKeeper, kafka.ZooKeeper)
	if err != nil {
		return err
	}
	return kafka.Unregistered(ctx, address, id)
}
