package testenv

import (
	"cmp"

	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// Credentials returns the access key and the present secret key of the client under test. Both are
// empty without [RocketMQSpec.ACL].
func (r *RocketMQ) Credentials() (accessKey, secretKey string) {
	login := r.login()
	return login.AccessKey, login.SecretKey
}

func (r *RocketMQ) login() rocketmq.Login { return *cmp.Or(r.changed.Load(), &r.users.Client) }

// ChangeSecret returns the fault of a secret key that was changed: brokers and proxy reject the
// old one, and [RocketMQ.Credentials] returns the new one. It heals by changing the key back. For a
// client that is given the new key, it is [Fault.Lasting].
func (r *RocketMQ) ChangeSecret() Fault {
	r.requireOwn("ChangeSecret")
	return Fault{Name: "the client's secret key is changed"}.with(r.control().ChangeSecret(r.login, r.changed.Store))
}
