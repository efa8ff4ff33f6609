package kafkametadata

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv"
)

// poisonous returns the broker of the incident. The illegal topic name affects only the client
// that uses it, not the clients of later tests.
func poisonous() testenv.KafkaSpec {
	return testenv.KafkaSpec{Version: "0.8.2.1", Config: autoCreation(true)}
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
		return errors.New("the record was acknowledged")
	case errors.Is(err, kerr.InvalidTopicException):
		return nil
	}
	return testenv.Permanent(fmt.Errorf("the record failed, but not for a name: %w", err))
}
