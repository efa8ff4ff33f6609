package kafkatest_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestFranzGoKIP848(t *testing.T) {
	startsBrokers(t)
	kafkatest.Test(t, kip848Adapter())
}

func TestFranzGoKIP848Sweep(t *testing.T) {
	startsBrokers(t)
	kafkatest.Sweep(t, kip848Adapter(), "start.consumer-group-heartbeat.not-coordinator.once")
}

func kip848Adapter() kafkatest.Client {
	return kafkatest.Client{
		Client: franzGo, Name: "franz-go-kip-848", Strict: true,
		Claims: []string{"connections-reset", "member-killed", "members-change", "consumer-replaced", "close-during-outage", "long-outage"},
		Consume: func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
			option, exists := serverSideBalancer()
			if !exists || at.Before(4) {
				return fmt.Errorf("KIP-848 needs Kafka 4 and kgo.ServerSideBalancer: %w", errors.ErrUnsupported)
			}
			return consumeWith(ctx, at, group, topic, func(value string) error { handle(value); return nil }, option)
		},
	}
}

// serverSideBalancer builds kgo.ServerSideBalancer() by reflection, because this package must compile
// with releases that lack it. An option is a struct with one function that changes the configuration.
func serverSideBalancer() (kgo.Opt, bool) {
	const field = "serverSideBalancer"
	settable := func(v reflect.Value) reflect.Value { return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem() }
	option := reflect.New(reflect.TypeOf(kgo.ConsumerGroup(""))).Elem()
	apply := settable(option.Field(0))
	_, exists := apply.Type().In(0).Elem().FieldByName(field)
	apply.Set(reflect.MakeFunc(apply.Type(), func(config []reflect.Value) []reflect.Value {
		settable(config[0].Elem().FieldByName(field)).SetBool(true)
		return nil
	}))
	return option.Interface().(kgo.Opt), exists
}
