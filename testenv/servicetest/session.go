package servicetest

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// heartbeatInterval is below the shortest session timeout that the broker accepts.
const heartbeatInterval = 500 * time.Millisecond

// keepSessions sends heartbeats for the current members of a classic group, until stop is called or the group
// rebalances.
//
// Some clients send none while their handler retries a write. The group would expel them and reject their next
// commit, which hides a dropped write. In production that depends on luck: no session expires while a broker is down.
func (k *kafkaBroker) keepSessions(ctx context.Context, group string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	described, _ := k.reference.Describe(ctx, group) // Without members, the fault is merely weaker.
	for _, id := range described.Members {
		running.Go(func() {
			member := reference.Member{Client: k.reference, Group: group, ID: id}
			for err := member.FindGeneration(ctx); ctx.Err() == nil && !endsSession(err); err = member.Heartbeat(ctx) {
				poll.Sleep(ctx, heartbeatInterval)
			}
		})
	}
	return func() { cancel(); running.Wait() }
}

func endsSession(err error) bool {
	return errors.Is(err, kerr.RebalanceInProgress) || errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration)
}
