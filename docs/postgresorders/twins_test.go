package main

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// twinSetting makes this test binary the program, with the named bug.
const twinSetting = "BILLING_TWIN"

// twins has the handler of each faulty program, and the check that it fails.
var twins = map[string]struct {
	handle  handler
	check   string
	symptom testenv.Symptom
}{
	"inserts again": {retrying(chargeAgain, pause), "consumer/no-replay", testenv.Duplicates},
	"commits early": {inBackground(retrying(charge, pause)), "consumer/complete", testenv.Loss},
}

func init() {
	if twin, isTwin := twins[os.Getenv(twinSetting)]; isTwin {
		serve(twin.handle)
		os.Exit(0)
	}
}

// inBackground returns before an order is handled, so the order is committed too early.
func inBackground(handle handler) handler {
	previous := make(chan struct{})
	close(previous)
	return func(ctx context.Context, db *pgxpool.Pool, order *kgo.Record) error {
		turn := previous
		done := make(chan struct{})
		previous = done
		go func() {
			defer close(done)
			<-turn
			_ = handle(ctx, db, order) // It fails only at the shutdown.
		}()
		return nil
	}
}

func TestFaultyTwinsOfTheProgramFail(t *testing.T) {
	t.Parallel()
	server := startPostgres(t)
	self, err := os.Executable()
	require.NoError(t, err)
	for name, twin := range twins {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bug := testenv.Combination{Check: twin.check, Symptom: twin.symptom, Open: "on purpose"}
			c := testenv.Case{Concurrent: true, KnownBad: []testenv.Combination{bug}}
			reported := testdouble.Subtest(t, "case", func(t *testdouble.T) {
				t.ShowsAttrs = true
				env := testenv.Incident(t, "", testenv.Program("billing"), c)
				kafka := env.StartKafka(testenv.KafkaSpec{})
				orders := numbered.NewTopic(env, kafka, numbered.Spec{ExactlyOnce: true})
				postgres := server.withNewTable(t)
				orders.ReadResults(postgres.charges(t))
				db := env.Link("the database", postgres.Address)
				billing := env.RunProgram(testenv.ProgramSpec{
					Command: []string{self},
					Args:    []string{"-brokers", strings.Join(kafka.Addresses(), ","), "-topic", orders.Name, "-group", orders.Group},
					Env:     []string{"DATABASE_URL=" + postgres.URL(db.Address()), twinSetting + "=" + name},
				})
				orders.Feed()
				if twin.symptom == testenv.Loss {
					env.Inject(billing.Kill())
				} else {
					env.Inject(db.LoseResponses())
				}
				orders.RequireHandled(30 * time.Second)
			}).Attrs()
			assert.Equal(t, "not recovered", reported["verdict"])
			assert.Equal(t, "client", reported["at_fault"], reported["reason"])
		})
	}
}
