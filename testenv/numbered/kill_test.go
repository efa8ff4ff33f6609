package numbered_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
	"github.com/brokerfault/brokerfault/testenv/numbered/testdata/consumer/consume"
)

// lineStore is a server that stores each line, and confirms it with an empty one.
type lineStore struct {
	address string
	mu      sync.Mutex
	lines   []string
}

func startLineStore(t *testing.T) *lineStore {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	s := &lineStore{address: listener.Addr().String()}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go s.serve(conn)
		}
	}()
	return s
}

func (s *lineStore) serve(conn net.Conn) {
	defer conn.Close()
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		s.mu.Lock()
		s.lines = append(s.lines, lines.Text())
		s.mu.Unlock()
		_, _ = fmt.Fprintln(conn) // The next read fails too.
	}
}

func (s *lineStore) read(context.Context) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.lines), nil
}

// startTopicOn starts a kind of broker, and returns a topic and the address for its consumer.
func startTopicOn(env *testenv.Env, kind string) (_ *numbered.Topic, address string) {
	switch kind {
	case "kafka":
		broker := env.StartKafka(testenv.KafkaSpec{})
		return numbered.NewTopic(env, broker, numbered.Spec{}), broker.Addresses()[0]
	case "pulsar":
		broker := env.StartPulsar(testenv.PulsarSpec{})
		return numbered.NewTopic(env, broker, numbered.Spec{}), broker.ServiceURL()
	}
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	return numbered.NewTopic(env, broker, numbered.Spec{}), broker.Endpoint()
}

func TestKillFindsAnEarlyCommitOnEachBroker(t *testing.T) {
	tier.Harness(t)
	redirectRocketMQLog()
	t.Parallel()
	forms := map[string]func(*testenv.Env, *numbered.Topic, consume.Consumer) *testenv.Service{
		"function": func(env *testenv.Env, orders *numbered.Topic, c consume.Consumer) *testenv.Service {
			c.Store = func(value []byte) { orders.Handled(value) }
			return env.RunService(c.Run)
		},
		"program": func(env *testenv.Env, orders *numbered.Topic, c consume.Consumer) *testenv.Service {
			lines := startLineStore(t)
			orders.ReadResults(numbered.FromFunc(lines.read))
			args := []string{
				"-broker", c.Broker, "-address", c.Address, "-topic", c.Topic, "-group", c.Group, fmt.Sprint("-early=", c.IsEarly),
				"-store", env.Link("the store", lines.address).Address(),
			}
			return env.RunProgram(testenv.ProgramSpec{Package: "./testdata/consumer", Args: args, Env: []string{"HOME=" + t.TempDir()}})
		},
	}
	early := expectation{"consumer/complete", testenv.Loss, "had not handled them when it was killed"}
	for _, kind := range []string{"kafka", "pulsar", "rocketmq"} {
		for form, start := range forms {
			for isEarly, want := range map[bool]expectation{false: {}, true: early} {
				want.run(t, fmt.Sprintf("%s/%s/early=%v", kind, form, isEarly), testenv.Program("billing"), concurrent, func(env *testenv.Env) {
					orders, address := startTopicOn(env, kind)
					c := consume.Consumer{Broker: kind, Address: address, Topic: orders.Name, Group: orders.Group, IsEarly: isEarly}
					service := start(env, orders, c)
					orders.Feed()
					env.Inject(service.Kill())
					orders.RequireHandled(30 * time.Second) // On RocketMQ, the messages of a killed process stay invisible for a while.
				})
			}
		}
	}
}
