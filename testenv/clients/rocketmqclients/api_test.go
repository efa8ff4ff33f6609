package rocketmqclients

import (
	"context"
	"crypto/rand"
	"fmt"
	"runtime"
	"testing"
	"time"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

func TestRocketMQClientGoExplore(t *testing.T) {
	rocketmqtest.Explore(t, clientGoWithAPI(), "producer_start.send.system-busy.x1_0ms.send-sync.a.x2")
}

// clientGoWithAPI has no transactions: the client commits them with a one-way request, so a call proves nothing.
func clientGoWithAPI() rocketmqtest.Client {
	lost := ignoresRejection[0]
	lost.Check, lost.Fails = "consumer/complete", `\.send-back\.(system-|no-permission)`
	return rocketmqtest.Client{Client: underTest, Remoting: true, Instances: true, Strict: true, API: episode.API[rocketmqtest.Cluster]{
		Producer: clientGoProducer, Consumer: clientGoConsumer, KnownBad: []testenv.Combination{lost},
	}}
}

// clientGoPromises allows for the connections and the sleeping goroutines that a stopped client keeps.
var clientGoPromises = episode.Promises{CloseAnytime: true, Releases: true, Retains: []string{"receiveResponse", "(*statsItemSet).init", "(*pushConsumer).Start.func1.2"}}

func clientGoProducer(at rocketmqtest.Cluster, s episode.Setup) (episode.Producer, error) {
	logFile() // before the first client logs
	p, err := rocketmq.NewProducer(producer.WithNsResolver(resolver(at)), producer.WithGroupName(s.Group),
		producer.WithInstanceName(at.Instance), producer.WithCredentials(credentials(at)), producer.WithRetry(episode.Pick(s, "retries", 3, 1, 10)),
		producer.WithSendMsgTimeout(episode.Pick(s, "send-timeout", 3*time.Second, 300*time.Millisecond)))
	if err != nil {
		return episode.Producer{}, err
	}
	made := episode.Producer{Close: func() { _ = p.Shutdown() }, Concurrent: true, Promises: clientGoPromises}
	made.Send = func(ctx context.Context, value string) error {
		_, err := sendSync(ctx, p, s.Topic, value)
		return err
	}
	if made.MayLose = episode.Pick(s, "one-way", false, false, false, true); made.MayLose {
		made.Send = func(ctx context.Context, value string) error {
			return p.SendOneWay(ctx, primitive.NewMessage(s.Topic, []byte(value)))
		}
	}
	if episode.Pick(s, "async", false, true) {
		made.SendAsync = func(ctx context.Context, value string, done func(error)) {
			err := p.SendAsync(ctx, func(_ context.Context, result *primitive.SendResult, err error) {
				if err == nil && result.Status != primitive.SendOK {
					err = fmt.Errorf("message not acknowledged: send status %d", result.Status)
				}
				done(err)
				// v2.1.2 panics once this callback returns, which would restart the exploration. The case async-outage shows that.
				if err != nil && err.Error() == "request timeout" {
					runtime.Goexit()
				}
			}, primitive.NewMessage(s.Topic, []byte(value)))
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

// clientGoNeighbor starts and stops another producer of the same instance. By default, all clients of a process share one.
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
	if ordered { // another instance would wait for a minute whenever an unlock is lost
		later, at.Instance = consumer.SuspendCurrentQueueAMoment, s.Group
	}
	c, err := rocketmq.NewPushConsumer(consumer.WithNsResolver(resolver(at)), consumer.WithGroupName(s.Group), consumer.WithInstance(at.Instance),
		consumer.WithCredentials(credentials(at)), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithMaxReconsumeTimes(int32(at.Retries)),
		consumer.WithPullBatchSize(episode.Pick[int32](s, "pull-batch", 32, 1)), consumer.WithConsumeMessageBatchMaxSize(episode.Pick(s, "batch", 1, 3)),
		consumer.WithConsumerOrder(ordered))
	if err != nil {
		return episode.Consumer{}, err
	}
	stop := func() { _ = c.Shutdown() }
	err = c.Subscribe(s.Topic, consumer.MessageSelector{}, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range messages {
			if err := app.Handle(string(m.Body)); err != nil {
				return later, err
			}
		}
		return consumer.ConsumeSuccess, nil
	})
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		stop()
	}
	made := episode.Consumer{Run: func(ctx context.Context) error { <-ctx.Done(); return nil }, Close: stop, Redelivers: true, Ordered: ordered, Exclusive: ordered, Promises: clientGoPromises}
	if c, is := c.(clientGoSuspender); is {
		made.Pause, made.Resume = c.Suspend, c.Resume
	}
	return made, err
}

// clientGoSuspender has methods that old releases lack.
type clientGoSuspender interface {
	Suspend()
	Resume()
}
