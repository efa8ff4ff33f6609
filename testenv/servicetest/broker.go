package servicetest

import (
	"context"
	"errors"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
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
	// open returns a topic that exists. Only Pulsar needs its number of partitions.
	open(store.Spec) store.Topic
	// partitions returns the number that [following] needs for a topic that the service has created.
	partitions(ctx context.Context, topic string) int
	// witness stores and reads a message as a new client would.
	witness(ctx context.Context) error
	// requested returns the topics and groups that the service has requested. canonical converts a topic name to that
	// form.
	requested() (topics, groups []string)
	canonical(topic string) string

	// showsMembers reports whether the broker lists the members of the group.
	showsMembers(n names) bool
	// showsCommits reports whether the group's position is the offset of the next message that the service needs.
	showsCommits() bool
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

// appendTo appends messages to the partition of a key.
func appendTo(ctx context.Context, b broker, topic string, key int, messages []message) error {
	// Messages may have equal contents, so each is named by its index.
	names := make([]string, len(messages))
	named := map[string]message{}
	for i, m := range messages {
		names[i] = strconv.Itoa(i)
		named[names[i]] = m
	}
	encoding := store.Encoding{
		Form:    clientcall.Form{Encode: func(name string) []byte { return named[name].value }},
		Keys:    func(string) string { return keyName(key) },
		Headers: func(name string) [][2]string { return named[name].headers },
	}
	return b.open(store.Spec{Name: topic, Partitions: keys, Encoding: encoding}).Append(ctx, key, names)
}

// following returns a reader of a topic, which scans each record as the given scanner would.
func following(env *testenv.Env, b broker, name string, partitions int, s scanner) reader {
	topic := b.open(store.Spec{Name: name, Partitions: partitions})
	var cursors store.Tail
	env.CloseAtEnd("the reader of "+name, cursors.Close)
	s.into = &sightings{}
	return func(ctx context.Context) (*sightings, error) {
		if err := cursors.Read(ctx, topic, max(1, partitions), s.record); err != nil {
			return nil, err
		}
		return s.into, nil
	}
}

// membersOf returns an ID for each member of the group, or errors.ErrUnsupported.
func membersOf(ctx context.Context, b broker, n names) ([]string, error) {
	if !b.showsMembers(n) {
		return nil, errors.ErrUnsupported
	}
	group := store.Spec{Group: n.group, Partitions: keys}
	if len(n.inputs) > 0 {
		group.Name = n.inputs[0]
	}
	return b.open(group).Members(ctx)
}

// positionOf returns a group's position in each partition of an input.
func positionOf(ctx context.Context, b broker, group, topic string) ([]int64, error) {
	return b.open(store.Spec{Name: topic, Group: group, Partitions: keys}).Committed(ctx, keys)
}

func bytesFromClients(b broker) int64 { return hooks.OfBroker(b.links()).BytesFromClients() }

// observedValues returns the sorted values of a client setting, as the requests have shown them so far.
func observedValues(env *testenv.Env, p observed.Property) []string {
	return hooks.Of(env).Leases.Observed().Values(p)
}
