package kafkatxn

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

func TestMain(m *testing.M) {
	testenv.SetBrokers(2)
	os.Exit(tier.Cases(m, secondTier...))
}

// transactional returns the options of a producer with a transactional ID.
func (f *fixture) transactional(id string, timeout time.Duration) []kgo.Opt {
	return []kgo.Opt{kgo.TransactionalID(f.id(id)), kgo.TransactionTimeout(timeout)}
}

// opens begins a transaction, stores records in it and leaves it open.
func opens(ctx context.Context, c *kgo.Client, values ...string) error {
	if err := c.BeginTransaction(); err != nil {
		return fmt.Errorf("begin: %w", err)
	}
	for _, value := range values {
		if err := franzkit.Sends(c, value)(ctx); err != nil {
			return fmt.Errorf("produce in a transaction: %w", err)
		}
	}
	return nil
}

// commits returns the probe "a transaction with these records is committed". After an error it
// aborts the transaction, so that the same client can try again.
func commits(c *kgo.Client, values ...string) testenv.Probe {
	return func(ctx context.Context) error {
		err := opens(ctx, c, values...)
		if err == nil {
			err = c.EndTransaction(ctx, kgo.TryCommit)
		}
		if err == nil {
			return nil
		}
		if undone := aborts(ctx, c); undone != nil {
			return errors.Join(err, fmt.Errorf("abort: %w", undone))
		}
		return err
	}
}

// aborts aborts a transaction and drops records that are not yet sent.
func aborts(ctx context.Context, c *kgo.Client) error {
	if err := c.AbortBufferedRecords(ctx); err != nil {
		return err
	}
	return c.EndTransaction(ctx, kgo.TryAbort)
}
