package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// insertAll inserts a row for each value. It is idempotent unless the requests are null.
const insertAll = "INSERT INTO charges (request, value) SELECT * FROM unnest($1::text[], $2::text[]) ON CONFLICT DO NOTHING"

// writer runs insertAll with the arguments.
type writer func(ctx context.Context, db *pgxpool.Pool, args ...any) error

func throughPool(ctx context.Context, db *pgxpool.Pool, args ...any) error {
	_, err := db.Exec(ctx, insertAll, args...)
	return err
}

func onOwnConnection(ctx context.Context, db *pgxpool.Pool, args ...any) error {
	conn, err := pgx.ConnectConfig(ctx, db.Config().ConnConfig)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, insertAll, args...)
	return err
}

// afterQueries returns a writer whose transaction begins with n queries.
func afterQueries(n int) writer {
	return func(ctx context.Context, db *pgxpool.Pool, args ...any) error {
		return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
			for range n {
				if _, err := tx.Exec(ctx, "SELECT 1"); err != nil {
					return err
				}
			}
			_, err := tx.Exec(ctx, insertAll, args...)
			return err
		})
	}
}

// rhythm is a way in which a service writes its orders.
type rhythm struct {
	write writer
	// collects is how long the service collects a batch. With zero, it writes each order separately.
	collects time.Duration
}

// next returns the orders of the next write.
func (r rhythm) next(ctx context.Context, client *kgo.Client) (orders []*kgo.Record) {
	if r.collects == 0 {
		return client.PollRecords(ctx, 1).Records()
	}
	ctx, cancel := context.WithTimeout(ctx, r.collects)
	defer cancel()
	for ctx.Err() == nil {
		orders = append(orders, client.PollFetches(ctx).Records()...)
	}
	return orders
}

// run repeats each write until it succeeds, and then commits its orders.
func (r rhythm) run(ctx context.Context, client *kgo.Client, db *pgxpool.Pool, isIdempotent bool) {
	for ctx.Err() == nil {
		orders := r.next(ctx, client)
		requests := make([]*string, len(orders))
		values := make([]string, len(orders))
		for i, order := range orders {
			values[i] = string(order.Value)
			if isIdempotent {
				requests[i] = &values[i]
			}
		}
		for r.write(ctx, db, requests, values) != nil && ctx.Err() == nil {
			time.Sleep(pause)
		}
		_ = client.CommitRecords(ctx, orders...) // The next commit covers these orders too.
	}
}

func (r rhythm) losesResponses(t testing.TB, env *testenv.Env, postgres postgres, isIdempotent bool) {
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{ExactlyOnce: true})
	orders.ReadResults(postgres.charges(t))
	link := env.Link("the database", postgres.Address)
	env.RunService(func(ctx context.Context) error {
		db, err := pgxpool.New(ctx, postgres.URL(link.Address()))
		if err != nil {
			return err
		}
		defer db.Close()
		client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.ConsumerGroup(orders.Group),
			kgo.ConsumeTopics(orders.Name), kgo.DisableAutoCommit())
		if err != nil {
			return err
		}
		defer client.Close()
		r.run(ctx, client, db, isIdempotent)
		return nil
	})
	orders.Feed()
	env.Inject(link.LoseResponses())
	orders.RequireHandled(30 * time.Second)
}

func TestLostResponsesReachTheWriteOfEachRhythm(t *testing.T) {
	t.Parallel()
	server := startPostgres(t)
	for name, r := range map[string]rhythm{
		"pool":             {write: throughPool},
		"own connection":   {write: onOwnConnection},
		"transaction":      {write: afterQueries(1)},
		"long transaction": {write: afterQueries(25)},
		"slow batches":     {write: throughPool, collects: 2 * time.Second},
	} {
		for _, isIdempotent := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, idempotent %v", name, isIdempotent), func(t *testing.T) {
				t.Parallel()
				c := testenv.Case{Concurrent: true}
				want := "recovered"
				if !isIdempotent {
					c.KnownBad = []testenv.Combination{{Check: "consumer/no-replay", Symptom: testenv.Duplicates, Open: "on purpose"}}
					want = "not recovered"
				}
				reported := testdouble.Subtest(t, "case", func(t *testdouble.T) {
					t.ShowsAttrs = true
					env := testenv.Incident(t, "", kgo.NewClient, c)
					r.losesResponses(t, env, server.withNewTable(t), isIdempotent)
				}).Attrs()
				assert.Equal(t, want, reported["verdict"])
			})
		}
	}
}
