package testenv

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/system/logfile"
)

// sentRequests has what one test's clients have sent to each broker.
type sentRequests struct {
	byLink sync.Map // *link.Link to *kafka.Requests
}

func (s *sentRequests) at(l *link.Link) *kafka.Requests {
	requests, _ := s.byLink.LoadOrStore(l, new(kafka.Requests))
	return requests.(*kafka.Requests)
}

// versionsLimit is short, because a wait is in progress. A broker that does not respond has rejected nothing.
const versionsLimit = 2 * time.Second

// rejection describes a request that clients have sent so many times, in a version that the broker does not accept.
// The broker closes the connection then, so clients see nothing but EOF.
func (k *Kafka) rejection(ctx context.Context, times int) string {
	if kafka.HasOneAddress(k.control.Version) {
		return "" // The harness's own requests would pass through the links.
	}
	upgraded := k.upgraded()
	for _, id := range k.control.Running() {
		found := ""
		if k.control.Opaque() {
			found = k.loggedRejection(id, times)
		} else {
			limited, cancel := context.WithTimeout(ctx, k.env.scaled(versionsLimit))
			accepted, err := kafka.AcceptedVersions(limited, k.control.Admin(id), cmp.Or(upgraded.release, k.control.Version))
			cancel()
			if err == nil {
				found = k.sent.at(k.control.Link(id)).Unsupported(accepted, upgraded.at, times)
			}
		}
		if found != "" {
			return found
		}
	}
	return ""
}

// loggedRejection is for links that see only TLS. Their cluster is not shared, so the log is about this test's clients.
// One entry may be that of a client that has chosen another version since.
func (k *Kafka) loggedRejection(id, times int) string {
	node := k.part(kafka.NodeName(id)).nodes[0]
	log, _ := logfile.ReadFrom(node.LogFile(), k.logFrom[node.Name()]) // Without a log there is no evidence.
	if found := kafka.LoggedRejection.FindAllString(log, -1); len(found) >= max(times, rejectionRepeats) {
		return "the broker logs " + found[len(found)-1]
	}
	return ""
}
