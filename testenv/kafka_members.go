package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// changeLimit bounds a fault that stops and starts brokers.
const changeLimit = readyLimit + 2*stopGrace

// IDs returns the IDs of the cluster's brokers in ascending order, whether they run or not. It omits
// spares and removed brokers.
func (k *Kafka) IDs() []int {
	if k.isAttached() {
		return k.attached.IDs()
	}
	return k.idsWhere(false)
}

func (k *Kafka) spares() []int { return k.idsWhere(true) }

func (k *Kafka) idsWhere(absent bool) (ids []int) {
	for id := 1; id <= k.topology.Size(); id++ {
		if k.state.isAbsent(kafka.NodeName(id)) == absent {
			ids = append(ids, id)
		}
	}
	return ids
}

// AddBroker returns a one-shot fault: one of [KafkaSpec.Spares], or a removed broker, joins the
// cluster. It takes effect once every broker lists it. It has no partitions until [Kafka.Reassign].
// It needs Kafka 2.4.
func (k *Kafka) AddBroker(id int) Fault {
	k.requireOwn("AddBroker")
	return k.changeMembers(kafka.NodeName(id)+" is added", func() (join, leave []int, err error) {
		if !slices.Contains(k.spares(), id) {
			err = fmt.Errorf("broker %d is not among the spares %v: see KafkaSpec.Spares", id, k.spares())
		}
		return []int{id}, nil, err
	})
}

// RemoveBroker returns a one-shot fault: a broker's replicas move to the other brokers, and it shuts
// down and becomes a spare. It takes effect once no broker lists it and its address refuses
// connections. It needs Kafka 2.4, and from 3.3 on [KafkaSpec.DedicatedController].
func (k *Kafka) RemoveBroker(id int) Fault {
	k.requireOwn("RemoveBroker")
	return k.changeMembers(kafka.NodeName(id)+" is removed", func() (join, leave []int, err error) {
		switch needed := min(2, k.topology.Brokers); {
		case k.topology.Combined(k.version):
			err = fmt.Errorf("broker %d is also a controller: set KafkaSpec.DedicatedController", id)
		case len(k.IDs()) <= needed:
			err = fmt.Errorf("writes need an ISR of %d, and only the brokers %v are left: add one first", needed, k.IDs())
		}
		return nil, []int{id}, err
	})
}

// RotateBrokers returns a one-shot fault: as many spares join as there are brokers, all partitions
// move to them, and the former brokers are removed. No former ID or address remains valid, except
// [Kafka.Bootstrap]. It needs Kafka 2.4.
func (k *Kafka) RotateBrokers() Fault {
	k.requireOwn("RotateBrokers")
	return k.changeMembers("all brokers are rotated", func() (join, leave []int, err error) {
		if join, leave = k.spares(), k.IDs(); len(join) < len(leave) {
			return nil, nil, fmt.Errorf("each of the brokers %v needs a spare, but the spares are %v: set KafkaSpec.Spares", leave, join)
		}
		return join[:len(leave)], leave, nil
	})
}

// changeMembers returns the fault in which some brokers join and then others leave.
func (k *Kafka) changeMembers(name string, choose func() (join, leave []int, err error)) Fault {
	var join, leave []int
	return Fault{
		Name: name, ofBroker: true, harms: true, BitesWithin: changeLimit,
		Apply: func(ctx context.Context) (err error) {
			if join, leave, err = choose(); err != nil {
				return err
			}
			if err := errors.Join(k.checkReassigns(), k.checkRunning(leave...)); err != nil {
				return err
			}
			for _, id := range join {
				k.state.setAbsent(kafka.NodeName(id), false)
			}
			if err := k.nodesOf(join...).startUp(ctx); err != nil || len(leave) == 0 {
				return err
			}
			return k.decommission(ctx, leave)
		},
		Bites: func(ctx context.Context) error {
			if len(join)+len(leave) == 0 {
				return errors.New("no broker has joined or left")
			}
			for _, id := range leave {
				if err := dialIsRefused(ctx, k.link(id)); err != nil {
					return err
				}
			}
			return errors.Join(k.probes().Omits(ctx, leave), k.answers(ctx), k.probes().AssignsProducerIDs(ctx))
		},
	}
}

