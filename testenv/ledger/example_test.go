package ledger_test

import (
	"errors"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// The topic is a slice here, and loses and repeats a message.
func Example() {
	var orders ledger.Ledger
	var topic []int
	send := func(n int) error {
		switch n {
		case 3: // acknowledged, and not stored
		case 4:
			topic = append(topic, n, n)
		case 5:
			topic = append(topic, n)
			return errors.New("the answer was lost")
		default:
			topic = append(topic, n)
		}
		return nil
	}
	for n := range 8 {
		orders.Sent("orders", n)
		if err := send(n); err != nil {
			orders.Failed("orders", n)
			continue
		}
		orders.Acknowledged("orders", n)
	}

	read := orders.Reader()
	for _, n := range topic {
		read.Read("orders", n)
	}
	fmt.Println(read.Check(ledger.Limits{}))
	fmt.Println(read.Check(ledger.Limits{Repeats: ledger.Anywhere}))
	// Output:
	// messages acknowledged but lost: 1 (#3 of "orders"); repeated: 1 (#4 of "orders")
	// messages acknowledged but lost: 1 (#3 of "orders")
}
