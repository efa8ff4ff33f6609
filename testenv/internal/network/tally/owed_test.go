package tally

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

var billing = Source{Group: "billing", Topic: "orders"}

// playDebts runs a script: "a3" and "b3" deliver message 3 on one of two connections, "k3" acknowledges it, "w5" waits for five
// seconds, and "x" closes the first connection.
func playDebts(script string) *Tally {
	counted := new(Tally)
	a, b := counted.connect(link.Condition{}), counted.connect(link.Condition{})
	for step := range strings.FieldsSeq(script) {
		n, _ := strconv.ParseInt(step[1:], 10, 64)
		switch step[0] {
		case 'a':
			a.Push(billing, n)
		case 'b':
			b.Push(billing, n)
		case 'k':
			b.TryToAcknowledge(billing, n, n)
		case 'w':
			time.Sleep(time.Duration(n) * time.Second)
		case 'x':
			a.end()
		}
	}
	return counted
}

func firstOwed(counted *Tally) Owed {
	return seq.Find(counted.Owed(billing), func(m Owed) bool { return m.ID == 1 })
}

func TestDebtIsMeasuredAgainstTheOtherConnections(t *testing.T) {
	for script, want := range map[string]Owed{
		"a1 a2 k2":                   {IsBehind: true, IsPassedOver: true},
		"a1 a2 k2 x":                 {},
		"a1 b2 a3 w9":                {},
		"b2 a1 k2 a3 w9":             {},
		"b1 a2 k2 b3 x w9":           {},
		"a1 b2 k2 a3 w9":             {IsBehind: true, IsNeglected: true},
		"a1 b2 k2 w9":                {IsBehind: true},
		"a1 b2 w5 k2 a3 w5":          {IsBehind: true},
		"a1 b2 w5 k2 a3 w9":          {IsBehind: true, IsNeglected: true},
		"a1 b2 b3 k2 k3 a4 a5 w9":    {IsBehind: true},
		"a1 b2 b3 k2 k3 a4 a5 a6 w9": {IsBehind: true, IsNeglected: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := firstOwed(playDebts(script))
			assert.Equal(t, want, Owed{IsBehind: got.IsBehind, IsPassedOver: got.IsPassedOver, IsNeglected: got.IsNeglected}, script)
		})
	}
}

func TestDebtLapsesOnlyWithoutAnAttemptToPayIt(t *testing.T) {
	for _, hasTried := range []bool{false, true} {
		counted := playDebts("a1 a2 k2")
		debt := firstOwed(counted)
		next := counted.connect(link.Condition{})
		if hasTried {
			next.TryToAcknowledge(billing, 1, 1)
		}
		assert.False(t, counted.HasLapsed(debt))
		next.Push(billing, 1)
		assert.Equal(t, !hasTried, counted.HasLapsed(debt))
	}
}

func TestMessageThatAFaultDropsIsNotDelivered(t *testing.T) {
	counted := new(Tally)
	counted.connect(link.Condition{DropsResponses: true}).Push(billing, 1)
	assert.Empty(t, counted.Messages(billing.Group))
	assert.Empty(t, counted.Owed(billing))
}
