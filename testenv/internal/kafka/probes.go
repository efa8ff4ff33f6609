package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
)

// Probes checks the state of a running cluster.
type Probes struct {
	broker.View

	Version string
	// Brokers are the IDs of the members, whether they run or not.
	Brokers []int
	// Protocol is that of the client listener.
	Protocol Protocol
	// HostNames means that the brokers advertise their links by name.
	HostNames bool
}

func (p Probes) running() []int {
	return slices.DeleteFunc(slices.Clone(p.Brokers), func(id int) bool { return p.Down(NodeName(id)) })
}

// Admin returns the address for the harness's own requests to a broker: the inter-broker listener,
// which needs no authentication and which network faults do not affect.
func (p Probes) Admin(id int) string {
	port := InternalPort
	if HasOneAddress(p.Version) {
		port = ClientPort
	}
	if address, err := p.Address(NodeName(id), port); err == nil {
		return address
	}
	return p.Advertised(NodeName(id), ClientPort) // the broker is down, so its link refuses the connection
}

func (p Probes) anyAdmin() string { return p.Admin(append(p.running(), 1)[0]) }

// Settled is the probe that nothing of an earlier test's faults is to come. A broker that was paused for longer
// than its session with the controller is taken for dead once it runs again, until it has reported; the controller
// finds that out before it answers.
func (p Probes) Settled(ctx context.Context) error {
	if dist.Before(p.Version, 0, 11) {
		return p.InSync(ctx)
	}
	there := p.running()
	var errs error
	for _, id := range there { // with a ZooKeeper only the controller answers
		err := CouldCreate(ctx, p.Admin(id), p.Version, Topic{Name: "brokerfault-settled", Partitions: 1, Replicas: len(there)})
		if err == nil {
			return p.InSync(ctx)
		}
		errs = errors.Join(errs, fmt.Errorf("ask kafka-%d for a place for %d replicas: %w", id, len(there), err))
	}
	return errs
}

// Ready is the readiness probe.
func (p Probes) Ready(ctx context.Context) error {
	// A broker of 0.8 knows no brokers, itself included, before there is a topic.
	if err := p.coordinates(ctx); err != nil {
		return err
	}
	for _, id := range p.running() {
		if err := p.complete(ctx, id); err != nil {
			return fmt.Errorf("ask kafka-%d: %w", id, err)
		}
		if err := p.Handshake(ctx, NodeName(id), ClientPort, HandshakeOver(p.Protocol)); err != nil {
			return fmt.Errorf("connect to kafka-%d as clients do: %w", id, err)
		}
	}
	return nil
}

// complete asks one broker for its metadata, which has to name all brokers that are there and a
// leader of every partition that one of them could lead, and for the address that it advertises.
func (p Probes) complete(ctx context.Context, id int) error {
	known, err := Metadata(ctx, p.Admin(id))
	if err != nil {
		return err
	}
	at := map[int]string{}
	for _, b := range known.Brokers {
		at[int(b.NodeID)] = net.JoinHostPort(b.Host, fmt.Sprint(b.Port))
	}
	there := p.running()
	for _, other := range there {
		if at[other] == "" {
			return fmt.Errorf("it names the brokers %v, and not %d", at, other)
		}
	}
	if err := p.advertises(ctx, id, at[id]); err != nil {
		return err
	}
	for _, topic := range known.Topics {
		for _, partition := range topic.Partitions {
			could := len(there) == len(p.Brokers) || slices.ContainsFunc(partition.ISR, func(id int32) bool { return slices.Contains(there, int(id)) })
			if partition.Leader < 0 && could {
				return fmt.Errorf("partition %d of %q has no leader", partition.Partition, *topic.Topic)
			}
		}
	}
	return nil
}

// Omits returns an error while a running broker lists one of these brokers.
func (p Probes) Omits(ctx context.Context, gone []int) error {
	for _, id := range p.running() {
		known, err := Metadata(ctx, p.Admin(id))
		if err != nil {
			return err
		}
		for _, b := range known.Brokers {
			if slices.Contains(gone, int(b.NodeID)) {
				return fmt.Errorf("broker %d still lists broker %d", id, b.NodeID)
			}
		}
	}
	return nil
}

