package attached

import (
	"crypto/tls"
	"io"
	"net"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/testcontainers/testcontainers-go"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/grpc"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/certificates"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
)

var attach = map[string]func(*testenv.Env, testenv.Attached) any{
	"kafka":    func(env *testenv.Env, a testenv.Attached) any { return env.AttachKafka(a) },
	"pulsar":   func(env *testenv.Env, a testenv.Attached) any { return env.AttachPulsar(a) },
	"rocketmq": func(env *testenv.Env, a testenv.Attached) any { return env.AttachRocketMQ(a) },
}

func at(addresses ...string) testenv.Attached { return testenv.Attached{Addresses: addresses} }

func listen(t testing.TB) net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener
}

// closedPort returns an address that refuses connections, and that no other program can take.
func closedPort(t *testing.T) string {
	l, err := link.Listen("closed")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	require.NoError(t, l.SetDown(true))
	return l.Address()
}

func kafkaThatAdvertises(t *testing.T, address string) testenv.Attached {
	fake, a := casetest.NewFake(t, kfake.NumBrokers(1))
	host, digits, _ := net.SplitHostPort(address)
	port, _ := net.LookupPort("tcp", digits)
	fake.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		brokers := []kmsg.MetadataResponseBroker{{Host: host, Port: int32(port)}}
		return &kmsg.MetadataResponse{Version: r.GetVersion(), Brokers: brokers}, nil, true
	})
	return a
}

// pulsarThatAdvertises accepts each connection, and responds to one lookup on it.
func pulsarThatAdvertises(t *testing.T, url string) testenv.Attached {
	listener := listen(t)
	found := wire.Command{Type: wire.LookupResponse, Fields: wire.Fields{}.WithText(wire.LookupResponseURL, url)}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = conn.Write(append(wire.Command{Type: wire.Connected}.Frame(), found.Frame()...))
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	return at(listener.Addr().String())
}

func TestUnusableBrokerGetsOneClearError(t *testing.T) {
	t.Parallel()
	ca := certificates.NewAuthority()
	_, plain := casetest.NewFake(t)
	_, other := casetest.NewFake(t, kfake.ClusterID("other"))
	_, secure := casetest.NewFake(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{ca.Server().TLS()}}))
	_, guarded := casetest.NewFake(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "team", "right"))
	web := httptest.NewServer(nil)
	t.Cleanup(web.Close)
	wrongName := ca.ClientConfig()
	wrongName.ServerName = "another.test"
	var notStarted *testcontainers.DockerContainer
	wrongPassword := testenv.Attached{Addresses: guarded.Addresses, SASL: "PLAIN", User: "team", Password: secret}
	const all = "kafka pulsar rocketmq"
	for name, tt := range map[string]struct {
		brokers string
		testenv.Attached
		says string
	}{
		"no address":      {all, at(""), "address is missing"},
		"no port":         {all, at("localhost"), "not HOST:PORT"},
		"large port":      {all, at("localhost:70000"), "not HOST:PORT"},
		"password in URL": {all, at("kafka://team:" + secret + "@" + plain.Addresses[0]), "contains credentials"},
		"closed port":     {all, at(closedPort(t)), "is unreachable"},
		"web server":      {all, at(web.URL), "does not respond like"},
		"silence":         {"kafka", at(listen(t).Addr().String()), "no response within"},
		"nil container":   {all, testenv.Attached{Addresses: plain.Addresses, Container: notStarted}, "nil pointer"},
		"two clusters":    {"kafka", at(plain.Addresses[0], other.Addresses[0]), "different clusters"},
		"inner name":      {"kafka", kafkaThatAdvertises(t, "kafka.test:9092"), "cannot use: kafka.test:9092 is unreachable"},
		"inner port":      {"kafka", kafkaThatAdvertises(t, closedPort(t)), "advertises an address"},
		"foreign port":    {"kafka", kafkaThatAdvertises(t, other.Addresses[0]), "belongs to another cluster"},
		"inner URL":       {"pulsar", pulsarThatAdvertises(t, "pulsar://pulsar.test:6650"), "cannot use: pulsar.test:6650 is unreachable"},
		"no TLS":          {"kafka", secure, "requires TLS"},
		"unknown CA":      {all, at("SSL://" + secure.Addresses[0]), "unknown authority"},
		"wrong name":      {all, testenv.Attached{Addresses: secure.Addresses, TLS: wrongName}, "not another.test"},
		"no SASL":         {"kafka", guarded, "requires SASL"},
		"no mechanism":    {"kafka pulsar", testenv.Attached{Addresses: guarded.Addresses, Password: secret}, "SASL mechanism"},
		"wrong password":  {"kafka", wrongPassword, "authenticate with"},
	} {
		for broker := range strings.FieldsSeq(tt.brokers) {
			t.Run(name+"/"+broker, func(t *testing.T) {
				t.Parallel()
				o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) { attach[broker](env, tt.Attached) })
				o.RequireVerdict("environment", tt.says)
				assert.NotContains(t, o.Attrs["reason"], "\n")
				assert.NotContains(t, o.Text(), secret)
			})
		}
	}
}

// harmless lists the faults that change no broker state except group membership.
var harmless = strings.Fields(`Cut CutToBroker CutToClients Unreachable Latency Throttle Redirect
	ResetConnections CloseConnections SilenceConnections RefuseConnections AcceptAndClose
	Hold Delay Drop Lose Truncate Fail FailPartition FailTopic RejectReauthentication OmitLeaderEpochs
	Rebalance KeepRebalancing EvictMembers`)

// A new fault fails this test until it either calls requireOwn or is listed as harmless.
func TestEveryOtherFaultIsRejectedBeforeItExists(t *testing.T) {
	t.Parallel()
	_, fake := casetest.NewFake(t)
	proxy, listener := grpc.NewServer(), listen(t)
	go func() { _ = proxy.Serve(listener) }()
	defer proxy.Stop()
	for handle, a := range map[reflect.Type]testenv.Attached{
		reflect.TypeFor[*testenv.Kafka]():    fake,
		reflect.TypeFor[*testenv.Pulsar]():   pulsarThatAdvertises(t, ""),
		reflect.TypeFor[*testenv.RocketMQ](): at(listener.Addr().String()),
	} {
		for method := range handle.Methods() {
			isFault := method.Type.NumOut() == 1 && method.Type.Out(0) == reflect.TypeFor[testenv.Fault]()
			if !isFault || slices.Contains(harmless, method.Name) {
				continue
			}
			o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
				args := []reflect.Value{reflect.ValueOf(attach[strings.ToLower(handle.Elem().Name())](env, a))}
				for i := 1; i < method.Type.NumIn(); i++ {
					args = append(args, reflect.Zero(method.Type.In(i)))
				}
				if method.Type.IsVariadic() {
					args = args[:len(args)-1]
				}
				method.Func.Call(args)
			})
			assert.Regexp(t, "^"+method.Name+".* is attached", o.Attrs["reason"], handle)
		}
	}
}
