package conformance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// Transactions are the transactions of one producer.
type Transactions struct {
	Begin func() error
	Send  Send
	End   func(ctx context.Context, commit bool) error
	Close func()
}

const (
	// Every third transaction is aborted on purpose.
	abortEvery = 3
	// A service limits a transaction, and the abort of one that has failed.
	transactionLimit = 20 * time.Second
	abortLimit       = 10 * time.Second
)

var (
	errAborted = errors.New("the transaction was aborted on purpose")
	errCommit  = errors.New("commit a transaction")
)

var transactionRules = []rule{
	{"topic/no-aborted", "no record of an aborted transaction is visible", testenv.Phantom, (*validator).visibleThoughAborted},
	{"topic/atomic", "each transaction is visible entirely or not at all", testenv.Loss, (*validator).torn},
}

// useTransactions makes each call of the producer a transaction. It must be the first step.
func (r *run) useTransactions() {
	if r.client.Transact == nil {
		r.env.Unsupported("the client has no transactions")
	}
	if !r.client.ReadCommitted {
		r.client.Consume = nil
	}
	r.transactional, r.client.OneCaller, r.client.IgnoresContext = true, true, true
	r.client.Produce = func() (Send, func(), error) {
		p := &transactor{run: r}
		return p.send, p.close, p.open()
	}
}

// LeaveCommitUnconfirmed returns the steps of a claim in which a fault drops the response to a commit, and an
// outage lasts until the client gives that commit up. The abort that follows must not claim to have undone it.
func LeaveCommitUnconfirmed[D Driver](dropResponse func(D) testenv.Fault) Step {
	return func(r *Run) {
		r.commitsOnly = true
		r.Do(StartLight(1), Inject(dropResponse), (*run).cut)
		r.Allow(r.scaled(transactionLimit), r.commitFailed.Load)
		r.Do(Heal, Resume)
		if v := r.readTopic(); v != nil {
			r.expect("topic/abort-holds").Check("no transaction is visible whose abort was reported as successful", func(context.Context) error {
				visible := v.list(func(v *validator) []string { return v.where(func(p placed) bool { return p.outcome == revoked }) })
				return testenv.WithSymptom(testenv.Phantom, offence("the commit failed and the abort succeeded, but these records are committed", visible))
			})
		}
	}
}

// transactor replaces its producer whenever that cannot begin or abort a transaction.
type transactor struct {
	run     *run
	current *Transactions // nil after close
	begun   int
}

func (p *transactor) open() error {
	if p.current != nil {
		return nil
	}
	t, err := p.run.client.Transact()
	if err != nil {
		return fmt.Errorf("create a transactional producer: %w", err)
	}
	p.current = &t
	return nil
}

func (p *transactor) close() {
	if t := p.current; t != nil {
		p.current = nil
		t.Close()
	}
}

// send runs one transaction. After a failed commit its outcome is unknown.
func (p *transactor) send(ctx context.Context, values ...string) error {
	if err := p.open(); err != nil {
		return err
	}
	if err := p.current.Begin(); err != nil {
		p.close() // it is fenced, or the previous transaction left it unusable
		return fmt.Errorf("begin a transaction: %w", err)
	}
	p.begun++
	commit := p.run.commitsOnly || p.begun%abortEvery != 2
	err := p.attempt(ctx, commit, values)
	if err != nil {
		ctx, cancel := context.WithTimeout(ctx, p.run.scaled(abortLimit))
		defer cancel()
		if p.current.End(ctx, false) != nil {
			p.close()
		} else if errors.Is(err, errCommit) {
			p.run.history.resolve(values, revoked)
		}
	} else if !commit {
		return errAborted
	}
	return err
}

func (p *transactor) attempt(ctx context.Context, commit bool, values []string) error {
	ctx, cancel := context.WithTimeout(ctx, p.run.scaled(transactionLimit))
	defer cancel()
	if err := p.current.Send(ctx, slices.Clone(values)...); err != nil {
		// Before KIP-890, a request that is still in flight may end up in the next transaction.
		p.run.history.resolve(values, abandoned)
		return fmt.Errorf("send in a transaction: %w", err)
	}
	if !commit {
		p.run.history.resolve(values, aborted)
	}
	if err := p.current.End(ctx, commit); err != nil && commit {
		p.run.commitFailed.Store(true)
		return fmt.Errorf("%w: %w", errCommit, err)
	} else if err != nil {
		return fmt.Errorf("abort a transaction: %w", err)
	}
	return nil
}

func (v *validator) visibleThoughAborted() (found []string) {
	for i, e := range v.entries {
		if value := strconv.Itoa(i + 1); e.outcome == aborted && v.copies[value] > 0 {
			found = append(found, value)
		}
	}
	return found
}

// torn returns the missing records of partly visible transactions whose outcome is unknown. Other
// rules cover those with a known outcome.
func (v *validator) torn() (found []string) {
	visible := map[int]bool{}
	for p := range v.stored() {
		visible[p.call] = p.caller != reference
	}
	for i, e := range v.entries {
		if value := strconv.Itoa(i + 1); (e.outcome == unknown || e.outcome == revoked) && visible[e.call] && v.copies[value] == 0 {
			found = append(found, value)
		}
	}
	return found
}