// advertises returns an error unless a broker leads clients to its link. known is its address in
// the metadata for other brokers.
func (p Probes) advertises(ctx context.Context, id int, known string) error {
	switch {
	case HasOneAddress(p.Version):
	case dist.Before(p.Version, 0, 11):
		return nil // it does not return its settings
	default:
		set, err := DescribeConfigs(ctx, p.Admin(id), p.Version, id)
		if err != nil {
			return err
		}
		known = set["advertised.listeners"]
	}
	if want := (Topology{HostNames: p.HostNames}).Advertised(p.Advertised(NodeName(id), ClientPort)); !strings.Contains(known, want) {
		return fmt.Errorf("it leads clients to %q, and not to %s", known, want)
	}
	return nil
}

// coordinates finds the coordinators, which makes the internal topics.
func (p Probes) coordinates(ctx context.Context) error {
	if dist.Before(p.Version, 0, 8, 2) {
		return nil // there is nothing to ask for
	}
	if _, err := FindCoordinator(ctx, p.anyAdmin(), GroupCoordinator, AnyKey); err != nil {
		return fmt.Errorf("find the coordinator of a group: %w", err)
	}
	if dist.Before(p.Version, 0, 11) {
		return nil
	}
	if _, err := FindCoordinator(ctx, p.anyAdmin(), TransactionCoordinator, AnyKey); err != nil {
		return fmt.Errorf("find the coordinator of a transaction: %w", err)
	}
	return nil
}

// Unregistered returns an error until ZooKeeper runs and has dropped the broker's earlier
// registration.
func (p Probes) Unregistered(ctx context.Context, id int) error {
	address, err := p.Address(ZooKeeper, ZooKeeper)
	if err != nil {
		return err
	}
	return Unregistered(ctx, address, id)
}

// InSync is the probe that all replicas of each partition are in sync, also those of the
// cluster's own topics. Until then a partition may lose its last leader with one more broker.
// For a single broker it always succeeds.
func (p Probes) InSync(ctx context.Context) error {
	known, err := Metadata(ctx, p.anyAdmin())
	if err != nil {
		return err
	}
	for _, topic := range known.Topics {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
			return fmt.Errorf("look at %q: %w", *topic.Topic, err)
		}
		for _, partition := range topic.Partitions {
			// The request's first version leaves out the replicas of a broker that is away, and has
			// this error instead.
			if err := kerr.ErrorForCode(partition.ErrorCode); err != nil {
				return fmt.Errorf("look at partition %d of %q: %w", partition.Partition, *topic.Topic, err)
			}
			if len(partition.ISR) < len(partition.Replicas) {
				return fmt.Errorf("of partition %d of %q, %v of the replicas %v are in sync", partition.Partition, *topic.Topic, partition.ISR, partition.Replicas)
			}
		}
	}
	return nil
}

// AssignsProducerIDs asks every broker for a producer ID, and returns an error if one is still loading.
// A broker fetches its first block of IDs on demand and rejects requests meanwhile. Old releases of sarama do not
// retry: they fail to create the producer, or silently send without idempotence.
func (p Probes) AssignsProducerIDs(ctx context.Context) error {
	if dist.Before(p.Version, 0, 11) {
		return nil
	}
	const coordinatorLoadInProgress = 14
	var loading error
	for _, id := range p.running() {
		response, err := RoundTrip(ctx, p.Admin(id), kmsg.NewPtrInitProducerIDRequest())
		if err != nil {
			return fmt.Errorf("ask kafka-%d for a producer ID: %w", id, err)
		}
		if response.(*kmsg.InitProducerIDResponse).ErrorCode == coordinatorLoadInProgress {
			loading = fmt.Errorf("kafka-%d has no producer IDs yet", id)
		}
	}
	return loading
}
