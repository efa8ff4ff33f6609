// Package hooks gives the workloads, and faultgate up, access to the parts of package testenv that are not public.
package hooks

import (
	"context"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/client/busy"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/support/valve"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
)

// Suite marks a test that runs a claim, a trial, an episode or a claim about a service. testenv.New takes it in place of
// the test.
//
// Such a case changes no credentials or certificates, so if it is Concurrent, it shares even a cluster with TLS or
// authentication. Its waits end within [judge.SuiteWaitLimit], and a wrapper's failure names the command that tests the
// library alone. That library's open bugs count as known, and settings seen in requests are attributed to the client.
type Suite struct{ testing.TB }

// Owners are the components of a *testenv.Env. Use them only on the test's goroutine, except where they say otherwise.
type Owners struct {
	Env

	Test     testing.TB
	Case     *subject.Case
	Settings *settings.Settings
	Leases   *lease.Set
	Faults   *lifecycle.Faults
	Busy     *busy.Set
	Services *service.Set
	Programs *program.Set
	Judge    *judge.Judge
	Record   *record.Record
}

// Env has the methods that may end the test, which the other components cannot do.
type Env interface {
	// Conclude records a check that needs no wait, and reports whether it passed. A failure acts like a failed wait.
	Conclude(c judge.Check, claim string, err error) bool
	// Named returns the waits of a check, which unlike those of testenv.Env.Named may be advisory.
	Named(c judge.Check) Waits
	// RecordFaults counts the faults that a workload has injected and healed itself as one fault of the test. If
	// noEffect is not nil, they have not taken effect, and the test ends.
	RecordFaults(name string, noEffect error)
	// Reject ends the test as inconclusive, because the case has made a mistake.
	Reject(format string, args ...any)
	// EndIf ends the test if reason is not nil.
	EndIf(reason error)
	// RunProgram is testenv.Env.RunProgram for a program that is ready to start. It returns a *testenv.Service.
	RunProgram(program.Deployment) any
	// ProgramOf returns the program of a *testenv.Service, or nil unless this case runs it as a program.
	ProgramOf(service any) *program.Runner
	// RunnerOf returns the runner of a *testenv.Service, or nil unless this case runs it.
	RunnerOf(any) *service.Runner
	// SeriesFault returns the testenv.Fault of a series, and CutFault that of a cut which is aimed at a message of a topic.
	SeriesFault(name string, s *service.Series) any
	CutFault(*lease.Dependency, service.Topic) any
}

// Waits is a testenv.NamedCheck.
type Waits interface {
	Check(claim string, probe func(context.Context) error) bool
	Holds(claim string, duration time.Duration, probe func(context.Context) error) bool
	Within(claim string, budget time.Duration, probe func(context.Context) error) bool
}

type ownersKey struct{}

// With returns the context for a *testenv.Env, from which [Of] gets its owners.
func With(ctx context.Context, o *Owners) context.Context {
	return context.WithValue(ctx, ownersKey{}, o)
}

// Of returns the owners of a *testenv.Env.
func Of(env interface{ Context() context.Context }) *Owners {
	return env.Context().Value(ownersKey{}).(*Owners)
}

// PublicBroker is a *testenv.Broker, *testenv.Kafka, *testenv.Pulsar or *testenv.RocketMQ.
type PublicBroker interface{ private() *lease.Selection }

// Handle makes the struct that embeds it a [PublicBroker], and adds no exported name to it.
type Handle struct{ nodes *lease.Selection }

// NewHandle returns the handle of some nodes.
func NewHandle(nodes *lease.Selection) Handle { return Handle{nodes} }

func (h Handle) private() *lease.Selection { return h.nodes }

// OfBroker returns the nodes that a broker selects.
func OfBroker(b PublicBroker) *lease.Selection { return b.private() }

// KafkaHandle lets [OfKafka] reach the cluster of the *testenv.Kafka that embeds it.
type KafkaHandle struct{ cluster *kafka.Cluster }

// NewKafkaHandle returns the handle of a cluster.
func NewKafkaHandle(c *kafka.Cluster) KafkaHandle { return KafkaHandle{c} }

func (h KafkaHandle) kafkaCluster() *kafka.Cluster { return h.cluster }

// OfKafka returns the cluster of a *testenv.Kafka.
func OfKafka(k interface{ kafkaCluster() *kafka.Cluster }) *kafka.Cluster { return k.kafkaCluster() }

// OnRemoval makes a *testenv.Kafka call notify once one of its faults, or DeleteTopic, has removed records of a topic.
func OnRemoval(k interface{ kafkaCluster() *kafka.Cluster }, topic string, notify func(kafka.Removal)) {
	k.kafkaCluster().OnRemoval.Store(topic, notify)
}

// PulsarHandle lets [PulsarTopics] reach the names that the *testenv.Pulsar which embeds it has seen.
type PulsarHandle struct{ topics *frames.Topics }

// NewPulsarHandle returns a handle that watches the commands of wire.
func NewPulsarHandle(wire *framing.Rules) PulsarHandle {
	topics := new(frames.Topics)
	topics.Watch(wire)
	return PulsarHandle{topics}
}

func (h PulsarHandle) pulsarTopics() *frames.Topics { return h.topics }

// PulsarTopics returns the topics that clients of a *testenv.Pulsar have named in their commands.
func PulsarTopics(p interface{ pulsarTopics() *frames.Topics }) *frames.Topics {
	return p.pulsarTopics()
}

// RocketMQ has the methods of a *testenv.RocketMQ that only the workloads need.
type RocketMQ interface {
	// NodeAddress returns the host:port at which remoting clients reach the broker with this ID.
	NodeAddress(id int) string
	// ReplicaAddress is like NodeAddress for the broker's replica.
	ReplicaAddress(id int) string
	// Requested returns the topics that the test's clients have looked up, and the groups that they have tried to consume
	// in. It sees gRPC clients only after Intercept, and remoting clients only with JSON headers, which are the default.
	Requested() (topics, groups []string)
	// Seen returns how many of these frames have reached the test's links. It ignores Nth.
	Seen(f rocketmq.Frames) int
	// HoldWrites makes the links hold the clients' writes to a topic, in both protocols, while a valve is closed.
	HoldWrites(topic string, v valve.Barrier)
}

// RocketMQHandle lets [OfRocketMQ] reach the *testenv.RocketMQ that embeds it.
type RocketMQHandle struct{ methods RocketMQ }

// NewRocketMQHandle returns the handle of a cluster.
func NewRocketMQHandle(r RocketMQ) RocketMQHandle { return RocketMQHandle{r} }

func (h RocketMQHandle) privateRocketMQ() RocketMQ { return h.methods }

// OfRocketMQ returns the private methods of a *testenv.RocketMQ.
func OfRocketMQ(r interface{ privateRocketMQ() RocketMQ }) RocketMQ { return r.privateRocketMQ() }

// HolderType is embedded in testenv.Broker, where H is the unexported type of its holder. It lets [NewHolder] create
// that type, which no other package can name.
type HolderType[H any] struct{}

func (HolderType[H]) newHolder() *H { return new(H) }

// NewHolder returns a holder of package testenv, which starts brokers without a test. Pass testenv.Broker{}, and call
// the holder's Init before its other methods.
func NewHolder[H any](of interface{ newHolder() *H }) *H { return of.newHolder() }
