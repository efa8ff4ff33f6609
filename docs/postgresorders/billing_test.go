package main

import (
	"strings"
	"testing"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestEachOrderIsChargedOnce(t *testing.T) {
	t.Parallel()
	env := testenv.Begin(t, testenv.Case{Concurrent: true})
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{ExactlyOnce: true})
	postgres := startPostgres(t)
	orders.ReadResults(numbered.FromSQL(postgres.Open(t), "SELECT value FROM charges ORDER BY id"))
	db := env.Link("the database", postgres.Address)
	billing := env.RunProgram(testenv.ProgramSpec{
		Package: ".",
		Args:    []string{"-brokers", strings.Join(kafka.Addresses(), ","), "-topic", orders.Name, "-group", orders.Group},
		Env:     []string{"DATABASE_URL=" + postgres.URL(db.Address())},
	})
	orders.RequireNoLoss(billing)
}
