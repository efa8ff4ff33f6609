package numbered

import "sync"

// callers numbers the concurrent calls of Send from 1. A number is reused once its call has returned.
type callers struct {
	mu sync.Mutex
	// inUse maps each call in progress to its number from sendLog.begin.
	inUse map[int]int64
}

func (c *callers) take(count int64) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inUse == nil {
		c.inUse = map[int]int64{}
	}
	n := 1
	for c.inUse[n] > 0 {
		n++
	}
	c.inUse[n] = count
	return n
}

func (c *callers) release(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.inUse, n)
}

func (c *callers) hasCallUpTo(count int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, call := range c.inUse {
		if call <= count {
			return true
		}
	}
	return false
}

func (c *callers) wereUsed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.inUse != nil
}
