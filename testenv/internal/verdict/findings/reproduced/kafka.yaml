# The bugs of Kafka that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: Kafka
  broker: Kafka
  recommended: 4.4.0
  common: [a broker-wide retention above seven days, share groups]
  findings:
    - title: A dynamic change of a setting resets the retention to seven days
      cases: [kafkaconsumer/retention-reset]
      impact: loss
      conditions: {faults: [new-setting], checks: [topic/no-loss]}
      needs: [a broker-wide retention above seven days]
      introduced: 2.6.0
      fixed: 3.8.1
      backports: [3.7.2]
      description: >-
        A broker's retention is set with `log.retention.hours` or `log.retention.minutes`, and an operator changes another
        default of the logs, such as `message.max.bytes`, without a restart. The broker then applies the default retention
        of seven days, and deletes older records from the topics that have no `retention.ms` of their own. The case shortens
        the interval of the retention check.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/17258
        - https://github.com/apache/kafka/pull/17696
        - https://issues.apache.org/jira/browse/KAFKA-17584

    - title: An idempotent producer cannot store its first batch to a new partition if the broker accepts the second batch first
      cases: [kafkaproducer/first-batch]
      impact: errors
      needs: [idempotence, two first batches in flight]
      introduced: 2.5.0
      unreleased_fix: https://github.com/apache/kafka/pull/23234
      description: >-
        A producer has two batches in flight to a partition that was just created, and the first gets a retriable error such
        as `NOT_LEADER_OR_FOLLOWER`. The broker stores the second batch, and rejects every retry of the first with
        `OUT_OF_ORDER_SEQUENCE_NUMBER`. The client decides whether the application sees an error. A client that waits for
        its first acknowledgement, as franz-go does, is not affected. The case builds the requests itself, so it does not
        show which clients are affected.
      cause:
        function: ProducerAppendInfo.checkSequence
        file: storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerAppendInfo.java
        release: 3.8.0
        text: >-
          It accepts any sequence number from a producer for which the partition has no state, even if the log has never
          had a record.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/23234
        - https://issues.apache.org/jira/browse/KAFKA-15591

    - title: A share group skips the first records of partitions that are added to its topic
      cases: [kafkaconsumer/share-partition-added]
      impact: loss
      needs: [share groups]
      feature: 4.1.0
      since: 4.2.0
      fixed: 4.4.0
      description: >-
        Partitions are added to a topic that a share group reads. The group starts them as `share.auto.offset.reset` says,
        which by default is at the end of the log. Records that arrive before the group's first fetch from such a
        partition are never delivered.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/22714
        - https://issues.apache.org/jira/browse/KAFKA-20742

    - title: A group loses its first offset if expired groups are deleted during the transaction that commits it
      cases: [kafkaconsumer/pending-offsets]
      impact: duplicates
      needs: [transactions, manually assigned partitions]
      introduced: 4.0.0
      fixed: 4.1.0
      backports: [4.0.1]
      description: >-
        A service assigns its partitions itself, and commits its group's first offset in a transaction. The coordinator's
        periodic check for expired groups runs before the transaction ends, and deletes the group. The transaction is
        committed, but `OffsetFetch` returns no offset, so a new instance of the service would repeat the records. The check
        runs every ten minutes by default. The case sets `offsets.retention.check.interval.ms` to 500, so that it falls into
        the transaction.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/19496
        - https://issues.apache.org/jira/browse/KAFKA-19163

    - title: A group coordinator cannot load its groups once compaction leaves a group's offsets before its streams group records
      cases: [kafkaconsumer/streams-group]
      impact: stall
      needs: [a Kafka Streams group on the cluster]
      feature: 4.1.0
      since: 4.2.0
      fixed: 4.3.0
      backports: [4.2.1]
      description: >-
        A classic group with committed offsets becomes a streams group (KIP-1071), and compaction removes the classic
        group's tombstone. When the coordinator next loads that partition of `__consumer_offsets`, as after a restart, it
        logs "is not a streams group" and gives up. The other groups of the partition then get `NOT_COORDINATOR` too. The
        case lowers `log.roll.ms`, `log.cleaner.min.cleanable.ratio` and the delays of the log cleaner, which by default
        keeps a tombstone for a day.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/21641
        - https://issues.apache.org/jira/browse/KAFKA-20254

    - title: A static member cannot rejoin its group while the group has the maximum size
      cases: [kafkaconsumer/full-group]
      impact: delay
      needs: [KIP-848 groups, static members, a low `group.consumer.max.size`]
      introduced: 4.0.0
      fixed: 4.4.0
      backports: [4.3.2]
      description: >-
        A member with `group.protocol=consumer` and a `group.instance.id` restarts while its group has as many members as
        `group.consumer.max.size` allows. The coordinator rejects it with `GROUP_MAX_SIZE_REACHED`, and nobody reads its
        partitions until its former session expires. That takes 45 s by default. The limit is the largest integer by
        default, and 1 in the case.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/22356
        - https://issues.apache.org/jira/browse/KAFKA-20601

    - title: A classic member keeps the pattern of the static KIP-848 member that it replaces
      cases: [kafkaconsumer/stale-pattern]
      impact: stall
      needs: [KIP-848 groups, static members, a return to the classic protocol]
      introduced: 4.0.0
      fixed: 4.2.0
      backports: [4.0.2, 4.1.2]
      description: >-
        A static member with `group.protocol=consumer` subscribes by a pattern, and is replaced by a classic member with
        other topics, while another KIP-848 member remains. The coordinator still assigns partitions of the pattern to the
        classic member, which does not read them.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/20626
        - https://issues.apache.org/jira/browse/KAFKA-19720

    - title: A transactional producer cannot store its first batch to a partition if the broker accepts the second batch first
      cases: [kafkaproducer/transaction-batch]
      impact: errors
      needs: [transactions, two first batches in flight]
      feature: 4.0.0
      since: 4.0.0
      fixed: 4.1.0
      description: >-
        A producer with transaction version 2 (KIP-890) has its first two batches in flight to a partition, and the first
        gets a retriable error. The broker stores the second batch, and rejects every retry of the first with
        `OUT_OF_ORDER_SEQUENCE_NUMBER`. A client that waits for its first acknowledgement, as franz-go does, is not
        affected. The case builds the requests itself, so it does not show which clients are affected.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/19902
        - https://issues.apache.org/jira/browse/KAFKA-18202

    - title: A fenced member of a KIP-848 group cannot rejoin
      cases: [kafkaconsumer/fenced-member]
      impact: delay
      conditions: {faults: [ConsumerGroupHeartbeat response], clients: [group], symptom: stall, checks: [consumer/complete]}
      needs: [KIP-848 groups]
      introduced: 4.0.0 # Older releases have the protocol only as a preview, which is off by default.
      fixed: 4.2.0
      description: >-
        A member with `group.protocol=consumer` misses heartbeat responses while the group's epoch rises twice, and is
        fenced. It gives up its partitions and rejoins with the epoch 0, as the protocol demands. The coordinator rejects
        that with `FENCED_MEMBER_EPOCH` too, and nobody reads those partitions until the member's session expires.
      workaround: >-
        Use the classic protocol, or lower `group.consumer.session.timeout.ms`, which is 45 s by default.
      reports:
        - https://github.com/apache/kafka/pull/21305
        - https://issues.apache.org/jira/browse/KAFKA-19233

    - title: A commit with too much metadata blocks the partition's next consumer
      cases: [kafkaconsumer/oversized-commit]
      impact: stall
      needs: [commit metadata above 4096 bytes, stable offset fetches]
      introduced: 2.5.0
      fixed: 3.7.1
      description: >-
        A commit exceeds `offset.metadata.max.bytes` for some of its partitions, but not for all. The coordinator rejects
        those offsets, and still keeps them as pending. The next consumer that asks for stable offsets, as franz-go does,
        gets `UNSTABLE_OFFSET_COMMIT` again and again, and reads nothing.
      workaround: >-
        Keep the metadata below the limit, which is 4096 bytes by default. A successful commit of the partition ends the stall.
      reports:
        - https://github.com/apache/kafka/pull/16072
        - https://issues.apache.org/jira/browse/KAFKA-16371

    - title: A rebalance never ends after the first static member joins
      cases: [kafkaconsumer/static-member]
      impact: stall
      conditions: {faults: [static-member], clients: [group], symptom: stall, checks: [consumer/complete]}
      needs: [static members, an old client in their group]
      introduced: 2.5.0 # Older releases omit the field without an error.
      fixed: 3.3.2
      description: >-
        A consumer with a `group.instance.id` joins a group whose leader sends `JoinGroup` in a version before 5, as older
        clients do. The coordinator cannot encode its response to that leader, so no member gets its partitions.
      workaround: >-
        Upgrade the clients of all members first, and turn on static membership in a second deployment.
      reports:
        - https://github.com/apache/kafka/pull/12909
        - https://issues.apache.org/jira/browse/KAFKA-14422

    - title: The coordinator ignores the new rebalance timeout of a static member that rejoins
      cases: [kafkaconsumer/static-timeout]
      impact: duplicates
      needs: [static members, a raised rebalance timeout]
      feature: 2.3.0
      introduced: 2.3.0
      fixed: 3.3.2
      description: >-
        A consumer with a `group.instance.id` restarts with a longer rebalance timeout, which the Java client takes from
        `max.poll.interval.ms`. The coordinator keeps the timeout of the member's first join. If a batch takes longer than
        that during a rebalance, the group continues without the member. Its commit is rejected, and the batch is handled again.
      cause:
        function: GroupMetadata.updateMember
        file: core/src/main/scala/kafka/coordinator/group/GroupMetadata.scala
        release: 3.3.1
        text: >-
          It takes the protocols from a known member's `JoinGroup`, but neither the rebalance timeout nor the session timeout.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/12308
        - https://issues.apache.org/jira/browse/KAFKA-14009

    - title: A broker never creates its replica of a topic that was recreated while it was down
      cases: [kafkaproducer/recreated-while-down]
      impact: stall
      needs: [KRaft, a recreated topic]
      feature: 2.8.0
      since: 3.3.1
      fixed: 3.7.0
      description: >-
        A topic is deleted and created again while a broker is down, and that broker has a replica of the same partition
        before and after. It does not join the ISR after its return, so the partition stays under-replicated. Writes with
        `acks=all` get `NOT_ENOUGH_REPLICAS` if `min.insync.replicas` needs that replica. The case sets it to 3, with three replicas.
      cause:
        function: BrokerMetadataPublisher.finishInitializingReplicaManager
        file: core/src/main/scala/kafka/server/metadata/BrokerMetadataPublisher.scala
        release: 3.6.2
        text: >-
          It deletes the logs of deleted topics only after the broker has applied its first metadata. The new replica has
          then already failed on the old log's topic ID, and is not retried.
      workaround: None has been tested. According to the fix, another restart of the broker creates the replica.
      reports:
        - https://github.com/apache/kafka/pull/15230
        - https://issues.apache.org/jira/browse/KAFKA-14616

    - title: A hanging transaction blocks consumers forever
      cases: [kafkatxn/late-abort, kafkatxn/hanging]
      impact: stall
      conditions: {faults: [Produce held], clients: [transactional, consumer], symptom: stall}
      needs: [transactions of any producer, "`read_committed`"]
      fixed: 3.6.0
      introduced: 0.11.0.0
      description: >-
        A transactional record reaches the broker after its transaction was aborted. The broker treats it as the start of a
        transaction that the coordinator does not know, so it never times out. `read_committed` consumers receive no later
        records from the partition.
      workaround: >-
        Find the transaction with `kafka-transactions.sh find-hanging` and end it with `kafka-transactions.sh abort`.
        Consumers resume immediately.
      after_fix: >-
        Keep `transaction.partition.verification.enable=true`; without it 3.9.2 is affected too. Verification exists since
        3.6, but 3.9.2 is the oldest release tested with it.
      reports:
        - https://cwiki.apache.org/confluence/display/KAFKA/KIP-890%3A+Transactions+Server-Side+Defense
        - https://cwiki.apache.org/confluence/display/KAFKA/KIP-664%3A+Provide+tooling+to+detect+and+abort+hanging+transactions

    - title: One invalid topic name fails a client's records to all topics
      cases: [kafkametadata/bad-name-alone]
      impact: stall
      needs: [an invalid topic name, topic auto-creation]
      fixed: 0.9.0.0
      description: >-
        The broker runs with `auto.create.topics.enable=true`, and a service produces one record to an invalid topic name,
        such as one with a space. All later records of this client fail with `INVALID_TOPIC_EXCEPTION`, whatever their
        topic.
      workaround: >-
        Set `auto.create.topics.enable=false`, or use a separate client for unvalidated names. With franz-go,
        `PurgeTopicsFromClient` for the invalid name restores the client.
      reports:
        - https://issues.apache.org/jira/browse/KAFKA-1884
        - https://issues.apache.org/jira/browse/KAFKA-2393

    - title: Groups cannot commit after `__consumer_offsets` is deleted
      cases: [kafkaconsumer/offsets-deleted]
      impact: errors
      needs: [a deleted offsets topic]
      introduced: 4.0.0 # The new group coordinator became the default.
      fixed: 4.0.1
      description: >-
        An operator deletes `__consumer_offsets`, and the broker creates the topic again. The group coordinator keeps its
        state of the old topic, whose log was longer, and rejects commits with `UNKNOWN_SERVER_ERROR`.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/19713
        - https://issues.apache.org/jira/browse/KAFKA-19274

    - title: ListOffsets returns a wrong offset for the largest timestamp
      cases: [kafkaconsumer/max-timestamp]
      impact: diagnostics
      needs: [queries for the largest timestamp]
      feature: 3.0.0
      fixed: 3.8.0
      description: >-
        A client asks for the offset of the record with the largest timestamp (KIP-734), and that record is not the last
        of its batch. The broker returns the last offset of the batch, and no error.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/15621
        - https://issues.apache.org/jira/browse/KAFKA-16310

    - title: A broker cannot start if a crash has left a new partition without its `partition.metadata` file
      cases: [kafkaproducer/topic-id-lost]
      impact: stall
      needs: [KRaft]
      feature: 2.8.0
      since: 3.7.0
      # These releases catch the exception, and their handler is not fatal. Its effect in 3.0 to 3.2 is unknown.
      unaffected: [3.3.0, 3.3.1, 3.3.2, 3.4.0, 3.4.1, 3.5.0, 3.5.1, 3.5.2, 3.6.0, 3.6.1, 3.6.2]
      fixed: 3.8.0
      backports: [3.7.1]
      description: >-
        A broker crashes after it has created a partition's directory, and before it has written the file with the topic ID.
        It then exits at its next start, and logs that the directory does not have a topic ID. The case deletes the file
        while the broker is down.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/kafka/pull/16165
        - https://issues.apache.org/jira/browse/KAFKA-16814

    - title: A broker with `log.segment.delete.delay.ms=0` hangs when it shuts down
      cases: [kafkaproducer/shutdown-hangs]
      impact: stall
      needs: [the setting `log.segment.delete.delay.ms=0`]
      since: 2.8.2
      fixed: 3.8.0
      description: >-
        The task that deletes logs begins 30 s after the broker's start. Without a delay, it blocks until there is a log to
        delete, and a graceful shutdown waits for it. The broker has to be killed, and recovers its logs at the next start.
      workaround: Leave the setting at its default.
      reports:
        - https://github.com/apache/kafka/pull/15773
        - https://issues.apache.org/jira/browse/KAFKA-16588
