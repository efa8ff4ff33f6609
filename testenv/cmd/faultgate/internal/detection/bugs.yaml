# The released bugs of the detection benchmark. Add a bug before you run it, and never remove a miss.
# A pair of versions has one entry, because a comparison cannot tell two bugs of the pair apart.
# source is a public report, or the case that reproduces the bug. first has claims to run before the others.

- id: pulsar-creation-timeout
  first: [creation-times-out]
  module: github.com/apache/pulsar-client-go
  bad: v0.11.0
  fixed: v0.11.1
  summary: an exclusive producer locks itself out when its creation times out
  source: pulsarexclusive/creation-timed-out

- id: pulsar-topic-terminated
  module: github.com/apache/pulsar-client-go
  bad: v0.11.1
  fixed: v0.12.0
  summary: a producer reconnects forever to a terminated topic
  source: https://github.com/apache/pulsar-client-go/issues/1128

- id: pulsar-acks-lost
  first: [window-redelivered]
  module: github.com/apache/pulsar-client-go
  bad: v0.12.0
  fixed: v0.13.0
  summary: a consumer stalls after a broker crash loses its acknowledgements
  source: pulsarconsumer/acks-lost

- id: pulsar-pool-deadlock
  module: github.com/apache/pulsar-client-go
  bad: v0.13.1
  fixed: v0.14.0
  summary: the pool deadlocks when connections close during a reconnect
  source: https://github.com/apache/pulsar-client-go/issues/1272

- id: pulsar-send-timeout
  first: [sends-time-out]
  module: github.com/apache/pulsar-client-go
  bad: v0.16.0
  fixed: v0.17.0
  summary: Send ignores its timeout while the broker is down
  source: pulsarproducer/send-timeout

- id: pulsar-partition-added
  first: [partition-not-ready]
  module: github.com/apache/pulsar-client-go
  bad: v0.17.0
  fixed: v0.18.0
  summary: a producer closes itself when a new partition cannot be added
  source: pulsarproducer/partition-added

- id: pulsar-quota
  module: github.com/apache/pulsar-client-go
  bad: v0.18.0
  fixed: v0.19.0
  summary: a producer blocked by a backlog quota never sends again
  source: pulsarquota/self-heal

- id: franz-coordinator-moved
  first: [coordinator-lookup-slow]
  module: github.com/twmb/franz-go
  bad: v1.15.3
  fixed: v1.15.4
  summary: a consumer that commits each record stalls after its coordinator moves
  source: kafkaconsumer/coordinator-moved

- id: franz-commit-canceled
  first: [long-rebalance]
  module: github.com/twmb/franz-go
  bad: v1.16.0
  fixed: v1.16.1
  summary: a commit that is canceled during a rebalance deadlocks
  source: https://github.com/twmb/franz-go/issues/668

- id: franz-bytes-full
  first: [large-records]
  module: github.com/twmb/franz-go
  bad: v1.17.0
  fixed: v1.17.1
  summary: sends block forever after MaxBufferedBytes is reached
  source: kafkaproducer/bytes-full

- id: franz-canceled-while-full
  first: [buffers-full]
  module: github.com/twmb/franz-go
  bad: v1.17.1
  fixed: v1.18.0
  summary: a producer deadlocks when a blocked send is canceled
  source: kafkaproducer/canceled-while-full

- id: franz-sends-canceled
  first: [callers-give-up]
  module: github.com/twmb/franz-go
  bad: v1.20.6
  fixed: v1.20.7
  summary: acknowledged records are lost after earlier sends are canceled
  source: https://github.com/twmb/franz-go/issues/1217

- id: franz-leaderless
  first: [leaders-missing]
  module: github.com/twmb/franz-go
  bad: v1.21.2
  fixed: v1.21.3
  summary: records fail while no partition has a leader
  source: kafkaproducer/leaderless

- id: franz-aborted-skipped
  first: [handler-fails-in-move]
  module: github.com/twmb/franz-go
  bad: v1.21.3
  fixed: v1.21.4
  summary: a transactional consumer skips the records of an aborted transaction
  source: kafkatxn/aborted-while-moved

- id: franz-topic-recreated
  module: github.com/twmb/franz-go
  bad: v1.21.5
  fixed: v1.22.3
  summary: a consumer stalls silently after its topic is recreated
  source: kafkametadata/recreated-topic-consumer

