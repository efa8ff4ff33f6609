package testenv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// Kill returns the fault of a crash: all nodes get SIGKILL, open connections end, and new ones are
// refused. Healing restarts the nodes with their data, at the same client addresses.
func (b *Broker) Kill() Fault {
	b.requireControl("Kill", true)
	return Fault{
		ofBroker: true,
		hits:     b,
		Name:     b.name + " is killed",
		Apply: func(ctx context.Context) error {
			// The ports close first, because clients redial as soon as their connections end.
			errs := b.setLinksDown(true)
			for _, n := range slices.Backward(b.present().nodes) {
				b.state.markDown(n.Name())
				errs = errors.Join(errs, n.Kill(ctx))
				b.env.timeline.Add("broker", "%s is killed", n.Name()+b.suffix)
			}
			return errs
		},
		Bites:        b.refusesConnections,
		Heal:         NoRetry(b.startAgain),
		endsUnhealed: true,
	}
}

// PowerOff returns the fault of a host that disappears: [Broker.Kill] and [Broker.Unreachable]
// together. The cluster fails over, but clients get no reset, and their dials time out.
func (b *Broker) PowerOff() Fault {
	b.requireControl("PowerOff", true)
	network, process := b.Unreachable(), b.Kill()
	f := process
	f.Name = b.name + " is powered off"
	f.Apply = inOrder(network.Apply, process.Apply)
	f.Bites = inOrder(network.Bites, process.Bites)
	f.Heal = inOrder(network.Heal, process.Heal)
	return f
}

// inOrder returns a function that runs the steps until one fails.
func inOrder(steps ...func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, step := range steps {
			if err := step(ctx); err != nil {
				return err
			}
		}
		return nil
	}
}

// Stop returns the fault of a graceful shutdown: all nodes get SIGTERM, ZooKeeper last, and new
// connections are refused. A node that takes longer than 20 s is killed, which the timeline records.
// Healing restarts the nodes with their data, at the same client addresses.
func (b *Broker) Stop() Fault {
	b.requireControl("Stop", true)
	return Fault{
		ofBroker:     true,
		hits:         b,
		Name:         b.name + " is stopped",
		Apply:        b.shutDown,
		Bites:        b.refusesConnections,
		BitesWithin:  2*stopGrace + 30*time.Second,
		Heal:         NoRetry(b.startAgain),
		endsUnhealed: true,
	}
}

// shutDown stops the nodes. Each link refuses connections once its node does.
func (b *Broker) shutDown(ctx context.Context) error {
	return errors.Join(b.eachNodeLink((*link.Link).Follow), b.present().stop(ctx), b.setLinksDown(true))
}

// startUp starts the nodes and waits until they are ready. Each link accepts connections once its node does.
func (b *Broker) startUp(ctx context.Context) error {
	if err := errors.Join(b.eachNodeLink((*link.Link).Follow), b.present().start(ctx)); err != nil {
		return b.explain(err)
	}
	return b.setLinksDown(false)
}

func (b *Broker) setLinksDown(down bool) error {
	return b.eachNodeLink(func(l *link.Link) error { return l.SetDown(down) })
}

// eachNodeLink applies a function to the links of the selected nodes.
func (b *Broker) eachNodeLink(apply func(*link.Link) error) error {
	b = b.current()
	var errs error
	for name, l := range b.present().links {
		if slices.ContainsFunc(b.nodes, func(n runtime.Node) bool { return n.Name() == path.Dir(name) }) {
			errs = errors.Join(errs, apply(l), b.eachCohortLink(name, apply))
		}
	}
	return errs
}

// startAgain starts the nodes that are still down: the heal of another fault may have started them
// already.
func (b *Broker) startAgain(ctx context.Context) error {
	b = b.current()
	down := *b
	down.nodes = nil
	for _, n := range b.nodes {
		if b.state.isDown(n.Name()) {
			down.nodes = append(down.nodes, n)
		}
	}
	return down.startUp(ctx)
}

// Restart returns a one-shot fault: the broker is stopped (SIGTERM), started again with
// its data, and ready when Inject returns.
func (b *Broker) Restart() Fault {
	b.requireControl("Restart", true)
	wasGone := false
	return Fault{
		ofBroker: true,
		hits:     b,
		Name:     b.name + " is restarted",
		Apply: func(ctx context.Context) error {
			if err := b.shutDown(ctx); err != nil {
				return err
			}
			if err := b.refusesConnections(ctx); err != nil {
				return err
			}
			wasGone = true
			return b.startUp(ctx)
		},
		Bites: func(ctx context.Context) error {
			if !wasGone {
				return fmt.Errorf("%s was never gone", b.name)
			}
			return b.ready(ctx)
		},
		BitesWithin: readyLimit + 2*stopGrace,
	}
}

