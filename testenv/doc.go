// Package testenv starts real Kafka, Pulsar and RocketMQ brokers for tests, injects faults into them, and reports
// whether a client recovers within a budget. If it does not, the verdict says whether the client or the broker is at
// fault. A test of one incident is called a case:
//
//	func TestBrokerKilled(t *testing.T) {
//		t.Parallel()
//		env := testenv.Incident(t, "https://example.com/incidents/17", kgo.NewClient, testenv.Case{Shares: true})
//		kafka := env.StartKafka(testenv.KafkaSpec{})
//		topic := env.UniqueName("orders")
//		require.NoError(t, kafka.CreateTopic(env.Context(), topic, 1))
//		producer := env.Busy(func() (testenv.Probe, io.Closer, error) {
//			client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic(topic))
//			send := func(ctx context.Context) error { return client.ProduceSync(ctx, kgo.StringRecord("order")).FirstErr() }
//			return send, testenv.Closer(client.Close), err
//		})
//		producer.Survives(30*time.Second, kafka.Kill())
//	}
//
// Keep cases in a module of their own: in a service's module, importing this package can raise the version of the
// client, and a case then fails until that upgrade is committed. In the service's directory, this command creates a
// tests module that is pinned to the service's versions, with the skeleton of a case:
//
//	faultgate new -client franz-go -name delivery -issue https://example.com/incidents/24
//
// The [Env] owns what a case starts. However the test ends, it heals the faults, closes the clients, reports the
// verdict and stops the brokers. Clients connect through links, which are proxies on 127.0.0.1 that inject the
// network faults.
//
// An ordinary test, which its own assertions decide, needs no case. It gets a broker from [StartKafka], [StartPulsar] or
// [StartRocketMQ], and injects faults with [Broker.Inject].
//
// # Names that a first case needs
//
//   - Begin a case with [Incident], or with [New] and a whole [Case].
//   - Start a broker with [Env.StartKafka], [Env.StartPulsar] or [Env.StartRocketMQ].
//   - Keep the client in use with [Env.Busy], and require its recovery with [BusyClient.Survives].
//   - Choose a [Fault]. [Broker] has the process and network faults, and [Kafka], [Pulsar] and [RocketMQ] have the
//     faults of their protocols.
//   - Run a consumer with [Env.RunProgram] or [Env.RunService], so that [Service.Kill] and [Service.Redeploy] can restart
//     it. [Env.Dependency] gives its handler a database that can be down, and [Env.Link] disturbs a real one.
//     [Kafka.NewInstance] lets a fault hit one instance.
//   - To write the steps yourself, use [Env.Inject], the waits [Env.Within], [Env.Holds], [Env.Recovers] and
//     [Env.Check], and [Env.Witness]. A case that needs no fault sets [Case.NoFault].
//   - Package numbered checks messages for loss, duplicates and order, and tests a producer or a consumer in one call.
//   - Packages kafkatest, pulsartest and rocketmqtest run ready-made tests on a client or a wrapper, and package
//     servicetest runs them on a program.
//
// The manual describes verdicts, evidence and the BROKERFAULT_ settings:
// https://github.com/brokerfault/brokerfault/blob/main/docs/writing-cases.md.
package testenv
