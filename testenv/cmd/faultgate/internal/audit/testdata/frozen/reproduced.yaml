# A fixed copy of the data of sarama up to v1.62.0 and of pulsar-client-go up to v0.21.0. Do not update it.

- name: sarama
  module: github.com/IBM/sarama
  compiles: ">=v1.26.1"
  broker: Kafka
  recommended: v1.62.0
  shared_reports:
    - https://github.com/IBM/sarama/pull/3101 # the issue of a case that shows two bugs
  findings:
    - title: By default the producer can lose acknowledged records
      cases: [kafkaclients/followers-hang/sarama-by-default]
      impact: loss
      design: true
      description: >-
        By default only the leader acknowledges a record, so the record is lost if the leader dies before replicating it.
        When a leader was killed or restarted, two of four runs lost records (5 and 9).
      workaround: >-
        Set `Producer.RequiredAcks = sarama.WaitForAll`.
      workaround_run: The case `kafkaclients/followers-hang/sarama` runs it.

    - title: An idempotent producer can lose acknowledged records after a connection error
      cases: [kafkaclients/repeated-outages/sarama, kafkaclients/calls-cancelled/sarama]
      impact: loss
      conditions: {faults: [disconnect], clients: [idempotent], symptom: loss}
      needs: ["`Producer.Idempotent`"]
      feature: v1.20.0
      seen: {case: kafkaclients/repeated-outages/sarama, with: v1.46.3, check: topic/no-loss, symptom: loss, sometimes: true}
      description: >-
        When a connection breaks while several goroutines send, the producer retries their records in different batches. The
        broker rejects these as out of sequence, and the producer starts a new epoch while queued records keep their old
        sequence numbers. Many sends fail, and in some runs a few that succeeded are not stored. The cases set
        `Producer.Retry.Max` to 50, and the network timeouts to 7 s.
      workaround: >-
        None has been tested.
      fixed: v1.48.0
      reports:
        - https://github.com/IBM/sarama/issues/1430

    - title: An idempotent producer can lose acknowledged records after another record has failed
      id: sarama/stale-sequence
      impact: loss
      needs: ["`Producer.Idempotent`"]
      feature: v1.20.0
      since: v1.60.2
      fixed: v1.61.1
      description: >-
        A failed record starts a new epoch, whose sequence numbers begin at zero. Queued records keep their old numbers, but
        are sent in the new epoch. The broker takes a later record with the same number for a duplicate, and acknowledges it
        without storing it. The schedule sets `Producer.Flush.MaxMessages` to 1.
      workaround: >-
        None has been tested.
      episode:
        schedule: producer_acks=idempotent_batch=1_3ms.produce.unknown-producer-id.x1_4ms.stream.b.x9
        fails: [v1.61.0]
        failures:
          - checks: [topic/no-loss]
            schedule: '_acks=idempotent.*\.produce\.unknown-producer-id'

    - title: A producer stalls in the middle of a batch after its idle connection is closed
      cases: [kafkaclients/stalled-idempotent-batch, kafkaclients/stalled-batch]
      impact: stall
      needs: ["`Producer.Idempotent` (in v1.60.0, any producer)"]
      seen: {case: kafkaclients/idle-disconnects/sarama, with: v1.60.0, check: producer/returns, symptom: stall}
      signature: 'it hangs in sarama\.\(\*syncProducer\)\.SendMessages'
      reports:
        - https://github.com/IBM/sarama/issues/3689
        - https://github.com/influxdata/telegraf/issues/19446
      description: >-
        The connections of an idle producer are closed, as brokers do after `connections.max.idle.ms`. The producer retries
        only the first record of the next batch, and `SendMessages` blocks until something else is sent through the
        producer. Up to v1.50.3 this requires `Producer.Idempotent`; in v1.60.0 it affects every producer. The records must
        be queued before the retry is acknowledged, so the cases delay each acknowledgement by 500 ms.
      workaround: >-
        Create a new producer. Do not wait for the old producer's `Close`, which may block too.

    - title: A running consumer skips records of a recreated topic that has outgrown its offset
      cases: [kafkaclients/topic-recreated/sarama]
      impact: loss
      conditions: {faults: [topic-recreated], clients: [group], symptom: loss, checks: [consumer/complete]}
      needs: [a recreated topic]
      feature: v1.19.0
      design: true
      description: >-
        A topic is deleted and recreated, and the new one grows past a running consumer's offset before that consumer's next
        fetch. sarama fetches by name and not by topic ID, so it continues at the old offset and skips the records below it.
        If the offset is still out of range, a group resets it by default.
      workaround: >-
        Stop the group's consumers before you delete the topic, and start them after it is recreated.
      workaround_run: >-
        In one run with v1.62.0, the restarted group read all 20 records of the new topic.

    - title: A consumer group can stop committing for a minute or more while its coordinator hangs
      cases: [kafkaclients/coordinator-hangs/sarama]
      impact: stall
      conditions: {faults: [pause], clients: [group], checks: [consumer/commits, consumer/commits-advance, consumer/keeps-committing]}
      feature: v1.19.0
      description: >-
        The group coordinator hangs, its host still accepts connections, and another broker takes over. With the default
        network timeouts of 30 s, a running consumer committed nothing for the 120 s that were observed. The duration varies
        between runs. The case lowers those timeouts to 7 s.
      cause:
        function: "(*consumerGroupSession).heartbeatLoop"
        file: consumer_group_session.go
        release: v1.62.0
        text: >-
          After a heartbeat times out, it retries the cached coordinator without looking it up again, and each attempt holds
          that broker's lock, which commits and lookups also need.
      workaround: >-
        Shorter network timeouts limit the stall: with 10 s, commits resumed after 58 s. But `Net.ReadTimeout` applies to
        every response, so a rebalance that takes longer fails.

    - title: An admin client keeps asking a group's former coordinator
      cases: [kafkaclients/admin-coordinator-moved]
      impact: stall
      needs: ["`ClusterAdmin`"]
      since: v1.43.3
      signature: consumer group that is not coordinated by this broker
      description: >-
        A group's coordinator moves to another broker while the former one keeps running. `ListConsumerGroupOffsets` of a
        `ClusterAdmin` then gets `NOT_COORDINATOR` in every call, because the client never looks the coordinator up again.
      workaround: >-
        Create a new admin client when a response has `ErrNotCoordinatorForConsumer`.
      reports:
        - https://github.com/IBM/sarama/issues/3051
        - https://github.com/IBM/sarama/pull/3053
        - https://github.com/kedacore/keda/issues/4098

    - title: A consumer that starts while one partition has no leader reads none of the topic
      cases: [kafkaclients/leaderless-group]
      impact: stall
      introduced: v1.48.1
      unaffected: [v1.45.1, v1.48.0] # With these, the case fails because of sarama/leaderless-partition-late.
      description: >-
        A consumer starts while one partition of its topic has no leader. `Consume` returns `LEADER_NOT_AVAILABLE`, and the
        group consumes no partition of the topic until a leader is elected.
      cause:
        function: "(*consumerGroup).Consume"
        file: consumer_group.go
        release: v1.62.0
        text: >-
          It returns any error of `RefreshMetadata`, which since v1.48.1 includes a single partition without a leader, so
          the session that would wait for that partition never starts.
      workaround: >-
        Start consumers once all partitions have leaders.
      reports:
        - https://github.com/IBM/sarama/commit/1fe27c9d

    - title: A consumer that starts while one partition has no leader reads that partition up to ten minutes late
      id: sarama/leaderless-partition-late
      impact: stall
      introduced: v1.45.1
      fixed: v1.48.1
      replaced_by: kafkaclients/leaderless-group
      seen: {case: kafkaclients/leaderless-group, with: v1.45.1}
      description: >-
        A consumer starts while one partition of its topic has no leader. It consumes the other partitions, but picks up
        that one only at the next metadata refresh, by default ten minutes later.
      workaround: >-
        Lower `Metadata.RefreshFrequency`. At 20 s, the group consumed the partition once it had a leader.
      after_fix: >-
        Such a consumer reads none of the topic until all partitions have leaders.
      reports: [https://github.com/IBM/sarama/pull/3101]

    - title: A group misses partitions that are added during a rebalance
      id: sarama/grown-in-rebalance
      impact: stall
      needs: [added partitions, consumer groups]
      since: v1.24.1
      feature: v1.19.0
      fixed: v1.41.0
      seen: {case: kafkaclients/grown-in-rebalance/sarama, with: v1.40.1, check: metadata/discovers, symptom: stall}
      description: >-
        Each member counts the partitions only after the rebalance. Partitions that were added after the assignment was
        computed stay unassigned until the next rebalance.
      workaround: >-
        Restart a member after adding partitions.
      reports: [https://github.com/IBM/sarama/commit/f35d2121]

    - title: A consumer skips records after an unclean election
      cases: [kafkaclients/unclean-election/sarama]
      impact: loss
      conditions: {faults: [truncation], clients: [consumer], checks: [consumer/detects-truncation, consumer/complete]}
      needs: [unclean elections]
      design: true
      description: >-
        An unclean election, which brokers do not hold by default, truncates a partition. The log grows past the consumer's
        position before it fetches again. The client does not implement the truncation detection of KIP-320, so it silently
        skips the new records below that position.
      workaround: >-
        Keep `unclean.leader.election.enable=false`, the default.
      workaround_run: >-
        The case `kafkaclients/leader-killed/sarama` runs a failover with that default.
      reports:
        - https://github.com/IBM/sarama/issues/2365

    - title: A producer that gets no producer ID leaks its client
      id: sarama/constructor-leaks-client
      impact: leak
      needs: ["`Producer.Idempotent`"]
      feature: v1.20.0
      since: v1.26.1
      description: >-
        If `InitProducerID` fails, the constructor of an idempotent producer returns an error and does not close the client
        that it has created. Each attempt leaves connections and goroutines behind.
      cause:
        function: NewAsyncProducer
        file: async_producer.go
        release: v1.62.0
        text: >-
          It returns the error of `newAsyncProducer` without closing the client that it has just created.
      workaround: >-
        Create the client yourself, pass it to `NewAsyncProducerFromClient` or `NewSyncProducerFromClient`, and close it
        after an error.
      episode:
        schedule: producer_acks=idempotent_start.init-producer-id.response-delayed.x1.1500ms
        expected: >-
          A `NewAsyncProducer` that returns an error leaves no goroutines running.
        rate: In one run with v1.62.0, 20 of 20 replays failed.
        fails: [v1.62.0]
        failures:
          - checks: [goroutines/released]
            cause: 'sarama\.\(\*(Broker|client)\)'
            schedule: '\.init-producer-id\.|(transactions|_acks=idempotent).*_start\.(find-coordinator|api-versions)\.'

    - title: A fenced producer uses up all its retries before a send fails
      id: sarama/fenced-producer-retries
      impact: delay
      needs: [transactions]
      feature: v1.37.0
      since: v1.37.0
      description: >-
        Once a transaction is in an error state, the producer takes that error for a broken connection. It reconnects
        and retries `Producer.Retry.Max` times, although none of those attempts can succeed: by default three times, 100
        ms apart, and 300 times in the test. The same happens after `OUT_OF_ORDER_SEQUENCE_NUMBER`, which can follow a
        produce request that has timed out.
      cause:
        function: "(*brokerProducer).handleError"
        file: async_producer.go
        release: v1.62.0
        text: >-
          It treats the transaction's stored error, which `publishTxnPartitions` returns before anything is sent, as a
          connection error, so it closes the connection and retries the batch.
      workaround: >-
        Keep `Producer.Retry.Max` low for a transactional producer, and replace the producer after an error.
      episode:
        schedule: transactions_backoff=40ms_start.init-producer-id.request-delayed.x1.1500ms_start.warm-up_700ms.commit.x1
        expected: >-
          A send of a fenced producer fails without using up its retries.
        fails: [v1.62.0]
        failures:
          - checks: [calls/complete]
            cause: '^Transact does not return from sarama\.waitResult'
            schedule: '\.(init-producer-id\.|stale-metadata\.partition-missing|(produce\.request-delayed\.x1|connections\.unread)\.1500ms)'

    - title: A producer stops retrying a batch if the lookup of its leader fails
      id: sarama/retry-without-leader
      impact: errors
      feature: v1.20.0
      since: v1.20.0
      description: >-
        A batch is rejected with `NOT_LEADER_OR_FOLLOWER`, and stale metadata briefly lacks its partition. The lookup of the
        leader fails, and the batch then fails with the first error, however many of `Producer.Retry.Max` are left.
        According to the source, the lookup also fails while the partition has no leader. Before v1.60.0, only a producer
        with `Producer.Idempotent` is affected; since then, any producer is after a connection error.
      cause:
        function: "(*asyncProducer).retryBatch"
        file: async_producer.go
        release: v1.62.0
        text: >-
          It fails the whole batch as soon as one lookup of the leader fails, without using the remaining retries.
      workaround: >-
        Send the records again only if their consumers tolerate duplicates. The broker may have stored the batch before it
        returned the error, and idempotence does not cover a new send.
      episode:
        schedule: producer_acks=idempotent_start.warm-up_0ms.stale-metadata.partition-missing.400ms_1ms.produce.not-leader-or-follower.x2_5ms.send.a.x8
        fails: [v1.62.0]
        failures:
          - checks: [calls/errors-hidden]
            cause: 'not the leader'
            schedule: '_acks=idempotent.*\.stale-metadata\.partition-missing'

    - title: RefreshMetadata returns no error for a partition without a leader
      cases: [kafkaclients/leaderless-refresh]
      impact: diagnostics
      description: >-
        Every broker reports `LEADER_NOT_AVAILABLE` for a partition, but `Client.RefreshMetadata` returns nil.
      workaround: >-
        None is known.

    - title: An idempotent producer hangs when the retries of a batch run out
      cases: [kafkaclients/retries-run-out]
      impact: stall
      conditions: {faults: [Produce rejected], clients: [idempotent], symptom: stall, checks: [client/recovers, producer/resumes]}
      needs: ["`Producer.Idempotent`"]
      introduced: v1.20.0
      feature: v1.20.0
      description: >-
        The broker rejects a batch of several messages with a retriable error, such as `NOT_ENOUGH_REPLICAS`, until
        `Producer.Retry.Max` is used up. With `Producer.Idempotent`, only the first message gets an error. The others never
        get a result, so `SendMessages` blocks forever. The case sets `Producer.Flush.Frequency`, so that two messages share
        a batch.
      workaround: None has been tested.

    - title: A group never resumes after its offset has expired
      cases: [kafkaclients/offset-expired]
      impact: stall
      conditions: {faults: [expiry], clients: [group], symptom: stall, checks: [consumer/complete]}
      needs: [consumer groups]
      introduced: v1.36.0
      description: >-
        Retention deletes the records at a group's position. `Consumer.Group.ResetInvalidOffsets` is false by default, so
        each session of the group ends with `ErrOffsetOutOfRange`, and the partition is not read again.
      workaround: >-
        Set `Consumer.Group.ResetInvalidOffsets` to true.
      reports:
        - https://github.com/IBM/sarama/issues/2342
        - https://github.com/IBM/sarama/pull/2345

- name: pulsar-client-go
  module: github.com/apache/pulsar-client-go
  compiles: ">=v0.11.0"
  broker: Pulsar
  recommended: v0.21.0
  shared_reports:
    - https://github.com/apache/pulsar-client-go/pull/1490
    - https://github.com/apache/pulsar-client-go/pull/1499
    - https://github.com/milvus-io/milvus/pull/53449
  findings:
    - title: A producer blocked by a backlog quota never sends again
      cases:
        - pulsarquota/self-heal
        - pulsarquota/self-heal-moved
        - pulsarquota/message-age
        - pulsarquota/one-full-partition
        - pulsarquota/killed-while-blocked
        - pulsarquota/five-rounds
        - pulsarquota/pending-sends
        - pulsartest/quota-exception/pulsar-client-go
        - pulsartest/quota-topic-moves/pulsar-client-go
      impact: stall
      conditions: {faults: [quota], clients: [producer], symptom: stall}
      needs: [a backlog quota, the policy `producer_exception`]
      seen: {case: pulsartest/quota-exception/pulsar-client-go, with: v0.18.0, check: producer/resumes, symptom: stall}
      description: >-
        The namespace's backlog quota has the policy `producer_exception`, and the backlog is full. The client logs `stop
        reconnecting` once and gives up. Every later `Send` of this producer times out, even after the backlog is cleared. A
        new producer works. The cases shorten the interval of the quota check, and use small ledgers. Some also set
        `preciseTimeBasedBacklogQuotaCheck`, deduplication, a short backoff or a low `MaxPendingMessages`; the first one
        sets none of these.
      workaround: >-
        After the backlog is cleared, close the producer and create a new one.
      after_fix: >-
        The producer resumes once the backlog is cleared. Sends that are pending when the broker rejects the producer still
        fail with `ErrProducerBlockedQuotaExceeded`; retry them.
      reports:
        - https://github.com/apache/pulsar-client-go/pull/1457
        - https://github.com/apache/pulsar-client-go/pull/1134
        - https://github.com/milvus-io/milvus/issues/49932

    - title: A message is acknowledged although its send to the dead-letter topic has failed
      cases: [pulsarquota/dead-letter-fails]
      impact: loss
      needs: [a `DLQ` policy]
      description: >-
        A message has used up its deliveries, and its send to the dead-letter topic fails, for example because the broker
        does not respond within the send timeout of 30 s. The client acknowledges the message anyway, so neither the
        subscription nor the dead-letter topic has it. The case lowers `NackRedeliveryDelay` to 1 s.
      cause:
        function: (*dlqRouter).run
        file: pulsar/dlq_router.go
        release: v0.9.0
        text: >-
          The callback of its send ignores the error, and always acknowledges the message.
      workaround: >-
        None has been tested.

    - title: A producer closes itself when a new partition cannot be added
      cases: [pulsarproducer/partition-added]
      impact: stall
      needs: [added partitions]
      introduced: v0.1.1
      seen: {case: pulsartest/partition-not-ready/pulsar-client-go, with: v0.17.0, check: producer/closes, symptom: panic}
      description: >-
        A partition is added to a topic, and the request to create its producer times out. The client then closes the
        producers of the other partitions too, and all sends fail with `ProducerClosed`. The case lowers `OperationTimeout`
        to 3 s, and looks for new partitions every second.
      workaround: >-
        Create a new producer when a send fails with `ProducerClosed`.

    - title: A consumer stops reading its partitions when a new one cannot be added
      cases: [pulsarconsumer/partition-not-ready]
      impact: stall
      feature: v0.1.1
      description: >-
        Partitions are added to a topic, and the first subscription to one of them fails. Pulsar 3.0.2 causes this itself,
        with `Subscription is fenced`, if the client comes while the partitions are being created. The client closes the
        consumers of all partitions, and later subscribes to the new ones only. `Receive` returns no error. In v0.18.0,
        closing that consumer panics. The case looks for new partitions every second.
      cause:
        function: (*consumer).internalTopicSubscribeToPartitions
        file: pulsar/consumer_impl.go
        release: v0.21.0
        text: >-
          After a failure it closes every consumer in its new list, which includes those of the existing partitions, and
          no later discovery replaces them.
      workaround: >-
        Restart the consuming services after adding partitions.
      episode:
        schedule: consumer_start.warm-up_0ms.subscribe.metadata-error.a.x1_5ms.topic.partition-added.a
        fails: [v0.21.0]
        failures:
          - checks: [consumer/complete]
            schedule: '\.topic\.partition-added'

    - title: A consumer skips its queued messages if its connection is lost again while it resubscribes
      cases: [pulsarconsumer/resubscribe-lost]
      impact: loss
      conditions: {faults: [SUBSCRIBE lost], clients: [consumer], symptom: stall, checks: [consumer/complete]}
      introduced: v0.20.0 # Older releases register the consumer after it has subscribed.
      description: >-
        The connection is lost a second time, while the consumer waits for the response to its `SUBSCRIBE`. The client then
        reconnects twice. Messages that arrive between the two reconnects, and that the service has not taken yet, are
        cleared from its queue; the test delays each lookup by 1 s so that there are some, and gives the consumer a
        `MessageChannel` for only one message. Later messages arrive, but the cleared ones stay in the backlog until the
        next reconnect, unless the consumer acknowledges cumulatively. The broker logs `Consumer with the same id is already
        created`. The Java client had a similar bug.
      cause:
        function: (*partitionConsumer).grabConn
        file: pulsar/consumer_partition.go
        release: v0.21.0
        text: >-
          It registers the consumer with the connection before it subscribes, so a connection that closes meanwhile both
          fails this attempt and queues another reconnect, which clears the queue of a consumer that is connected by then.
      workaround: >-
        None has been tested.
      reports:
        - https://github.com/apache/pulsar/pull/20695

    - title: A producer reconnects without a pause while the broker cannot store messages
      cases: [pulsartest/storage-fails/pulsar-client-go]
      impact: errors
      design: true
      description: >-
        While no bookie is available, the broker accepts a producer, fails its write with `PersistenceError` and
        disconnects it. The client backs off only between failed attempts to connect, so it reconnects and resends its
        whole queue many times a second. A back-off after failed writes is an open feature request.
      workaround: >-
        Pause sending after a send has timed out. The reconnects stop when no message is pending.

    - title: A producer stops handling receipts when a blocked send is canceled just as room is freed
      id: pulsar-client-go/canceled-while-full
      impact: stall
      introduced: v0.6.0
      seen: {case: pulsartest/buffers-full/pulsar-client-go, with: v0.21.0, sometimes: true}
      description: >-
        A send waits for room below `MaxPendingMessages`, and its context ends at the moment that a receipt frees that room.
        The goroutine that handles receipts then blocks in `(*semaphore).Release` until another send waits, so callbacks or
        `Close` never complete. The race is rare, even with the limit of 16 that the test sets. The claim does not list it,
        because the entry would also excuse a wrapper that loses room in its queue.
      cause:
        function: (*semaphore).Release
        file: pulsar/internal/semaphore.go
        release: v0.21.0
        text: >-
          It hands the permit to a waiter over a channel without a buffer, although that waiter may have left `Acquire`
          because its context has ended.
      workaround: >-
        Set `DisableBlockIfQueueFull`, which avoids that wait.
      episode:
        failures:
          - checks: [producer/closes, calls/complete]
            schedule: '^producer.*_buffer=\d.*\.cancel\.'

    - title: A send that waits for memory keeps a CPU busy
      cases: [pulsartest/large-records/pulsar-client-go-unbatched]
      impact: delay
      introduced: v0.10.0
      seen: {case: pulsartest/large-records/pulsar-client-go-unbatched, with: v0.19.0, check: goroutines/no-busy-loop, symptom: violation}
      description: >-
        When pending messages reach `MemoryLimitBytes`, as during an outage, each blocked send polls for room without a
        pause. The case lowers that limit from 64 MiB to 64 KiB.
      workaround: >-
        None has been tested.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1455
        - https://github.com/apache/pulsar-client-go/issues/1438
        - https://github.com/apache/pulsar-client-go/pull/1503

    - title: Send ignores its timeout while the broker is down
      cases: [pulsarproducer/send-timeout]
      impact: delay
      feature: v0.4.0
      seen: {case: pulsartest/sends-time-out/pulsar-client-go, with: v0.16.0, check: send/times-out, symptom: stall}
      description: >-
        After the broker is killed, `Send` blocks past its `SendTimeout` until the broker is back.
      workaround: >-
        Call `Send` in a goroutine and enforce the timeout yourself. The message may still be sent when the broker is back.

    - title: A reader that has fallen behind skips messages after a reconnect
      cases: [pulsarquota/reader-reconnects, pulsartest/reader-queue/pulsar-client-go]
      impact: loss
      conditions: {faults: [disconnect], clients: [reader], symptom: loss, checks: [consumer/complete]}
      needs: [readers]
      description: >-
        A reader reconnects while it is within one batch and at least one more batch waits in its queue, and its first
        attempt to resubscribe succeeds. It silently skips the rest of the current batch. The test missed 2 of 10 messages
        in batches of five, and one message without batching. Episodes have also shown a reader that returns a message twice
        around a reconnect.
      cause:
        function: (*partitionConsumer).dispatcher
        file: pulsar/consumer_partition.go
        release: v0.21.0
        proven: true
        text: >-
          When it clears the queue, it reports the first queued batch as the position at which to resume, and drops the
          undelivered messages of the batch that it holds itself.
      workaround: >-
        Use `Subscribe` instead of `CreateReader`, and acknowledge each message.
      workaround_run: >-
        In the same test, a consumer missed no messages, but got the acknowledged part of the interrupted batch again.
      episode:
        failures:
          - checks: [consumer/no-replay, consumer/complete, consumer/order]
            schedule: '_api=reader.*((ms|start)\.(connections|topic|message|flow|ack|last-message-id)\.|(_client=kept|_seek=true).*\.(metadata|lookup|subscribe)\.)'

    - title: A reader with an inclusive start repeats a message after a reconnect
      cases: [pulsarconsumer/reader-repeats]
      impact: duplicates
      needs: [readers, "`StartMessageIDInclusive`"]
      description: >-
        A reader with `StartMessageIDInclusive` has caught up, and then reconnects, for example because its topic is
        unloaded. It resubscribes at the latest message that `Next` has returned, and returns that message a second time.
      cause:
        function: (*partitionConsumer).messageShouldBeDiscarded
        file: pulsar/consumer_partition.go
        release: v0.21.0
        text: >-
          It applies `StartMessageIDInclusive` also after a reconnect, when the start position is a message that has
          already been returned.
      workaround: >-
        Leave `StartMessageIDInclusive` out, which a reader from `EarliestMessageID` does not need. Otherwise skip a message
        whose ID equals that of the previous one.
      workaround_run: A reader without that option repeated nothing in the same test.

    - title: A zero-queue consumer stalls after a broker restart
      cases: [pulsarconsumer/zero-queue-killed]
      impact: stall
      needs: ["`EnableZeroQueueConsumer`"]
      introduced: v0.13.0
      feature: v0.13.0
      description: >-
        A consumer with `EnableZeroQueueConsumer` is waiting in `Receive` when the broker restarts or the topic is unloaded.
        It reconnects, but `Receive` never returns and no error is reported.
      workaround: >-
        Do not set `EnableZeroQueueConsumer`. A consumer with a receiver queue resumes.

    - title: A consumer stalls after a broker crash loses its acknowledgements
      cases: [pulsarconsumer/acks-lost]
      impact: stall
      conditions: {faults: [ACK dropped, node-down], clients: [consumer], symptom: stall}
      needs: [cumulative acknowledgements]
      feature: v0.10.0
      seen: {case: pulsartest/window-redelivered/pulsar-client-go-cumulative, with: v0.12.0, check: consumer/resumes, symptom: stall}
      description: >-
        The broker is killed before it persists a cumulative acknowledgement, and redelivers the messages after its restart.
        The client drops them as duplicates and never requests more, so `Receive` blocks forever without an error. A new
        consumer receives messages immediately. The stall begins once the duplicates equal `ReceiverQueueSize`, which the
        case lowers from 1,000 to 100.
      workaround: >-
        Monitor for consumers that receive nothing while their backlog grows, and recreate their client.

    - title: A chunked message is never delivered after a reconnect
      cases: [pulsarconsumer/chunks-interrupted]
      impact: loss
      needs: [chunking by any producer]
      feature: v0.10.0
      description: >-
        A producer with `EnableChunking` sends a large message, and the consumer loses its connection between two chunks.
        The broker redelivers the first chunks, and the client discards all of them. The message stays in the backlog; the
        only sign is `Received unexpected chunk` in the client's log. The case sets `ChunkMaxMessageSize` to 1,000 bytes.
      workaround: >-
        None has been tested.

    - title: An exclusive consumer closes itself after its connection is silently dropped
      cases: [pulsartest/connections-silent/pulsar-client-go]
      impact: stall
      conditions: {faults: [silence], clients: [consumer], symptom: stall, checks: [consumer/resumes, consumer/complete]}
      needs: [exclusive subscriptions]
      design: true
      brokers: {before: 3.0.2}
      introduced: v0.20.0
      description: >-
        The connection of an exclusive consumer is silently dropped, for example by a firewall. The client reconnects before
        the broker notices, and is rejected with `ConsumerBusy`. Since v0.20.0 the client deliberately lists that error as
        non-retriable, and closes the consumer as the documentation of `MaxReconnectToBroker` describes. `Receive` then
        returns `ConsumerClosed`. v0.19.0 retries until the broker notices. The case lowers the client's `KeepAliveInterval`
        from 30 s to 5 s, so that the client notices first.
      workaround: >-
        Subscribe again when `Receive` returns `ConsumerClosed`. Or run Pulsar 3.0.2, which probes the old connection; there
        the consumer resumes after 21 s.
      reports:
        - https://github.com/apache/pulsar-client-go/pull/1490
      episode:
        failures:
          - checks: [calls/errors-hidden]
            cause: 'ConsumerClosed|consumer state is closed'
            schedule: '\.subscribe\.consumer-busy'

    - title: Consumers get the messages of an aborted transaction
      cases: [pulsartxn/aborted-delivered]
      impact: duplicates
      conditions: {clients: [transactional, consumer], checks: [topic/no-aborted]}
      needs: [transactions]
      introduced: v0.11.0
      feature: v0.11.0
      description: >-
        A producer sends a message in a transaction, and aborts the transaction. Consumers get the message anyway, so a
        transaction that is retried takes effect twice. No fault is needed. The test uses Pulsar 4.2.4 and a producer
        without batching; the code for batches has the same omission.
      cause:
        function: (*partitionProducer).updateMetaData
        file: pulsar/producer_partition.go
        release: v0.21.0
        text: >-
          It leaves the transaction's ID out of the message's metadata, by which the broker filters aborted messages.
      workaround: >-
        Send a transaction's messages only once nothing but the commit can fail. Give each message an ID that stays the same
        in a retry, so that consumers can drop the second copy. Consumers cannot tell that a message was aborted.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1498
        - https://github.com/apache/pulsar-client-go/pull/1499

    - title: A message that follows a producer's transaction is not delivered
      cases: [pulsartxn/plain-after-commit]
      impact: stall
      conditions: {clients: [transactional, consumer], checks: [consumer/complete]}
      needs: [transactions]
      introduced: v0.11.0
      feature: v0.11.0
      description: >-
        A producer with batching, which is the default, commits a transaction and then sends a message without one. That
        message carries the ID of the ended transaction, which the broker then treats as open again. The send succeeds,
        but the consumer does not get the message in the 10 s that the test waits. No fault is needed.
      cause:
        function: (*batchContainer).reset
        file: pulsar/internal/batch_builder.go
        release: v0.21.0
        text: >-
          It does not clear the transaction's ID from the `SEND` command that all batches share.
      workaround: >-
        Use separate producers for messages with and without transactions, or set `DisableBatching`.

    - title: No transaction can begin after a broker restart
      cases: [pulsartxn/killed]
      impact: stall
      conditions: {faults: [node-down], clients: [transactional], symptom: stall}
      needs: [transactions]
      feature: v0.11.0
      description: >-
        After the broker is killed and restarted, producers and consumers resume, but `NewTransaction` always returns
        `connection closed`. A new client can commit transactions.
      workaround: >-
        Create a new client when `NewTransaction` returns `connection closed`.

    - title: A producer that is closed while it reconnects keeps its exclusive access to a topic
      cases: [pulsarexclusive/closed-while-reconnecting, pulsartest/closed-while-reconnecting/pulsar-client-go]
      impact: stall
      needs: [exclusive or named producers]
      # v0.11.0 to v0.16.0 reconnect and close on one goroutine.
      feature: v0.10.0
      since: v0.10.0
      description: >-
        A producer is closed during a reconnect, after the lookup and before its new connection is ready; the test adds 1
        s of latency to widen that window. `Close` returns, but the producer is registered with the broker again. If it
        has exclusive access, all other producers of the topic are rejected with `ProducerFenced` until that connection
        closes.
      cause:
        function: (*partitionProducer).grabCnx
        file: pulsar/producer_partition.go
        release: v0.21.0
        text: >-
          If it finds the producer closed after registering it, it returns without sending `CLOSE_PRODUCER` on the new
          connection.
      workaround: >-
        Give the producer its own client, and close both. This narrows the race but does not remove it, because a
        reconnect can still open a connection after the client is closed. If the topic stays fenced, restart the old
        producer's process.
      reports:
        - https://github.com/milvus-io/milvus/issues/53492
        - https://github.com/milvus-io/milvus/pull/53449

    - title: A client locks itself out of a topic when CreateProducer times out
      cases: [pulsarexclusive/creation-timed-out]
      impact: stall
      needs: [exclusive or named producers]
      feature: v0.10.0
      seen: {case: pulsartest/creation-times-out/pulsar-client-go, with: v0.11.0, check: broker/no-producer, symptom: stall}
      description: >-
        `CreateProducer` requests exclusive access and times out, although the broker has registered the producer. A retry
        by the same client is rejected with `ProducerFenced`, because its first producer holds the topic. The case lowers
        `OperationTimeout` to 3 s.
      workaround: >-
        Close the client and create a new one.
      after_fix: >-
        The client closes a producer whose creation timed out.

    - title: A producer stays open after it has exhausted MaxReconnectToBroker
      cases: [pulsarquota/max-reconnect]
      impact: stall
      conditions: {faults: [quota], clients: [producer], symptom: stall, checks: [producer/resumes], versions: ">=v0.19.0"}
      needs: ["`MaxReconnectToBroker`"]
      feature: v0.3.0
      description: >-
        A producer has `MaxReconnectToBroker` set, and exhausts it while the broker rejects the producer. It stops
        reconnecting as configured, but is not closed and does not report that it has given up. Every `Send` waits for its
        timeout, even once the broker would accept the producer again. A consumer closes itself in this situation since
        v0.20.0. The case allows three attempts with a short backoff, and has a backlog quota reject them.
      cause:
        function: (*partitionProducer).reconnectToBroker
        file: pulsar/producer_partition.go
        release: v0.21.0
        text: >-
          When no attempts are left, it returns as after a success, without closing the producer.
      workaround: >-
        Leave `MaxReconnectToBroker` unset, so that the client retries forever. If you need the limit, replace the producer
        when its sends keep timing out.

    - title: errors.Is does not match the quota error of CreateProducer
      cases: [pulsarquota/new-producer-typed]
      impact: diagnostics
      needs: [a backlog quota]
      design: true
      feature: v0.12.0
      description: >-
        `CreateProducer` fails on a topic that exceeds its backlog quota. `errors.Is(err,
        pulsar.ErrProducerBlockedQuotaExceeded)` is false for this error, although it is true for a rejected `Send`. The
        client passes on the broker's errors as text, and does not promise a typed error here. The case shortens the
        interval of the quota check, and uses small ledgers.
      workaround: >-
        Look for `ProducerBlockedQuotaExceeded` in the error text.

    - title: A producer reports an authentication failure as a timeout
      cases: [pulsarsecurity/refused-typed]
      impact: diagnostics
      needs: [authentication]
      description: >-
        The broker rejects the client's token, for example because it has expired. `CreateProducer` retries until its
        timeout and returns `context.DeadlineExceeded` with `connection error`, as if the broker were down. Sends of a
        running producer fail with `TimeoutError`. The Java client had the same bug.
      cause:
        function: (*connection).doHandshake
        file: pulsar/internal/connection.go
        release: v0.21.0
        text: >-
          It only logs the broker's error, so callers get the generic `connection error`, which they retry.
      workaround: >-
        Look for `Failed to authenticate` in the client's log.
      reports:
        - https://github.com/apache/pulsar/issues/7927

    - title: With deduplication, a message that another one overtakes is acknowledged but lost
      id: pulsar-client-go/overtaken-sequence
      impact: loss
      needs: [deduplication, delayed or unbatched messages]
      since: v0.12.0
      description: >-
        A broker with deduplication enabled, which is not the default, drops and acknowledges a message whose sequence ID
        is below one that it has stored. The client sends IDs out of order in two ways, and no fault is needed. A message
        with `DeliverAfter`, `DeliverAt`, `DisableReplication` or `ReplicationClusters` bypasses the open batch and
        overtakes it, even if one goroutine sends both. And a message that is not batched gets its ID before it is queued,
        so a concurrent send can overtake it.
      cause:
        function: (*partitionProducer).internalSend
        file: pulsar/producer_partition.go
        release: v0.21.0
        proven: true
        text: >-
          It writes a message that is not batched without flushing the open batch first, and with the sequence ID that the
          message got on its caller's goroutine.
      workaround: >-
        Give delayed messages and those with replication settings their own producer. Call that producer, and any with
        `DisableBatching`, from one goroutine at a time.
      workaround_run: >-
        The exported test runs it with delayed messages, and a producer without batching lost none of 800 messages behind
        a mutex.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1407
        - https://github.com/apache/pulsar-client-go/pull/1411
      episode:
        schedule: producer_buffer=3_unbatched=true_start.metadata.service-not-ready.x1_start.warm-up_0ms.send.a.x1_42ms.producer.response-lost.x1_hit3ms.send.b.x7_hit38ms.send-sync.c.x2_hit38ms.send.b.x1
        fails: [v0.21.0]
        failures:
          - checks: [topic/no-loss]
            schedule: '_unbatched=true.*(\.(send[a-z-]*|stream)\.a\..*\.(send[a-z-]*|stream)\.[bc]\.|\.(send[a-z-]*|stream)\.b\..*\.(send[a-z-]*|stream)\.[ac]\.|\.(send[a-z-]*|stream)\.c\..*\.(send[a-z-]*|stream)\.[ab]\.)'

    - title: A consumer discards an empty message without properties that is not in a batch
      cases: [pulsartest/feature-empty-values/pulsar-client-go]
      impact: loss
      needs: [empty messages, any producer without batching]
      since: v0.11.0
      description: >-
        A message is sent without batching, and has an empty payload and no properties. The consumer logs `Discarding
        corrupted message`, and acknowledges it without delivering it. No fault is needed. Before v0.18.0 this happens
        with properties too. v0.21.0 delivers a null value, but not an empty one.
      cause:
        function: (*MessageReader).ReadMessage
        file: pulsar/internal/commands.go
        release: v0.21.0
        proven: true
        text: >-
          It returns `ErrEOM` for the empty payload of a single message without properties, which the consumer treats as
          corruption.
      workaround: >-
        Leave batching enabled, and send empty messages without a delay or replication settings. From v0.18.0 on, you can
        give each empty message a property instead.
      workaround_run: >-
        The exported test runs both; with v0.17.0, only batching helped.
      reports:
        - https://github.com/apache/pulsar-client-go/pull/1435
        - https://github.com/apache/pulsar-client-go/pull/1482

    - title: A send that races with Close panics
      id: pulsar-client-go/send-during-close-panics
      impact: panic
      introduced: v0.11.1
      description: >-
        One goroutine closes a producer while another is inside `Send` or `SendAsync`, past the check that the producer is
        open. The send panics with `send on closed channel`. The window is wide if the send waits for room below
        `MaxPendingMessages`, which the tests set to 1. The producer also closes itself in this way when a reconnect finds
        its topic deleted or terminated, or the producer fenced.
      cause:
        function: (*partitionProducer).doClose
        file: pulsar/producer_partition.go
        release: v0.21.0
        proven: true
        text: >-
          It closes `dataChan`, on which `internalSendAsync` may still send.
      workaround: >-
        Call `Close` only after all calls of `Send` and `SendAsync` have returned. This does not cover a producer that
        closes itself.
      workaround_run: >-
        The exported test runs it 100 times.
      episode:
        schedule: producer_buffer=1_10ms.send.b.x3_10ms.close
        fails: [v0.21.0]
        failures:
          - checks: [calls/no-panic]
            cause: '^Send(Async)? panics at producer_partition\.go'
            schedule: 'ms\.close(-in-outage|\.|_|$)|\.(topic-not-found|topic-terminated-error|producer-fenced)'

    - title: A send or Flush just before or during Close never completes
      id: pulsar-client-go/send-during-close-hangs
      impact: stall
      since: v0.11.1
      description: >-
        A producer is closed while a message is still queued for its event loop or waits in the open batch, or while a
        flush is queued. The callback of `SendAsync` is never called, whatever `SendTimeout` is. `Send` and `FlushWithCtx`
        block until their context ends, and `Flush` blocks forever. The documentation of `Close` says that it waits for
        pending writes. An earlier report was closed after a partial fix.
      cause:
        function: (*partitionProducer).doClose
        file: pulsar/producer_partition.go
        release: v0.21.0
        text: >-
          It fails only the messages in the pending queue, and abandons the open batch and the requests in `dataChan` and
          `cmdChan`.
      workaround: >-
        Call `Close` only after all sends and flushes have completed. That does not cover a producer that closes itself
        because its reconnect is rejected; for that, use `Send` and `FlushWithCtx` with a deadline.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1042
      episode:
        schedule: producer_1ms.send.c.x1_1ms.close
        fails: [v0.21.0]
        failures:
          - checks: [calls/complete]
            cause: '^(the callback of SendAsync|(Send|SendAsync|Flush) does)'
            schedule: '^producer_[^a].*ms\.close(-in-outage|\.|_|$)'
          - checks: [calls/complete]
            cause: '^(the callback of SendAsync|(Send|SendAsync|Flush) does)'
            schedule: '\.(topic-not-found|topic-terminated-error|producer-fenced)'

    - title: A send with more chunks than MaxPendingMessages blocks until its context ends
      id: pulsar-client-go/chunks-exceed-queue
      impact: stall
      needs: ["`EnableChunking`", a low `MaxPendingMessages`]
      feature: v0.10.0
      since: v0.12.0
      description: >-
        A producer with `EnableChunking` sends a message that has more chunks than `MaxPendingMessages`. That needs a
        small limit or small chunks, because the default limit is 1,000. The send blocks although the broker is healthy,
        and `SendTimeout` does not apply.
      cause:
        function: (*partitionProducer).reserveSemaphore
        file: pulsar/producer_partition.go
        release: v0.21.0
        text: >-
          It acquires a permit for each chunk before any chunk is sent, so it waits for permits that the same message
          holds.
      workaround: >-
        Keep `MaxPendingMessages` above the number of chunks of all concurrent sends.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1448
        - https://github.com/apache/pulsar-client-go/pull/1462
      episode:
        schedule: producer_buffer=1_chunks=true_unbatched=true_0ms.send-large.a.x1
        fails: [v0.21.0]
        failures:
          - checks: [calls/complete]
            cause: '^(the callback of SendAsync|(Send|SendAsync|Flush) does)'
            schedule: '_buffer=\d_chunks=true.*send-large'

    - title: An Ack with AckWithResponse, HasNext or GetLastMessageIDs that races with Close never returns
      id: pulsar-client-go/ack-during-close
      impact: stall
      needs: ["`AckWithResponse`, `HasNext` or `GetLastMessageIDs`"]
      feature: v0.9.0
      since: v0.10.0
      description: >-
        One goroutine closes a consumer or reader while another is inside `HasNext`, `GetLastMessageIDs`, or `Ack` with
        `AckWithResponse`. If the call's request is queued behind the close, the call blocks forever, whatever
        `OperationTimeout` is. The window is wide during an outage, as in the test, because `HasNext` and
        `GetLastMessageIDs` retry a failed request without checking again that the consumer is open.
      cause:
        function: (*partitionConsumer).runEventsLoop
        file: pulsar/consumer_partition.go
        release: v0.21.0
        text: >-
          It returns after the close without completing later requests in `eventsCh`, whose callers wait for nothing but
          that completion.
      workaround: >-
        Call `Close` only after all calls of `Ack`, `HasNext` and `GetLastMessageIDs` have returned. That does not cover a
        consumer that closes itself because its reconnect is rejected; for that, make these calls in a goroutine and limit
        the wait.
      episode:
        schedule: consumer_api=reader_6ms.close-in-outage.b.30ms_24ms.call-has-next.b
        expected: >-
          `Ack` and `HasNext` return, also while the client is being closed.
        fails: [v0.21.0]
        failures:
          - checks: [consumer/closes]
            cause: 'ckID(Common|List|Cumulative)'
            schedule: '_ack-response=true'
          - checks: [consumer/complete]
            schedule: '_ack-response=true.*\.(consumer-busy|topic-not-found|authorization-error)'
          - checks: [calls/complete, consumer/closes, goroutines/released]
            cause: 'pulsar\.\(\*consumer\)\.hasNext'
          - checks: [calls/complete]
            cause: '^call-last-ids does not return from pulsar\.\(\*partitionConsumer\)\.getLastMessageID'

    - title: A ReconsumeLater that races with Close never returns
      id: pulsar-client-go/reconsume-during-close
      impact: stall
      needs: ["`RetryEnable`"]
      feature: v0.3.0
      since: v0.9.0
      description: >-
        A consumer with `RetryEnable` is closed before a call of `ReconsumeLater` has handed over its message, and the
        call blocks forever. The test widens that window by delaying the creation of the retry topic's producer. The same
        happens if the consumer closes itself because its reconnect is rejected, for example with `ConsumerBusy`.
      cause:
        function: (*consumer).ReconsumeLaterWithCustomProperties
        file: pulsar/consumer_impl.go
        release: v0.21.0
        text: >-
          It sends to the retry or dead-letter router over a channel without a buffer, and does not notice that `Close`
          has ended the router.
      workaround: >-
        Call `Close` only after all calls of `ReconsumeLater` have returned. That does not cover a consumer that closes
        itself; for that, make the call in a goroutine and limit the wait.
      episode:
        schedule: consumer_dead-letters=return_start.producer.request-delayed.a.x1.100ms_hit10ms.close.a
        expected: >-
          `ReconsumeLater` returns, also while the consumer is being closed.
        fails: [v0.21.0]
        failures:
          - checks: [consumer/closes]
            cause: '^Run does not return from pulsar\.\(\*\w*[cC]onsumer\)\.ReconsumeLater'
            schedule: 'ms\.close|\.consumer-busy'
          - checks: [consumer/complete]
            schedule: '_dead-letters=return.*\.(consumer-busy|topic-not-found|authorization-error)'

    - title: With AckWithResponse, ReconsumeLater can block the connection until OperationTimeout
      id: pulsar-client-go/reconsume-with-ack-response
      impact: delay
      needs: ["`RetryEnable`", "`AckWithResponse`"]
      feature: v0.9.0
      since: v0.10.0
      description: >-
        A consumer has `RetryEnable` and `AckWithResponse`, and shares its connection with the producer of the retry
        topic, as it does by default if one broker owns both topics. Once the retry topic has stored a message, the client
        acknowledges the original, and nothing is read from that connection until `OperationTimeout`. No fault is needed.
        In a batch, only the last acknowledgement blocks, unless `EnableBatchIndexAcknowledgment` is set.
        With the short timeouts of episodes it usually only slows the consumer down, so no schedule replays it.
      cause:
        function: (*retryRouter).run
        file: pulsar/retry_router.go
        release: v0.21.0
        text: >-
          Its send callback calls `AckID` on the goroutine that reads the connection, which then waits for a response that
          it would have to read itself.
      workaround: >-
        Do not combine `RetryEnable` with `AckWithResponse`.
      episode:
        fails: [v0.21.0]
        failures:
          - checks: [consumer/resumes, consumer/complete]
            schedule: '_ack-response=true.*_dead-letters=return'

    - title: With batch index acknowledgements, ReconsumeLater can deadlock a consumer whose queue is small
      id: pulsar-client-go/reconsume-with-full-queue
      impact: stall
      needs: ["`RetryEnable`", batch index acknowledgements]
      feature: v0.10.0
      since: v0.20.0
      description: >-
        The broker and the consumer have batch index acknowledgements enabled, and the consumer has `RetryEnable` and a
        small `ReceiverQueueSize`, 4 in the test. It takes over batches that are partly acknowledged, and gets more of
        them than its queue holds. The goroutine that reads the connection waits for room, while `ReconsumeLater` waits
        for a producer that needs the same connection.
        The Java client also requested too many messages in this situation.
      cause:
        function: (*partitionConsumer).MessageReceived
        file: pulsar/consumer_partition.go
        release: v0.21.0
        text: >-
          It returns permits for the acknowledged messages of a batch too, for which the broker has charged none, and then
          blocks the connection when the extra batches overflow its queue.
      workaround: >-
        Do not combine `RetryEnable` with `EnableBatchIndexAcknowledgment`.
      reports:
        - https://github.com/apache/pulsar/pull/22091
      episode:
        schedule: consumer_ack=id_batch-index-acks=true_dead-letters=return_queue=4_timeouts=1m0s_start.warm-up_6ms.leave.a_22ms.close.b_33ms.block-handler.a.10ms_33ms.append.x1_93ms.join.c
        fails: [v0.21.0]
        failures:
          - checks: [consumer/resumes, consumer/complete]
            schedule: '_batch-index-acks=true.*_dead-letters=return.*_queue=\d'
          - checks: [goroutines/released]
            cause: '^a goroutine of internal\.\(\*connection'
            schedule: '_batch-index-acks=true.*_dead-letters=return.*_queue=\d'

    - title: A Subscribe that fails leaks the goroutine of its dead-letter policy
      id: pulsar-client-go/dead-letter-router-leak
      impact: leak
      needs: [a `DLQ` policy]
      since: v0.9.0
      description: >-
        `Subscribe` is called with a `DLQ` policy and fails, for example because the broker rejects it. A service that
        repeats such a `Subscribe` during an outage gains a goroutine with each attempt.
      cause:
        function: newConsumer
        file: pulsar/consumer_impl.go
        release: v0.21.0
        text: >-
          It starts the dead-letter router before it contacts the broker, and does not close the router when it returns an
          error.
      workaround: >-
        None has been tested.
      episode:
        schedule: consumer_dead-letters=true_start.subscribe.service-not-ready.a.x1
        expected: >-
          A `Subscribe` that returns an error leaves no goroutines running.
        fails: [v0.21.0]
        failures:
          - checks: [goroutines/released]
            cause: 'dlqRouter'
            schedule: '\.(connect|connections|metadata|lookup|subscribe|topic)\.'

    - title: A consumer of several topics stops reading one whose reconnect is rejected
      id: pulsar-client-go/one-topic-given-up
      impact: stall
      needs: [a consumer of several topics]
      design: true
      since: v0.9.0
      description: >-
        After a non-retriable error such as `TopicNotFound`, the client closes its consumer of that topic, and does not
        read the topic again. `Receive` returns no error, because the consumers of the other topics stay open. Since
        v0.20.0, the documentation of `MaxReconnectToBroker` describes the close, and a `ConsumerCloseInterceptor` gets
        its cause. Older versions only log it.
      workaround: >-
        Register a `ConsumerCloseInterceptor`, and subscribe again when it reports an error. Before v0.20.0, use one
        consumer for each topic, and monitor its backlog.
      reports:
        - https://github.com/apache/pulsar-client-go/pull/1490
      episode:
        schedule: consumer_topics=list_start.warm-up_0ms.subscribe.topic-not-found.a.x1_1ms.connections.reset.a
        fails: [v0.21.0]
        failures:
          - checks: [consumer/complete]
            schedule: '_topics=(list|pattern).*\.(consumer-busy|topic-not-found|authorization-error)'
          - checks: [consumer/complete]
            schedule: '_keep-alive=500ms.*_topics=list.*\.request-delayed\.[a-c]\.x1\.1500ms'

    - title: A producer that closes itself leaks a goroutine
      id: pulsar-client-go/self-close-leak
      impact: leak
      introduced: v0.17.0
      description: >-
        A reconnect is rejected with `TopicNotFound`, and the partition's producer closes itself. Its reconnecting
        goroutine remains, even after the service calls `Close`.
      cause:
        function: (*partitionProducer).doClose
        file: pulsar/producer_partition.go
        release: v0.21.0
        text: >-
          It does not cancel the context that ends the reconnecting goroutine, and a later `Close` returns before it would
          cancel that context.
      workaround: >-
        None has been tested.
      episode:
        schedule: producer_start.warm-up_0ms.producer.topic-not-found.x2_1ms.connections.reset
        fails: [v0.21.0]
        failures:
          - checks: [goroutines/released]
            cause: 'partitionProducer\)\.runEventsLoop'
            schedule: '\.(topic-not-found|topic-terminated-error|producer-fenced)'

    - title: Subscribe never returns if one partition fails while another one reconnects
      id: pulsar-client-go/subscribe-hangs
      impact: stall
      feature: v0.20.0
      since: v0.20.0
      description: >-
        During `Subscribe`, one partition subscribes and then loses its connection, and the subscription of another
        partition fails. `Subscribe` then blocks forever while it closes the first partition. Only random episodes have
        shown this race, and no schedule replays it.
      cause:
        function: (*consumer).internalTopicSubscribeToPartitions
        file: pulsar/consumer_impl.go
        release: v0.21.0
        text: >-
          After a failure it closes partitions whose dispatchers it has not started, but the event loop of a reconnecting
          partition waits for its dispatcher and never handles the close.
      workaround: >-
        None has been tested.
      episode:
        fails: [v0.21.0]
        failures:
          - checks: [calls/complete]
            cause: '^the constructor does not return from pulsar\.(\(\*partitionConsumer\)\.Close|new(Regex|MultiTopic)Consumer)'

    - title: A connection that is opened while the client closes stays open
      id: pulsar-client-go/connection-outlives-close
      impact: leak
      since: v0.9.0
      description: >-
        A connection breaks while the client is being closed, and a producer or consumer that is still reconnecting opens
        a new one after the pool has been closed. The new connection and its goroutines remain.
      cause:
        function: (*connectionPool).GetConnection
        file: pulsar/internal/connection_pool.go
        release: v0.21.0
        text: >-
          It opens a connection without checking whether the pool has been closed.
      workaround: >-
        None has been tested.
      reports:
        - https://github.com/milvus-io/milvus/pull/53449
      episode:
        schedule: producer_start.close-producer.request-lost.x1
        fails: [v0.21.0]
        failures:
          - checks: [goroutines/released]
            cause: '^a goroutine of internal\.\(\*connection'
            schedule: '(start|ms)\.([a-z-]+\.[a-z][a-z]|close-in-outage)'

    - title: A consumer of a non-persistent topic drops the messages that follow an acknowledgement
      cases: [pulsarconsumer/non-persistent]
      impact: loss
      needs: [non-persistent topics]
      introduced: v0.10.0
      unreleased_fix: https://github.com/apache/pulsar-client-go/pull/1561
      description: >-
        A consumer with default settings acknowledges the messages of a non-persistent topic. After each acknowledgement, it
        drops all messages that arrive in up to 100 ms, without an error. The broker has delivered them.
      cause:
        function: (*timedAckGroupingTracker).isDuplicate
        file: pulsar/ack_grouping_tracker.go
        release: v0.21.0
        text: >-
          It takes a message for a duplicate if an acknowledgement of its ID is pending, and all messages of a non-persistent
          topic have the ID 0:0.
      workaround: Set `MaxSize` of the consumer's `AckGroupingOptions` to 1.
      workaround_run: With that setting, the case passes with v0.21.0.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1519
        - https://github.com/apache/pulsar-client-go/pull/1520
        - https://github.com/apache/pulsar-client-go/pull/1561
