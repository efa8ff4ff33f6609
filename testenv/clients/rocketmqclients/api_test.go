package rocketmqclients

import (
	"context"
	"crypto/rand"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"time"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

func TestRocketMQClientGoExplore(t *testing.T) {
	rocketmqtest.Explore(t, clientGoWithAPI(), "producer_start.send.system-busy.x1_0ms.send-sync.a.x2")
}

// clientGoWithAPI omits transactions: the client commits with a one-way request, so a successful call proves nothing.
func clientGoWithAPI() rocketmqtest.Client {
	return rocketmqtest.Client{Client: underTest, Remoting: true, Instances: true, Strict: true, API: episode.API[rocketmqtest.Cluster]{
		Producer: clientGoProducer, Consumer: clientGoConsumer,
	}}
}

// clientGoPromises tolerates the connections and sleeping goroutines that a stopped client leaves behind.
var clientGoPromises = episode.Promises{CloseAnytime: true, Releases: true, Retains: []string{"receiveResponse", "(*statsItemSet).init"}}

func clientGoProducer(at rocketmqtest.Cluster, s episode.Setup) (episode.Producer, error) {
	logFile() // before the first client logs
	p, err := rocketmq.NewProducer(producer.WithNsResolver(resolver(at)), producer.WithGroupName(s.Group),
		producer.WithInstanceName(at.Instance), producer.WithCredentials(credentials(at)), producer.WithRetry(episode.Pick(s, "retries", 3, 1, 10)),
		producer.WithSendMsgTimeout(episode.Pick(s, "send-timeout", 3*time.Second, 300*time.Millisecond)))
	if err != nil {
		return episode.Producer{}, err
	}
	made := episode.Producer{Close: func() { _ = p.Shutdown() }, Concurrent: true, Promises: clientGoPromises}
	// An episode sends one value at a time, so a batch repeats it.
	size := episode.Pick(s, "batch", 1, 1, 2)
	messages := func(value string) (batch []*primitive.Message) {
		for range size {
			batch = append(batch, primitive.NewMessage(s.Topic, []byte(value)))
		}
		return batch
	}
	made.Send = func(ctx context.Context, value string) error {
		return clientGoOutcome(p.SendSync(ctx, messages(value)...))
	}
	if made.MayLose = episode.Pick(s, "one-way", false, false, false, true); made.MayLose {
		made.Send = func(ctx context.Context, value string) error {
			return p.SendOneWay(ctx, messages(value)...)
		}
	}
	if episode.Pick(s, "async", false, true) {
		made.SendAsync = func(ctx context.Context, value string, done func(error)) {
			err := p.SendAsync(ctx, func(_ context.Context, result *primitive.SendResult, err error) {
				done(clientGoOutcome(result, err))
				// v2.1.2 panics when this callback returns (see the case async-outage), which would restart the
				// exploration.
				if err != nil && err.Error() == "request timeout" {
					runtime.Goexit()
				}
			}, messages(value)...)
			if err != nil {
				done(err)
			}
		}
	}
	if episode.Pick(s, "instance", "own", "own", "shared") == "shared" {
		made.CloseAnytime, made.Others = false, clientGoNeighbor(at, s)
	}
	return made, p.Start()
}

// clientGoOption sets a field for which old releases have no option, so that the test compiles with them.
func clientGoOption(name string, value any) consumer.Option {
	return reflect.MakeFunc(reflect.TypeFor[consumer.Option](), func(options []reflect.Value) []reflect.Value {
		if field := options[0].Elem().FieldByName(name); field.CanSet() {
			field.Set(reflect.ValueOf(value).Convert(field.Type()))
		}
		return nil
	}).Interface().(consumer.Option)
}

// clientGoNeighbor returns a call that starts and stops another producer of the same client instance. By default, all
// clients in a process share one instance.
func clientGoNeighbor(at rocketmqtest.Cluster, s episode.Setup) episode.Calls {
	return episode.Calls{"neighbor": func(context.Context) {
		p, err := rocketmq.NewProducer(producer.WithNsResolver(resolver(at)), producer.WithGroupName(s.Group+rand.Text()),
			producer.WithInstanceName(at.Instance), producer.WithCredentials(credentials(at)))
		if err == nil && p.Start() == nil {
			_ = p.Shutdown()
		}
	}}
}

func clientGoConsumer(at rocketmqtest.Cluster, s episode.Setup, app episode.Application) (episode.Consumer, error) {
	logFile() // before the first client logs
	ordered, later := episode.Pick(s, "ordered", false, false, true), consumer.ConsumeRetryLater
	if ordered { // If an unlock request is lost, a different instance would wait a minute for the queue.
		later, at.Instance = consumer.SuspendCurrentQueueAMoment, s.Group
	}
	options := []consumer.Option{
		consumer.WithNsResolver(resolver(at)), consumer.WithGroupName(s.Group), consumer.WithInstance(at.Instance),
		consumer.WithCredentials(credentials(at)), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithMaxReconsumeTimes(int32(at.Retries)),
		consumer.WithPullBatchSize(episode.Pick[int32](s, "pull-batch", 32, 1)), consumer.WithConsumeMessageBatchMaxSize(episode.Pick(s, "batch", 1, 3)),
		consumer.WithConsumerOrder(ordered), clientGoOption("PullThresholdForTopic", episode.Pick(s, "cache", 102400, 4)),
	}
	made := episode.Consumer{Redelivers: true, Ordered: ordered, Exclusive: ordered, Promises: clientGoPromises}
	// A goroutine of Start sleeps for the first ConsumeTimeout, by default 15 minutes. Its name depends on the release and the compiler.
	if s.Defaults {
		made.Retains = append(slices.Clone(made.Retains), "(*pushConsumer).Start")
	} else {
		options = append(options, clientGoOption("ConsumeTimeout", episode.Pick(s, "consume-timeout", 10*time.Second, 200*time.Millisecond)))
	}
	if episode.Pick(s, "instance", "own", "own", "shared") == "shared" {
		made.CloseAnytime, made.Others = false, clientGoNeighbor(at, s)
	}
	handle := func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range messages {
			if err := app.Handle(string(m.Body)); err != nil {
				return later, err
			}
		}
		return consumer.ConsumeSuccess, nil
	}
	// Old releases have no working pull consumer.
	if _, polls := reflect.TypeFor[rocketmq.PullConsumer]().MethodByName("Poll"); polls && !ordered && episode.Pick(s, "api", "push", "pull") == "pull" {
		c, err := rocketmq.NewPullConsumer(options...)
		if err != nil {
			return made, err
		}
		made.Run, made.Close = clientGoPoll(c, handle), func() { _ = c.Shutdown() }
		return made, clientGoStart(c, c.Subscribe(s.Topic, consumer.MessageSelector{}))
	}
	c, err := rocketmq.NewPushConsumer(options...)
	if err != nil {
		return made, err
	}
	made.Run, made.Close = func(ctx context.Context) error { <-ctx.Done(); return nil }, func() { _ = c.Shutdown() }
	if c, is := c.(clientGoSuspender); is {
		made.Pause, made.Resume = c.Suspend, c.Resume
	}
	return made, clientGoStart(c, c.Subscribe(s.Topic, consumer.MessageSelector{}, handle))
}

// clientGoStart starts a consumer if err, the result of Subscribe, is nil. It shuts the consumer down on any error.
func clientGoStart(c interface {
	Start() error
	Shutdown() error
}, err error) error {
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		_ = c.Shutdown()
	}
	return err
}

// clientGoPoll returns a pull consumer's Run function. It uses reflection, because old releases lack Poll, ACK and the
// type of Poll's result.
func clientGoPoll(c rocketmq.PullConsumer, handle func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error)) func(context.Context) error {
	of := reflect.ValueOf
	return func(ctx context.Context) error {
		for ctx.Err() == nil {
			if polled := of(c).MethodByName("Poll").Call([]reflect.Value{of(ctx), of(time.Second)})[0]; !polled.IsNil() {
				result, _ := handle(ctx, polled.Interface().(interface {
					GetMsgList() []*primitive.MessageExt
				}).GetMsgList()...) // The result already reflects the error.
				of(c).MethodByName("ACK").Call([]reflect.Value{of(ctx), polled, of(result)})
			}
		}
		return nil
	}
}

// clientGoSuspender has methods that old releases lack.
type clientGoSuspender interface {
	Suspend()
	Resume()
}
