package testenv

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// fakeBroker returns a broker with these nodes. The broker is unknown to the Env's judge. The Env may be nil.
func fakeBroker(e *Env, name string, p lease.Plan, nodes ...runtime.Node) *Broker {
	if e != nil {
		return adopt(newHolder(e.holder.Options, e.endIf), name, p, nodes...)
	}
	return adopt(newHolder(lease.Options{
		Case: new(subject.Case), Settings: new(settings.Settings), Scope: scope.New(context.Background(), nil, nil),
		Progress: func(lease.Event) {}, Helper: func() {},
	}, func(err error) { panic(err) }), name, p, nodes...)
}

// adopt adds an always-ready broker with these nodes to h.
func adopt(h *holder, name string, p lease.Plan, nodes ...runtime.Node) *Broker {
	p.Name, p.Ready = name, succeeds
	b := &Broker{holder: h}
	b.bind(h.leases.Adopt("process", p, nodes...))
	return b
}

// firstBroker returns a Broker for all nodes of the Env's first cluster.
func firstBroker(e *Env) *Broker {
	b := &Broker{holder: e.holder}
	b.bind(e.leases.All()[0].Whole())
	return b
}

// idleNode is a node that does nothing.
type idleNode struct {
	*fakeNode
	name string
}

func (n idleNode) Name() string                 { return n.name }
func (idleNode) Kill(context.Context) error     { return nil }
func (idleNode) Address(string) (string, error) { return "", runtime.ErrNotRunning }

func idleNodes(names ...string) (nodes []runtime.Node) {
	for _, name := range names {
		nodes = append(nodes, idleNode{new(fakeNode), name})
	}
	return nodes
}

// echoRuntime runs echo servers as nodes, and counts the clusters that it has placed.
type echoRuntime struct {
	runtime.Runtime

	t              testing.TB
	scheduler      *scheduler.Scheduler
	machine        lease.Machine
	placed, probed atomic.Int32
	usesLinks      bool
}

func newEchoRuntime(t testing.TB) *echoRuntime {
	machine := lease.Machine{Starts: scheduler.Turnstile{Dir: t.TempDir(), Places: 1}}
	return &echoRuntime{t: t, scheduler: privateScheduler(t), machine: machine}
}

func (*echoRuntime) Name() string { return "echo" }
func (*echoRuntime) Relays() bool { return false }

func (r *echoRuntime) Place(_ context.Context, p runtime.Placement) ([]runtime.Node, error) {
	r.placed.Add(1)
	at := broker.Site{Port: func(string) int { return 1 }, Peer: func(string, string) string { return "" }}
	launch := func() broker.Launch { return p.Nodes[0].Launch(at) }
	return []runtime.Node{&echoNode{fakeNode: &fakeNode{launch: launch}, address: linktest.Serve(r.t, linktest.Echo)}}, nil
}

// start leases a cluster of one node.
func (r *echoRuntime) start(e *Env, spec string) *Broker { return r.startFor(e.holder, spec) }

func (r *echoRuntime) startFor(h *holder, spec string) (b *Broker) {
	b = &Broker{holder: h}
	h.endIf(h.leases.StartIn(r.scheduler, r, r.machine, lease.Plan{
		Name: "echo", Spec: spec, Concurrent: true, UsesLinks: r.usesLinks,
		Nodes: []broker.Node{{
			Name: "kafka-1", Ports: []broker.Port{{Name: "client", Client: true}},
			Launch: func(broker.Site) broker.Launch { return broker.Launch{JVM: []string{"-Xmx300m"}} },
		}},
		Handshakes: map[string]lease.Handshake{"client": echoes},
		Inspect:    func(string, *link.Link) {},
		Bind:       b.bind,
		Ready: func(ctx context.Context) error {
			r.probed.Add(1)
			return NoRetry(responds(b))(ctx)
		},
	}))
	return b
}

func responds(b *Broker) Probe {
	return func(ctx context.Context) error { return errors.Join(b.nodes.Handshakes(ctx)...) }
}

