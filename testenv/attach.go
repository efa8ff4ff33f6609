package testenv

import (
	"crypto/tls"

	"github.com/testcontainers/testcontainers-go"
)

// Attached describes a running broker that the harness has not started, for [Env.AttachKafka], [Env.AttachPulsar] and
// [Env.AttachRocketMQ]. Clients must connect to the addresses of the result, which are links on 127.0.0.1.
//
// Such a broker takes the faults of the network, of frames and of Kafka's group members. Asking for any other fault ends the
// test with the reason. When the test ends, the harness deletes what it has created on the broker, and nothing else.
type Attached struct {
	// Addresses are those that a client would get, as host:port or as URLs such as pulsar://localhost:6650. Each must respond.
	// Further nodes are found in the broker's responses, also if they appear later.
	Addresses []string
	// Container is the one that runs the broker, or nil. It adds the faults Pause, Kill, PowerOff, Stop and Restart.
	// It runs again when the test has ended, but a restart may have changed its mapped ports.
	Container testcontainers.Container
	// TLS is how the links connect to the broker and verify its certificate. Nil means no TLS. The links decrypt what they
	// forward, so clients need [Kafka.TLSConfig] or [Pulsar.TLSConfig] in its place.
	TLS *tls.Config
	// SASL is the mechanism for the harness's own requests to Kafka, as in [KafkaSecurity]. Empty means none.
	SASL string
	// User and Password are for PLAIN and SCRAM, and Token is for OAUTHBEARER and for Pulsar. Clients still authenticate by
	// themselves.
	User, Password, Token string
	// Admin is the URL of Pulsar's admin interface, such as http://localhost:8080. Without it, [Pulsar.Admin] and the
	// methods that use it return an error.
	Admin string
}
