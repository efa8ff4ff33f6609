package hooks

import (
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
)

// Package testenv sets these when it is initialized.
var (
	// Frames returns the rules of the links of a *testenv.Kafka, *testenv.Pulsar or *testenv.RocketMQ. It returns
	// nil for a Kafka whose links see only encrypted bytes.
	Frames func(broker any) *framing.Rules

	// ReportTrait records a trait of the client of a *testenv.Env.
	ReportTrait func(env any, t evidence.Trait)
)
