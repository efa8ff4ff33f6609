package kafkatest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClaimNeedsThePartThatItIsAbout(t *testing.T) {
	produces := Client{Produce: func(Cluster) (Send, func(), error) { return nil, nil, nil }}
	consumes := Client{Consume: func(context.Context, Cluster, string, string, func(string)) error { return nil }}
	transacts := Client{Transact: func(Cluster, string) (Transactions, error) { return Transactions{}, nil }}
	for _, test := range []struct {
		client Client
		needed part
		want   string
	}{
		{produces, producer, ""},
		{produces, eitherPart, ""},
		{produces, consumer, "consumer groups"},
		{produces, transactions, "transactions"},
		{consumes, consumer, ""},
		{consumes, eitherPart, ""},
		{consumes, producer, "producer"},
		{transacts, transactions, ""},
		{transacts, eitherPart, "producer and no consumer groups"},
	} {
		require.Equal(t, test.want, test.client.lacks(test.needed))
	}
}
