# The bugs of franz-go that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: franz-go
  module: github.com/twmb/franz-go
  compiles: ">=v1.16.1"
  broker: Kafka
  recommended: v1.22.6
  retested: [v1.22.6]
  lacks:
    - {need: KIP-848 groups, before: v1.19.0}
    - {need: share groups, before: v1.21.0}
    - {need: share groups or streams groups, before: v1.21.0}
    - {need: two first batches in flight}
  shared_reports:
    - https://github.com/twmb/franz-go/issues/855
    - https://github.com/twmb/franz-go/issues/908
    - https://github.com/twmb/franz-go/issues/1426
  findings:
    - title: A commit that is cancelled during a rebalance never returns
      cases: [kafkatest/long-rebalance/franz-go]
      impact: stall
      needs: [synchronous commits whose context ends]
      feature: v1.13.2
      seen: {case: kafkatest/long-rebalance/franz-go, with: v1.16.0, check: consumer/closes, symptom: stall}
      signature: 'it (hangs|waits) in kgo\.\(\*Client\)\.Commit(Records|OffsetsSync|UncommittedOffsets|MarkedOffsets)'
      description: >-
        A synchronous commit, such as `CommitRecords` or `CommitOffsetsSync`, waits for a rebalance, and its context ends
        meanwhile. The call deadlocks, and does not return after the rebalance either.
      workaround: >-
        Give synchronous commits a context that does not end.
      reports: [https://github.com/twmb/franz-go/issues/668, https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]

    - title: Close hangs while the group keeps rebalancing
      cases: [kafkatest/endless-rebalance/franz-go]
      impact: delay
      needs: [consumer groups]
      seen: {case: kafkatest/endless-rebalance/franz-go, with: v1.22.2, check: consumer/closes, symptom: stall}
      fixed: v1.22.3
      description: >-
        Other members start each rebalance before the previous one has finished, as in a rolling deployment. A closing
        client keeps rejoining the group, and `Close` does not return until a rebalance completes.
      workaround: >-
        Call `Close` in a goroutine and limit the wait.
      reports:
        - https://github.com/twmb/franz-go/issues/1500

    - title: A transaction that is reported as aborted was committed
      cases: [kafkatxn/commit-killed-after]
      impact: duplicates
      conditions: {faults: [EndTxn response], clients: [transactional], symptom: phantom}
      needs: [transactions]
      seen: {case: kafkatest/commit-unconfirmed/franz-go, with: v1.22.3, check: topic/abort-holds, symptom: phantom}
      description: >-
        The coordinator accepts a commit and dies before it responds. `EndTransaction` with `TryCommit` returns an error
        after 2.7 s. The `TryAbort` that the client's documentation prescribes then succeeds, although the records are
        committed. A service that resends them creates duplicates. The case shortens the retry backoff, and sets
        `RequestTimeoutOverhead` to 2 s.
      workaround: >-
        Do not trust an abort that follows a failed commit. Look for the records with a `read_committed` consumer before you
        resend them, or deduplicate downstream.
      after_fix: >-
        `EndTransaction` retries the commit until the coordinator responds, so pass it a context with a deadline.
      reports: [https://github.com/twmb/franz-go/issues/855, https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]

    - title: A client whose commit failed cannot begin another transaction
      cases: [kafkatxn/unconfirmed-commit-same-client]
      impact: stall
      needs: [transactions]
      description: >-
        A commit returns a network error because the coordinator is down. The following abort fails with `PRODUCER_FENCED`,
        which is fatal for the client. No record is lost or duplicated. The case shortens the retry backoff, and sets
        `RequestTimeoutOverhead` to 2 s.
      workaround: >-
        Close the client and create a new one with the same transactional ID.
      after_fix: >-
        The commit waits for its coordinator instead of failing.

    - title: A client keeps retrying a hung coordinator after another broker has taken over
      cases: [kafkatxn/commit-takeover, kafkatxn/exactly-once, kafkatxn/join-takeover, kafkatest/coordinator-hangs/franz-go]
      impact: stall
      last_seen: v1.22.6
      conditions: {faults: [pause], checks: [commit/returns, consumer/commits, consumer/commits-advance, consumer/keeps-committing]}
      since: v1.16.1
      description: >-
        The coordinator of a transaction or a group hangs, and its host still accepts connections. Another broker takes
        over, but the client keeps retrying the old one. `EndTransaction` returns an error after 31 s in v1.22.3, and blocks
        for at least 60 s in v1.22.4, which also stalled a transactional pipeline in one of ten runs. A new member takes 46
        s to join its group. A running member's commits resumed after 101 s in one run, and not within 120 s in another. The
        cases of transactions and of joining change `broker.session.timeout.ms`, which determines when the other broker
        takes over. They also shorten the retry backoff, and set `RequestTimeoutOverhead` to 2 s.
      cause:
        function: "(*Client).handleReqWithCoordinator"
        file: pkg/kgo/client.go
        release: v1.22.5
        text: >-
          It discards the cached coordinator after a failed dial or a coordinator error in a response, but not after a
          request has timed out.
        proven: true
      workaround: >-
        Give `EndTransaction` a deadline slightly longer than `broker.session.timeout.ms` (9 s by default). When it expires,
        close the client and create a new one with the same transactional ID. For a group, set
        `kgo.RequestTimeoutOverhead(5*time.Second)` and `kgo.SessionTimeout(10*time.Second)`; commits then resumed after 21
        s and 36 s in two runs.

    - title: A transactional consumer skips the records of an aborted transaction
      cases: [kafkatxn/aborted-while-moved]
      impact: loss
      conditions: {faults: [OffsetForLeaderEpoch held], clients: [transactional, group], symptom: stall}
      needs: [transactions, "`GroupTransactSession`"]
      seen: {case: kafkatest/handler-fails-in-move/franz-go-transact-session, with: v1.21.3, check: consumer/no-early-commit, symptom: loss}
      description: >-
        A partition's leader changes, and a `GroupTransactSession` aborts before the new leader responds to the client's
        `OffsetForLeaderEpoch` request. The session then silently skips that transaction's input records instead of
        consuming them again.
      workaround: >-
        None has been tested.

    - title: Sends block forever after MaxBufferedBytes is reached
      cases: [kafkaproducer/bytes-full]
      impact: stall
      needs: ["`MaxBufferedBytes`"]
      feature: v1.15.0
      seen: {case: kafkatest/large-records/franz-go-keyed, with: v1.17.0, check: producer/returns, symptom: stall}
      description: >-
        A producer with `MaxBufferedBytes` fills its buffer while a broker hangs, and further sends block. When the broker
        recovers, the acknowledgement of a large record unblocks only one smaller send instead of all that fit. The others
        never return.
      workaround: >-
        Use `MaxBufferedRecords` instead of `MaxBufferedBytes`.

    - title: A producer deadlocks when a blocked send is canceled
      cases: [kafkaproducer/canceled-while-full]
      impact: stall
      needs: [canceled sends]
      seen: {case: kafkatest/buffers-full/franz-go, with: v1.17.1, check: producer/resumes, symptom: stall}
      description: >-
        The producer's buffer is full while a broker hangs. A blocked send is canceled, for example by a request timeout,
        just as the broker recovers. No later send of this client returns, even when its context ends. The case sets
        `MaxBufferedRecords` to 1.
      workaround: >-
        Restart the service.

    - title: A client with ConsumeRegex cannot produce to a new topic after an outage
      cases: [kafkaproducer/new-topic]
      impact: stall
      needs: ["`ConsumeRegex`", "`AllowAutoTopicCreation`"]
      introduced: v1.19.0
      description: >-
        A client with both `ConsumeRegex` and `AllowAutoTopicCreation` produces its first record to a topic while no broker
        is reachable. After the brokers return, the record is neither acknowledged nor failed for at least 30 s.
      workaround: >-
        Use separate clients for consuming and producing.

    - title: Records fail while no partition has a leader
      cases: [kafkaproducer/leaderless]
      impact: errors
      seen: {case: kafkatest/leaders-missing/franz-go, with: v1.21.2, check: producer/waits, symptom: violation}
      description: >-
        All replicas of a topic are briefly down. Records fail immediately with `unable to partition record due to no usable
        partitions`. Later releases buffer them until a leader is elected. The case forces metadata refreshes during the
        outage.
      workaround: >-
        Retry records that fail with `no usable partitions`. They were never sent, so a retry cannot duplicate them.
      reports: [https://github.com/twmb/franz-go/issues/1327, https://github.com/twmb/franz-go/blob/v1.21.3/CHANGELOG.md]

    - title: Acknowledged records are lost after earlier sends are canceled
      cases: [kafkatest/callers-give-up/franz-go]
      impact: loss
      needs: [canceled sends or delivery limits]
      seen: {case: kafkatest/callers-give-up/franz-go, with: v1.20.6, check: topic/no-loss, symptom: loss}
      description: >-
        A follower hangs, and the contexts of `ProduceSync` calls end before their records are acknowledged. When the
        follower recovers, the producer reuses their sequence numbers. The broker treats the next records as duplicates and
        acknowledges them without storing them. No error is reported. That needs a batch of the same size as the canceled
        one, so the case has a single caller. `RecordDeliveryTimeout` and `RecordRetries` can end a send in the same way.
      workaround: >-
        None has been tested.
      reports: [https://github.com/twmb/franz-go/issues/1217]

    - title: An acknowledged record is lost after a send is canceled during a leader change
      cases: [kafkaproducer/given-up]
      impact: loss
      conditions: {faults: [Produce response], clients: [idempotent], symptom: loss}
      needs: [canceled sends or delivery limits]
      since: v1.19.0
      seen: {case: kafkatest/retries-rejected/franz-go, with: v1.22.1, check: topic/no-loss, symptom: loss}
      description: >-
        A leader stores a record and is killed before it responds. The new leader rejects the retry until enough replicas
        are in sync, and meanwhile the record's context ends. The producer reuses the sequence number, so the broker treats
        the next record as a duplicate and acknowledges it without storing it. No error is reported. The case's topic has
        two replicas, and `min.insync.replicas` is 2. `RecordDeliveryTimeout` and `RecordRetries` can end a send in the same
        way.
      workaround: >-
        None has been tested.
      reports: [https://github.com/twmb/franz-go/issues/1484, https://github.com/twmb/franz-go/blob/v1.22.2/CHANGELOG.md]

    - title: A committed transaction loses records after an earlier one gave up during a leader change
      id: franz-go/sequence-reused-after-abort
      impact: loss
      last_seen: v1.22.6
      needs: [transactions]
      since: v1.16.1
      description: >-
        A leader stores a batch, loses its leadership, and responds with `NOT_LEADER_OR_FOLLOWER`; or its response is lost,
        and the retry gets that error or `MESSAGE_TOO_LARGE`. The records' context ends, or `RecordRetries` is used up, and
        the transaction is aborted. The same client's next transaction reuses the sequence numbers. If its first batch for
        that partition has equally many records, the broker acknowledges it as a duplicate without storing it, and the
        commit succeeds. Kafka 4 prevents this only with the feature `transaction.version=2`, which an upgraded cluster
        lacks until an operator enables it, and which a client with a low `MaxVersions` does not use.
      cause:
        function: "(*produceRequest).AppendTo"
        file: pkg/kgo/sink.go
        release: v1.22.5
        text: >-
          It marks a batch as written only if the producer is not transactional, so `failAllRecords` rewinds the sequence
          numbers of a failed transactional batch without starting a new epoch.
        proven: true
      workaround: >-
        Replace the client after a transaction in which a record has failed.
      workaround_run: The exported test runs it.
      episode:
        schedule: transactions_partitioner=first_start.warm-up_0ms.produce.applied-not-leader-or-follower.x6_1ms.commit.x1_hit5ms.cancel
        fails: [v1.22.4, v1.22.5]
        failures:
          - checks: [topic/no-loss]
            schedule: '^transactions.*\.(produce\.applied-(not-leader-or-follower|kafka-storage-error)|topic\.leaders-move)'
          - checks: [topic/no-loss]
            schedule: '^transactions.*\.(produce\.(response-|closed-inside|request-delayed)|connections\.).*produce\.(not-|unknown-topic|kafka-storage|stale-leader|message-too-large|corrupt|unknown-server|topic-authorization)'
          - checks: [topic/no-loss]
            schedule: '^transactions.*\.produce\.(not-|unknown-topic|kafka-storage|stale-leader|message-too-large|corrupt|unknown-server|topic-authorization).*(produce\.(response-|closed-inside|request-delayed)|connections\.)'

    - title: GroupTransactSession.End never returns with BlockRebalanceOnPoll once the member is evicted
      id: franz-go/end-blocks-rebalance
      impact: stall
      needs: [transactions, "`GroupTransactSession`", "`BlockRebalanceOnPoll`"]
      since: v1.16.1
      description: >-
        The member loses its session while `End` commits its offsets. `End` then waits for a heartbeat or for
        `OnPartitionsLost`. The heartbeats have stopped, and the callback waits for `AllowRebalance`, which follows `End`.
        Only the end of its context frees `End`.
      workaround: >-
        Do not use `BlockRebalanceOnPoll` with a `GroupTransactSession`.
      episode:
        schedule: consumer_block-rebalance=true_commits=transactions_start.txn-offset-commit.response-delayed.a.x1.400ms_hit0ms.heartbeat.member-evicted.a.3ms
        fails: [v1.22.4]
        passes: [v1.22.5]
        failures:
          - checks: [consumer/complete]
            schedule: '_block-rebalance=true_commits=transactions.*\.(member-evicted|block-handler|heartbeat|join-group|sync-group|offset-fetch|find-coordinator|api-versions|connections|[a-z-]*group-heartbeat)\.'

    - title: A first transaction waits for the next metadata refresh if its coordinator has a new address
      id: franz-go/coordinator-address
      impact: stall
      last_seen: v1.22.6
      needs: [transactions]
      since: v1.16.1
      description: >-
        The client has no producer ID yet, and its metadata has a former address of the transaction coordinator. It takes
        only the broker's ID from the response to FindCoordinator, and keeps dialing that address without refreshing its
        metadata. Records wait meanwhile.
      cause:
        function: "(*sink).produce"
        file: pkg/kgo/sink.go
        release: v1.22.5
        text: >-
          When InitProducerID fails with a dial error, it retries without requesting metadata, although it does request it
          when AddPartitionsToTxn fails.
      workaround: >-
        None has been tested. `MetadataMaxAge` limits the time until the next refresh.
      episode:
        schedule: transactions_start.metadata.former-address.x3_0ms.abort.x1
        expected: >-
          The transaction proceeds without waiting for the periodic metadata refresh.
        fails: [v1.22.4, v1.22.5]
        failures:
          - checks: [calls/complete]
            cause: '^Transact does not return'
            schedule: '\.metadata\.former-address'

    - title: A member never fetches its partitions after four `UNKNOWN_TOPIC_ID` responses to OffsetFetch
      id: franz-go/offset-fetch-unknown-topic-id
      impact: stall
      last_seen: v1.22.6
      feature: v1.21.0
      brokers: {from: 4.2.0}
      since: v1.21.0
      design: true
      description: >-
        The coordinator's metadata lacks a topic for over 3 s. The client gives up after three retries on purpose,
        because the topic may have been deleted, and one poll returns the error. The member keeps its partitions, so no
        other member reads them either.
      workaround: >-
        Replace the client if a poll returns `UNKNOWN_TOPIC_ID`. A new client fetches the offsets again.
      episode:
        schedule: consumer_start.offset-fetch.unknown-topic-id.a.x4
        broker: 4.4.0
        fails: [v1.22.4]
        failures:
          - checks: [consumer/resumes, consumer/complete, calls/errors-hidden]
            cause: 'UNKNOWN_TOPIC_ID'
            schedule: '\.offset-fetch\.unknown-topic-id'

    - title: GroupTransactSession.End fails after one timeout of its offset commit
      id: franz-go/txn-offset-commit-not-retried
      impact: errors
      last_seen: v1.22.6
      needs: [transactions, "`GroupTransactSession`"]
      since: v1.16.1
      description: >-
        One `REQUEST_TIMED_OUT` or `UNKNOWN_TOPIC_OR_PARTITION` in the response to TxnOffsetCommit makes `End` abort and
        return an error, although both are retriable. Its documentation says that the client can usually not continue after
        an error. After other transient errors, `End` aborts and returns none.
      cause:
        function: "(*GroupTransactSession).End"
        file: pkg/kgo/txn.go
        release: v1.22.5
        text: >-
          Its list of commit errors that only abort the transaction lacks these two, and nothing retries them.
      workaround: >-
        Replace the client after an error of `End`.
      episode:
        schedule: consumer_commits=transactions_start.txn-offset-commit.applied-request-timed-out.a.x1
        fails: [v1.22.4, v1.22.5]
        failures:
          - checks: [calls/errors-hidden]
            cause: 'unable to commit transaction offsets.*(REQUEST_TIMED_OUT|UNKNOWN_TOPIC_OR_PARTITION)'

    - title: A record's callback is never called after a batch is rejected with `UNKNOWN_PRODUCER_ID`
      id: franz-go/callback-never-called
      impact: stall
      description: >-
        While a producer streams records, one partition's batch is rejected with `UNKNOWN_PRODUCER_ID`, and another with
        `NOT_ENOUGH_REPLICAS`. A record then gets no outcome. The cause was not traced; the first and the fixed release both
        changed when a partition that lingers is drained. The schedule lowers the retry backoff and the size of batches.
      workaround: >-
        None has been tested.
      episode:
        schedule: producer_backoff=50ms_batch-bytes=80000_seeds=1_start.warm-up_1ms.stream.b.x6_1ms.produce.unknown-producer-id-for-one-partition.x2_hit-topic-0ms.produce.not-enough-replicas.x1
        fails: [v1.20.0, v1.20.1]
        passes: [v1.19.5, v1.20.2, v1.22.4]
        failures:
          - checks: [calls/complete]
            cause: '^the callback of SendAsync is never called'
            schedule: '\.produce\.unknown-producer-id'

    - title: A consumer skips retained records after its offset falls out of range
      cases: [kafkaconsumer/retention]
      impact: loss
      needs: [out-of-order timestamps]
      introduced: v1.15.3
      seen: {case: kafkatest/records-expire/franz-go, with: v1.21.6, check: consumer/reads-retained, symptom: stall}
      description: >-
        A consumer is disconnected until retention deletes the records at its position. It then resets to the timestamp of
        the last record that it consumed, and silently skips records with older timestamps, such as those of a producer with
        a slow clock. The case deletes the records with `DeleteRecords` instead.
      workaround: >-
        None has been tested.

    - title: A record that is marked after its partition was revoked rewinds the group
      cases: [kafkaconsumer/late-mark]
      impact: duplicates
      needs: ["`AutoCommitMarks`", either asynchronous marks or no `BlockRebalanceOnPoll`]
      since: v1.19.0
      description: >-
        A consumer with `AutoCommitMarks` calls `MarkCommitRecords` for a record whose partition it has lost in a rebalance.
        The next automatic commit takes that partition back to the record, and its later records are delivered again.
        According to the source, a consumer with `BlockRebalanceOnPoll` that marks before `AllowRebalance` is not affected.
      workaround: >-
        Track the partitions in `OnPartitionsRevoked` and `OnPartitionsLost`, and do not mark their records afterwards.

    - title: A rack-aware consumer stalls after its preferred replica is killed
      cases: [kafkaconsumer/nearest-killed]
      impact: stall
      needs: ["`Rack`", fetching from followers]
      since: v1.19.0
      description: >-
        A consumer with `Rack` fetches from the replica in its rack, and that broker is killed. Although the leader is up,
        the client stays with the dead broker and consumes nothing for at least 30 s. The brokers run with
        `RackAwareReplicaSelector`, without which consumers fetch only from leaders.
      workaround: >-
        Do not set `Rack`. The consumer then fetches from the leaders.
      reports: [https://github.com/twmb/franz-go/issues/1566, https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]

    - title: A consumer that commits each record stalls after its coordinator moves
      cases: [kafkaconsumer/coordinator-moved]
      impact: stall
      conditions: {faults: [FindCoordinator held], clients: [group], symptom: stall, checks: [consumer/complete]}
      needs: [canceled commits (`CommitOffsets` cancels the previous one)]
      seen: {case: kafkatest/coordinator-lookup-slow/franz-go, with: v1.15.3, check: consumer/resumes, symptom: stall}
      description: >-
        The group coordinator moves, and discovering the new one takes seconds. Meanwhile the service calls `CommitOffsets`
        for each record. The client then stops managing its group: it neither consumes nor rejoins.
      workaround: >-
        Commit with `CommitOffsetsSync`, which the next commit does not cancel.

    - title: Close blocks for 46 s if the consumer is joining a group whose coordinator hangs
      cases: [kafkatxn/close-while-joining]
      impact: delay
      last_seen: v1.22.6
      feature: v1.15.0
      description: >-
        A service shuts down while its consumer is joining a group whose coordinator hangs. `Close` takes 46 s, even after
        `LeaveGroupContext` with a canceled context, which is documented to make `Close` return immediately. The case raises
        `broker.session.timeout.ms` from 9 s to 15 s, which delays the takeover by another broker. It also shortens the
        retry backoff, and sets `RequestTimeoutOverhead` to 2 s.
      cause:
        function: "(*groupConsumer).joinAndSync"
        file: pkg/kgo/consumer_group.go
        release: v1.22.5
        text: >-
          It sends JoinGroup with the client's context on purpose, to protect a final commit, so leaving with a canceled
          context does not end the retries that `Close` waits for.
      workaround: >-
        Call `Close` in a goroutine, and exit after your own deadline.

    - title: A consumer without a group does not report authentication failures
      cases: [kafkasecurity/consumer-without-group]
      impact: diagnostics
      needs: [authentication, manually assigned partitions]
      description: >-
        The password of a consumer with directly assigned partitions is changed. Once its session expires, authentication
        fails. `PollFetches` returns neither records nor an error; `SASL_AUTHENTICATION_FAILED` appears only in the client's
        log. Producers and group consumers do return the error. The case sets `connections.max.reauth.ms`; by default a
        session lasts as long as its connection.
      workaround: >-
        Call `Client.Ping` periodically, for example in a health check. It returns the error.
      after_fix: >-
        Polls return the error once it has lasted for `MetadataMinAge`.
      reports: [https://github.com/twmb/franz-go/pull/1634, https://github.com/twmb/franz-go/blob/v1.22.5/CHANGELOG.md]

    - title: A consumer stalls silently after its topic is recreated
      cases: [kafkametadata/recreated-topic-consumer]
      impact: stall
      conditions: {faults: [topic-recreated], clients: [consumer], symptom: stall, checks: [consumer/resumes]}
      needs: [a recreated topic]
      description: >-
        A topic is deleted and recreated. A running group consumer receives neither the new records nor an error.
      workaround: >-
        Stop the consumers before you delete the topic, and start them after it is recreated.
      after_fix: >-
        The consumer gets `UNKNOWN_TOPIC_ID` but does not recover on its own. Call `PurgeTopicsFromClient` and then
        `AddConsumeTopics` for the topic.

    - title: A producer stalls silently after its topic is recreated
      cases: [kafkametadata/recreated-topic-producer]
      impact: stall
      conditions: {faults: [topic-recreated], clients: [producer], symptom: stall, checks: [producer/resumes]}
      needs: [a recreated topic]
      brokers: {from: 4.1.0}
      description: >-
        A topic is deleted and recreated. The records of a running producer are neither acknowledged nor failed for at least
        10 s.
      workaround: >-
        Create a new client after the topic is recreated.
      after_fix: >-
        The records fail with `UNKNOWN_TOPIC_ID`. Call `PurgeTopicsFromClient` for the topic, and the same client can
        produce again.

    - title: A producer rejects a recreated topic until it is purged
      cases: [kafkatest/topic-recreated/franz-go-without-workarounds]
      impact: stall
      last_seen: v1.22.6
      needs: [a recreated topic]
      introduced: v1.22.0
      design: true
      description: >-
        A topic is deleted and recreated. Once the producer has refreshed its metadata, each record for that topic fails
        with `UNKNOWN_TOPIC_ID`. The case refreshes the metadata every 100 ms.
      workaround: >-
        Call `PurgeTopicsFromClient` for the topic after that error.

    - title: A consumer group skips records of a recreated topic
      cases: [kafkametadata/recreated-topic-offsets]
      impact: loss
      needs: [a recreated topic, consumer groups]
      description: >-
        A topic is deleted and recreated. A running consumer commits its old offset to the new topic, for example 310 when
        the new topic ends at 20. The group then skips the new records below that offset. The case sets `DisableAutoCommit`,
        and holds back a commit until the topic is recreated.
      workaround: >-
        None has been tested.

    - title: A consumer commits its old offset to a topic that is recreated while paused
      cases: [kafkametadata/recreated-topic-offsets-paused]
      impact: loss
      last_seen: v1.22.6
      needs: [a recreated topic, "`PauseFetchTopics`"]
      design: true
      description: >-
        A topic is deleted and recreated while a consumer has paused it with `PauseFetchTopics`. The client does not notice,
        and commits its old offset to the new topic, so a member that starts from that commit can skip records. The client's
        README documents such commits before Kafka 4.2, and advises against keeping a client while its topic is recreated.
        Kafka 4.4.0 rejects the stale commit of v1.21.5 and newer, which send the topic ID. The case sets
        `DisableAutoCommit`, and holds back a commit until the topic is recreated.
      workaround: >-
        Stop the group's consumers before you delete the topic, and start them after it is recreated.
      workaround_run: >-
        In one run with v1.22.4, the restarted group read all 20 records of the new topic.
      reports:
        - https://github.com/twmb/franz-go/issues/908
        - https://github.com/twmb/franz-go/blob/v1.22.5/README.md

    - title: A consumer misses a log truncation after metadata without a leader epoch
      cases: [kafkaconsumer/leaderless-epoch]
      impact: loss
      conditions: {faults: [truncation, Metadata epochs], clients: [consumer], checks: [consumer/detects-truncation, consumer/complete]}
      brokers: {other: a broker that omits leader epochs (Redpanda)}
      introduced: v1.3.0
      description: >-
        More than five metadata responses have the leader epoch -1 and no error, as Redpanda sends them while it knows no
        leader. The client accepts that epoch, and does not check the next leader's log. If that log was truncated and has
        grown again, the consumer skips the new records at the offsets that it had read, and reports no error. The case
        truncates the log with an unclean election, and lowers `MetadataMaxAge` from five minutes to 200 ms, so that the
        client gets that many responses.
      workaround: >-
        None has been tested.
      reports:
        - https://github.com/twmb/franz-go/issues/1331
        - https://github.com/twmb/franz-go/pull/1332

    - title: A share consumer never finds its group's new coordinator
      cases: [kafkaconsumer/share-coordinator]
      impact: stall
      conditions: {faults: [coordinator], clients: [share-group], symptom: stall, checks: [requests/work-again]}
      needs: [share groups]
      introduced: v1.21.0
      feature: v1.21.0
      description: >-
        The coordinator of a share group moves, and its former broker stays up. The consumer keeps sending its heartbeats
        there, and each gets `NOT_COORDINATOR`. It still gets records at first, but the new coordinator removes it from the
        group when its session expires.
      workaround: >-
        Restart the consumer when its log repeats `NOT_COORDINATOR`.

    - title: A share consumer waits up to five minutes after its leader dies
      cases: [kafkaconsumer/share-leader-killed]
      impact: stall
      conditions: {faults: [node-down], clients: [share-group], checks: [consumer/complete]}
      needs: [share groups]
      introduced: v1.21.0
      feature: v1.21.0
      description: >-
        The leader of a partition dies, and another broker takes over. The share consumer keeps dialing the dead broker, and
        finds the new leader only at its next periodic refresh of the metadata. The case lowers `MetadataMinAge`, so that no
        earlier refresh is still pending.
      workaround: >-
        Lower `MetadataMaxAge`, which is five minutes by default.
