package rocketmq

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// ReplicaName returns the name of the node that replicates a master.
func ReplicaName(id int) string { return NodeName(id) + "-replica" }

// CheckRoles rejects settings that would take a master away from its queues. Such a cluster never becomes ready.
func CheckRoles(config map[string]string, brokers int) error {
	if name := config["brokerName"]; name != "" && brokers > 1 {
		return fmt.Errorf("brokerName=%s would give %d masters the same name: remove the setting", name, brokers)
	}
	for _, key := range []string{"brokerId", "brokerRole"} {
		if value := config[key]; value != "" && value != "0" && !strings.HasSuffix(value, "_MASTER") {
			return fmt.Errorf("%s=%s would leave the broker's queues without a master: set RocketMQSpec.Replicated for replicas", key, value)
		}
	}
	return nil
}

// runningReplicas returns the IDs of the masters whose replicas run.
func (c Cluster) runningReplicas() []int {
	if !c.Replicated {
		return nil
	}
	return broker.Running(c, c.Brokers, ReplicaName)
}

// replicates succeeds once a replica is registered and has its master's messages of the readiness probe.
func (c Cluster) replicates(ctx context.Context, id int) error {
	master, err1 := c.Admin(id)
	replica, err2 := c.Node(ReplicaName(id))
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	want, err := master.MaxOffset(ctx, Readiness, 0)
	if err != nil {
		return err
	}
	// A replica learns its master's address when it registers.
	if err := replica.Register(ctx); err != nil {
		return err
	}
	_, err = poll.Until(ctx, poll.Options{Budget: 2 * time.Second}, func(ctx context.Context) error {
		got, err := replica.MaxOffset(ctx, Readiness, 0)
		if err == nil && got < want {
			err = fmt.Errorf("%s has %d of %d messages", ReplicaName(id), got, want)
		}
		return err
	})
	return err
}
