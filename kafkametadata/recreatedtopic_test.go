package kafkametadata

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
)

// firstNewNumber numbers the first record sent to the new topic.
const firstNewNumber = 1_000_000

// noOldOffset names the check that fails if commits lack the topic ID.
const noOldOffset = "no old offset is committed to the new topic"

// oldRecords and newRecords are the numbers of records in the old and in the new topic.
const oldRecords, newRecords = 300, 20

// group is a consumer group that has read and committed the oldRecords records of orders, and
// keeps reading invoices, to which a stream sends.
type group struct {
	client
	*reader
	kafka    *testenv.Kafka
	admin    admin
	name     string
	orders   string
	invoices *stream
}

func startGroup(t *testing.T, env *testenv.Env, version string) *group {
	t.Helper()
	kafka, orders, invoices := withTwoTopics(t, env, testenv.KafkaSpec{Version: version})
	g := &group{kafka: kafka, admin: newAdmin(t, env, kafka), name: env.UniqueName("readers"), orders: orders}
	writer := newClient(t, env, kafka, "writer")
	g.invoices = startStreams(env, writer, invoices)[0]
	env.Within("the old topic has its records", 30*time.Second, testenv.NoRetry(writer.sendsNumbers(orders, 1, oldRecords)))
	g.client = newClient(t, env, kafka, "client", kgo.ConsumeTopics(orders, invoices), kgo.ConsumerGroup(g.name),
		kgo.DisableAutoCommit(), kgo.FetchMaxWait(500*time.Millisecond))
	g.reader = startReader(env, g.client)
	env.Within("the group has read the old topic", 20*time.Second, g.hasRead(orders, 1, oldRecords))
	env.Within("the group has committed the end of the old topic", 20*time.Second, g.admin.committed(g.name, orders, oldRecords))
	env.Within("the group reads the other topic", 20*time.Second, g.hasRead(invoices, 1, 20))
	g.resetGap()
	return g
}

// recreate deletes and recreates the topic between two fetches. If a fetch came in between, chance would decide whether
// franz-go v1.18.1 to v1.20.7 keeps the old topic in its fetch session and never resumes.
func (g *group) recreate(env *testenv.Env) {
	held := env.Inject(g.kafka.Hold(testenv.KafkaRequests(kmsg.Fetch.Int16())))
	env.Inject(g.admin.recreated(g.kafka, g.orders))
	g.forgetGap(g.invoices.topic) // No client can read while its fetches are held.
	held.Heal()
}

// fills sends the records of the new topic.
func (g *group) fills(t *testing.T, env *testenv.Env) {
	t.Helper()
	fresh := newClient(t, env, g.kafka, "fresh")
	env.Within("a fresh client sends to the new topic", 10*time.Second,
		testenv.NoRetry(fresh.sendsNumbers(g.orders, firstNewNumber, firstNewNumber+newRecords-1)))
}

// hasUncommitted makes the group read records whose offsets it does not commit until
// commits is unlocked.
func (g *group) hasUncommitted(t *testing.T, env *testenv.Env) {
	t.Helper()
	g.commits.Lock()
	writer := newClient(t, env, g.kafka, "late writer")
	env.Within("the old topic has more records", 10*time.Second,
		testenv.NoRetry(writer.sendsNumbers(g.orders, oldRecords+1, oldRecords+10)))
	env.Within("the group has read what it has not committed", 10*time.Second, g.hasRead(g.orders, oldRecords+1, oldRecords+10))
}

// keepsOldOffsets requires that the group keeps committing, but no offset of the old topic.
func (g *group) keepsOldOffsets(t *testing.T, env *testenv.Env) {
	t.Helper()
	g.fills(t, env)
	sent := int64(g.invoices.sent())
	env.Within("the group keeps committing the other topic", 10*time.Second, g.admin.committedAtLeast(g.name, g.invoices.topic, sent))
	env.Holds(noOldOffset, env.ByProfile(6*time.Second, 30*time.Second), g.admin.committedAtMost(g.name, g.orders, newRecords))
	readBack(env, g.kafka, g.invoices)
}