func (k *Kafka) decommission(ctx context.Context, ids []int) error {
	stay := slices.DeleteFunc(k.IDs(), func(id int) bool { return slices.Contains(ids, id) })
	if err := k.checkRunning(stay...); err != nil {
		return err
	}
	all, err := k.partitions(ctx, "")
	if err != nil {
		return err
	}
	moved := kafka.Evacuate(all, stay)
	if err := k.reassign(ctx, moved); err != nil {
		return err
	}
	if err := k.await(ctx, k.brokersAgree(moved, hasReplicas)); err != nil {
		return err
	}
	if err := k.nodesOf(ids...).shutDown(ctx); err != nil {
		return err
	}
	for _, id := range ids {
		k.state.setAbsent(kafka.NodeName(id), true)
		if kafka.HasZooKeeper(k.version) {
			continue
		}
		// A KRaft controller places new replicas on every registered broker.
		err := k.askController(ctx, kerr.BrokerIDNotRegistered, func(ctx context.Context, address string) error { return kafka.Unregister(ctx, address, id) })
		if err != nil {
			return fmt.Errorf("unregister broker %d: %w", id, err)
		}
	}
	return nil
}

// ReplaceBroker returns a one-shot fault: a broker is killed and returns with an empty disk, under
// the same ID and address. It takes effect once the broker has started without logs and has rejoined
// every ISR. It needs Kafka 2.4, a second replica of each of its partitions, and a controller quorum
// without it.
func (k *Kafka) ReplaceBroker(id int) Fault {
	k.requireOwn("ReplaceBroker")
	var log string
	var logFrom int64
	return Fault{
		Name: kafka.NodeName(id) + " is replaced with an empty disk", ofBroker: true, harms: true, BitesWithin: changeLimit,
		Apply: func(ctx context.Context) error {
			if err := k.checkReplaceable(ctx, id); err != nil {
				return err
			}
			b := k.nodesOf(id)
			log = b.nodes[0].LogFile()
			logFrom = size(log)
			inSync := func(ctx context.Context) error { return k.await(ctx, k.InSync) }
			// A controller without data exits if the others still take it for their leader. Once it is fenced, they do not.
			fenced := func(ctx context.Context) error {
				return k.await(ctx, func(ctx context.Context) error { return k.probes().Omits(ctx, []int{id}) })
			}
			return inOrder(inSync, b.Kill().Apply, fenced, b.nodes[0].Wipe, b.startUp)(ctx)
		},
		Bites: func(ctx context.Context) error {
			text, err := readFrom(log, logFrom)
			if err != nil {
				return err
			}
			if !kafka.StartedEmpty(text) {
				return fmt.Errorf("broker %d has not logged a start without data", id)
			}
			return errors.Join(k.InSync(ctx), k.probes().AssignsProducerIDs(ctx))
		},
	}
}

func (k *Kafka) checkReplaceable(ctx context.Context, id int) error {
	if err := errors.Join(k.checkRunning(id), k.checkRunning(k.IDs()...)); err != nil {
		return err
	}
	if k.topology.Combined(k.version) && k.topology.Brokers < 3 {
		return errors.New("the controller quorum would not survive it: use three brokers, or two with KafkaSpec.DedicatedController")
	}
	if set := k.topology.Settings(id); set["log.dirs"]+set["metadata.log.dir"] != "" {
		return errors.New("only the harness's own data directory can be emptied: remove log.dirs and metadata.log.dir")
	}
	all, err := k.partitions(ctx, "")
	for _, p := range all {
		_, errNew := findPartition(*k.inherited, p)
		if needed := errNew != nil || strings.HasPrefix(p.Topic, "__"); needed && slices.Equal(p.Replicas, []int{id}) {
			return fmt.Errorf("broker %d has the only replica of %v", id, p)
		}
	}
	return err
}

// checkRunning returns an error unless the IDs are those of different running brokers.
func (k *Kafka) checkRunning(ids ...int) error {
	running := k.runningBrokers()
	for i, id := range ids {
		if !slices.Contains(running, id) {
			return fmt.Errorf("broker %d is not among the running brokers %v", id, running)
		}
		if slices.Contains(ids[:i], id) {
			return fmt.Errorf("broker %d is listed twice", id)
		}
	}
	return nil
}

func (k *Kafka) nodesOf(ids ...int) *Broker { return k.part(kafkaNodeNames(ids)...) }

func kafkaNodeNames(ids []int) (names []string) {
	for _, id := range ids {
		names = append(names, kafka.NodeName(id))
	}
	return names
}

func brokerNames(ids []int) string {
	if len(ids) == 0 {
		return "all brokers"
	}
	return strings.Join(kafkaNodeNames(ids), " and ")
}
