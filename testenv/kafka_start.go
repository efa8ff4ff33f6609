package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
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
	k := &Kafka{version: spec.Version, brokers: spec.Brokers, wire: frames.New(), security: &kafka.Security{}}
	k.security.Require(spec.Security.TLS, spec.Security.ClientCertificate, spec.Security.SASL)
	k.protocol = k.security.Protocol(spec.Config)
	p, err := k.plan(spec)
	if err != nil {
		e.endUnproven(evidence.NotStarted, "start kafka: %v", err)
	}
	e.start(p)
	return k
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
	// Only the harness's own plaintext listener can be rewritten.
	custom := kafka.SetsListeners(spec.Config) || slices.ContainsFunc(slices.Collect(maps.Values(spec.BrokerConfig)), kafka.SetsListeners)
	nodes, err := limited(kafka.Nodes(bill, spec.Brokers, spec.Config, spec.BrokerConfig, k.security), spec.DataLimit, spec.Config, "log.dir", "log.dirs", "metadata.log.dir")
	if err != nil {
		return plan{}, err
	}
	return plan{
		name:       "kafka",
		version:    spec.Version,
		image:      spec.Image,
		secured:    k.security.Any(),
		concurrent: !custom && !kafka.HasOneAddress(spec.Version),
		setting:    "BROKERFAULT_KAFKA=" + cmp.Or(spec.Image, spec.Version),
		nodes:      nodes,
		fits: func(runtime string) error {
			if runtime == "container" && spec.Brokers > 1 && kafka.HasOneAddress(spec.Version) {
				return errors.New("before 0.10.2 a broker has one address for clients and brokers alike, " +
					"and the one for clients does not lead from container to container: ask for one broker, or set BROKERFAULT_BACKEND=process")
			}
			return nil
		},
		spec:    spec,
		secrets: k.security,
		attach:  func(b *Broker) { k.Broker, k.security = b, b.secrets.(*kafka.Security) },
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
		step: func() map[string]string {
			set := kafka.ProtocolOf(spec.Version)
			maps.DeleteFunc(set, func(key, _ string) bool { _, own := spec.Config[key]; return own })
			return set
		},
		verifyChange: k.verifyChange,
		handshakes:   map[string]handshake{kafka.ClientPort: kafka.HandshakeOver(k.security.Protocol(spec.Config))},
		inspect:      k.inspect,
	}, nil
}

func (k *Kafka) probes() kafka.Probes {
	return kafka.Probes{View: view{k.Broker}, Version: k.version, Brokers: k.brokers, Protocol: k.protocol}
}

// answers is the readiness probe.
func (k *Kafka) answers(ctx context.Context) error {
	if err := k.probes().Ready(ctx); err != nil {
		return err
	}
	return k.admitsClients(ctx)
}
