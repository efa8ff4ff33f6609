package lease

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/container"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/platform"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const (
	// PlaceLimit bounds the allocation of nodes. It is ample for downloading all jars and building an image.
	PlaceLimit = 20 * time.Minute
	// ReadyLimit bounds the start of a cluster. On a machine that is short of CPUs, Pulsar takes more than a minute.
	ReadyLimit = 3 * time.Minute
	// ResponseLimit is how long a cluster that was ready before may take to respond.
	ResponseLimit = 10 * time.Second
	// HealLimit bounds the healing of a fault, which may include a broker's start.
	HealLimit = ReadyLimit + 30*time.Second
)

// Start leases a ready cluster from a scheduler: one that other tests use or have used, or a new one.
func (s *Set) Start(from *scheduler.Scheduler, p Plan) error {
	s.o.Helper()
	s.version = p.Release()
	s.Attr("broker", p.Name)
	s.Attr("broker_version", p.Release())
	rt, err := RuntimeOf(s.ctx(), *s.o.Settings)
	if err != nil {
		return evidence.Environmentf(evidence.NotStarted, "%v", err)
	}
	on, err := machineOf(rt.Name(), s.o.Settings.Memory)
	if err != nil {
		return p.notStarted(err)
	}
	return s.StartIn(from, rt, on, p)
}

// StartIn is like [Set.Start], with a given runtime and machine.
func (s *Set) StartIn(from *scheduler.Scheduler, rt runtime.Runtime, on Machine, p Plan) error {
	s.o.Helper()
	s.runtime = rt.Name()
	s.Attr("runtime", rt.Name())
	if p.Fits != nil {
		if err := p.Fits(rt.Name()); err != nil {
			return p.notStarted(err)
		}
	}
	if s.relaunch != nil {
		p = launchedWith(p, func(l *broker.Launch) { s.relaunch(p.Name, l) })
	}
	l, err := s.acquire(from, p)
	for ready := false; !ready && err == nil; {
		if running, ok := l.grant.Cluster().(scheduled); ok {
			ready, err = l.reuse(running.cluster)
		} else {
			ready, err = l.create(rt, on)
		}
	}
	if err != nil {
		return err
	}
	l.active = true
	l.logReady = l.logSizes()
	l.grant.Ready(scheduled{l.cluster})
	return nil
}

func (p *Plan) notStarted(err error) error {
	return evidence.Environmentf(evidence.NotStarted, "start %s %s: %v", p.Name, p.Release(), err)
}

// acquire waits for a lease from the scheduler. The lease has no nodes yet.
func (s *Set) acquire(from *scheduler.Scheduler, p Plan) (*Lease, error) {
	defer measure(&s.spent.Queueing)()
	c := s.o.Case
	r := scheduler.Request{Key: s.runtime + " " + p.key(), Nodes: len(p.Nodes), Test: s.o.Name}
	allowsPrivateLinks := p.Concurrent && (!p.Secured || c.OfSuite)
	switch {
	case c.Concurrent && allowsPrivateLinks:
		r.Mode = scheduler.Shared
	case c.Shares && allowsPrivateLinks:
		r.Mode = scheduler.Exclusive
		r.Cohort = c.Cohort
	case c.Concurrent || c.Shares:
		r.Mode = scheduler.Exclusive
	}
	grant, err := from.Acquire(s.ctx(), r)
	if err != nil {
		return nil, evidence.Environmentf(evidence.NotStarted, "wait for a cluster: %v", err)
	}
	inCohort := r.Cohort != ""
	shared := r.Mode == scheduler.Shared || inCohort
	return s.add(&Lease{plan: p, grant: grant, inCohort: inCohort, shared: shared, active: grant.Joined()}), nil
}

// bind connects the lease and the holder's handle to the nodes of the lease's cluster.
func (l *Lease) bind() error {
	l.whole.nodes = l.members
	l.logFrom = l.logSizes()
	l.plan.Bind(l.whole)
	if err := l.openLinks(); err != nil {
		return l.plan.notStarted(err)
	}
	return nil
}

// reuse binds a running cluster, and reports whether it is usable. A cluster that other tests are using is not probed.
func (l *Lease) reuse(c *cluster) (usable bool, err error) {
	s := l.set
	name := l.whole.name
	release := l.plan.Release()
	s.o.Helper()
	defer measure(&s.spent.Starting)()
	l.cluster = c
	if err := l.bind(); err != nil {
		return false, err
	}
	switch {
	case l.grant.Joined():
		if !c.state.join(s) {
			return false, evidence.Environmentf(evidence.BrokerExited, "the shared cluster of %s %s has exited", name, release)
		}
		s.Say("broker", "%s %s is shared with running tests", name, release)
	case c.state.alive() && l.isHealthy() && c.state.join(s):
		s.Say("broker", "%s %s is reused from an earlier test", name, release)
	default:
		l.discard()
		l.grant.ReplaceCluster()
		return false, nil
	}
	return true, nil
}

