package numbered

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance/workload"
)

// commitInterval is the time between two readings of a group's position.
const commitInterval = 150 * time.Millisecond

// commits follows the committed position of a group. Its readings stay out of the history, where a commit that
// precedes its handler would count as loss: most clients commit automatically, and only an actual loss fails a case.
type commits struct {
	read func(context.Context) ([]int64, error)

	mu     sync.Mutex
	latest []int64
	// setbacks describes each time that the position went back.
	setbacks []string
}

// watch reads the position while wanted reports true, until ctx ends.
func (c *commits) watch(ctx context.Context, wanted func() bool) {
	for ; ctx.Err() == nil; workload.Sleep(ctx, commitInterval) {
		if !wanted() {
			continue
		}
		if offsets, err := c.read(ctx); err == nil { // The broker may be down.
			c.note(offsets)
		}
	}
}

func (c *commits) note(offsets []int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p, former := range c.latest {
		switch {
		case offsets[p] <= 0: // A subscription is not listed while its topic loads.
			offsets[p] = former
		case offsets[p] < former:
			c.setbacks = append(c.setbacks, fmt.Sprintf("partition %d from %d to %d", p, former, offsets[p]))
		}
	}
	c.latest = offsets
}

func (c *commits) position() []int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

func (c *commits) wentBack() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.setbacks)
}

// behind returns the partitions in which the position is below these offsets.
func (c *commits) behind(offsets []int64) (partitions []int) {
	position := c.position()
	for p, offset := range offsets {
		if offset > 0 && (p >= len(position) || position[p] < offset) {
			partitions = append(partitions, p)
		}
	}
	return partitions
}