type echoNode struct {
	*fakeNode

	address string
	running atomic.Bool
}

func (n *echoNode) Start(context.Context) error     { n.running.Store(true); return nil }
func (n *echoNode) Kill(context.Context) error      { n.running.Store(false); return nil }
func (n *echoNode) Close(ctx context.Context) error { return n.Kill(ctx) }
func (*echoNode) Keep(context.Context) error        { return nil }
func (*echoNode) PID() int                          { return 0 }

func (n *echoNode) Address(string) (string, error) {
	if !n.running.Load() {
		return "", runtime.ErrNotRunning
	}
	return n.address, nil
}

// privateScheduler returns a scheduler whose clusters last until the test ends.
func privateScheduler(t testing.TB) *scheduler.Scheduler {
	s := scheduler.New(func() scheduler.Limits {
		return scheduler.Limits{Exclusive: 3, Dedicated: 3, CPUs: 2, IdleNodes: 9, IdleTime: time.Hour}
	})
	t.Cleanup(func() {
		for _, c := range s.Drain() {
			require.NoError(t, c.Stop(context.Background()))
		}
	})
	return s
}

// official has the Dockerfile steps that copy the jars to their location in each official image.
var official = map[string]string{
	"kafka":    "COPY --from=%s /opt/brokerfault/lib /opt/kafka/libs",
	"pulsar":   "COPY --from=%s /opt/brokerfault/lib /pulsar/lib",
	"rocketmq": "COPY --from=%s /opt/brokerfault/lib /home/rocketmq/rocketmq-5/lib",
}

// officialImage builds an image from the jars that tests already use, and returns its name. The image imitates the
// broker's official image: it has the same layout, an unprivileged user and an entry point.
func officialImage(t *testing.T, broker, version string) string {
	t.Helper()
	s, err := settings.FromEnvironment()
	require.NoError(t, err)
	rt, err := lease.RuntimeOf(t.Context(), s)
	require.NoError(t, err)
	distribution, err := catalogue.Jars(broker, version)
	require.NoError(t, err)
	jars, err := rt.Prepare(t.Context(), distribution, t.Logf)
	require.NoError(t, err)
	step := official[broker]
	if broker == "kafka" && version == "4.4.0" {
		step = strings.Replace(step, "/opt/kafka/libs", "/usr/share/java/kafka", 1) // Confluent's layout
	}
	return buildImage(t, broker+":"+version, "FROM "+s.BaseImage, strings.Replace(step, "%s", jars.Name, 1),
		"USER 1000", `ENTRYPOINT ["/bin/false"]`)
}

// buildImage builds an image that is removed when the test ends, and returns its name.
func buildImage(t *testing.T, name string, steps ...string) string {
	t.Helper()
	engine, err := client.New(client.FromEnv)
	require.NoError(t, err)
	text := strings.Join(steps, "\n")
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "Dockerfile", Mode: 0o644, Size: int64(len(text))}))
	_, err = w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	ref := "brokerfault-test/" + strings.ToLower((&Env{}).UniqueName(name))
	built, err := engine.ImageBuild(t.Context(), &files, client.ImageBuildOptions{Tags: []string{ref}, Remove: true, ForceRemove: true})
	require.NoError(t, err)
	defer built.Body.Close()
	said, err := io.ReadAll(built.Body)
	require.NoError(t, err)
	require.Contains(t, string(said), "Successfully tagged", "%s", said)
	t.Cleanup(func() {
		_, err := engine.ImageRemove(context.Background(), ref, client.ImageRemoveOptions{Force: true, PruneChildren: true})
		require.NoError(t, err)
		require.NoError(t, engine.Close())
	})
	return ref
}

