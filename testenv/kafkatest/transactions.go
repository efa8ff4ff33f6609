package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
)

// Transactions are the transactions of a producer, one after another.
type Transactions struct {
	// Begin begins a transaction.
	Begin func() error
	// Send stores values in it.
	Send Send
	// End commits or aborts it. After an error of a commit it is called again to abort; what was
	// sent may be committed all the same, or not.
	End func(ctx context.Context, commit bool) error
	// Close closes the producer, also while a transaction is open. It is called when an abort has
	// failed, and another producer with the same ID follows.
	Close func()
}

var transactionsKilled = claim{
	Claim: claims.Claim{
		Name: "transactions-killed",
		Text: "when the coordinator of a producer's transactions is killed, and later the partition's leader, transactions go on within 45 s; each committed one is visible once, in order and as a whole, and no aborted one is",
	},
	needs: transactions,
	spec:  threeBrokers,
	test: func(s *scene) {
		if s.kafka.Before(0, 11) {
			s.env.Unsupported("Kafka %s has no transactions", s.kafka.Version())
		}
		p := &transactor{scene: s, id: s.env.UniqueName("orders"), at: s.at("producer", 1)}
		coordinator, err := s.kafka.TransactionCoordinator(s.env.Context(), p.id)
		s.require(err)
		leader := s.next(coordinator)
		orders := s.topic("orders", leader)
		p.opens()
		s.env.CloseAtEnd("the producer", p.close)
		st := s.sends(p.send, orders)
		for _, broker := range []struct {
			role string
			id   int
		}{{"coordinator", coordinator}, {"leader", leader}} {
			s.env.Witness("a fresh client commits a transaction", s.commits(orders))
			killed := s.env.Inject(s.kafka.Node(broker.id).Kill().Lasting())
			s.sendsOn(st, "transactions are committed without the "+broker.role, 45*time.Second)
			killed.Heal()
			s.env.Witness("all replicas are in sync", s.kafka.InSync)
			s.env.Named("broker/in-sync").Within("all replicas are in sync before the next fault", time.Minute, s.kafka.InSync)
		}
		s.env.Witness("a fresh client commits a transaction", s.commits(orders))
		s.sendsOn(st, "transactions are committed when all brokers are back", 45*time.Second)
		values := s.storesAll(st)
		s.env.RecordCount("transactions that were aborted on purpose", p.aborted)
		s.env.Named("topic/atomic", "topic/stored").Check("each transaction is visible as a whole or not at all", func(context.Context) error { return p.atomic(values) })
	},
}

// transactor sends each batch in a transaction, and aborts others between them.
type transactor struct {
	*scene
	id      string
	at      Cluster
	now     *Transactions // nil after it was closed
	batches [][]string
	aborted int
}

const (
	// abortEvery is how many transactions are committed for one that is aborted.
	abortEvery = 5
	// abortedValue is what an aborted transaction has sent.
	abortedValue = "aborted"
	// transactionLimit and abortLimit bound a transaction and the abort of one that has failed, as a
	// service does that does not wait for ever.
	transactionLimit = 20 * time.Second
	abortLimit       = 10 * time.Second
)

// opens makes the first producer.
func (p *transactor) opens() {
	p.t.Helper()
	now, err := p.client.Transact(p.at, p.id)
	traffic.Made(p.env, "a transactional producer", err)
	p.now = &now
}

func (p *transactor) close() {
	if p.now != nil {
		p.now.Close()
	}
	p.now = nil
}

func (p *transactor) send(ctx context.Context, topic string, values ...string) error {
	if len(p.batches)%abortEvery == 0 {
		if err := p.transact(ctx, topic, false, abortedValue); err == nil {
			p.aborted++
		}
	}
	p.batches = append(p.batches, slices.Clone(values))
	return p.transact(ctx, topic, true, values...)
}

func (p *transactor) transact(ctx context.Context, topic string, commit bool, values ...string) error {
	if p.now == nil {
		now, err := p.client.Transact(p.at, p.id)
		if err != nil {
			return fmt.Errorf("make another producer: %w", err)
		}
		p.now = &now
	}
	if err := p.now.Begin(); err != nil {
		p.close() // it was fenced, or the last transaction left it unusable
		return fmt.Errorf("begin a transaction: %w", err)
	}
	err := p.attempt(ctx, topic, commit, values...)
	if err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, abortLimit)
	defer cancel()
	if p.now.End(ctx, false) != nil {
		p.close()
	}
	return err
}

func (p *transactor) attempt(ctx context.Context, topic string, commit bool, values ...string) error {
	ctx, cancel := context.WithTimeout(ctx, transactionLimit)
	defer cancel()
	if err := p.now.Send(ctx, topic, values...); err != nil {
		return fmt.Errorf("send in a transaction: %w", err)
	}
	if err := p.now.End(ctx, commit); err != nil {
		return fmt.Errorf("end a transaction (commit: %v): %w", commit, err)
	}
	return nil
}

// atomic returns an error if a transaction is visible in part, or one that was aborted.
func (p *transactor) atomic(visible []string) error {
	if slices.Contains(visible, abortedValue) {
		return testenv.WithSymptom(testenv.Phantom, errors.New("a record of an aborted transaction is visible"))
	}
	there := map[string]bool{}
	for _, value := range visible {
		there[value] = true
	}
	for _, batch := range p.batches {
		missing := slices.DeleteFunc(slices.Clone(batch), func(value string) bool { return there[value] })
		if len(missing) > 0 && len(missing) < len(batch) {
			return testenv.WithSymptom(testenv.Loss, fmt.Errorf("of the transaction with %s, %s are not visible", strings.Join(batch, ", "), strings.Join(missing, ", ")))
		}
	}
	return nil
}

// commits returns the probe "a fresh client of the harness's own commits a transaction".
func (s *scene) commits(topic string) func(context.Context) error {
	return func(ctx context.Context) error {
		return s.withOther(func(ctx context.Context, c *kgo.Client) error {
			if err := c.BeginTransaction(); err != nil {
				return err
			}
			sent := c.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: s.client.form().Stored("witness")}).FirstErr()
			return errors.Join(sent, c.EndTransaction(ctx, kgo.TransactionEndTry(sent == nil)))
		}, kgo.TransactionalID(s.env.UniqueName("witness")))(ctx)
	}
}
