package up

import (
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/placeholders"
)

// faultScope is what a fault acts on. The zero value is the cluster as a whole.
type faultScope int

const (
	// ofProcess and ofNetwork can be limited to one node.
	ofProcess faultScope = iota + 1
	ofNetwork
	// ofFrames is a fault of protocol frames. It takes effect only when a client sends or receives a matching frame.
	ofFrames
)

// row describes a fault that can be requested by name. It is an entry of table.
type row struct {
	name   string
	params []param
	// brokers lists the brokers that support the fault. Nil means all.
	brokers []string
	scope   faultScope
	// oneShot means that the fault needs no healing.
	oneShot bool
	// restarts means that the fault may stop or start processes, whatever its scope.
	restarts bool
	// awaitsClient means that verifying the fault needs a client's frame.
	awaitsClient bool
	// newSecrets means that the fault changes placeholder values.
	newSecrets bool
	needs      need
	does       string
	// check, if it is not nil, rejects invalid combinations of arguments.
	check func(Spec, Request) error
	fault func(t target) testenv.Fault
}

// target is a validated request with the running cluster that it applies to.
type target struct {
	cluster
	Request
	// node is the part of the cluster that the request selects.
	node *testenv.Broker
}

// need describes the flags of up that a fault requires. The zero value requires none.
type need struct {
	flags string
	isMet func(Spec) bool
}

var (
	kafkaOnly, pulsarOnly = []string{"kafka"}, []string{"pulsar"}
	kafkaAndPulsar        = []string{"kafka", "pulsar"}

	needsTLS     = need{"-tls", func(s Spec) bool { return s.TLS }}
	needsCluster = need{"-nodes 2 or more", func(s Spec) bool { return s.Nodes > 1 }}
	needsACLs    = need{"-acls", func(s Spec) bool { return s.ACLs }}
)

func ofNode(fault func(*testenv.Broker) testenv.Fault) func(target) testenv.Fault {
	return func(t target) testenv.Fault { return fault(t.node) }
}

func ofEither(kafka func(*testenv.Kafka) testenv.Fault, pulsar func(*testenv.Pulsar) testenv.Fault) func(target) testenv.Fault {
	return func(t target) testenv.Fault {
		if t.kafka != nil {
			return kafka(t.kafka)
		}
		return pulsar(t.pulsar)
	}
}

func ofKafka(fault func(k *testenv.Kafka, name string) testenv.Fault) func(target) testenv.Fault {
	return func(t target) testenv.Fault { return fault(t.kafka, t.text(0)) }
}

func revoke(permission func(string) testenv.KafkaPermission) func(target) testenv.Fault {
	return func(t target) testenv.Fault { return t.kafka.Revoke(permission(t.text(0))) }
}

