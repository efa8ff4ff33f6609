package kafkaclients

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/episode"
)

// groupTimers picks short timers for a group member. The longest handler calls and faults exceed the shortest session
// timeout.
func groupTimers(s episode.Setup) (heartbeat, session, rebalance time.Duration) {
	heartbeat = episode.Pick(s, "heartbeat", 200*time.Millisecond, 20*time.Millisecond, 700*time.Millisecond, 700*time.Millisecond, 200*time.Millisecond)
	if session = 2 * time.Second; 3*heartbeat < time.Second {
		session = episode.Pick(s, "session", session, time.Second)
	}
	return heartbeat, session, 2 * time.Second
}
