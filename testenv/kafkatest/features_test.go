package kafkatest_test

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/traffic/traffictest"
	"github.com/brokerfault/brokerfault/testenv/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestFeaturesBlameExactlyTheFaultyClients(t *testing.T) {
	tier.Harness(t)
	type client = kafkatest.Client
	ids := strings.Fields
	slow := client{Produce: produceOneByOne, Consume: consumeOneByOne, Encode: traffictest.InJSON, Decode: traffictest.OfJSON}
	kafkatest.Expect(t, franzGo, []claimstest.Expectation[client]{
		{Claim: "feature-protocol-1.0", Name: "needs-metadata-v9", Client: client{Produce: produceAfterMetadataV9, Strict: true}, Warns: ids("protocol/produces")},
		{Claim: "feature-protocol-2.7", Name: "has-metadata-v9", Client: client{Produce: produceAfterMetadataV9, Strict: true}},
		{Claim: "feature-protocol-2.1", Name: "never-commits", Client: client{Consume: consumeWithoutCommits}, Warns: ids("protocol/consumes")},
		{Claim: "feature-round-trip", Name: "never-commits", Client: client{Consume: consumeWithoutCommits}, Fails: ids("consumer/commits-all")},
		{Claim: "feature-concurrent-callers", Name: "drops-when-busy", Client: client{Produce: produceDroppingWhenBusy}, Fails: ids("topic/no-loss")},
		{Claim: "feature-round-trip", Name: "keyed", Client: keyedAdapter()},
		{Claim: "feature-round-trip", Name: "slow", Client: slow},
		{Claim: "feature-concurrent-callers", Name: "slow", Client: slow},
		{Claim: "feature-costs", Name: "slow", Client: slow},
		{Claim: "feature-costs", Name: "producer-only", Client: client{Produce: produce}},
	})
}

// produceAfterMetadataV9 begins with a request whose version it does not negotiate.
func produceAfterMetadataV9(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Version, request.Topics = 9, []kmsg.MetadataRequestTopic{}
	conn, err := new(net.Dialer).DialContext(context.Background(), "tcp", at.Addresses[0])
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close()
	if _, err = conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)); err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	if err != nil {
		return nil, nil, err
	}
	return produce(at)
}

// produceDroppingWhenBusy acknowledges a call without sending if many others are pending.
func produceDroppingWhenBusy(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	c, err := kgo.NewClient(options(at)...)
	if err != nil {
		return nil, nil, err
	}
	var pending atomic.Int64
	return func(ctx context.Context, topic string, values ...string) error {
		defer pending.Add(-1)
		if pending.Add(1) > 8 {
			return nil
		}
		return sendWith(c)(ctx, topic, values...)
	}, c.Close, nil
}
