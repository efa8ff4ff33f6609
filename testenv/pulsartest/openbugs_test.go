package pulsartest_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

func TestOpenBugOfTheLibraryAcceptsNoLossInAUsersTest(t *testing.T) {
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("its cases are not cases of the suite")
	}
	client := testenv.Client{Module: "github.com/apache/pulsar-client-go", Symbol: pulsar.NewClient}
	entry := testenv.Combination{
		Client: client.Version(), Versions: ">=v0.9.0", Check: "consumer/complete", Symptom: testenv.Loss,
		Open: "no public report was found",
	}
	printed := fmt.Sprintf(`Client.KnownBad: "reader-queue": {{Client: %q, Versions: ">=v0.9.0", Check: "consumer/complete", `+
		`Symptom: testenv.Loss, Open: "no public report was found"}},`, client.Version())
	for name, tt := range map[string]struct {
		claim, check  string
		symptom       testenv.Symptom
		ofUser, fails bool
		listed        []testenv.Combination
	}{
		"a user's loss":        {"reader-queue", entry.Check, testenv.Loss, true, true, nil},
		"a user's listed loss": {"reader-queue", entry.Check, testenv.Loss, true, false, []testenv.Combination{entry}},
		"our own loss":         {"reader-queue", entry.Check, testenv.Loss, false, false, nil},
		"a user's violation":   {"storage-fails", "retries/slow-down", testenv.Violation, true, false, nil},
	} {
		var untilEnd []string
		d := testdouble.Run(t, func(d *testdouble.T) {
			defer func() { untilEnd = d.Messages() }()
			c := testenv.Case{Name: "bus/" + tt.claim + "/bus", Broker: "pulsar", Client: client, NoFault: true, KnownBad: tt.listed}
			env := testenv.New(hooks.Suite{TB: d}, c)
			hooks.Of(env).Case.OfUser = tt.ofUser
			env.Named(tt.check).Check("it holds", func(context.Context) error { return testenv.WithSymptom(tt.symptom, errors.New("no")) })
		})
		assert.Equal(t, tt.fails, d.Failed(), "%s: %s", name, d.Text())
		if tt.fails {
			assert.Contains(t, untilEnd[len(untilEnd)-1], printed, "the message that ends the test has the entry")
		}
	}
}
