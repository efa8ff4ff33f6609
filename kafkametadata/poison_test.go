package kafkametadata

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv"
)

var poisonReproduces = testenv.Case{
	Name:       "kafkametadata/poison-reproduces",
	Claim:      "on 0.8.2.1 with auto-creation one illegal topic name makes every record of the client's valid topics fail too",
	About:      testenv.AboutRelease,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "0.8.2.1", Evidence: "4004 of 4004 records to each good topic failed in 20 s; a fresh client sent"}},
}

var purgeHeals = testenv.Case{
	Name:       "kafkametadata/purge-heals-poison",
	Claim:      "a poisoned client sends to its valid topics again once the illegal name is purged from it",
	About:      testenv.AboutClient,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "0.8.2.1"}},
}

var secondClient = testenv.Case{
	Name:       "kafkametadata/second-client-for-untrusted-names",
	Claim:      "a dedicated client for untrusted topic names protects the client for valid topics, which never pause",
	About:      testenv.AboutClient,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "0.8.2.1"}},
}

// poisonous returns the broker of the incident. The illegal topic name affects only the client
// that uses it, not the clients of later tests.
func poisonous() testenv.KafkaSpec {
	return testenv.KafkaSpec{Version: "0.8.2.1", Config: autoCreation(true)}
}

// The client does not request auto-creation, but the old version of the request has no field for
// that, and the broker creates every topic that is requested.
func TestOneIllegalNameFailsTheGoodTopicsTooReproduces(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-2393", underTest, poisonReproduces)
	kafka, orders, invoices := withTwoTopics(t, env, poisonous())
	c := newClientUnderTest(t, env, kafka)
	streams := startStreams(env, c, orders, invoices)
	bad := newFlush(poison)
	env.Inject(c.keepingName(bad.asFault(env, kafka, c, "an illegal name")))
	env.Within("the record to the illegal name fails", promptBudget,
		bad.ends(func(_ string, err error) error { return isInvalidTopic(err) }))
	for _, s := range streams {
		env.Within("a record to "+baseName(s.topic)+" has failed for the other's name", promptBudget, s.isPoisoned)
		env.Holds("every record to "+baseName(s.topic)+" fails", env.ByProfile(3*time.Second, time.Minute), c.isPoisonedFor(s.topic))
	}
	env.Within("a fresh client sends", promptBudget, freshSends(env, kafka, orders))
	readBack(env, kafka, streams...)
}

func TestPurgeOfTheIllegalNameHealsThePoisonedClient(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-2393", underTest, purgeHeals)
	kafka, orders, invoices := withTwoTopics(t, env, poisonous())
	c := newClientUnderTest(t, env, kafka)
	streams := startStreams(env, c, orders, invoices)
	fault := c.keepingName(newFlush(poison).asFault(env, kafka, c, "an illegal name"))
	fault.Bites = streams[0].isPoisoned
	fault.Heal = func(context.Context) error {
		c.PurgeTopicsFromClient(poison)
		return nil
	}
	poisoned := env.Inject(fault)
	env.Holds("every record to "+baseName(invoices)+" fails", time.Second, c.isPoisonedFor(invoices))
	poisoned.Heal()
	// The client requests metadata again after MetadataMinAge, 5 s by default.
	for _, s := range streams {
		env.Recovers("the same client sends to "+baseName(s.topic)+" again", 15*time.Second, c.sends(s.topic))
		env.Within("the stream to "+baseName(s.topic)+" flows", 10*time.Second, s.advances())
	}
	readBack(env, kafka, streams...)
}

func TestSecondClientForUntrustedNamesKeepsTheFirstHealthy(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-2393", underTest, secondClient)
	kafka, orders, invoices := withTwoTopics(t, env, poisonous())
	c := newClientUnderTest(t, env, kafka)
	streams := startStreams(env, c, orders, invoices)
	untrusted := otherClient(t, env, kafka, "untrusted")
	env.Within("the client for untrusted names sends", promptBudget, untrusted.sends(orders))

	fault := untrusted.keepingName(newFlush(poison).asFault(env, kafka, untrusted, "an illegal name"))
	fault.Bites = func(ctx context.Context) error { return isInvalidTopic(untrusted.send(ctx, orders, "probe")) }
	env.Inject(fault)
	env.Holds("the client for untrusted names is poisoned", 3*time.Second, untrusted.isPoisonedFor(orders))
	neverPaused(env, streams)
	readBack(env, kafka, streams...)
}

// keepingName returns a fault that also subscribes the client to the illegal name, so that the name stays in its metadata
// requests until it is purged. From v1.22.5 on, franz-go forgets a name that it has only failed to produce to.
func (c client) keepingName(f testenv.Fault) testenv.Fault {
	apply := f.Apply
	f.Apply = func(ctx context.Context) error {
		if err := apply(ctx); err != nil {
			return err
		}
		c.AddConsumeTopics(poison)
		return nil
	}
	return f
}

// isPoisoned is the probe "a record failed because of another topic's name".
func (s *stream) isPoisoned(context.Context) error {
	n, err := s.failures()
	if n == 0 {
		return fmt.Errorf("no record to %q has failed", s.topic)
	}
	return isInvalidTopic(err)
}

// isPoisonedFor returns the probe "a record to this good topic fails because of another topic's
// name".
func (c client) isPoisonedFor(topic string) testenv.Probe {
	return func(ctx context.Context) error { return isInvalidTopic(c.send(ctx, topic, "probe")) }
}

// isInvalidTopic succeeds if err is the error of an illegal name.
func isInvalidTopic(err error) error {
	switch {
	case err == nil:
		return errors.New("the record was taken")
	case errors.Is(err, kerr.InvalidTopicException):
		return nil
	}
	return testenv.Permanent(fmt.Errorf("the record failed, but not for a name: %w", err))
}
