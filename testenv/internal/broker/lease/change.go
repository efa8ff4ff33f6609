package lease

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logfile"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
)

// Change is the internal form of testenv.Change.
type Change struct {
	Version, Image string
	Config         map[string]string
}

// String describes the change, for example "version 4.4.0 and auto.create.topics.enable=true".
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

// On returns a copy of config in which the change's settings override the existing ones.
func (c Change) On(config map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, config)
	maps.Copy(all, c.Config)
	return all
}

// Upgrade describes the latest restart of a cluster's nodes with another version.
type Upgrade struct {
	Release string
	At      time.Time
}

// NoteUpgrade records that nodes start with another release from now on.
func (l *Lease) NoteUpgrade(release string) { l.upgrade.Store(&Upgrade{release, time.Now()}) }

// Upgraded returns the latest upgrade, or the zero value if the cluster runs the version that it was started with.
func (l *Lease) Upgraded() Upgrade {
	if u := l.upgrade.Load(); u != nil && u.Release != l.plan.Release() {
		return *u
	}
	return Upgrade{}
}

// RestartWith returns a fault that restarts the nodes with another version or configuration.
func (s *Selection) RestartWith(c Change) fault.Steps {
	logs := map[string]int64{}
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			var err error
			if c.Image != "" {
				if c.Version, err = s.set.versionIn(ctx, s.plan.Name, c.Image, c.Version); err != nil {
					return err
				}
			}
			next, err := s.changed(c)
			if err != nil {
				return err
			}
			if err := s.fetch(ctx, next); err != nil {
				return err
			}
			if err := poll.InOrder(s.ShutDown, s.RefusesConnections)(ctx); err != nil {
				return err
			}
			isPromised := s.isMinorUpgrade(c)
			if c.Version != "" {
				s.NoteUpgrade(releaseOf(c.Version, c.Image))
			}
			for _, n := range s.nodes {
				if !isPromised {
					s.state.markUntried(n.Name())
				}
				logs[n.LogFile()] = logfile.Size(n.LogFile())
				if err := n.Become(ctx, next.Node(n.Name()), s.set.prepares); err != nil {
					return err
				}
			}
			return s.StartUp(ctx)
		},
		Proof: func(ctx context.Context) error {
			if len(logs) == 0 {
				return poll.Stop(fmt.Errorf("%s was not restarted", s.name))
			}
			return poll.NoRetry(func(ctx context.Context) error {
				if _, err := poll.Until(ctx, poll.Options{Budget: s.Scaled(ReadyLimit)}, s.plan.Ready); err != nil {
					return err
				}
				_, err := poll.Until(ctx, poll.Options{Budget: s.Scaled(ResponseLimit)}, func(ctx context.Context) error {
					return s.plan.VerifyChange(ctx, s.nodes, fault.Change{Version: c.Version, Config: c.Config, LogFrom: logs})
				})
				if err != nil || c.Version == "" {
					return err
				}
				return s.joinedOthers(ctx)
			})(ctx)
		},
	}
}

// isMinorUpgrade reports whether a change only takes a released broker forward within its major version. A broker has to
// start after such a change. Any other change may be one that it rightly rejects.
func (s *Selection) isMinorUpgrade(c Change) bool {
	changesOnlyRelease := len(c.Config) == 0 && c.Image == "" && s.plan.Image == ""
	first, next := versionrange.OfBroker(s.plan.Version), versionrange.OfBroker(c.Version)
	current := versionrange.OfBroker(cmp.Or(s.Upgraded().Release, s.plan.Version))
	return changesOnlyRelease && semver.Major(next) == semver.Major(first) && semver.Compare(next, current) >= 0
}

// joinedOthers waits until a separately upgraded node has caught up with its cluster. An incompatible version is a
// mistake in the upgrade, not a fault that clients must survive.
func (s *Selection) joinedOthers(ctx context.Context) error {
	if len(s.nodes) == len(s.plan.Nodes) || s.plan.Settled == nil || s.state.anyDown() {
		return nil
	}
	if _, err := poll.Until(ctx, poll.Options{Budget: s.Scaled(ReadyLimit)}, s.plan.Settled); err != nil {
		return fault.Found("%s runs, but has not caught up with the others: %w", s.name, err)
	}
	return nil
}

func (s *Selection) changed(c Change) (*Plan, error) {
	if c.Version == "" && len(c.Config) == 0 {
		return nil, errors.New("the change has neither a version nor settings: use Restart")
	}
	if s.plan.With == nil {
		return nil, fmt.Errorf("%s cannot be restarted with another version or configuration", s.name)
	}
	if s.plan.Step != nil && c.Version != "" && len(s.nodes) < len(s.plan.Nodes) {
		c.Config = c.On(s.plan.Step())
	}
	next, err := s.plan.With(c)
	if err != nil {
		return nil, err
	}
	if next.Fits != nil {
		if err := next.Fits(s.set.runtime); err != nil {
			return nil, err
		}
	}
	if now, then := s.plan.nodeNames(), next.nodeNames(); !slices.Equal(now, then) {
		return nil, fmt.Errorf("%s %s consists of %v, and %s of %v: the new nodes cannot use the existing data",
			s.plan.Name, s.plan.Version, now, next.Version, then)
	}
	return &next, nil
}

// fetch downloads the new jars and images in advance, so that the nodes are not down during the download.
func (s *Selection) fetch(ctx context.Context, next *Plan) error {
	ctx, cancel := context.WithTimeout(ctx, PlaceLimit)
	defer cancel()
	for _, n := range s.nodes {
		if err := n.Fetch(ctx, next.Node(n.Name()).Distribution, s.set.prepares); err != nil {
			return err
		}
	}
	return nil
}