// Pause returns the fault of a broker that hangs: its nodes are frozen, their
// connections stay open. It heals by letting them go on.
func (b *Broker) Pause() Fault {
	b.requireControl("Pause", false)
	return Fault{
		ofBroker: true,
		hits:     b,
		freezes:  true,
		Name:     b.name + " is paused",
		Apply: func(ctx context.Context) error {
			var errs error
			for _, n := range b.present().nodes {
				if !b.state.pause(n.Name()) { // the first to heal would end both
					return fmt.Errorf("%s is paused already: heal that fault first", n.Name())
				}
				b.state.markDown(n.Name())
				errs = errors.Join(errs, n.Pause(ctx))
			}
			return errs
		},
		Bites: b.unresponsive,
		Heal: func(ctx context.Context) error {
			var errs error
			for _, n := range b.present().nodes {
				err := n.Resume(ctx)
				if errors.Is(err, runtime.ErrNotRunning) {
					continue // a later fault has ended it, whose healing starts it again
				}
				errs = errors.Join(errs, err)
				b.state.markUp(n.Name())
			}
			return errs
		},
	}
}

// refusesConnections succeeds if the nodes themselves are gone, and their links refuse dials.
func (b *Broker) refusesConnections(ctx context.Context) error {
	if err := b.checkHandshakes(ctx, wasRefused); err != nil {
		return err
	}
	return b.eachNodeLink(func(l *link.Link) error {
		if l.Unreachable() || l.Redirected() {
			return nil
		}
		return dialIsRefused(ctx, l.Address())
	})
}

// unresponsive succeeds if connections are accepted there but nothing answers.
func (b *Broker) unresponsive(ctx context.Context) error {
	return b.checkHandshakes(ctx, wasUnanswered)
}

// checkHandshakes makes a handshake at every port, and succeeds if each has the symptom.
func (b *Broker) checkHandshakes(ctx context.Context, symptom func(name string, came error) error) error {
	ctx, cancel := context.WithTimeout(ctx, b.env.scaled(silentFor))
	defer cancel()
	all := b.present().handshakes(ctx)
	if len(all) == 0 {
		return fmt.Errorf("%s has no port at which the fault could be proven", b.name)
	}
	for _, err := range all {
		if err := symptom(b.name, err); err != nil {
			return err
		}
	}
	return nil
}

// wasRefused succeeds if the handshake with name was refused or reset.
func wasRefused(name string, came error) error {
	switch {
	case came == nil:
		return fmt.Errorf("%s still answers", name)
	case timedOut(came):
		return found("%s is silent, not gone: %w", name, came)
	case !slices.ContainsFunc(refusals, func(r error) bool { return errors.Is(came, r) }):
		return fmt.Errorf("%s was not seen to be gone: %w", name, came)
	}
	return nil
}

// refusals are the errors of a connection to a port where nobody listens.
var refusals = []error{
	syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, io.EOF, io.ErrUnexpectedEOF, runtime.ErrNotRunning,
}

// wasUnanswered succeeds if the handshake with name found a connection and no answer.
func wasUnanswered(name string, came error) error {
	switch {
	case came == nil:
		return fmt.Errorf("%s still answers", name)
	case !timedOut(came):
		return found("%s is gone, not silent: %w", name, came)
	}
	return nil
}

func timedOut(err error) bool {
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded)
}

// Change is what a broker is started with again. All fields are on top of what the
// broker was started with first, not of an earlier change.
type Change struct {
	// Version is another version; empty is the same.
	Version string
	// Image is another image of yours, as in the broker's spec; Version may then be empty. A Version
	// without an Image is that release, also of a broker that was started from an image.
	Image string
	// Config are settings of the broker's own file; one with an empty value is left out.
	Config map[string]string
}

// String returns the change in words: "version 4.4.0 and auto.create.topics.enable=true".
func (c Change) String() string {
	var words []string
	if c.Version != "" {
		words = append(words, "version "+c.Version)
	}
	if c.Image != "" {
		words = append(words, "image "+c.Image)
	}
	for _, key := range slices.Sorted(maps.Keys(c.Config)) {
		words = append(words, key+"="+c.Config[key])
	}
	return strings.Join(words, " and ")
}

// on puts the change's settings on top of others.
func (c Change) on(config map[string]string) map[string]string {
	all := maps.Clone(config)
	if all == nil {
		all = map[string]string{}
	}
	maps.Copy(all, c.Config)
	return all
}

