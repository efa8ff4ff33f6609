package kafkasecurity

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

var lateAuthority = testenv.Case{
	Name:      "kafkasecurity/late-authority",
	Claim:     "clients that do not trust the brokers' CA report it, open few connections, and resume once they trust it",
	Client:    underTest,
	Shares:    true,
	KnownGood: knownGood,
}

func TestClientsGoOnOnceTheyKnowTheNewAuthority(t *testing.T) {
	// An idempotent producer returns nothing for a record that may have been sent, and that is so of
	// each that it takes before it notices the end of its connection.
	s := newScene(t, lateAuthority, kgo.DisableIdempotentWrite())
	replaced := s.env.Inject(s.untilStored(s.kafka.ReplaceAuthority()))
	s.env.Inject(s.kafka.ResetConnections()) // open ones go on with the old certificate
	s.reportsWithoutFlood("both clients return that they do not know the authority", authorityUnknown)
	replaced.Heal()
	s.env.Recovers("orders pass", 20*time.Second, s.ordersPass)
}
