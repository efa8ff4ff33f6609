package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"sync"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// retryStorm has the results of concurrent retries.
type retryStorm struct {
	fixture   *fixture
	popper    *popper
	request   popRequest
	responses [][]*v2.Message
	empty     int
	// timedOut is how many retries had no response ten seconds after the end of their poll.
	timedOut      int
	maxConcurrent int
	errs          error
}

// round sends this many concurrent retries, and waits for their responses.
func (c *retryStorm) round(ctx context.Context, concurrency int) {
	var (
		all     sync.WaitGroup
		start   = make(chan struct{})
		mu      sync.Mutex
		running int
	)
	for range concurrency {
		all.Go(func() {
			<-start
			mu.Lock()
			running++
			c.maxConcurrent = max(c.maxConcurrent, running)
			mu.Unlock()
			got, err := c.popper.pop(ctx, c.request)
			mu.Lock()
			defer mu.Unlock()
			running--
			c.responses = append(c.responses, got)
			switch {
			case status.Code(err) == codes.DeadlineExceeded:
				c.timedOut++
			case err != nil:
				c.errs = errors.Join(c.errs, err)
			case len(got) == 0:
				c.empty++
			}
		})
	}
	close(start)
	all.Wait()
}

func (c *retryStorm) recordCounts() {
	c.fixture.env.RecordCount("retries", len(c.responses))
	c.fixture.env.RecordCount("empty_answers", c.empty)
	c.fixture.env.RecordCount("unanswered", c.timedOut)
}

// haveOverlapped is the probe "two retries were in flight together".
func (c *retryStorm) haveOverlapped(context.Context) error {
	if c.maxConcurrent < 2 {
		return errors.New("no two retries have overlapped")
	}
	return nil
}

// noneIsEmpty is the probe "no retry has got an empty response".
func (c *retryStorm) noneIsEmpty(context.Context) error {
	if c.empty > 0 {
		return fmt.Errorf("%d of %d retries with one attempt ID got an empty response", c.empty, len(c.responses))
	}
	return nil
}

// someAreEmpty is the opposite of noneIsEmpty.
func (c *retryStorm) someAreEmpty(context.Context) error {
	if c.empty == 0 {
		return fmt.Errorf("none of %d retries got an empty response", len(c.responses))
	}
	return nil
}