// RestartWith is a one-shot fault: the broker is stopped (SIGTERM) and started again with another
// version or configuration, on its data and at the same client addresses, and is ready when
// Inject returns. It takes effect if the broker itself reports the version and the requested
// settings; a setting that the change leaves out, with an empty value, is not checked. At one
// node of many (Kafka's Node) it is a step of a rolling upgrade, and takes effect once the node has
// caught up with the others, if all of them run: a Kafka with a ZooKeeper then uses the protocol of the
// other brokers, unless its settings say otherwise.
//
// It is refused where the other version would have other nodes or ports, as Kafka with
// and without a ZooKeeper. Whether it can read the data is the broker's own matter: if it
// does not come up, the verdict is environment, with its last words.
func (b *Broker) RestartWith(c Change) Fault {
	b.requireOwn("RestartWith")
	logs := map[string]int64{}
	return Fault{
		ofBroker: true,
		hits:     b,
		Name:     b.name + " is restarted with " + c.String(),
		Apply: func(ctx context.Context) error {
			var err error
			if c.Image != "" {
				if c.Version, err = b.env.versionIn(ctx, b.plan.name, c.Image, c.Version); err != nil {
					return err
				}
			}
			next, err := b.changed(c)
			if err != nil {
				return err
			}
			if err := b.fetch(ctx, next); err != nil {
				return err
			}
			if err := b.shutDown(ctx); err != nil {
				return err
			}
			if err := b.refusesConnections(ctx); err != nil {
				return err
			}
			if c.Version != "" {
				b.upgrade.Store(&upgrade{release(c.Version, c.Image), time.Now()})
			}
			for _, n := range b.nodes {
				logs[n.LogFile()] = size(n.LogFile())
				if err := n.Become(ctx, next[n.Name()], b.prepares); err != nil {
					return err
				}
			}
			return b.startUp(ctx)
		},
		Bites: func(ctx context.Context) error {
			if len(logs) == 0 {
				return Permanent(fmt.Errorf("%s was not restarted", b.name))
			}
			return NoRetry(func(ctx context.Context) error {
				if _, err := poll.Until(ctx, poll.Options{Budget: b.env.scaled(readyLimit)}, poll.Probe(b.ready)); err != nil {
					return err
				}
				_, err := poll.Until(ctx, poll.Options{Budget: b.env.scaled(readyAnswers)}, func(ctx context.Context) error {
					return b.plan.verifyChange(ctx, b, c, logs)
				})
				if err != nil || c.Version == "" {
					return err
				}
				return b.joinedOthers(ctx)
			})(ctx)
		},
		// The jars may have to be downloaded.
		harms:       true,
		BitesWithin: placeLimit + readyLimit + 2*stopGrace,
	}
}

// joinedOthers waits until a node that was upgraded alone takes part in its cluster: a version that
// does not go with the others' is a mistake of the upgrade, and no fault for clients.
func (b *Broker) joinedOthers(ctx context.Context) error {
	if len(b.nodes) == len(b.plan.nodes) || b.plan.settled == nil || b.state.anyDown() {
		return nil
	}
	if _, err := poll.Until(ctx, poll.Options{Budget: b.env.scaled(readyLimit)}, b.plan.settled); err != nil {
		return found("%s runs, but has not caught up with the others: %w", b.name, err)
	}
	return nil
}

// changed is what the nodes would be after the change, or why they cannot be that.
func (b *Broker) changed(c Change) (map[string]broker.Node, error) {
	if c.Version == "" && len(c.Config) == 0 {
		return nil, errors.New("the change has neither a version nor settings: take Restart")
	}
	if b.plan.with == nil {
		return nil, fmt.Errorf("%s cannot be started with something else", b.name)
	}
	if b.plan.step != nil && c.Version != "" && len(b.nodes) < len(b.plan.nodes) {
		c.Config = c.on(b.plan.step())
	}
	next, err := b.plan.with(c)
	if err != nil {
		return nil, err
	}
	if next.fits != nil {
		if err := next.fits(b.env.runtime); err != nil {
			return nil, err
		}
	}
	if now, then := nodeNames(b.plan), nodeNames(next); !slices.Equal(now, then) {
		return nil, fmt.Errorf("%s %s consists of %v, and %s of %v: it cannot go on with the same data",
			b.plan.name, b.plan.version, now, next.version, then)
	}
	nodes := map[string]broker.Node{}
	for _, n := range next.nodes {
		nodes[n.Name] = n
	}
	return nodes, nil
}

func nodeNames(p plan) []string {
	var all []string
	for _, n := range p.nodes {
		all = append(all, n.Name)
	}
	return all
}

// fetch makes jars and images ready, so that the broker is not away while they are got.
func (b *Broker) fetch(ctx context.Context, next map[string]broker.Node) error {
	ctx, cancel := context.WithTimeout(ctx, placeLimit)
	defer cancel()
	for _, n := range b.nodes {
		if err := n.Fetch(ctx, next[n.Name()].Bill, b.prepares); err != nil {
			return err
		}
	}
	return nil
}

func (b *Broker) prepares(format string, args ...any) { b.env.say("prepare", format, args...) }