func (l *Lease) isHealthy() bool {
	// Settled comes first, because a cluster that has not settled may pass its readiness probe and then fail it again.
	for _, probe := range []poll.Probe{l.plan.Settled, l.plan.Ready, l.plan.Warm} {
		if probe == nil {
			continue
		}
		if _, err := poll.Until(l.set.ctx(), poll.Options{Budget: l.Scaled(ResponseLimit)}, probe); err != nil {
			l.set.Say("broker", "an idle cluster is unhealthy and is replaced: %v", err)
			return false
		}
	}
	return true
}

// create starts a new cluster. It returns false if the lease has meanwhile been given a cluster that another test
// released.
func (l *Lease) create(rt runtime.Runtime, on Machine) (usable bool, err error) {
	s, p := l.set, &l.plan
	s.o.Helper()
	l.cluster = newCluster(l.plan)
	l.whole.nodes = nil
	l.whole.links = nil
	title := l.whole.name + " " + p.Release()
	wait := evidence.Begun(title+" starts", 0)
	s.o.Progress(Event{Kind: "broker", Text: title + ", runtime " + rt.Name(), Wait: wait})
	l.state.join(s)
	prepared := measure(&s.spent.Preparing)
	err = l.place(s.ctx(), rt, s.o.Ports)
	prepared()
	if err != nil {
		return false, p.notStarted(err)
	}
	if err := l.bind(); err != nil {
		return false, err
	}
	var leave func()
	l.grant.WhileNeeded(s.ctx(), func(ctx context.Context) {
		if err = l.awaitMemory(ctx, on.Memory); err == nil {
			leave, err = l.awaitTurn(ctx, on.Starts)
		}
	})
	if l.grant.Cluster() != nil {
		if err == nil {
			leave()
		}
		l.discard()
		return false, nil
	}
	if err != nil {
		return false, p.notStarted(err)
	}
	began := time.Now()
	err = l.startFirst()
	leave()
	if err != nil {
		return false, p.notStarted(l.whole.explain(err))
	}
	took := time.Since(began)
	s.o.Progress(Event{Kind: "broker", Text: title + " is ready after " + took.Round(time.Millisecond).String(), Wait: wait.After(took)})
	return true, nil
}

// startFirst starts all nodes except the spares, and warms the cluster up.
func (l *Lease) startFirst() error {
	defer measure(&l.set.spent.Starting)()
	nodes := l.whole.part(slices.DeleteFunc(l.plan.nodeNames(), l.state.isDown))
	// Only this first start gives up early on a stuck node. A start after a fault gets its whole time limit, because a
	// case may be about a broker that recovers from a defect.
	ready := nodes.unlessStuck(l.plan.Ready, l.Scaled(stuckPeriod))
	err := nodes.start(l.set.ctx(), ready)
	if err == nil && l.plan.Warm != nil {
		_, err = poll.Until(l.set.ctx(), poll.Options{Budget: l.Scaled(ReadyLimit)}, l.plan.Warm)
	}
	return err
}

// Machine holds the limits that the clusters of all test processes of this user share.
type Machine struct {
	// Starts limits concurrent starts.
	Starts scheduler.Turnstile
	// Memory limits the running clusters. The zero value is unlimited.
	Memory scheduler.Budget
}

// engineCapacity returns the CPUs and the memory of the container engine, which may run in a smaller virtual machine.
// Each is zero if the engine does not report it.
var engineCapacity = sync.OnceValues(func() (cpus int, memory uint64) {
	cpus, memory, _ = container.Capacity(context.Background())
	return cpus, memory
})

// machineOf returns the limits of a runtime. They allow one start for two CPUs, but at least one. memory is
// BROKERFAULT_MEMORY.
func machineOf(runtime string, memory uint64) (Machine, error) {
	session, err := supervisor.Current()
	if err != nil {
		return Machine{}, err
	}
	var engineCPUs int
	var engineMemory uint64
	if runtime != auto.Process {
		engineCPUs, engineMemory = engineCapacity()
	}
	cpus := min(platform.CPUs(), cmp.Or(engineCPUs, platform.CPUs()))
	return Machine{
		Starts: scheduler.Turnstile{Dir: session.TurnsDir(), Places: max(1, cpus/2), Run: strconv.Itoa(runID())},
		Memory: scheduler.Budget{
			Dir:   filepath.Join(session.TurnsDir(), "memory-"+runtime),
			Bytes: cmp.Or(memory, auto.BrokerMemory(context.Background(), engineMemory)),
		},
	}, nil
}

