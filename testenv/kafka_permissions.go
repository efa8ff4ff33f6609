package testenv

import (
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
	f := Fault{Name: fmt.Sprintf("the permission to %s %q is revoked", p.text, p.acl.Name), ofBroker: p.acl.Name == kafka.Wildcard}
	return f.with(k.control.Revoke(p.acl))
}
