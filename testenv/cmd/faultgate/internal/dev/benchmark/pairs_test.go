package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPairsOfASetAreReadFromTheData(t *testing.T) {
	pairs, err := readPairs("../../../../../../", "unseen")
	require.NoError(t, err)
	require.Len(t, pairs, 13)
	pairs, err = readPairs("../../../../../../", "tuned")
	require.NoError(t, err)
	require.Contains(t, pairs, pair{Module: "github.com/twmb/franz-go", Base: "6d06afae", Head: "90bcc2bb", Broker: "kafka=4.4.0"})
	require.Contains(t, pairs, pair{Module: "github.com/segmentio/kafka-go", Base: "v0.4.22", Head: "v0.4.23"})
	_, err = readPairs("../../../../../../", "set")
	require.ErrorContains(t, err, "the sets are unseen, tuned, seen and clean")
}
