package kafkatest

import "context"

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
