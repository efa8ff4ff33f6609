package testenv

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	kafkaframes "github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
	rocketmqframes "github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

// AttachKafka puts links in front of a running broker that has the protocol of Kafka 1.0 or newer. [Kafka.Node] takes that
// cluster's own IDs. If an address cannot be used, the test ends within seconds, with the verdict environment and the reason.
func (e *Env) AttachKafka(a Attached) *Kafka {
	e.t.Helper()
	spec := e.checkAttached("kafka", a)
	k := e.newKafka()
	k.topology = new(kafka.Topology)
	k.terminatesTLS = spec.TLS != nil
	// A link that presents the user's certificate must not admit everybody.
	isMutual := k.terminatesTLS && (len(spec.TLS.Certificates) > 0 || spec.TLS.GetClientCertificate != nil)
	k.security.Require(k.terminatesTLS, isMutual, "")
	faults := func(l *link.Link) link.Inspector { return k.sent.at(l).Watch(k.wire.Inspect) }
	k.Broker = e.attachTo(spec, attached.Kafka(spec, k.security, faults), plan{
		name:        "kafka",
		frames:      k.readableFrames,
		rejection:   k.rejection,
		countErrors: func() { k.wire.CountErrors(kafkaframes.IsError) },
	})
	k.version = k.attached.KafkaRelease()
	k.openReference()
	return k
}

// createOwnTopic creates a topic on an attached broker, and has it deleted when the test ends.
func (k *Kafka) createOwnTopic(ctx context.Context, t kafka.Topic) error {
	// After a lost response, createTopic would take a topic that exists for its own.
	known, err := k.metadataOf(ctx, k.anyAdmin(), t.Name)
	if err != nil {
		return fmt.Errorf("check that it is new: %w", err)
	}
	if kafka.FindPartition(known, t.Name, 0) != nil {
		return kerr.TopicAlreadyExists
	}
	if err := k.createTopic(ctx, t); err != nil {
		return err
	}
	k.attached.Created.Add(t.Name, func(ctx context.Context) error { return k.DeleteTopic(ctx, t.Name) })
	return nil
}

// AttachPulsar is [Env.AttachKafka] for Pulsar's brokers or its proxy. The IDs of [Pulsar.Node] count from 1: first the given
// addresses, and then the brokers that lookups name.
func (e *Env) AttachPulsar(a Attached) *Pulsar {
	e.t.Helper()
	spec := e.checkAttached("pulsar", a)
	p := e.newPulsar()
	p.version = attached.Version
	p.terminatesTLS = spec.TLS != nil
	p.security = pulsar.NewSecurity(p.terminatesTLS, false)
	p.security.GivenToken = spec.Token
	p.Broker = e.attachTo(spec, attached.Pulsar(spec, p.security, p.wire.Inspect), plan{
		name:        "pulsar",
		frames:      func() *framing.Rules { return p.wire },
		countErrors: func() { p.wire.CountErrors(pulsarframes.IsError) },
	})
	return p
}

var errOnlyProxy = errors.New("only the gRPC proxy of RocketMQ is attached, which has neither admin requests nor the remoting protocol")

// AttachRocketMQ is [Env.AttachKafka] for RocketMQ's gRPC proxies. The address of a name server is rejected. A proxy
// offers no administration, so the test needs existing topics and groups, and cannot use package numbered.
func (e *Env) AttachRocketMQ(a Attached) *RocketMQ {
	e.t.Helper()
	spec := e.checkAttached("rocketmq", a)
	r := &RocketMQ{topics: new(sync.Map), groups: new(sync.Map), wire: rocketmqframes.New()}
	r.Broker = e.attachTo(spec, attached.RocketMQ(), plan{name: "rocketmq", frames: func() *framing.Rules { return r.wire }})
	r.proxies = len(r.nodes)
	return r
}
