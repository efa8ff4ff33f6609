package kafkametadata

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// The incident: if a metadata request has one illegal topic name, Kafka 0.8.2.1 with auto-creation returns an error for
// every topic in it. A client requests all its topics together, so one record to such a name makes the records to its
// valid topics fail too. The workarounds are to turn auto-creation off, to purge the name, or to use a second client,
// and each has a case.
//
// A newer broker rejects only the illegal name. BROKERFAULT_KAFKA=0.8.2.1 selects the broker that fails this test.
//
// The response of 0.8.2.1 also lists no brokers, so the client drops its connection, and a record in flight may be
// stored twice: 0.8 has no idempotent producer.
func TestBadNameFailsAloneAndGoodTopicsNeverPause(t *testing.T) {
	t.Parallel()
	for _, version := range testenv.KafkaVersions("1.0.0", "4.4.0") {
		t.Run("on "+version, func(t *testing.T) {
			t.Parallel()
			env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-1884", kgo.NewClient, badNameAlone)
			kafka := env.StartKafka(testenv.KafkaSpec{Version: version, Config: autoCreation(true)})
			badNamesFailAlone(t, env, kafka, kgo.AllowAutoTopicCreation())
		})
	}
}

func badNamesFailAlone(t *testing.T, env *testenv.Env, kafka *testenv.Kafka, options ...kgo.Opt) {
	t.Helper()
	// Setup: one client keeps sending numbered records to a valid topic. Before 0.11, a retry may be stored twice.
	orders := numbered.NewTopic(env, kafka, numbered.Spec{Repeats: kafka.Before(0, 11)})
	require.NoError(t, kafka.CreateTopic(env.Context(), "mixed", 1))
	c := newClient(t, env, kafka, "client", options...)
	producer := env.Busy(func() (testenv.Probe, io.Closer, error) { return c.sendsWithoutPause(orders), nil, nil })
	env.Witness("a fresh client gets the metadata of a valid topic that it requests together with an illegal name",
		freshGetsMetadata(env, kafka, orders.Name, poison))

	// Faults: the same client sends to each illegal name, and then to all of them and to the valid topic "mixed" in one
	// flush, which is one record for each topic. Only the records to illegal names may fail, and they have 3 s for that.
	all := []string{"mixed"}
	for _, bad := range badNames {
		single := newFlush(bad.name)
		env.Inject(single.asFault(env, kafka, c, "a name "+bad.kind))
		env.Within("the record to a name "+bad.kind+" fails promptly", promptBudget, single.ends(expectedOutcome(kafka)))
		all = append(all, bad.name)
	}
	mixed := newFlush(append(all, "mixed")...)
	env.Inject(mixed.asFault(env, kafka, c, "good and bad names in one flush"))
	env.Named("flush/only-bad-names-fail").Within(onlyBadNamesFail, promptBudget, mixed.ends(expectedOutcome(kafka)))

	// Expectation: no numbered record has failed or taken longer than 4 s, and all are stored in order.
	producer.Recovers(maxGap)
	producer.NeverFailed()
	orders.RequireStored()
}

var badNameAlone = testenv.Case{
	Name:  "kafkametadata/bad-name-alone",
	Claim: "with auto-creation a record to an illegal topic name fails alone and promptly, and the client's other topics never pause",
	KnownBad: []testenv.Combination{
		{
			Broker: "0.8.2.1", Evidence: "in a mixed flush, a record to a valid topic fails with INVALID_TOPIC_EXCEPTION; " +
				"a request for a valid topic and an illegal name gets the metadata of neither",
			Fails: onlyBadNamesFail, Symptom: testenv.Violation,
		},
	},
	KnownGood: []testenv.Combination{
		{Broker: "1.0.0"}, {Broker: "3.9.2"}, {Broker: "4.4.0"},
	},
}

const (
	onlyBadNamesFail = "in a mixed flush only the illegal names fail, and promptly"
	// promptBudget is how long a record to a bad name may take to fail.
	promptBudget = 3 * time.Second
	// maxGap is the longest allowed time between two records of a stream. A client that waits for metadata pauses for 5
	// s, its MetadataMinAge. A correct client can pause for 2 s on an overloaded machine.
	maxGap = 4 * time.Second
)

// poison is a name like that of the incident.
const poison = "bad topic(中)"

// badNames are invalid topic names, with descriptions.
var badNames = []struct{ kind, name string }{
	{"with a space", "bad topic"},
	{"with parentheses", "bad(topic)"},
	{"that is not ASCII", "bad-topic-中"},
	{"of one dot", "."},
	{"of two dots", ".."},
	{"that is empty", ""},
	{"of 250 characters", strings.Repeat("x", 250)},
}

// autoCreation returns the setting that turns auto-creation on or off. On 0.8 it triggers the
// incident.
func autoCreation(on bool) map[string]string {
	return map[string]string{"auto.create.topics.enable": fmt.Sprint(on)}
}

// sendsWithoutPause returns the probe "the next numbered record is acknowledged within maxGap".
func (c client) sendsWithoutPause(orders *numbered.Topic) testenv.Probe {
	return func(ctx context.Context) error {
		began := time.Now()
		err := orders.Send(func(value []byte) error { return c.send(ctx, orders.Name, string(value)) })
		if took := time.Since(began); err == nil && took > maxGap {
			return fmt.Errorf("a record was acknowledged only after %v", took.Round(time.Millisecond))
		}
		return err
	}
}

// expectedOutcome returns the check of a record's result: success for a good name and an error for a bad
// one. A broker of 0.8 without auto-creation reports a bad name as unknown.
func expectedOutcome(kafka *testenv.Kafka) func(topic string, err error) error {
	rejectsName := func(err error) bool {
		return errors.Is(err, kerr.InvalidTopicException) || kafka.Before(0, 9) && errors.Is(err, kerr.UnknownTopicOrPartition)
	}
	return func(topic string, err error) error {
		bad := slices.ContainsFunc(badNames, func(b struct{ kind, name string }) bool { return b.name == topic })
		switch {
		case !bad:
			return err
		case err == nil:
			return errors.New("it was acknowledged")
		case topic == "" || rejectsName(err) || strings.Contains(err.Error(), "invalid long topic name"):
			// The client itself rejects the empty name, and a name of over 249 characters that
			// Kafka 0.9 accepts, with untyped errors.
			return nil
		}
		return fmt.Errorf("it failed, but not for its name: %w", err)
	}
}

// freshGetsMetadata returns the witness that requests metadata for a good and a bad name in one request. It
// distinguishes a client that gives up on good topics because of a bad one from a broker that returns errors for all of
// them.
func freshGetsMetadata(env *testenv.Env, kafka *testenv.Kafka, good, bad string) testenv.Probe {
	getsMetadata := func(c *kgo.Client) testenv.Probe {
		return func(ctx context.Context) error {
			r := kmsg.NewPtrMetadataRequest()
			for _, name := range []string{good, bad} {
				topic := kmsg.NewMetadataRequestTopic()
				topic.Topic = new(name)
				r.Topics = append(r.Topics, topic)
			}
			response, err := r.RequestWith(ctx, c)
			if err != nil {
				return err
			}
			for _, topic := range response.Topics {
				if topic.Topic != nil && *topic.Topic == good {
					return kerr.ErrorForCode(topic.ErrorCode)
				}
			}
			return fmt.Errorf("the response does not name %q", good)
		}
	}
	return franzkit.Fresh(env, kafka, getsMetadata, withVersionsOf(kafka)...)
}
