package kafkametadata

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

type admin struct{ *kadm.Client }

func newAdmin(t *testing.T, env *testenv.Env, kafka *testenv.Kafka) admin {
	t.Helper()
	// The client caches the metadata of topics for this long.
	c := newClient(t, env, kafka, "admin", kgo.MetadataMinAge(10*time.Millisecond))
	return admin{kadm.NewClient(c.Client)}
}

func (a admin) topic(ctx context.Context, name string) (kadm.TopicDetail, error) {
	all, err := a.ListTopics(ctx, name)
	if err != nil {
		return kadm.TopicDetail{}, err
	}
	d := all[name]
	return d, d.Err
}

// recreated returns the one-shot fault of a topic that is deleted and created again, which gives
// it another ID.
func (a admin) recreated(kafka *testenv.Kafka, topic string) testenv.Fault {
	var old kadm.TopicID
	return testenv.Fault{
		Name: baseName(topic) + " is deleted and created again",
		Apply: func(ctx context.Context) error {
			d, err := a.topic(ctx, topic)
			if err != nil {
				return err
			}
			old = d.ID
			if err := kafka.DeleteTopic(ctx, topic); err != nil {
				return err
			}
			return kafka.CreateTopic(ctx, topic, 1)
		},
		Bites: func(ctx context.Context) error {
			d, err := a.topic(ctx, topic)
			if err != nil {
				return err
			}
			if d.ID == old {
				return fmt.Errorf("%q still has the ID %v", topic, old)
			}
			return nil
		},
	}
}

// committed returns the probe "the group's offset in the topic's only partition is want".
func (a admin) committed(group, topic string, want int64) testenv.Probe {
	return func(ctx context.Context) error {
		at, err := a.offset(ctx, group, topic)
		if err == nil && at != want {
			err = fmt.Errorf("the offset of %q is %d, not %d", topic, at, want)
		}
		return err
	}
}

// committedAtMost returns the probe "the group has no offset there, or one of at most limit".
func (a admin) committedAtMost(group, topic string, limit int64) testenv.Probe {
	return func(ctx context.Context) error {
		at, err := a.offset(ctx, group, topic)
		if err == nil && at > limit {
			err = fmt.Errorf("the offset of %q is %d, which is above its end, %d", topic, at, limit)
		}
		return err
	}
}

// committedAtLeast returns the probe "the group has an offset there that is not below least".
func (a admin) committedAtLeast(group, topic string, least int64) testenv.Probe {
	return func(ctx context.Context) error {
		at, err := a.offset(ctx, group, topic)
		if err == nil && at < least {
			err = fmt.Errorf("the offset of %q is %d, below %d", topic, at, least)
		}
		return err
	}
}

// offset returns the offset that a group has committed for a topic's only partition; -1 means
// none.
func (a admin) offset(ctx context.Context, group, topic string) (int64, error) {
	all, err := a.FetchOffsets(ctx, group)
	if err != nil {
		return 0, err
	}
	o, there := all.Lookup(topic, 0)
	if !there {
		return -1, nil
	}
	return o.At, o.Err
}
