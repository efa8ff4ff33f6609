package scheduler

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

const stopTimeout = 20 * time.Second

type idleCluster struct {
	cluster Cluster
	key     string
	nodes   int
	since   time.Time
	expiry  *time.Timer
}

func (c *idleCluster) stop() { stopCluster(c.cluster) }

func stopCluster(c Cluster) {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	_ = c.Stop(ctx) // the supervisor removes any remains when the process exits
}

// Drain removes all idle clusters and returns them. The caller stops them.
func (s *Scheduler) Drain() []Cluster {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.evict(0)
}

// StopIdle stops all idle clusters.
func (s *Scheduler) StopIdle() {
	var stopping sync.WaitGroup
	for _, c := range s.Drain() {
		stopping.Go(func() { stopCluster(c) })
	}
	stopping.Wait()
}

func (s *Scheduler) addIdle(b *slot) {
	c := &idleCluster{cluster: b.cluster, key: b.Key, nodes: max(1, b.Nodes), since: time.Now()}
	c.expiry = time.AfterFunc(s.limits().IdleTime, func() {
		if s.expire(c) {
			c.stop()
		}
	})
	s.idle = append(s.idle, c)
}

// expire removes a cluster that is still idle and that no test waits for, and reports whether it did.
func (s *Scheduler) expire(c *idleCluster) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.idle, c) {
		return false
	}
	if s.wanted(c.key) {
		c.expiry.Reset(s.limits().IdleTime)
		return false
	}
	s.removeIdle(c)
	return true
}

// wanted reports whether a test waits for a cluster with this key, or for its turn to start one.
func (s *Scheduler) wanted(key string) bool {
	accepts := func(r Request) bool { return r.Mode != Dedicated && r.Key == key }
	return slices.ContainsFunc(s.waiting, func(l *Lease) bool { return accepts(l.request) }) ||
		slices.ContainsFunc(s.busy, func(b *slot) bool { return b.interrupt != nil && accepts(b.Request) })
}

func (s *Scheduler) findIdle(r Request) *idleCluster {
	return seq.Find(s.idle, func(c *idleCluster) bool { return r.Mode != Dedicated && c.key == r.Key })
}

func (s *Scheduler) takeIdle(r Request) Cluster {
	if c := s.findIdle(r); c != nil {
		return s.removeIdle(c)
	}
	return nil
}

func (s *Scheduler) removeIdle(c *idleCluster) Cluster {
	c.expiry.Stop()
	s.idle = without(s.idle, c)
	return c.cluster
}

// evict removes idle clusters until at most maxNodes remain: unwanted ones first, then the oldest.
func (s *Scheduler) evict(maxNodes int) (evicted []Cluster) {
	nodes := 0
	for _, c := range s.idle {
		nodes += c.nodes
	}
	for nodes > maxNodes {
		unwanted := slices.IndexFunc(s.idle, func(c *idleCluster) bool { return !s.wanted(c.key) })
		c := s.idle[max(0, unwanted)]
		nodes -= c.nodes
		evicted = append(evicted, s.removeIdle(c))
	}
	return evicted
}
