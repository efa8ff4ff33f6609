package attached

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/certificates"
)

func fakeKafka(t *testing.T, options ...kfake.Opt) *kfake.Cluster {
	_, err := faultgate()
	require.NoError(t, err)
	t.Setenv("TMPDIR", t.TempDir()) // The other commands find the running faultgate up through this directory.
	fake, err := kfake.NewCluster(options...)
	require.NoError(t, err)
	t.Cleanup(fake.Close)
	return fake
}

func TestAttachRejectsAWrongCommandLine(t *testing.T) {
	attach := "up -attach " + fakeKafka(t).ListenAddrs()[0] + " -broker "
	for line, want := range map[string]string{
		"kafka=4.0.0":                   "takes no version",
		"kafka -nodes 3":                "cannot be used with --attach",
		"kafka -set a=b":                "cannot be used with --attach",
		"kafka -attach localhost":       "is not HOST:PORT",
		"kafka -auth plain":             "needs the variable FAULTGATE_USER",
		"kafka -fault kill -- true":     "an attached broker",
		"kafka -- true {password}":      "unknown placeholder",
		"pulsar -topic orders":          "FAULTGATE_ADMIN",
		"rocketmq -- true {nameserver}": "unknown placeholder",
	} {
		stderr := runAndRequireExit(t, exitUsage, strings.Fields(attach+line)...)
		assert.Contains(t, stderr, want, line)
	}
}

func TestAttachDoesNotBlameAFaultForOtherCauses(t *testing.T) {
	fake := fakeKafka(t)
	attach := []string{"-broker", "kafka", "-attach", fake.ListenAddrs()[0]}
	for _, tt := range []struct {
		fault, says string
		exit        int
	}{
		{"cut -node 7", "the nodes are 0, 1, 2", exitUsage},
		{"reject-reauthentication", "-auth", exitUsage},
		{"cut", "no client connected to the links", exitEnvironment},
	} {
		stderr := runAndRequireExit(t, tt.exit, slices.Concat([]string{"up", "-fault", tt.fault}, attach, []string{"--", "true"})...)
		assert.Contains(t, stderr, tt.says)
	}
	startUp(t, attach...)
	fake.Close()
	stderr := runAndRequireExit(t, exitEnvironment, "heal")
	assert.Contains(t, stderr, "the attached broker does not respond")
}

func TestAttachInjectsFaultsInFrontOfASecuredBroker(t *testing.T) {
	const password = "s3cret-of-the-team"
	ca, caFile := certificates.NewAuthority(), filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(caFile, []byte(ca.PEM()), 0o600))
	secure := kfake.TLS(&tls.Config{Certificates: []tls.Certificate{ca.Server().TLS()}})
	fake := fakeKafka(t, secure, kfake.EnableSASL(), kfake.Superuser("PLAIN", "team", password))
	t.Setenv("PATH", t.TempDir()) // It needs no other program.
	t.Setenv("FAULTGATE_USER", "team")
	t.Setenv("FAULTGATE_PASSWORD", password)
	args := []string{"-broker", "kafka", "-attach", fake.ListenAddrs()[0], "-tls", "-auth", "plain", "-topic", "orders"}
	stderr := runAndRequireExit(t, exitEnvironment, append([]string{"up"}, args...)...)
	assert.Contains(t, stderr, "unknown authority")

	t.Setenv("FAULTGATE_CA", caFile)
	process, status := startUp(t, args...)
	assert.Equal(t, "attached", status.Version)
	assert.Equal(t, []string{"0", "1", "2"}, status.Nodes)
	assert.NotContains(t, status.Values, "password")
	_, _, err := fake.AddNode(9, 0)
	require.NoError(t, err)
	require.NoError(t, fake.MoveTopicPartition("orders", 0, 9))

	ofLinks, err := os.ReadFile(status.Values["ca"])
	require.NoError(t, err)
	trust := &tls.Config{RootCAs: x509.NewCertPool()}
	trust.RootCAs.AppendCertsFromPEM(ofLinks)
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(status.Values["brokers"], ",")...), kgo.DialTLSConfig(trust),
		kgo.SASL(plain.Auth{User: "team", Pass: password}.AsMechanism()))
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())

	runAndRequireExit(t, exitOK, "inject", "reset", "-node", "9")
	stderr = runAndRequireExit(t, exitUsage, "inject", "cut", "-node", "3")
	assert.Contains(t, stderr, "the nodes are 0, 1, 2, 9")
	stderr = runAndRequireExit(t, exitUsage, "inject", "move-leaders", "orders")
	assert.Contains(t, stderr, "an attached broker")

	require.NoError(t, process.Process.Signal(syscall.SIGTERM))
	require.NoError(t, process.Wait())
	assert.Negative(t, fake.LeaderFor("orders", 0), "the topic is deleted")
}

// mappedPort is a listener that advertises another address, as a broker behind a mapped port does.
type mappedPort struct {
	net.Listener
	advertised net.Addr
}

func (m mappedPort) Addr() net.Addr { return m.advertised }

func TestAttachTakesThePortThatTheBrokerAdvertises(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, free.Close())
	_, port, _ := strings.Cut(free.Addr().String(), ":")
	advertised := &net.UnixAddr{Name: "localhost:" + port} // A TCPAddr cannot have a name.
	listen := func(string, string) (net.Listener, error) { return mappedPort{listener, advertised}, nil }
	fakeKafka(t, kfake.NumBrokers(1), kfake.ListenFn(listen))
	startUp(t, "-broker", "kafka", "-attach", listener.Addr().String(), "-port", port)
	for range 2 { // The first response advertises the link's own address, which the link must not dial.
		known, err := kafka.Metadata(t.Context(), advertised.String())
		require.NoError(t, err)
		require.Equal(t, advertised.String(), fmt.Sprintf("%s:%d", known.Brokers[0].Host, known.Brokers[0].Port))
	}
}
