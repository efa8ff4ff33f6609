package pulsartest

import (
	"net/http"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

var receiptsLost = claim{
	Claim: claims.Claim{
		Name:       "receipts-lost",
		Concurrent: true,
		Text:       "when the receipts of a broker that deduplicates are lost with their connections for 2 s, the same producer goes on within 30 s; each acknowledged message is stored once and in order, and is consumed",
	},
	test: func(s *scene) {
		if s.client.Produce == nil {
			s.env.Unsupported("the client has no producer")
		}
		s.require(s.broker.Admin(s.env.Context(), http.MethodPost, "/admin/v2/namespaces/"+s.namespace+"/deduplication", true, nil))
		s.bypass = true
		f := s.flows()
		f.deduplicated = true
		lost := s.env.Inject(s.broker.Lose(testenv.PulsarFromBroker("SEND_RECEIPT")))
		lost.Last(2 * time.Second)
		lost.Heal()
		f.recovers(30 * time.Second)
	},
}
