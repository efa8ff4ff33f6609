# The bugs of kafka-go that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: kafka-go
  module: github.com/segmentio/kafka-go
  compiles: ">=v0.4.8 <v0.4.36 || >=v0.4.38"
  broker: Kafka
  recommended: v0.4.51
  lacks:
    - {need: KIP-848 groups}
    - {need: share groups}
    - {need: share groups or streams groups}
    - {need: transactions}
    - {need: idempotence}
    - {need: stable offset fetches}
  findings:
    - title: By default the writer loses records silently
      cases: [kafkaclients/followers-hang/kafka-go-readme]
      impact: loss
      design: true
      description: >-
        By default a `kafka.Writer` does not wait for acknowledgements. When a leader was killed, 5 to 484 records were
        lost. The case lowers `BatchTimeout` from 1 s to 5 ms.
      workaround: >-
        Set `RequiredAcks: kafka.RequireAll`.
      workaround_run: The case `kafkaclients/followers-hang/kafka-go` runs it.

    - title: A read-committed Reader delivers aborted records
      cases: [kafkaclients/transactions-aborted/kafka-go]
      impact: duplicates
      needs: [transactions of any producer, "`ReadCommitted`"]
      feature: v0.2.3
      description: >-
        A `Reader` with `IsolationLevel: kafka.ReadCommitted` delivers the records of aborted transactions, although that
        setting is documented to hide them. If the producer retries the transaction, the service processes them twice.
      cause:
        function: readFetchResponseHeaderV10
        file: read.go
        release: v0.4.51
        text: >-
          Like its counterpart for Fetch v5, it parses the response's list of aborted transactions and then discards it, so
          nothing filters their records.
      workaround: >-
        Use another client for topics that transactional producers write to.
      reports:
        - https://github.com/segmentio/kafka-go/issues/1332
        - https://github.com/segmentio/kafka-go/pull/1446

    - title: A Reader cannot join its group
      cases: [kafkaclients/handler-hangs/kafka-go]
      impact: stall
      since: v0.2.0
      fixed: v0.4.48
      brokers: {from: 4.0.0, before: 4.0.1}
      description: >-
        The client sends only JoinGroup v1, which Kafka 4.0.0 has removed. The broker logs `UnsupportedVersionException`
        and closes the connection, so a consumer group reads nothing.
      workaround: >-
        Skip Kafka 4.0.0. Kafka 4.0.1 and 4.1.0 accept JoinGroup v1 again.
      reports:
        - https://github.com/segmentio/kafka-go/issues/1378
        - https://github.com/apache/kafka/pull/20116

    - title: By default a group reads nothing after its topic was briefly unknown
      cases: [kafkaclients/start.consumer-metadata.unknown-topic-or-partition.once/kafka-go]
      impact: stall
      design: true
      description: >-
        One Metadata response with `UNKNOWN_TOPIC_OR_PARTITION` during a rebalance, as from a broker that has not learned of
        the topic yet, leaves every member with an empty assignment until the next rebalance. The maintainers call that
        expected, and recommend `WatchPartitionChanges`, which is off by default. That watcher can miss the topic too
        (`kafkaclients/grown-in-rebalance/kafka-go`).
      workaround: >-
        Watch the group's lag, and replace a `Reader` that makes no progress.
      reports:
        - https://github.com/segmentio/kafka-go/issues/800
        - https://github.com/segmentio/kafka-go/pull/262
      episode:
        failures:
          - checks: [consumer/resumes, consumer/complete]
            schedule: '\.metadata\.(unknown-topic-or-partition|empty)'

    - title: A consumer skips records after an unclean election
      cases: [kafkaclients/unclean-election/kafka-go]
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
        The case `kafkaclients/leader-killed/kafka-go` runs a failover with that default.

    - title: WatchPartitionChanges misses a topic or partitions that appear during a rebalance
      cases: [kafkaclients/grown-in-rebalance/kafka-go, kafkaclients/topic-created-late/kafka-go]
      impact: stall
      needs: ["`WatchPartitionChanges`"]
      feature: v0.2.3
      description: >-
        A group has `WatchPartitionChanges` set. Partitions that are created after the assignment was computed, and before
        the watcher's first lookup, stay unassigned until the next rebalance. While the topic does not exist and the brokers
        do not create it, that first lookup fails, and the `Reader` rejoins without a pause, with hundreds of connections
        and requests a second. The cases shorten `PartitionWatchInterval`.
      cause:
        function: "(*Generation).partitionWatcher"
        file: consumergroup.go
        release: v0.4.51
        text: >-
          It takes the initial number of partitions from a lookup of its own after the rebalance, instead of from the
          assignment, and ends the generation if that lookup fails.
      workaround: >-
        Create the topic before the `Reader`, and restart a member after adding partitions.
      reports:
        - https://github.com/segmentio/kafka-go/issues/1314
        - https://github.com/segmentio/kafka-go/pull/1365

    - title: A reader with WatchPartitionChanges can spin in waitResponse for seconds
      id: kafka-go/wait-response-loop
      impact: delay
      needs: ["`WatchPartitionChanges`"]
      since: v0.4.8
      description: >-
        Heartbeats, commits and the watcher share one connection, and `waitResponse` loops without a pause while the next
        response belongs to another call. In rare replays with a delayed and a truncated metadata response, goroutine
        profiles showed that loop for about 8 s, which ends the test. It is not known why no call takes that response, or
        whether the loop ends. The public report has the same symptom.
      workaround: >-
        Leave `WatchPartitionChanges` off.
      reports:
        - https://github.com/segmentio/kafka-go/issues/966
      episode:
        schedule: consumer_watch=true_start.warm-up_500ms.metadata.request-delayed.a.x1.600ms_500ms.metadata.response-truncated.a.x1_hit0ms.append.x3
        fails: [v0.4.51]
        rare: true
        expected: The waiting calls return an error, and the reader rejoins its group.
        stack: |
          github.com/segmentio/kafka-go.(*connDeadline).setConnReadDeadline
          	conn.go:1537
          github.com/segmentio/kafka-go.(*Conn).waitResponse
          	conn.go:1396
          github.com/segmentio/kafka-go.(*Conn).do
          	conn.go:1353
          github.com/segmentio/kafka-go.(*Conn).writeOperation
          	conn.go:1332
          github.com/segmentio/kafka-go.(*Conn).heartbeat
          	conn.go:348
        failures:
          - crash: true
            cause: 'busy loop in kafka-go\.'
            schedule: '_watch=true'

    - title: Writer.Close never returns if it races with WriteMessages
      id: kafka-go/write-during-close
      impact: stall
      since: v0.4.26
      description: >-
        A call of `WriteMessages` is looking up the topic's partitions when `Close` begins. It then starts a partition's
        writer, which nothing stops, and `Close` waits for that writer forever.
      cause:
        function: "(*Writer).batchMessages"
        file: writer.go
        release: v0.4.51
        text: >-
          It creates a partition writer without checking whether `Close` has already stopped the existing ones.
      workaround: >-
        Call `Close` only after all calls of `WriteMessages` have returned.
      reports:
        - https://github.com/segmentio/kafka-go/issues/1307
        - https://github.com/segmentio/kafka-go/pull/1312
      episode:
        schedule: producer_close=anytime_0ms.send.b.x1_1ms.close
        fails: [v0.4.51]
        failures:
          - checks: [producer/closes]
            cause: '^Close does not return from kafka-go\.\(\*Writer\)\.Close'
            schedule: '_close=anytime.*\.close'

    - title: CommitMessages may never return after the reader is closed
      id: kafka-go/commit-after-close
      impact: stall
      since: v0.4.8
      description: >-
        Without a `CommitInterval`, a call during or after `Close` either returns `io.ErrClosedPipe` or queues its request,
        at random. Nothing reads that queue any more, so the call waits until its context ends.
      cause:
        function: "(*Reader).CommitMessages"
        file: reader.go
        release: v0.4.51
        text: >-
          Its first `select` can queue the request although the reader is closed, and its second waits only for the result
          and the caller's context.
      workaround: >-
        Pass `CommitMessages` a context that ends when the reader is closed.
      episode:
        schedule: consumer_start.warm-up_0ms.close.a_900ms.commit.a
        fails: [v0.4.51]
        failures:
          - checks: [calls/complete]
            cause: '^Commit does not return from kafka-go\.\(\*Reader\)\.CommitMessages'
            schedule: 'ms\.(close|leave)'

    - title: Writer.Close blocks during an outage
      cases: [kafkaclients/close-during-outage/kafka-go, kafkaclients/close-unreachable/kafka-go]
      impact: delay
      design: true
      description: >-
        `Close` waits while each queued batch of a partition uses up `MaxAttempts` in turn, even if its caller has
        cancelled. With 16 callers and the default settings it took more than 45 s.
      workaround: >-
        Call `Close` in a goroutine and limit the wait.

    - title: ReadMessage commits a record before it is processed
      cases: [kafkaclients/handler-hangs/kafka-go-readme]
      impact: loss
      design: true
      description: >-
        In a consumer group, `Reader.ReadMessage` commits a record as it returns it. If the service exits before processing
        the record, the record is not redelivered.
      workaround: >-
        Use `FetchMessage`, and call `CommitMessages` after processing the record.
      workaround_run: The case `kafkaclients/handler-hangs/kafka-go` runs it.
      reports: [https://github.com/segmentio/kafka-go/issues/629]

    - title: A ReadMessage loop exits when a connection is reset
      cases: [kafkaclients/connections-reset/kafka-go-readme]
      impact: stall
      design: true
      description: >-
        After a connection reset, `Reader.ReadMessage` returns the error of a failed commit. A loop that exits on the first
        error, like the one in the client's README, stops consuming.
      workaround: >-
        Exit the loop only when its context ends.

    - title: A consumer group stalls while its coordinator hangs, if that is the first of its Brokers
      cases: [kafkaclients/coordinator-hangs/kafka-go]
      impact: stall
      conditions: {faults: [pause], clients: [group], checks: [consumer/commits, consumer/commits-advance, consumer/keeps-committing]}
      description: >-
        The group coordinator hangs, and another broker takes over. Without TLS, the reader looks up its coordinator only at
        the first address in `Brokers` that accepts a TCP connection, which a hung broker still does. If that is the hung
        broker, nothing is consumed or committed for at least 120 s, whatever the timeouts.
      cause:
        function: "(*ConsumerGroup).coordinator"
        file: consumergroup.go
        release: v0.4.51
        text: >-
          It sends FindCoordinator only to the first broker that accepts a connection, and starts with the same broker again
          after that request has failed.
      workaround: >-
        Create a new `Reader` with a healthy broker first in `Brokers`, for example by rotating the list on each restart. A
        new `Reader` with the same list asks the hung broker again.

    - title: A running consumer skips records of a recreated topic
      cases: [kafkaclients/topic-recreated/kafka-go]
      impact: loss
      conditions: {faults: [topic-recreated], clients: [group], symptom: loss, checks: [consumer/complete]}
      needs: [a recreated topic]
      design: true
      description: >-
        A topic is deleted and recreated. A running `Reader` keeps its old offset, and skips the new topic's records below
        it. The maintainers declined an automatic reset, and added `OffsetOutOfRangeError`, which returns an error while the
        offset is out of range. That setting cannot help if the new topic outgrows the offset before the next fetch, as in
        the test.
      workaround: >-
        Stop the group's consumers before you delete the topic, and start them after it is recreated.
      workaround_run: >-
        In one run with v0.4.51, the restarted group read all 20 records of the new topic.
      reports:
        - https://github.com/segmentio/kafka-go/issues/891
        - https://github.com/segmentio/kafka-go/pull/917
