package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"testing"
	"time"
	"uuid"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/brokerfault/brokerfault/testenv"
)

// popper uses the proxy's protocol directly: it chooses attempt IDs, invisible times and polling
// times, which the Go client does not let its user do.
type popper struct {
	id           string
	conn         *grpc.ClientConn
	client       v2.MessagingServiceClient
	endpoints    *v2.Endpoints
	topic, group *v2.Resource
	fifo         bool
	broker       *testenv.RocketMQ
}

// newPopper returns a popper that is registered with the proxy as a push consumer.
func newPopper(t *testing.T, f *fixture, address string) *popper {
	t.Helper()
	p, err := dialPopper(f.env.Context(), f, address)
	require.NoError(t, err)
	f.env.CloseAtEnd("a popper", p.close)
	return p
}

// registrationLimit bounds the registration of a popper.
const registrationLimit = 5 * time.Second

func dialPopper(ctx context.Context, f *fixture, address string) (*popper, error) {
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return nil, fmt.Errorf("make a connection: %w", err)
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	number, err := strconv.ParseInt(port, 10, 32)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	p := &popper{
		id:     "popper-" + uuid.New().String(),
		conn:   conn,
		client: v2.NewMessagingServiceClient(conn),
		endpoints: &v2.Endpoints{
			Scheme: v2.AddressScheme_IPv4, Addresses: []*v2.Address{{Host: host, Port: int32(number)}},
		},
		topic: &v2.Resource{Name: f.topic.Name}, group: &v2.Resource{Name: f.group}, fifo: f.fifo, broker: f.broker,
	}
	// The stream outlives this call if it is opened in time.
	stream, cancel := context.WithCancel(f.env.Context())
	ctx, inTime := context.WithTimeout(ctx, registrationLimit)
	defer inTime()
	unlessLate := context.AfterFunc(ctx, cancel)
	err = p.register(stream)
	if err == nil {
		err = statusError(p.heartbeat(ctx))
	}
	if !unlessLate() {
		err = errors.Join(err, ctx.Err())
	}
	if err != nil {
		cancel()
		return nil, errors.Join(fmt.Errorf("send the settings: %w", err), conn.Close())
	}
	return p, nil
}

func (p *popper) close() { _ = p.conn.Close() }

// withClientID adds the metadata by which the proxy identifies a client.
func (p *popper) withClientID(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "x-mq-client-id", p.id, "x-mq-language", "GO",
		"x-mq-client-version", "5.1.4", "x-mq-protocol", "v2", "x-mq-request-id", uuid.New().String())
}

// register opens the telemetry stream, which stays open as long as the connection.
func (p *popper) register(ctx context.Context) error {
	stream, err := p.client.Telemetry(p.withClientID(ctx))
	if err != nil {
		return err
	}
	kind := v2.ClientType_PUSH_CONSUMER
	err = stream.Send(&v2.TelemetryCommand{Command: &v2.TelemetryCommand_Settings{Settings: &v2.Settings{
		ClientType: &kind, AccessPoint: p.endpoints, RequestTimeout: durationpb.New(3 * time.Second),
		PubSub: &v2.Settings_Subscription{Subscription: &v2.Subscription{
			Group:         p.group,
			Subscriptions: []*v2.SubscriptionEntry{{Topic: p.topic, Expression: everything}},
		}},
	}}})
	if err != nil {
		return err
	}
	_, err = stream.Recv()
	return err
}

// heartbeat returns the proxy's response to a heartbeat of the group.
func (p *popper) heartbeat(ctx context.Context) (*v2.Status, error) {
	response, err := p.client.Heartbeat(p.withClientID(ctx), &v2.HeartbeatRequest{Group: p.group, ClientType: v2.ClientType_PUSH_CONSUMER})
	return response.GetStatus(), err
}

var everything = &v2.FilterExpression{Type: v2.FilterType_TAG, Expression: "*"}

// send sends numbered messages. For a FIFO topic it sends them one after the other, all in one
// message group. For other topics it sends several concurrently, since on a busy machine two hundred
// consecutive round trips take too long.
func (p *popper) send(ctx context.Context, numbers ...int) error {
	concurrency := 1
	if !p.fifo {
		concurrency = 16
	}
	sending, untilError := errgroup.WithContext(ctx)
	sending.SetLimit(concurrency)
	offsets := make([]int64, len(numbers))
	for i, n := range numbers {
		sending.Go(func() (err error) {
			offsets[i], err = p.sendOne(untilError, n)
			return err
		})
	}
	if err := sending.Wait(); err != nil || len(offsets) == 0 {
		return err
	}
	return p.awaitQueued(ctx, slices.Max(offsets))
}

func (p *popper) sendOne(ctx context.Context, n int) (offset int64, err error) {
	system := &v2.SystemProperties{
		MessageId: uuid.New().String(), BodyEncoding: v2.Encoding_IDENTITY, MessageType: v2.MessageType_NORMAL,
		BornTimestamp: timestamppb.Now(), BornHost: "localhost",
	}
	if p.fifo {
		group := "orders"
		system.MessageType, system.MessageGroup = v2.MessageType_FIFO, &group
	}
	message := &v2.Message{Topic: p.topic, SystemProperties: system, Body: []byte(strconv.Itoa(n))}
	ctx, cancel := context.WithTimeout(p.withClientID(ctx), 10*time.Second)
	defer cancel()
	response, err := p.client.SendMessage(ctx, &v2.SendMessageRequest{Messages: []*v2.Message{message}})
	if err := statusError(response.GetStatus(), err); err != nil {
		return 0, fmt.Errorf("send message %d: %w", n, err)
	}
	return response.GetEntries()[0].GetOffset(), nil
}

// awaitQueued returns when a pop can find the message at an offset. The broker acknowledges a message
// before it adds it to the queue.
func (p *popper) awaitQueued(ctx context.Context, offset int64) error {
	for {
		if end, err := p.broker.MaxOffset(ctx, p.topic.GetName(), 0); err != nil || end > offset {
			return err
		}
		<-time.After(10 * time.Millisecond)
	}
}

// findsRoute is the probe "the proxy has a route of the topic".
func (p *popper) findsRoute(ctx context.Context) error {
	response, err := p.client.QueryRoute(p.withClientID(ctx), &v2.QueryRouteRequest{Topic: p.topic, Endpoints: p.endpoints})
	return statusError(response.GetStatus(), err)
}

// statusError returns an error unless the response's status is OK.
func statusError(status *v2.Status, err error) error {
	if err != nil {
		return err
	}
	if status.GetCode() != v2.Code_OK {
		return fmt.Errorf("the proxy says %s: %s", status.GetCode(), status.GetMessage())
	}
	return nil
}