// runID returns the process ID of the faultgate or go test that this test binary belongs to.
func runID() int {
	if pid, err := strconv.Atoi(os.Getenv(scheduler.RunVariable)); err == nil {
		return pid
	}
	return os.Getppid()
}

// who names the lease's cluster in the messages of other tests.
func (l *Lease) who() string {
	return fmt.Sprintf("%s: %s %s", cmp.Or(l.set.o.Case.Name, l.set.o.Name), l.whole.name, l.plan.Version)
}

// awaitTurn waits until the cluster may start. The returned function ends the turn.
func (l *Lease) awaitTurn(ctx context.Context, among scheduler.Turnstile) (leave func(), err error) {
	s := l.set
	s.o.Helper()
	defer measure(&s.spent.Queueing)()
	ctx, cancel := context.WithTimeout(ctx, PlaceLimit)
	defer cancel()
	meter := scheduler.NewMeter()
	return among.Admit(ctx, scheduler.Start{
		Who: l.who(),
		Demand: func() (float64, bool) {
			pids := l.pids()
			demand, err := meter.Measure(pids)
			return demand.CPUs(), err == nil && len(pids) > 0 && l.state.launching.Load() == 0
		},
		Blocked: func(other scheduler.Turn) {
			s.o.Helper()
			s.Attr("waits_for", "a cluster to start ("+other.Who+")")
			since := time.Since(other.Since).Round(time.Second)
			s.Say("broker", "waits for another test on this machine (%s, starting for %v)", other.Who, since)
		},
		Stalled: func() { s.trace("%s is slow to start, so other clusters may start", l.whole.name) },
	})
}

// runtimes maps each auto.Choice to a function that returns its runtime.
var runtimes sync.Map

// RuntimeOf returns the process's one runtime for these settings, chosen at the first call.
func RuntimeOf(ctx context.Context, s settings.Settings) (runtime.Runtime, error) {
	key := auto.Choice{Runtime: s.Runtime, Cache: s.Cache, BaseImage: s.BaseImage}
	choose, _ := runtimes.LoadOrStore(key, sync.OnceValues(func() (runtime.Runtime, error) { return auto.New(ctx, key) }))
	return choose.(func() (runtime.Runtime, error))()
}

// CloseIdleConnections closes the idle connections to the container engine, each of which has goroutines.
func CloseIdleConnections() {
	for _, choose := range runtimes.Range {
		rt, err := choose.(func() (runtime.Runtime, error))()
		if containers, is := rt.(*container.Runtime); is && err == nil {
			containers.CloseIdleConnections()
		}
	}
}

// Pick returns the version and the image of the broker to start: those that a test names, or else those of the broker's
// setting. For an image, the version is read from the image.
func (s *Set) Pick(broker, version, image, setting string) (pickedVersion, pickedImage string, err error) {
	if err := poll.RequireRealClock(); err != nil { // This is the first step of each start.
		return "", "", evidence.Environmentf(evidence.BadScenario, "start %s: %v", broker, err)
	}
	if version == "" && image == "" {
		if !settings.IsImage(setting) {
			return setting, "", nil
		}
		image = setting
	}
	if image == "" {
		return version, "", nil
	}
	found, err := s.versionIn(s.ctx(), broker, image, version)
	if err != nil {
		s.Attr("broker", broker)
		s.Attr("broker_version", releaseOf(version, image))
		return "", "", evidence.Environmentf(evidence.NotStarted, "start %s: %v", broker, err)
	}
	return found, image, nil
}

// versionIn returns the broker version in an image, and pulls the image if necessary. It returns an error if that version
// does not match wanted.
func (s *Set) versionIn(ctx context.Context, broker, image, wanted string) (string, error) {
	defer measure(&s.spent.Preparing)()
	distribution, err := catalogue.InImage(broker, image)
	if err != nil {
		return "", err
	}
	distribution.Version = wanted
	rt, err := RuntimeOf(ctx, *s.o.Settings)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, PlaceLimit)
	defer cancel()
	found, err := rt.Prepare(ctx, distribution, s.prepares)
	return found.Version, err
}
