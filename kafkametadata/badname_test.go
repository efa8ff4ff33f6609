package kafkametadata

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
)

const (
	// promptBudget is how long a record to a bad name may take to fail.
	promptBudget = 3 * time.Second
	// maxGap is the longest allowed time between two records of a stream meanwhile. A client
	// that waits for metadata pauses for 5 s, its MetadataMinAge. One that does not paused for up
	// to 2 s where 25 threads competed for 2 CPUs.
	maxGap = 4 * time.Second
)

// badNames are invalid topic names, with the reason.
var badNames = []struct{ kind, name string }{
	{"with a space", "bad topic"},
	{"with parentheses", "bad(topic)"},
	{"that is not ASCII", "bad-topic-中"},
	{"of one dot", "."},
	{"of two dots", ".."},
	{"that is empty", ""},
	{"of 250 characters", strings.Repeat("x", 250)},
}

var badNameAlone = testenv.Case{
	Name:   "kafkametadata/bad-name-alone",
	Claim:  "with auto-creation a record to an illegal topic name fails alone and promptly, and the client's other topics never pause",
	Issue:  "https://issues.apache.org/jira/browse/KAFKA-1884",
	Client: underTest,
	KnownBad: []testenv.Combination{
		{
			Broker: "0.8.2.1", Evidence: "of a mixed flush a good topic's record fails with INVALID_TOPIC_EXCEPTION; a client that asks for a good topic beside a bad one gets metadata of neither",
			Fails: "of a mixed flush the bad names fail promptly and the good ones do not", Symptom: testenv.Violation,
		},
	},
	KnownGood: []testenv.Combination{
		{Broker: "1.0.0"}, {Broker: "3.9.2"}, {Broker: "4.4.0"},
	},
}

var badNameWithoutCreation = testenv.Case{
	Name:      "kafkametadata/bad-name-without-auto-creation",
	Claim:     "without auto-creation a record to an illegal topic name fails alone and promptly, even on 0.8.2.1, and the client's other topics never pause",
	Issue:     "https://issues.apache.org/jira/browse/KAFKA-1884",
	Client:    underTest,
	About:     testenv.AboutClient,
	KnownGood: []testenv.Combination{{Broker: "0.8.2.1"}},
}

// autoCreation returns the setting that turns auto-creation on or off. On 0.8 it triggers the
// incident.
func autoCreation(on bool) map[string]string {
	return map[string]string{"auto.create.topics.enable": fmt.Sprint(on)}
}

func TestBadNameFailsAloneAndGoodTopicsNeverPause(t *testing.T) {
	t.Parallel()
	for _, version := range testenv.KafkaVersions("1.0.0", "4.4.0") {
		t.Run("on "+version, func(t *testing.T) {
			t.Parallel()
			env := testenv.New(t, badNameAlone)
			kafka := env.StartKafka(testenv.KafkaSpec{Version: version, Config: autoCreation(true)})
			badNamesFailAlone(t, env, kafka, kgo.AllowAutoTopicCreation())
		})
	}
}

func TestBadNameFailsAloneOnOldBrokerWithoutAutoCreation(t *testing.T) {
	t.Parallel()
	env := testenv.New(t, badNameWithoutCreation)
	kafka := env.StartKafka(testenv.KafkaSpec{Version: "0.8.2.1", Config: autoCreation(false)})
	// Without auto-creation 0.8 responds that an illegal name is unknown, which the client
	// retries: by default four times, 5 s apart.
	badNamesFailAlone(t, env, kafka, kgo.UnknownTopicRetries(0))
}

// badNamesFailAlone checks that two streams continue while records are sent to each of the bad
// names, and then to all of them in one flush with good ones.
func badNamesFailAlone(t *testing.T, env *testenv.Env, kafka *testenv.Kafka, options ...kgo.Opt) {
	t.Helper()
	const orders, invoices = "orders", "invoices"
	for _, topic := range []string{orders, invoices, "mixed"} {
		require.NoError(t, kafka.CreateTopic(env.Context(), topic, 1))
	}
	env.Witness("a fresh client that asks for a good topic beside a bad one gets its metadata", freshGetsMetadata(env, kafka, orders, poison))
	c := newClientUnderTest(t, env, kafka, options...)
	streams := startStreams(env, c, orders, invoices)
	all := []string{"mixed"}
	for _, bad := range badNames {
		f := newFlush(bad.name)
		env.Inject(f.sent(env, kafka, c, "a name "+bad.kind))
		env.Within("the record to a name "+bad.kind+" fails promptly", promptBudget, f.ends(expectedOutcome(kafka)))
		all = append(all, bad.name)
	}
	mixed := newFlush(append(all, "mixed")...)
	env.Inject(mixed.sent(env, kafka, c, "good and bad names in one flush"))
	env.Within("of a mixed flush the bad names fail promptly and the good ones do not", promptBudget, mixed.ends(expectedOutcome(kafka)))
	neverPaused(env, streams)
	readBack(env, kafka, streams...)
}

// freshGetsMetadata returns the witness that requests metadata for a good and a bad name in one request.
// It distinguishes a client that gives up good topics because of a bad one from a broker that
// returns errors for all of them.
func freshGetsMetadata(env *testenv.Env, kafka *testenv.Kafka, good, bad string) testenv.Probe {
	return fresh(env, kafka, func(ctx context.Context, c client) error {
		r := kmsg.NewPtrMetadataRequest()
		for _, name := range []string{good, bad} {
			topic := kmsg.NewMetadataRequestTopic()
			topic.Topic = kmsg.StringPtr(name)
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
		return fmt.Errorf("the answer does not name %q", good)
	})
}

// startStreams starts a stream to each topic, and returns when records of all streams are
// acknowledged.
func startStreams(env *testenv.Env, c client, topics ...string) []*stream {
	var all []*stream
	for _, topic := range topics {
		env.Within("the client sends to "+baseName(topic)+" before the fault", 20*time.Second, c.sends(topic))
		all = append(all, startStream(env, c, topic, 1))
	}
	for _, s := range all {
		env.Within("the stream to "+baseName(s.topic)+" flows", 10*time.Second, s.advances())
		s.resetGap()
	}
	return all
}

// neverPaused requires that the streams have not paused, and do not pause now.
func neverPaused(env *testenv.Env, streams []*stream) {
	for _, s := range streams {
		env.Holds("the records to "+baseName(s.topic)+" never pause", 500*time.Millisecond, s.neverPauses)
		env.RecordCount("longest_gap_ms_"+baseName(s.topic), int(s.longestGap().Milliseconds()))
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
			return errors.New("it was taken")
		case topic == "" || rejectsName(err) || strings.Contains(err.Error(), "invalid long topic name"):
			// The client itself rejects the empty name, and a name of over 249 characters that
			// the broker accepts (0.9), with untyped errors.
			return nil
		}
		return fmt.Errorf("it failed, but not for its name: %w", err)
	}
}
