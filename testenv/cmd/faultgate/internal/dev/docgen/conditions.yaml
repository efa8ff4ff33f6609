# The conditions under which the failure of a user's case matches a finding, by the finding's ID. knownbugs.Conditions
# documents the fields. A finding also has the check that it was seen to fail in a claim. The entries are model-labelled,
# from the findings' cases.
#
# Add a finding only if a run can show what sets it apart. A consumer that stalls after a crash may have any bug, so
# a bug that needs a setting which the links cannot see has no entry. Give such a finding a signature instead.

# pulsar-client-go
pulsarquota/self-heal: {faults: [quota], clients: [producer], symptom: stall}
pulsarquota/max-reconnect: {faults: [quota], clients: [producer], symptom: stall, checks: [producer/resumes], versions: ">=v0.19.0"}
pulsarquota/reader-reconnects: {faults: [disconnect], clients: [reader], symptom: loss, checks: [consumer/complete]}
pulsarconsumer/resubscribe-lost: {faults: [SUBSCRIBE lost], clients: [consumer], symptom: stall, checks: [consumer/complete]}
pulsarconsumer/acks-lost: {faults: [ACK dropped, node-down], clients: [consumer], symptom: stall}
pulsartest/connections-silent/pulsar-client-go:
  {faults: [silence], clients: [consumer], symptom: stall, checks: [consumer/resumes, consumer/complete]}
pulsartxn/aborted-delivered: {clients: [transactional, consumer], checks: [topic/no-aborted]}
pulsartxn/plain-after-commit: {clients: [transactional, consumer], checks: [consumer/complete]}
pulsartxn/killed: {faults: [node-down], clients: [transactional], symptom: stall}

# Pulsar
pulsarconsumer/compacted-expired: {faults: [expiry], clients: [reader], symptom: loss, checks: [topic/latest-values]}
pulsarconsumer/backlog-analyzed: {faults: [backlog-scan], clients: [consumer], symptom: loss, checks: [consumer/complete]}
pulsarconsumer/reader-ttl: {faults: [expiry], clients: [reader], symptom: loss, checks: [reader/complete, consumer/complete]}
pulsarconsumer/half-open:
  {faults: [silence], clients: [consumer], symptom: stall, checks: [consumer/takes-over, consumer/resumes, consumer/complete]}
pulsartxn/reader-at-end: {clients: [transactional, reader], symptom: stall, checks: [reader/ends]}
pulsarquota/backlog-eviction-precise-age: {faults: [quota], clients: [producer], checks: [producer/uninterrupted]}

# franz-go
kafkaproducer/given-up: {faults: [Produce response], clients: [idempotent], symptom: loss}
kafkatxn/aborted-while-moved: {faults: [OffsetForLeaderEpoch held], clients: [transactional, group], symptom: stall}
kafkatxn/commit-killed-after: {faults: [EndTxn response], clients: [transactional], symptom: phantom}
kafkatxn/commit-takeover: {faults: [pause], checks: [commit/returns, consumer/commits]}
kafkaconsumer/coordinator-moved: {faults: [FindCoordinator held], clients: [group], symptom: stall, checks: [consumer/complete]}
kafkaconsumer/leaderless-epoch:
  {faults: [truncation, Metadata epochs], clients: [consumer], checks: [consumer/detects-truncation, consumer/complete]}
kafkaconsumer/share-coordinator: {faults: [coordinator], clients: [share-group], symptom: stall, checks: [requests/work-again]}
kafkaconsumer/share-leader-killed: {faults: [node-down], clients: [share-group], checks: [consumer/complete]}
kafkametadata/recreated-topic-consumer: {faults: [topic-recreated], clients: [consumer], symptom: stall, checks: [consumer/resumes]}
kafkametadata/recreated-topic-producer: {faults: [topic-recreated], clients: [producer], symptom: stall, checks: [producer/resumes]}

