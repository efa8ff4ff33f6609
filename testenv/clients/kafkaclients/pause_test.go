package kafkaclients

import (
	"context"
	"time"
)

// pause waits before a retry, as a service does.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
