package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/renameio/v2"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/registry"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/placeholders"
)

// trimLogsEvery is the interval for trimming logs, which bounds the disk space of a broker that stays up for days.
const trimLogsEvery = 10 * time.Minute

// Broker is a running broker with its API. Any goroutine may call its methods.
type Broker struct {
	spec     Spec
	progress func(line string)
	timeline *evidence.Timeline
	scope    *scope.Scope
	holder   holder
	leases   *lease.Set
	cluster  cluster
	// dir has the token and the files of placeholders. The supervisor removes it even after a kill.
	dir      string
	token    string
	closeAPI func()
	// intercepts reports whether RocketMQ's gRPC calls pass through a relay.
	intercepts bool

	// registry is the URL of the schema registry.
	registry string

	// turn is a semaphore that serializes injections, because one fault could disturb the verification of another.
	// Healing does not acquire it.
	turn chan struct{}
	// processes keeps an injection and a healing from stopping and starting nodes concurrently.
	processes sync.RWMutex
	// working is read-locked by each injection and heal, so that Close can wait for them.
	working sync.RWMutex

	mu     sync.Mutex
	status Status
	faults []*injected
}

// Status describes a running broker.
type Status struct {
	Broker  string `json:"broker"`
	Version string `json:"version"`
	// Values holds the values of the placeholders.
	Values map[string]string `json:"values"`
	// Nodes are the node names that a fault can select.
	Nodes []string `json:"nodes"`
	// Active has the faults that are not healed yet, the oldest first.
	Active []string `json:"active"`
	// StartMS is the time from the launch of the nodes until they were ready.
	StartMS   int64  `json:"start_ms"`
	Logs      string `json:"logs"`
	API       string `json:"api"`
	TokenFile string `json:"token_file"`
}

// WithoutSecrets returns a copy without the password and the token. A client's key is in a file, whose path stays.
func (s Status) WithoutSecrets() Status {
	s.Values = maps.Clone(s.Values)
	delete(s.Values, "password")
	delete(s.Values, "token")
	return s
}

// Start starts a broker of a checked spec, and returns once it is ready. Canceling ctx interrupts only the start.
func Start(ctx context.Context, s Spec, progress func(line string)) (*Broker, error) {
	if err := s.checkPortsAreFree(ctx); err != nil {
		return nil, err
	}
	given, err := settings.FromEnvironment()
	if err = errors.Join(err, sweep.CheckSettings(given)); err != nil {
		return nil, fmt.Errorf("read the settings: %w", err)
	}
	if err := supervisor.Supported(); err != nil {
		return nil, err
	}
	b := &Broker{spec: s, progress: progress, timeline: evidence.NewTimeline(), turn: make(chan struct{}, 1), closeAPI: func() {}}
	b.hold(given)
	rejected := b.holder.Try(func() { err = b.start(ctx) })
	if err = cmp.Or(rejected, err); err == nil {
		return b, nil
	}
	if errors.As(err, new(*evidence.EnvironmentError)) {
		_, reason := b.leases.Diagnose(err)
		err = errors.New(reason)
		b.timeline.Add("verdict", "%v: %v", evidence.Environment, err)
	}
	b.Close()
	return nil, err
}

func (b *Broker) start(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { b.scope.Cancel(context.Cause(ctx)) })()
	session, err := supervisor.Current()
	if err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp(session.Dir, dirPrefix); err != nil {
		return err
	}
	if b.cluster, err = startCluster(b.Context(), b.holder, b.spec); err != nil {
		return err
	}
	schemas, err := registry.Listen(ctx, nil)
	if err != nil {
		return err
	}
	b.scope.CloseAtEnd("the schema registry", schemas.Close)
	b.registry = schemas.URL
	if b.spec.Artifacts == "" {
		b.scope.Go(b.trimLogs)
	}
	b.status = Status{Broker: b.spec.Broker, Version: b.cluster.version, Logs: b.whole().LogDir()}
	b.status.StartMS = b.leases.Spent().Starting.Milliseconds()
	if err := b.readValues(); err != nil {
		return err
	}
	return b.serve()
}

func (b *Broker) trimLogs() {
	for b.scope.Pause(trimLogsEvery) {
		b.leases.TrimLogs()
	}
}

// log prints an event with a timestamp, for comparison with the broker's and the clients' logs.
func (b *Broker) log(format string, args ...any) {
	line := time.Now().Format("15:04:05.000Z07:00 ") + fmt.Sprintf(format, args...)
	b.timeline.Add("note", "%s", line)
	b.progress(line)
}

// keepEvidence saves the logs in a new directory, so that no run overwrites another.
func (b *Broker) keepEvidence() {
	if b.spec.Artifacts == "" {
		return
	}
	dir, err := os.MkdirTemp(b.spec.Artifacts, dirPrefix+time.Now().Format("20060102-150405-"))
	if err == nil {
		// The logs of a broker that was up for hours take longer to copy than those of a case.
		bundle := &evidence.Bundle{Dir: dir, Limit: time.Minute}
		record.AddTimeline(bundle, b.timeline)
		record.AddNodes(bundle, b.leases, nil)
		err = bundle.Summarize("faultgate up: " + b.spec.Broker + " " + b.leases.Version() + "\n")
	}
	if err != nil {
		b.progress("keep the logs: " + err.Error())
		return
	}
	b.progress("the logs are in " + dir)
}

func (b *Broker) readValues() error {
	all := b.cluster.values()
	values := map[string]string{"registry": b.registry}
	for _, name := range b.spec.placeholders() {
		values[name] = all[name]
		if slices.Contains(placeholders.InFiles, name) {
			values[name] = filepath.Join(b.dir, name+".pem")
			if err := renameio.WriteFile(values[name], []byte(all[name]), 0o600); err != nil {
				return fmt.Errorf("write {%s}: %w", name, err)
			}
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.status.Values = values
	return nil
}

// Status returns the current state.
func (b *Broker) Status() Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.status
	s.Nodes, _ = b.nodes()
	s.Values = maps.Clone(s.Values)
	s.Active = []string{}
	for _, f := range b.faults {
		if f.isActive {
			s.Active = append(s.Active, f.String())
		}
	}
	return s
}

// Context returns a context that ends if a node exits unexpectedly. Its cause includes the end of that node's log.
func (b *Broker) Context() context.Context { return b.scope.Context() }

// Close stops the broker and removes its files. Call it once.
func (b *Broker) Close() {
	b.closeAPI()
	b.scope.Cancel(errors.New("the broker is shutting down"))
	b.working.Lock()
	defer b.working.Unlock()
	b.keepEvidence()
	b.scope.End(nil)
	b.leases.Stop(verdict.Result{})
	_ = os.RemoveAll(b.dir)
}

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
	b.holder = h
	b.leases = h.Leases()
	b.leases.Relaunch(func(_ string, l *broker.Launch) { l.JVM = slices.Concat(l.JVM, stockMemory[b.spec.Broker]) })
}

// report adds an event to the timeline, and shows it as progress unless it is routine or a note.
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
