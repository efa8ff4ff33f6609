package servicetest

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

// broker is a cluster with its reference client, whose connections bypass the links.
type broker interface {
	links() *testenv.Broker
	// addresses returns the values of the placeholders that lead to the links.
	addresses() values
	// credentials returns the current values of the TLS and authentication placeholders, with the content of files.
	credentials() values
	// prepare creates the topics and the group, as they are for a service that has been deployed for a while.
	prepare(ctx context.Context, n names) error
	// store appends messages to the partition of a key.
	store(ctx context.Context, topic string, key int, messages []message) error
	// follow reads a topic with scanners like the given one.
	follow(topic string, partitions int, like scanner) reader
	// partitions returns the number that follow needs for a topic that the service has created.
	partitions(ctx context.Context, topic string) int
	// witness stores and reads a message as a new client would.
	witness(ctx context.Context) error
	// requested returns the topics and groups that the service has requested. canonical converts a topic name to that
	// form.
	requested() (topics, groups []string)
	canonical(topic string) string

	// members returns an ID for each member of the group, or errors.ErrUnsupported.
	members(ctx context.Context, n names) ([]string, error)
	// committed returns the offset of the group's next message in each partition of an input, or errors.ErrUnsupported.
	committed(ctx context.Context, group, topic string) ([]int64, error)
	// evict removes the members that were killed, which saves waiting for their session timeout.
	evict(ctx context.Context, n names) error

	// writes returns how many requests with messages the service has sent.
	writes() int
	// frames returns a fault of the service's requests.
	frames(frameFault) testenv.Fault
	// kill returns the fault of a crash of the node that stores the messages.
	kill() testenv.Fault
	// changeSecret returns the fault after which only new credentials are accepted.
	changeSecret() testenv.Fault
}

// frameFault is a fault that every protocol supports.
type frameFault int

const (
	rejectWrites frameFault = iota
	dropWrites
	loseWriteResponses
	// catchCommit takes effect when a commit is in flight, and withholds the response, if any.
	catchCommit
)

func bytesFromClients(b broker) int64 { return hooks.OfBroker(b.links()).BytesFromClients() }

// observedValues returns the sorted values of a client setting, as the requests have shown them so far.
func observedValues(env *testenv.Env, p observed.Property) []string {
	return hooks.Of(env).Leases.Observed().Values(p)
}
