package pulsartest

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

var quotaException = claim{
	Claim: claims.Claim{
		Name:       "quota-exception",
		Concurrent: true,
		Text:       "after a backlog quota with the policy producer_exception has stopped the producer, and the subscription with the backlog was deleted, " + afterwards,
		Issue:      "https://github.com/apache/pulsar-client-go/pull/1457",
	},
	test: func(s *scene) { s.exceedsQuota("producer_exception") },
}

var quotaHold = claim{
	Claim: claims.Claim{
		Name:       "quota-hold",
		Concurrent: true,
		Text:       "after a backlog quota with the policy producer_request_hold has stopped the producer, and the subscription with the backlog was deleted, " + afterwards,
	},
	test: func(s *scene) { s.exceedsQuota("producer_request_hold") },
}

func (s *scene) exceedsQuota(policy string) {
	s.t.Helper()
	f := s.flows()
	full := s.env.Inject(f.fullBacklog(policy))
	// Long enough for the producer to ask for its return, and to be refused.
	s.env.Named("broker/enforces-quota").Holds("the broker refuses each producer while the quota is exceeded", 5*time.Second, f.hasNoProducer)
	full.Heal()
	within := 30 * time.Second
	if f.consumer != nil { // the quota stays exceeded until a slow one has read enough
		within = f.consumer.Budget(s.env, within)
	}
	f.recovers(within)
}

// fullBacklog returns the fault of a subscription that nobody reads, and whose backlog is over the
// quota of its namespace. It heals by deleting that subscription.
func (f *flow) fullBacklog(policy string) testenv.Fault {
	const (
		size   = 1 << 10
		quota  = 3 * ledgerEntries * size // more than an open ledger has
		nobody = "nobody-reads"
	)
	return testenv.Fault{
		Name: "the backlog quota is exceeded (" + policy + ")",
		Apply: f.withOther(func(ctx context.Context, c pulsar.Client) error {
			p, err := c.CreateProducer(pulsar.ProducerOptions{Topic: f.topic, DisableBatching: true})
			if err != nil {
				return fmt.Errorf("create a producer: %w", err)
			}
			defer p.Close()
			if err := f.broker.CreateSubscription(ctx, f.topic, nobody); err != nil {
				return err
			}
			if f.consumer != nil {
				f.consumer.AlsoGets(5 * ledgerEntries)
			}
			// One after another: what is on its way when a ledger is full still goes into it.
			for range 5 * ledgerEntries {
				if err := f.sendAll(ctx, p, string(make([]byte, size))); err != nil {
					return err
				}
			}
			return f.broker.SetBacklogQuota(ctx, f.namespace, testenv.PulsarQuota{LimitSize: quota, Policy: policy})
		}),
		Bites: f.hasNoProducer,
		// With the subscription goes its backlog. Cleared only, it would grow again while messages flow.
		Heal: func(ctx context.Context) error {
			return f.broker.Admin(ctx, http.MethodDelete, "/admin/v2/"+strings.Replace(f.topic, "://", "/", 1)+"/subscription/"+nobody, nil, nil)
		},
	}
}

func (f *flow) hasNoProducer(ctx context.Context) error {
	stats, err := f.broker.TopicStats(ctx, f.topic)
	if err != nil {
		return err
	}
	if n := len(stats.Publishers); n > 0 {
		return fmt.Errorf("%d producers are connected, and the backlog has %d bytes", n, stats.BacklogSize)
	}
	return nil
}
