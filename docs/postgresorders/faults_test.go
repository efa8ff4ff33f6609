package main

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

const pause = 100 * time.Millisecond

func chargeAgain(ctx context.Context, db *pgxpool.Pool, order *kgo.Record) error {
	_, err := db.Exec(ctx, "INSERT INTO charges (value) VALUES ($1)", string(order.Value))
	return err
}

func dropOnError(ctx context.Context, db *pgxpool.Pool, order *kgo.Record) error {
	_ = charge(ctx, db, order)
	return nil
}

func TestFaultsOfALinkExcuseNothing(t *testing.T) {
	t.Parallel()
	server := startPostgres(t)
	cut := func(db *testenv.Link) testenv.Fault { return db.Cut().For(3 * time.Second) }
	latency := func(db *testenv.Link) testenv.Fault { return db.Latency(700 * time.Millisecond).For(3 * time.Second) }
	reset := (*testenv.Link).ResetConnections
	silence := (*testenv.Link).SilenceConnections
	for name, test := range map[string]struct {
		fault  func(*testenv.Link) testenv.Fault
		handle handler
		// check is empty for a correct handler.
		check   string
		symptom testenv.Symptom
	}{
		"cut":     {fault: cut, handle: retrying(charge, pause)},
		"reset":   {fault: reset, handle: retrying(charge, pause)},
		"silence": {fault: silence, handle: retrying(charge, pause)},
		"latency": {fault: latency, handle: retrying(charge, pause)},

		"latency doubles a row":     {latency, retrying(chargeAgain, pause), "consumer/no-replay", testenv.Duplicates},
		"cut drops an order":        {cut, dropOnError, "consumer/complete", testenv.Loss},
		"cut without a pause":       {cut, retrying(charge, 0), "retries/back-off", testenv.Violation},
		"silence without a timeout": {silence, charge, "consumer/complete", testenv.Stall},
	} {
		t.Run(name, func(t *testing.T) {
			if test.check != "retries/back-off" { // The other cases would slow its loop down.
				t.Parallel()
			}
			c := testenv.Case{Concurrent: true}
			if test.check != "" { // With an open bug listed, any other failure fails the test.
				c.KnownBad = []testenv.Combination{{Check: test.check, Symptom: test.symptom, Open: "on purpose"}}
			}
			reported := testdouble.Subtest(t, "case", func(t *testdouble.T) {
				t.ShowsAttrs = true
				env := testenv.Incident(t, "", kgo.NewClient, c)
				kafka := env.StartKafka(testenv.KafkaSpec{})
				orders := numbered.NewTopic(env, kafka, numbered.Spec{ExactlyOnce: true})
				postgres := server.withNewTable(t)
				orders.ReadResults(postgres.charges(t))
				db := env.Link("the database", postgres.Address)
				env.RunService(func(ctx context.Context) error {
					return runBilling(ctx, kafka.Addresses(), orders.Group, orders.Name, postgres.URL(db.Address()), test.handle)
				})
				orders.Feed()
				env.Inject(test.fault(db))
				orders.RequireHandled(15 * time.Second)
			}).Attrs()
			if test.check == "" {
				return
			}
			assert.Equal(t, "not recovered", reported["verdict"])
			if test.symptom != testenv.Stall { // The links do not always show the side of a stall.
				assert.Equal(t, "client", reported["at_fault"], reported["reason"])
			}
		})
	}
}