// table has all faults. The command, the API and the reference take them from here.
var table = slices.Concat([]row{
	{name: "kill", scope: ofProcess, fault: ofNode((*testenv.Broker).Kill),
		does: "kills the broker (SIGKILL); healing restarts it on its data"},
	{name: "stop", scope: ofProcess, fault: ofNode((*testenv.Broker).Stop), does: "shuts the broker down gracefully (SIGTERM)"},
	{name: "power-off", scope: ofProcess, fault: ofNode((*testenv.Broker).PowerOff),
		does: "kills the broker without a reset, so that dials time out"},
	{name: "pause", scope: ofProcess, fault: ofNode((*testenv.Broker).Pause), does: "freezes the broker; connections stay open"},
	{name: "restart", scope: ofProcess, oneShot: true, fault: ofNode((*testenv.Broker).Restart),
		does: "stops the broker and starts it again"},
	{
		name:    "upgrade",
		params:  []param{versionParam},
		scope:   ofProcess,
		oneShot: true,
		does:    "restarts the broker with another version, on its data",
		fault:   func(t target) testenv.Fault { return t.node.RestartWith(testenv.Change{Version: t.text(0)}) },
	},
	{
		name:  "fill-disk",
		scope: ofProcess,
		fault: ofNode((*testenv.Broker).FillDisk),
		does:  "fills the broker's disk; if the broker exits, heal and then inject restart",
		needs: need{"-disk", func(s Spec) bool { return s.DiskMiB > 0 }},
	},

	{name: "cut", scope: ofNetwork, fault: ofNode((*testenv.Broker).Cut), does: "resets all connections, open and new"},
	{name: "accept-and-close", scope: ofNetwork, fault: ofNode((*testenv.Broker).AcceptAndClose),
		does: "closes all connections gracefully, open and new"},
	{name: "cut-to-broker", scope: ofNetwork, fault: ofNode((*testenv.Broker).CutToBroker), does: "drops what clients send"},
	{name: "cut-to-clients", scope: ofNetwork, fault: ofNode((*testenv.Broker).CutToClients), does: "drops what the broker sends"},
	{name: "unreachable", scope: ofNetwork, fault: ofNode((*testenv.Broker).Unreachable),
		does: "makes dials time out and connections go silent"},
	{name: "refuse", scope: ofNetwork, fault: ofNode((*testenv.Broker).RefuseConnections), does: "resets new connections only"},
	{name: "reset", scope: ofNetwork, oneShot: true, fault: ofNode((*testenv.Broker).ResetConnections),
		does: "resets the open connections"},
	{name: "close", scope: ofNetwork, oneShot: true, fault: ofNode((*testenv.Broker).CloseConnections),
		does: "closes the open connections gracefully"},
	{name: "silence", scope: ofNetwork, fault: ofNode((*testenv.Broker).SilenceConnections),
		does: "drops all data on the open connections; new ones work"},
	{
		name: "latency", params: []param{durationParam}, scope: ofNetwork, does: "delays each direction",
		fault: func(t target) testenv.Fault { return t.node.Latency(t.duration(0)) },
	},
	{
		name:   "throttle",
		params: []param{rateParam},
		scope:  ofNetwork,
		does:   "limits each direction of a connection to so many bytes a second",
		fault:  func(t target) testenv.Fault { return t.node.Throttle(t.number(0)) },
	},
}, frameRows(), []row{
	{name: "rebalance", params: []param{groupParam}, brokers: kafkaOnly, fault: ofKafka((*testenv.Kafka).Rebalance),
		does: "adds a member that reads nothing to a consumer group"},
	{name: "keep-rebalancing", params: []param{groupParam}, brokers: kafkaOnly, fault: ofKafka((*testenv.Kafka).KeepRebalancing),
		does: "lets no rebalance of a consumer group finish"},
	{name: "evict-members", params: []param{groupParam}, brokers: kafkaOnly, oneShot: true,
		fault: ofKafka((*testenv.Kafka).EvictMembers), does: "removes all members from a consumer group"},
	{
		name: "move-coordinator", params: []param{groupParam}, brokers: kafkaOnly, oneShot: true, needs: needsCluster,
		does: "gives a consumer group another coordinator", fault: ofKafka((*testenv.Kafka).MoveCoordinator),
	},
	{
		name:    "move-leaders",
		params:  []param{topicParam},
		brokers: kafkaOnly,
		oneShot: true,
		needs:   needsCluster,
		does:    "gives each partition another leader",
		fault:   func(t target) testenv.Fault { return t.kafka.MoveLeaders(t.text(0)) },
	},
	{
		name: "reassign", params: []param{topicParam, replicasParam}, brokers: kafkaOnly, oneShot: true, needs: needsCluster,
		does: "moves each partition to the given nodes, such as 2,3/3,1",
		fault: func(t target) testenv.Fault {
			partitions, _ := parseReplicas(t.text(1))
			return t.kafka.Reassign(t.text(0), partitions...)
		},
	},
	{
		name: "elect-preferred", params: []param{topicParam}, brokers: kafkaOnly, oneShot: true, needs: needsCluster,
		does: "makes the first replica of each partition its leader", fault: ofKafka((*testenv.Kafka).ElectPreferred),
	},
	{
		name: "replace-broker", params: []param{idParam}, brokers: kafkaOnly, oneShot: true, restarts: true, needs: needsCluster,
		does:  "kills a broker and restarts it with an empty disk",
		fault: func(t target) testenv.Fault { return t.kafka.ReplaceBroker(t.number(0)) },
	},
	{name: "revoke-write", params: []param{topicParam}, brokers: kafkaOnly, needs: needsACLs, fault: revoke(testenv.KafkaWrite),
		does: "denies writes to a topic"},
	{name: "revoke-read", params: []param{topicParam}, brokers: kafkaOnly, needs: needsACLs, fault: revoke(testenv.KafkaRead),
		does: "denies reads of a topic"},
	{name: "revoke-join", params: []param{groupParam}, brokers: kafkaOnly, needs: needsACLs, fault: revoke(testenv.KafkaJoin),
		does: "denies membership of a group"},
	{
		name:    "unload",
		params:  []param{topicParam},
		brokers: pulsarOnly,
		oneShot: true,
		does:    "closes a topic that a client uses, as load balancing does",
		fault:   func(t target) testenv.Fault { return t.pulsar.Unload(t.text(0)) },
	},
	{
		name:    "move-topic",
		params:  []param{topicParam},
		brokers: pulsarOnly,
		oneShot: true,
		needs:   needsCluster,
		does:    "moves a topic to another broker",
		fault:   func(t target) testenv.Fault { return t.pulsar.MoveTopic(t.text(0)) },
	},
	{
		name:     "move-broker",
		params:   []param{idParam},
		brokers:  []string{"rocketmq"},
		oneShot:  true,
		restarts: true,
		does:     "restarts a broker at a new address",
		fault:    func(t target) testenv.Fault { return t.rocketMQ.MoveBroker(t.number(0)) },
	},

	{
		name:     "renew-certificate",
		brokers:  kafkaAndPulsar,
		oneShot:  true,
		restarts: true,
		needs:    needsTLS,
		does:     "gives the broker a new certificate of the same CA",
		fault:    ofEither((*testenv.Kafka).RenewCertificates, (*testenv.Pulsar).RenewCertificate),
	},
	{
		name:     "replace-ca",
		brokers:  kafkaAndPulsar,
		restarts: true,
		needs:    needsTLS,
		does:     "gives the broker a certificate that {ca} does not trust",
		fault:    ofEither((*testenv.Kafka).ReplaceAuthority, (*testenv.Pulsar).ReplaceAuthority),
	},
	{
		name:       "change-secret",
		oneShot:    true,
		restarts:   true,
		newSecrets: true,
		fault:      changeSecret,
		needs:      need{"-auth", func(s Spec) bool { return s.Auth != "" }},
		does:       "replaces the password, token or client certificate, and prints the new one",
	},
	{
		name: "reject-authentication", brokers: kafkaAndPulsar, restarts: true, does: "rejects the credentials of new connections",
		needs: need{"-auth with SCRAM or token", func(s Spec) bool { return s.Auth == "token" || strings.HasPrefix(s.Auth, "scram") }},
		fault: ofEither((*testenv.Kafka).RefuseLogins, (*testenv.Pulsar).RefuseLogins),
	},
	{
		name: "reject-reauthentication", brokers: kafkaOnly, awaitsClient: true, does: "fails the next reauthentication",
		needs: need{"-auth, -set connections.max.reauth.ms, no -tls", func(s Spec) bool {
			return s.Auth != "" && !s.TLS && s.Settings["connections.max.reauth.ms"] != ""
		}},
		fault: func(t target) testenv.Fault { return t.kafka.RejectReauthentication() },
	},
})