- id: franz-retention
  first: [records-expire]
  module: github.com/twmb/franz-go
  bad: v1.21.6
  fixed: v1.21.7
  summary: a consumer skips retained records after its offset falls out of range
  source: kafkaconsumer/retention

- id: franz-leader-change-loss
  first: [retries-rejected]
  module: github.com/twmb/franz-go
  bad: v1.22.1
  fixed: v1.22.2
  summary: an acknowledged record is lost after a send is canceled during a leader change
  source: kafkaproducer/given-up

- id: franz-close-hangs
  first: [endless-rebalance]
  module: github.com/twmb/franz-go
  bad: v1.22.2
  fixed: v1.22.3
  summary: Close hangs while the group keeps rebalancing
  source: https://github.com/twmb/franz-go/issues/1500

- id: franz-abort-committed
  first: [commit-unconfirmed]
  module: github.com/twmb/franz-go
  bad: v1.22.3
  fixed: v1.22.4
  summary: a transaction that is reported as aborted was committed
  source: kafkatxn/commit-killed-after

- id: sarama-producer-deadlock
  module: github.com/Shopify/sarama
  bad: v1.31.1
  fixed: v1.33.0
  summary: the producer deadlocks when a connection breaks with several requests in flight
  source: https://github.com/IBM/sarama/issues/2173

- id: sarama-restart-hang
  module: github.com/Shopify/sarama
  bad: v1.32.0
  fixed: v1.33.0
  summary: the producer hangs after a broker restart with several records in flight
  source: https://github.com/IBM/sarama/issues/2150

- id: sarama-partitions-added
  first: [grown-in-rebalance]
  module: github.com/IBM/sarama
  bad: v1.40.1
  fixed: v1.41.0
  summary: a group does not rebalance after partitions are added
  source: https://github.com/IBM/sarama/commit/f35d2121

- id: sarama-seed-reused
  module: github.com/IBM/sarama
  bad: v1.41.1
  fixed: v1.41.2
  summary: the client takes metadata from another cluster at a seed address
  source: https://github.com/IBM/sarama/issues/2637

- id: sarama-sequence-errors
  module: github.com/IBM/sarama
  bad: v1.46.2
  fixed: v1.46.3
  summary: sends that arrive during an idempotent retry cause sequence errors
  source: https://github.com/IBM/sarama/issues/3354

- id: sarama-idempotent-loss
  module: github.com/IBM/sarama
  bad: v1.46.3
  fixed: v1.48.0
  summary: an idempotent producer loses acknowledged records after a connection error
  source: https://github.com/IBM/sarama/issues/1430

- id: sarama-leaderless-refresh
  module: github.com/IBM/sarama
  bad: v1.48.0
  fixed: v1.48.1
  summary: RefreshMetadata returns no error for a partition without a leader
  source: kafkaclients/leaderless-refresh

- id: sarama-stalled-batch
  first: [idle-disconnects]
  module: github.com/IBM/sarama
  bad: v1.60.0
  fixed: v1.60.1
  summary: a producer stalls in a batch after its idle connection is closed
  source: kafkaclients/stalled-idempotent-batch

- id: kafkago-writer-stuck
  module: github.com/segmentio/kafka-go
  bad: v0.3.6
  fixed: v0.3.8
  summary: the writer is stuck after all brokers were down
  source: https://github.com/segmentio/kafka-go/issues/451

- id: confluent-epoch-loop
  first: [leaders-move-again]
  module: github.com/confluentinc/confluent-kafka-go/v2
  bad: v2.2.0
  fixed: v2.3.0
  summary: a consumer repeats OffsetForLeaderEpoch forever after two leader changes
  source: https://github.com/confluentinc/librdkafka/issues/4425

- id: rocketmq-dead-letter
  first: [dead-letter]
  module: github.com/apache/rocketmq-clients/golang/v5
  bad: v5.1.3
  fixed: v5.1.4
  summary: a message is lost on its way to the dead-letter queue
  source: rocketmqpop/dead-letter-fails

- id: remoting-broker-away
  module: github.com/apache/rocketmq-client-go/v2
  bad: v2.1.1
  fixed: v2.1.2
  summary: a consumer stops consuming from a broker that was down for a minute
  source: rocketmqclients/one-broker-away
