package rocketmqtest_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

// featureExpectations returns a faulty client for each claim that injects no fault.
func featureExpectations() []expectation {
	ids, lossy := strings.Fields, client{Produce: dropsEveryThirdCall, Strict: true}
	return []expectation{
		{Claim: "feature-round-trip", Name: "drops-calls", Client: lossy, Fails: ids("topic/no-loss")},
		{Claim: "feature-concurrent-callers", Name: "drops-calls", Client: lossy, Fails: ids("topic/no-loss")},
		{Claim: "feature-concurrent-api", Name: "panics-after-a-send", Client: panickingAfterSend(), Fails: ids("calls/complete")},
		{
			Claim: "feature-costs", Name: "hangs-at-stop", Fails: ids("producer/closes"),
			Client: client{Produce: hangsAtStop, Strict: true},
		},
		{
			Claim: "feature-defaults", Name: "drops-properties", Fails: ids("records/stored-intact"),
			Client: changingRecords(func(r *feature.Record) { r.Headers = nil }),
		},
		{
			Claim: "feature-batching", Name: "drops-keys", Fails: ids("records/stored-intact"),
			Client: changingRecords(func(r *feature.Record) { r.Key = nil }),
		},
		{
			Claim: "feature-keys", Name: "one-group", Fails: ids("records/stored-intact"),
			Client: changingRecords(func(r *feature.Record) { r.OrderingKey = "all" }),
		},
		{Claim: "feature-tags", Name: "ignores-tag", Client: ignoringTags(), Fails: ids("records/selected")},
	}
}

func dropsEveryThirdCall(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	send, stop, err := produce(at, topic)
	var calls atomic.Int64
	return func(ctx context.Context, values ...string) error {
		if calls.Add(1)%3 == 0 {
			return nil
		}
		return send(ctx, values...)
	}, stop, err
}

func hangsAtStop(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	send, stop, err := produce(at, topic)
	return send, func() {
		stop()
		time.Sleep(time.Minute)
	}, err
}

func panickingAfterSend() client {
	c := client{Produce: produce}
	c.API.Producer = func(at rocketmqtest.Cluster, s episode.Setup) (episode.Producer, error) {
		send, stop, err := produce(at, s.Topic)
		return episode.Producer{Close: stop, Send: func(ctx context.Context, value string) error {
			panic(fmt.Sprint("on purpose, after a send with the error ", send(ctx, value)))
		}}, err
	}
	return c
}

// changingRecords returns a client whose producer changes each record.
func changingRecords(change func(*feature.Record)) client {
	c := client{Produce: produce}
	c.Features.Producer = func(at rocketmqtest.Cluster, o feature.Options) (feature.Producer, error) {
		p, err := produceRecords(at, o)
		return feature.Producer{Close: p.Close, Send: func(ctx context.Context, records ...feature.Record) error {
			for i := range records {
				change(&records[i])
			}
			return p.Send(ctx, records...)
		}}, err
	}
	return c
}

func ignoringTags() client {
	c := client{Produce: produce}
	c.Features.Consumer = func(at rocketmqtest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
		o.Tag = ""
		return consumeRecords(at, o, handle)
	}
	return c
}
