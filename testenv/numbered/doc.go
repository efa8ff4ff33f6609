// Package numbered gives a case a topic of numbered messages, and checks them for loss, duplicates and order.
//
// To test a consumer, feed the topic and note what the handler gets:
//
//	orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
//	startConsumer(orders.Name, orders.Group, func(value []byte) { orders.Handled(value) })
//	orders.Feed()
//	env.Inject(kafka.Rebalance(orders.Group).For(3 * time.Second))
//	orders.RequireHandled(30 * time.Second)
//
// To test a producer, let it send the messages, and read them back:
//
//	err := orders.Send(func(value []byte) error { return publish(ctx, orders.Name, value) })
//	...
//	orders.RequireStored()
//
// The harness's reference client feeds and reads the topic. It bypasses the links, and is independent of the client
// libraries except for the message definitions of franz-go (kmsg), so these checks need no witness. They have the IDs of
// the conformance suites' checks. The checks of messages also share their rules, but the checks of commits have their own.
package numbered