func changeSecret(t target) testenv.Fault {
	switch {
	case t.pulsar != nil:
		return t.pulsar.ChangeTokenKey()
	case t.rocketMQ != nil:
		f := t.rocketMQ.ChangeSecret()
		f.Heal = nil // The new key stays, as with the other brokers.
		return f
	case placeholders.KafkaCredentials(t.kafka)["client_key"] != "":
		return t.kafka.RevokeClientCertificate()
	}
	return t.kafka.ChangePassword()
}

func (r row) isFor(broker string) bool { return r.brokers == nil || slices.Contains(r.brokers, broker) }

func (r row) usage() string {
	words := []string{r.name}
	for _, p := range r.params {
		words = append(words, p.name)
	}
	return strings.Join(words, " ")
}

// Description tells a user about one fault.
type Description struct {
	Name string `json:"name"`
	// Usage is the name with the parameters: "latency DURATION".
	Usage string `json:"usage"`
	Does  string `json:"does"`
	// Brokers is empty if all brokers support the fault.
	Brokers []string `json:"brokers,omitempty"`
	// Needs lists the flags of up that the fault requires.
	Needs     string `json:"needs,omitempty"`
	OneShot   bool   `json:"one_shot"`
	TakesNode bool   `json:"takes_node"`
}

// Describe returns the faults of a broker, or of all brokers for "".
func Describe(broker string) (all []Description) {
	for _, r := range table {
		if broker == "" || r.isFor(broker) {
			all = append(all, Description{r.name, r.usage(), r.does, r.brokers, r.needs.flags, r.oneShot, r.takesNode()})
		}
	}
	return all
}

func (r row) takesNode() bool { return r.scope == ofProcess || r.scope == ofNetwork }

// changesProcesses reports whether a fault acts on the broker's processes. It excludes fill-disk, so that a broker that
// exited with a full disk can be restarted while that fault is active.
func (r row) changesProcesses() bool {
	return r.restarts || r.scope == ofProcess && r.name != "fill-disk"
}

// occupies reports whether a fault affects the broker until it is healed or finishes.
func (r row) occupies() bool { return !r.oneShot || r.changesProcesses() }

// parseReplicas reads the brokers of each partition: "2,3/3,1".
func parseReplicas(text string) (partitions [][]int, err error) {
	for partition := range strings.SplitSeq(text, "/") {
		var ids []int
		for word := range strings.SplitSeq(partition, ",") {
			id, err := strconv.Atoi(word)
			if err != nil {
				return nil, err
			}
			ids = append(ids, id)
		}
		partitions = append(partitions, ids)
	}
	return partitions, nil
}