# sarama
kafkaclients/repeated-outages/sarama: {faults: [disconnect], clients: [idempotent], symptom: loss}
kafkaclients/topic-recreated/sarama: {faults: [topic-recreated], clients: [group], symptom: loss, checks: [consumer/complete]}
kafkaclients/unclean-election/sarama:
  {faults: [truncation], clients: [consumer], checks: [consumer/detects-truncation, consumer/complete]}
kafkaclients/coordinator-hangs/sarama: {faults: [pause], clients: [group], checks: [consumer/commits]}
kafkaclients/retries-run-out:
  {faults: [Produce rejected], clients: [idempotent], symptom: stall, checks: [client/recovers, producer/resumes]}
kafkaclients/offset-expired: {faults: [expiry], clients: [group], symptom: stall, checks: [consumer/complete]}

# kafka-go
kafkaclients/topic-recreated/kafka-go: {faults: [topic-recreated], clients: [group], symptom: loss, checks: [consumer/complete]}
kafkaclients/unclean-election/kafka-go:
  {faults: [truncation], clients: [consumer], checks: [consumer/detects-truncation, consumer/complete]}
kafkaclients/coordinator-hangs/kafka-go: {faults: [pause], clients: [group], checks: [consumer/commits]}

# confluent-kafka-go
kafkaclients/topic-recreated/confluent-kafka-go: {faults: [topic-recreated], clients: [group], symptom: loss, checks: [consumer/complete]}
kafkaclients/unclean-election/confluent-kafka-go: {faults: [truncation], clients: [idempotent], checks: [producer/resumes]}
kafkaclients/all-brokers-moved/confluent-kafka-go:
  {faults: [new-addresses], clients: [consumer], symptom: stall, checks: [consumer/resumes, consumer/complete]}
kafkaclients/start.offset-fetch.not-coordinator.once/confluent-kafka-go:
  {faults: [OffsetFetch NOT_COORDINATOR], clients: [group], symptom: stall, checks: [consumer/resumes, consumer/complete]}
kafkaclients/start.produce.not-leader-or-follower.once/confluent-kafka-go:
  {faults: [Produce NOT_LEADER_OR_FOLLOWER], clients: [idempotent], symptom: loss, checks: [topic/no-loss]}

# Kafka
kafkaconsumer/retention-reset: {faults: [new-setting], checks: [topic/no-loss]}
kafkaconsumer/fenced-member: {faults: [ConsumerGroupHeartbeat response], clients: [group], symptom: stall, checks: [consumer/complete]}
kafkaconsumer/static-member: {faults: [static-member], clients: [group], symptom: stall, checks: [consumer/complete]}
kafkatxn/late-abort: {faults: [Produce held], clients: [transactional, consumer], symptom: stall}

# rocketmq-clients
rocketmqpop/proxy-restart-push: {faults: [proxy-down], clients: [consumer], symptom: stall, checks: [consumer/resumes, consumer/complete]}
rocketmqpop/push-lost-answer: {faults: [ReceiveMessage response], clients: [consumer], symptom: stall, checks: [consumer/complete]}

# rocketmq-client-go
rocketmqclients/send-back-lost: {faults: [CONSUMER_SEND_MSG_BACK dropped], clients: [consumer], symptom: loss, checks: [consumer/complete]}
rocketmqclients/redeliver.send-back.system-busy.once/rocketmq-client-go:
  {faults: [CONSUMER_SEND_MSG_BACK rejected], clients: [consumer], symptom: loss, checks: [consumer/complete]}

# RocketMQ
rocketmqpop/topic-recreated: {faults: [topic-recreated], clients: [consumer], symptom: loss, checks: [consumer/complete]}
rocketmqpop/reset-while-blocked: {faults: [offset-reset], clients: [consumer], symptom: stall}
rocketmqpop/reset-repeats: {faults: [offset-reset], clients: [consumer], symptom: stall}
