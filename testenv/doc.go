// Package testenv starts real Kafka, Pulsar and RocketMQ brokers for tests, injects faults into them, and reports
// whether a client recovers in time. If it does not, the verdict says whether the client or the broker is responsible.
// A test with a fault is called a case. This one uses package numbered to check that a consumer loses no message:
//
//	func TestNoLoss(t *testing.T) {
//		env := testenv.Begin(t)
//		kafka := env.StartKafka(testenv.KafkaSpec{})
//		orders := numbered.NewTopic(env, kafka, numbered.Spec{})
//		consumer := env.RunService(func(ctx context.Context) error {
//			return runConsumer(ctx, kafka.Addresses(), orders.Group, orders.Name, func(value []byte) { orders.Handled(value) })
//		})
//		orders.RequireNoLoss(consumer)
//	}
//
// Keep cases in a module of their own: in a service's module, importing this package can raise the version of the
// client, and a case then fails until that upgrade is committed. In the service's directory, this command creates a
// tests module that is pinned to the service's versions, with the skeleton of a case:
//
//	faultgate new -kind consumer -name no-loss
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
//   - Begin a case with [Begin], or with [Incident] if it has a report.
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
// # Limits of retries and leaks
//
// During a fault, each client or worker may make 100 calls or 300 connections a second. If a service retries a [Dependency] or a
// cut [Link] hundreds of times, its attempts are held for a quarter of a second, to count the workers that make them. A Dependency
// always allows for 100 workers, and for batches of 10,000 calls. A backlog raises the limit by five attempts for each message, if
// the service sets messages aside: it receives them again, or it pauses for 200 ms after it has tried them.
//
// Clients that stay open count as a leak once at least five were added, they have quadrupled, and they outnumber the goroutines
// that the service had before the first fault. A program may double its connections to the broker and open 30 more, and a function
// may also open its initial number again for each of those goroutines. After eight outages, a service also fails if its connections
// or goroutines have grown with each of the last four. The goroutines of an instance that has been replaced do not count, because
// they would have ended with a process.
//
// The manual describes verdicts, evidence and the BROKERFAULT_ settings:
// https://github.com/brokerfault/brokerfault/blob/main/docs/writing-cases.md.
package testenv