// This test builds its own images. Tests that specify no Kafka release or image can also run on an image, with
// BROKERFAULT_KAFKA=IMAGE.
func TestBrokersRunFromImagesLaidOutAsTheOfficialOnes(t *testing.T) {
	tier.Harness(t)
	if places(t)[0] != "container" {
		t.Skip("brokers run as processes here")
	}
	t.Parallel()
	for broker, of := range map[string]struct {
		versions []string
		run      func(t *testing.T, e *Env, images []string)
	}{
		"kafka": {[]string{"3.9.2", "4.4.0"}, runsKafkaFromImages},
		"pulsar": {[]string{"3.0.2"}, func(_ *testing.T, e *Env, images []string) {
			pausesAndFlows(e, pulsarSubject(e, PulsarSpec{Image: images[0]}))
		}},
		"rocketmq": {[]string{"5.5.0"}, func(_ *testing.T, e *Env, images []string) {
			s, _ := rocketMQSubject(e, RocketMQSpec{Image: images[0]})
			pausesAndFlows(e, s)
		}},
	} {
		t.Run(broker, func(t *testing.T) {
			if broker != "kafka" {
				fullProfile(t)
			}
			t.Parallel()
			// Build the images before New, so that they are removed after the containers.
			images := make([]string, len(of.versions))
			for i, version := range of.versions {
				images[i] = officialImage(t, broker, version)
			}
			e := New(t, Case{Name: "testenv/image", Claim: "a broker runs from an image of the user's", Client: NoClient})
			of.run(t, e, images)
			require.Equal(t, of.versions[0]+" ("+images[0]+")", e.leases.Version())
		})
	}
}

// pausesAndFlows pauses and resumes the broker. The probe s.kept also sends and receives a message.
func pausesAndFlows(e *Env, s runningBroker) {
	e.Within("something is stored", 30*time.Second, s.put)
	e.Inject(s.broker.Pause()).Heal()
	e.Recovers("messages flow", 30*time.Second, s.kept)
}

// runsKafkaFromImages also kills the broker and upgrades it to the second image.
func runsKafkaFromImages(t *testing.T, e *Env, images []string) {
	t.Helper()
	k := e.StartKafka(KafkaSpec{Image: images[0]})
	require.Equal(t, "3.9.2", k.Version())
	require.NoError(t, k.CreateTopic(e.Context(), "orders", 1))
	client, err := kgo.NewClient(kgo.SeedBrokers(k.Addresses()...), kgo.DefaultProduceTopic("orders"), kgo.ConsumeTopics("orders"))
	require.NoError(t, err)
	e.CloseAtEnd("the client", client.Close)
	e.Within("an order is sent", 30*time.Second, func(ctx context.Context) error {
		return client.ProduceSync(ctx, kgo.StringRecord("order")).FirstErr()
	})
	e.Inject(k.Kill()).Heal()
	e.Inject(k.RestartWith(Change{Image: images[1]}))
	e.Recovers("the order is read", 30*time.Second, func(ctx context.Context) error {
		read := client.PollRecords(ctx, 1)
		if read.Err() == nil && read.NumRecords() == 0 {
			return errors.New("there is none")
		}
		return read.Err()
	})
}

func TestImageOfAnotherVersionIsRefused(t *testing.T) {
	tier.Harness(t)
	if places(t)[0] != "container" {
		t.Skip("brokers run as processes here")
	}
	image := officialImage(t, "kafka", "3.9.2")
	d, _ := scenario(t, func(tb testing.TB) {
		New(tb, Case{Client: NoClient}).StartKafka(KafkaSpec{Image: image, Version: "4.4.0"})
	})
	d.RequireVerdict(t, "environment")
	require.Equal(t, "start kafka: use the image \""+image+"\": it has kafka 3.9.2, not 4.4.0: ask for that version, or for none",
		d.Attrs()["reason"])
	require.Equal(t, "4.4.0 ("+image+")", d.Attrs()["broker_version"])
}

func TestImageIsRefusedWhereBrokersAreProcesses(t *testing.T) {
	out := badInput(t, 15*time.Second, nil, "BROKERFAULT_BACKEND=process", "BROKERFAULT_PULSAR=acme/pulsar:7", withJava(t))
	require.Contains(t, out,
		`start pulsar: run pulsar from the image "acme/pulsar:7": an image needs containers: set BROKERFAULT_BACKEND=container`)
	require.Contains(t, out, "broker_version acme/pulsar:7\n")
}
