package up

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/subject"
)

// holder starts the brokers of package testenv without a test.
type holder interface {
	StartKafka(testenv.KafkaSpec) (*testenv.Kafka, error)
	StartPulsar(testenv.PulsarSpec) (*testenv.Pulsar, error)
	StartRocketMQ(testenv.RocketMQSpec) (*testenv.RocketMQ, error)
	AttachKafka(testenv.Attached) (*testenv.Kafka, error)
	AttachPulsar(testenv.Attached) (*testenv.Pulsar, error)
	AttachRocketMQ(testenv.Attached) (*testenv.RocketMQ, error)
	Leases() *lease.Set
	Begin(testenv.Fault) *lifecycle.Injection
	// Try runs call, and returns any error raised by a method without an error result, such as one that returns a
	// fault.
	Try(call func()) error
}

func (b *Broker) hold(s settings.Settings) {
	s.Runtime = cmp.Or(b.spec.Runtime, s.Runtime)
	b.scope = scope.New(context.Background(), func() {}, func(step string, _ time.Duration, err error) {
		if err != nil {
			b.report(lease.Event{Kind: "cleanup", Text: fmt.Sprintf("%s: %v", step, err)})
		}
	})
	h := hooks.NewHolder(testenv.Broker{})
	h.Init(lease.Options{
		Case:     &subject.Case{Name: "up/" + b.spec.Broker, Client: subject.Client{IsProgram: true}},
		Settings: &s, Scope: b.scope, Ports: b.spec.portsOfLinks(), Progress: b.report, Helper: func() {},
	})
	b.holder, b.leases = h, h.Leases()
	b.leases.Relaunch(func(_ string, l *broker.Launch) { l.JVM = slices.Concat(l.JVM, stockMemory[b.spec.Broker]) })
}

// report adds an event to the timeline, and shows it if it explains a wait or a leftover.
func (b *Broker) report(e lease.Event) {
	if e.Attr != "" {
		return
	}
	b.timeline.AddWait(e.Wait, e.Kind, "%s", e.Text)
	if !e.Routine && e.Kind != "note" {
		b.progress(strings.Join(strings.Fields(e.Text), " "))
	}
}

// connections returns how many connections clients have made, without those of the harness.
func (b *Broker) connections() int64 { return b.leases.ClientCounts().Connected }

func (b *Broker) whole() *lease.Selection { return b.leases.All()[0].Whole() }
