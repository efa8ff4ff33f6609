# The bugs of sarama that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: sarama
  module: github.com/IBM/sarama
  compiles: ">=v1.26.1"
  broker: Kafka
  recommended: v1.63.0
  retested: [v1.63.0]
  lacks:
    - {need: KIP-848 groups}
    - {need: share groups}
    - {need: share groups or streams groups}
    - {need: transactions, before: v1.37.0}
    - {need: stable offset fetches, before: v1.60.0}
  shared_reports:
    - https://github.com/IBM/sarama/pull/3101 # the issue of a case that shows two bugs
  findings:
    - title: By default the producer can lose acknowledged records
      cases: [kafkaclients/followers-hang/sarama-by-default]
      impact: loss
      last_seen: v1.63.0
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
      last_seen: v1.63.0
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
      last_seen: v1.63.0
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
      last_seen: v1.63.0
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
      last_seen: v1.63.0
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
      fixed: v1.63.0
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
        passes: [v1.63.0]
        failures:
          - checks: [goroutines/released]
            cause: 'sarama\.\(\*(Broker|client)\)'
            schedule: '\.init-producer-id\.|(transactions|_acks=idempotent).*_start\.(find-coordinator|api-versions)\.'

    - title: A fenced producer uses up all its retries before a send fails
      id: sarama/fenced-producer-retries
      impact: delay
      last_seen: v1.63.0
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
      last_seen: v1.63.0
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
