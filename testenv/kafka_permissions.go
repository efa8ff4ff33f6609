package testenv

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// KafkaPermission is what [Kafka.Revoke] takes away. In place of a name, "*" is all topics or all groups.
type KafkaPermission struct {
	acl  kafka.Permission
	text string
}

// KafkaWrite is the permission to produce to a topic. Without it, clients get TOPIC_AUTHORIZATION_FAILED.
func KafkaWrite(topic string) KafkaPermission {
	return KafkaPermission{kafka.Permission{Resource: kmsg.ACLResourceTypeTopic, Name: topic, Operation: kmsg.ACLOperationWrite}, "write to topic"}
}

// KafkaRead is the permission to fetch from a topic and to commit its offsets. Without it, clients get
// TOPIC_AUTHORIZATION_FAILED.
func KafkaRead(topic string) KafkaPermission {
	return KafkaPermission{kafka.Permission{Resource: kmsg.ACLResourceTypeTopic, Name: topic, Operation: kmsg.ACLOperationRead}, "read topic"}
}

// KafkaJoin is the permission to be a member of a group and to commit in it. Without it, clients get
// GROUP_AUTHORIZATION_FAILED.
func KafkaJoin(group string) KafkaPermission {
	return KafkaPermission{kafka.Permission{Resource: kmsg.ACLResourceTypeGroup, Name: group, Operation: kmsg.ACLOperationRead}, "join group"}
}

// Revoke returns the fault of an ACL that was changed by mistake: the brokers deny a permission to every client, also on
// open connections. It takes effect once each running broker rejects such a request, and heals by granting the
// permission again. It needs [KafkaSpec.Authorizer].
func (k *Kafka) Revoke(p KafkaPermission) Fault {
	k.requireOwn("Revoke")
	revoked := false
	isDenied := func(want bool) Probe {
		return func(ctx context.Context) error {
			running := k.runningBrokers()
			if len(running) == 0 {
				return errors.New("no broker is running")
			}
			for _, id := range running {
				if denied, err := p.acl.Denied(ctx, k.admin(id)); err != nil {
					return fmt.Errorf("ask kafka-%d: %w", id, err)
				} else if denied != want {
					return fmt.Errorf("kafka-%d has not applied the change", id)
				}
			}
			return nil
		}
	}
	return Fault{
		Name: fmt.Sprintf("the permission to %s %q is revoked", p.text, p.acl.Name), ofBroker: p.acl.Name == kafka.Wildcard,
		Apply: func(ctx context.Context) error {
			switch {
			case !k.topology.Authorizer:
				return errors.New("the brokers enforce no ACLs: set KafkaSpec.Authorizer")
			case p.acl.Name == "":
				return errors.New(`the permission names no topic or group: use "*" for all`)
			}
			if denied, _ := p.acl.Denied(ctx, k.anyAdmin()); denied { // Revoke reports a broker that does not respond.
				return errors.New("it is revoked already: heal that fault first")
			}
			revoked = true
			return p.acl.Revoke(ctx, k.anyAdmin())
		},
		Bites: isDenied(true),
		Heal: func(ctx context.Context) error {
			if !revoked {
				return nil
			}
			return inOrder(func(ctx context.Context) error { return p.acl.Grant(ctx, k.anyAdmin()) }, isDenied(false))(ctx)
		},
	}
}
