// Package numbered gives a case a topic of numbered messages, and checks them for loss, duplicates and order.
//
// To test a service that consumes, let it report each message, and inject every usual fault:
//
//	orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
//	service := env.RunService(func(ctx context.Context) error { return consume(ctx, orders.Name, orders.Group, orders.Handled) })
//	orders.RequireNoLoss(service)
//
// For the trigger of a particular incident, feed the topic, inject that fault, and check the consumer:
//
//	startConsumer(orders.Name, orders.Group, func(value []byte) { orders.Handled(value) })
//	orders.Feed()
//	env.Inject(kafka.Rebalance(orders.Group).For(3 * time.Second))
//	orders.RequireHandled(30 * time.Second)
//
// If the consumer stores its work, the topic can read it there, so that the handler stays unchanged:
//
//	orders.ReadResults(numbered.FromSQL(db, "SELECT order_id FROM charges ORDER BY id"))
//
// To test a producer, let it send the messages, and read them back:
//
//	err := orders.Send(func(value []byte) error { return publish(ctx, orders.Name, value) })
//	...
//	orders.RequireStored()
//
// If the consumer needs headers or an envelope, set [Spec.Headers], or [Spec.Encode] and [Spec.Decode]. A case needs them
// even if it sends every message itself, because the checks append messages too.
//
// If the handler always rejects some messages, mark them with [Spec.Poison]. They then have to arrive in a dead-letter topic.
//
// The harness's reference client feeds and reads the topic. It bypasses the links (the proxies that inject network
// faults), and shares only franz-go's message definitions (kmsg) with the client libraries, so its failure
// counts against the broker. Its success says nothing about the client, which is blamed for what the links have seen it
// do. If that leaves the side of a stall unknown, a [testenv.Env.Witness] can decide it.
//
// By default, a case requires what an ordinary at-least-once service promises. A program that is correct in another way
// declares that in the [Spec]. The checks have the same IDs as in the conformance suites.
//
// A topic takes at most 2,000,000 messages. It keeps their numbers and not their values, which takes a few hundred bytes
// per message. A producer that exceeds the limit ends the case as inconclusive: immediately if it runs on
// the test's goroutine, and otherwise at the next fault or check. An asynchronous producer without a pause can reach the
// limit in about a minute, so let it wait for a [time.Ticker].
package numbered
