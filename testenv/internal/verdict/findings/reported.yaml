# Bugs that the clients' own histories report, and that no case here reproduces. findings.go documents the fields.
#
# Titles, impacts and first versions are model-labelled, from each fix's commit or changelog entry and from the code of
# earlier releases. The history is read from late 2023 to the last entry of releases, for loss, duplicates, hangs and
# panics. CONTRIBUTING.md says how to record a release.

franz-go:
  releases: [
    v0.11.1, v1.0.0, v1.1.0, v1.1.1, v1.1.2, v1.1.3, v1.1.4, v1.2.0, v1.2.1, v1.2.2, v1.2.3, v1.2.4, v1.2.5, v1.2.6,
    v1.3.0, v1.3.1, v1.3.2, v1.3.3, v1.3.4, v1.3.5, v1.4.0, v1.4.1, v1.4.2, v1.5.0, v1.5.1, v1.5.2, v1.5.3, v1.6.0,
    v1.7.0, v1.7.1, v1.8.0, v1.9.0, v1.9.1, v1.10.0, v1.10.1, v1.10.2, v1.10.3, v1.10.4, v1.11.0, v1.11.1, v1.11.2,
    v1.11.3, v1.11.5, v1.11.6, v1.11.7, v1.12.0, v1.12.1, v1.13.0, v1.13.1, v1.13.2, v1.13.3, v1.13.4, v1.13.5, v1.13.6,
    v1.14.0, v1.14.1, v1.14.2, v1.14.3, v1.14.4, v1.15.0, v1.15.1, v1.15.2, v1.15.3, v1.15.4, v1.16.0, v1.16.1, v1.17.0,
    v1.17.1, v1.18.0, v1.18.1, v1.19.0, v1.19.1, v1.19.2, v1.19.3, v1.19.4, v1.19.5, v1.20.0, v1.20.1, v1.20.2, v1.20.3,
    v1.20.4, v1.20.5, v1.20.6, v1.20.7, v1.21.0, v1.21.1, v1.21.2, v1.21.3, v1.21.4, v1.21.5, v1.21.6, v1.21.7, v1.22.0,
    v1.22.1, v1.22.2, v1.22.3, v1.22.4, v1.22.5, v1.22.6
  ]
  findings:
    - id: franz-go/close-during-metadata
      title: Close can panic while a metadata update restarts the consumer's session
      impact: panic
      introduced: v1.14.1
      fixed: v1.15.1
      reports: [https://github.com/twmb/franz-go/commit/c013050edf]
    - id: franz-go/pause-stops-other-topics
      title: Pausing one topic stops the consumption of the others
      impact: stall
      introduced: v1.15.1
      fixed: v1.15.2
      reports: [https://github.com/twmb/franz-go/commit/af5bc1f957]
    - id: franz-go/eager-to-cooperative
      title: A running group cannot switch from an eager to a cooperative balancer
      impact: stall
      since: v1.16.1
      fixed: v1.17.0
      reports: [https://github.com/twmb/franz-go/commit/2fbbda5eef, https://github.com/twmb/franz-go/issues/686]
    - id: franz-go/invalid-record-while-full
      title: A record without a topic can deadlock a producer whose buffer is full
      impact: stall
      since: v1.17.0
      fixed: v1.17.1
      reports: [https://github.com/twmb/franz-go/commit/24fbb0f976]
    - id: franz-go/follower-log-start
      title: A rack-aware consumer spins when its follower lacks the requested offset
      impact: stall
      since: v1.15.3
      fixed: v1.18.1
      reports: [https://github.com/twmb/franz-go/commit/847095b5b3, https://github.com/twmb/franz-go/issues/885]
    - id: franz-go/undecodable-batch
      title: A consumer spins without an error on a batch that it cannot decompress
      impact: stall
      since: v1.0.0
      fixed: v1.18.1
      reports: [https://github.com/twmb/franz-go/commit/1473778f73, https://github.com/twmb/franz-go/issues/854]
    - id: franz-go/api-versions-downgrade
      title: The client cannot negotiate API versions, so no request succeeds
      impact: stall
      introduced: v1.19.0
      fixed: v1.19.1
      brokers: {from: 2.4.0, before: 3.9.0}
      reports: [https://github.com/twmb/franz-go/commit/50aa74f17c, https://github.com/twmb/franz-go/issues/1009]
    - id: franz-go/transaction-version
      title: Transactions fail unless the cluster has enabled `transaction.version` 2
      impact: errors
      introduced: v1.19.0
      fixed: v1.19.3
      brokers: {from: 4.0.0}
      reports: [https://github.com/twmb/franz-go/commit/a13f633b63, https://github.com/twmb/franz-go/issues/1017]
    - id: franz-go/api-versions-reset
      title: Event Hubs resets every connection at the first ApiVersions request
      impact: stall
      introduced: v1.19.0
      fixed: v1.19.4
      brokers: {other: Event Hubs}
      reports: [https://github.com/twmb/franz-go/commit/7910f6b6, https://github.com/twmb/franz-go/issues/1022]
    - id: franz-go/batch-tries-race
      title: A producer has a data race on the number of attempts of a batch
      impact: errors
      introduced: v1.19.0
      fixed: v1.19.4
      reports: [https://github.com/twmb/franz-go/commit/7a5ddcec, https://github.com/twmb/franz-go/issues/1024]
    - id: franz-go/topic-id-disappears
      title: A metadata update panics after a broker omits a topic ID that it had sent
      impact: panic
      since: v1.15.0
      fixed: v1.20.0
      reports: [https://github.com/twmb/franz-go/commit/645f112653]
    - id: franz-go/follower-recheck
      title: A rack-aware consumer repeats records when it rechecks its preferred replica
      impact: duplicates
      introduced: v1.19.0
      fixed: v1.20.3
      reports: [https://github.com/twmb/franz-go/commit/70c8177937]
    - id: franz-go/marks-without-epoch
      title: Marked records are never committed if the broker sends no leader epochs (Event Hubs)
      impact: duplicates
      since: v1.7.0
      fixed: v1.20.6
      brokers: {other: Event Hubs}
      reports: [https://github.com/twmb/franz-go/commit/7cd5ea6508]
    - id: franz-go/second-poll-blocks
      title: With `BlockRebalanceOnPoll`, a second poll deadlocks with a waiting rebalance
      impact: stall
      introduced: v1.4.0
      fixed: v1.20.6
      reports: [https://github.com/twmb/franz-go/commit/94fd8622c6]
    - id: franz-go/first-metadata-error
      title: A partition without a leader at startup is unused for five minutes
      impact: stall
      since: v1.13.0
      fixed: v1.20.7
      reports: [https://github.com/twmb/franz-go/commit/40c144d3ba]
    - id: franz-go/kerberos-handshake
      title: Kerberos authentication fails because the SASL handshake is skipped
      impact: errors
      since: v1.0.0
      fixed: v1.20.7
      brokers: {from: 4.0.0}
      reports: [https://github.com/twmb/franz-go/commit/e430ea9385, https://github.com/twmb/franz-go/issues/1220]
    - id: franz-go/produce-sync-lingers
      title: Each `ProduceSync` waits for the new default linger of 10 ms
      impact: delay
      introduced: v1.20.0
      fixed: v1.20.7
      reports: [https://github.com/twmb/franz-go/commit/764eb29d, https://github.com/twmb/franz-go/issues/1195]
    - id: franz-go/negative-partition
      title: "`ProduceSync` panics on a record with a negative partition"
      impact: panic
      introduced: v1.20.7
      fixed: v1.21.0
      reports: [https://github.com/twmb/franz-go/commit/2a782b1c5b]
    - id: franz-go/list-offsets-fails
      title: A consumer can panic when the second of two ListOffsets requests fails
      impact: panic
      since: v1.3.5
      fixed: v1.21.0
      reports: [https://github.com/twmb/franz-go/commit/6c7aab5470]
    - id: franz-go/metadata-signal-lost
      title: A consumer that looks up offsets can miss a metadata update and wait five minutes
      impact: stall
      since: v1.2.2
      fixed: v1.21.0
      reports: [https://github.com/twmb/franz-go/commit/8a9400df56]
    - id: franz-go/stale-member-epoch
      title: A KIP-848 member never reads partitions whose OffsetFetch had a stale epoch
      impact: stall
      introduced: v1.19.0
      fixed: v1.21.0
      reports: [https://github.com/twmb/franz-go/commit/de2dff5283]
    - id: franz-go/producer-id-network-error
      title: A network error while loading the producer ID is fatal for transactions
      impact: stall
      since: v1.4.0
      fixed: v1.21.0
      reports: [https://github.com/twmb/franz-go/commit/8854973c86]
    - id: franz-go/failed-records-pile-up
      title: Memory grows without limit when records fail faster than their callbacks run
      impact: leak
      since: v1.20.0
      fixed: v1.21.0
      reports: [https://github.com/twmb/franz-go/commit/63cf8fa69c, https://github.com/twmb/franz-go/issues/1194]
    - id: franz-go/share-empty-batch
      title: A share consumer panics on an empty batch
      impact: panic
      introduced: v1.21.0
      fixed: v1.21.1
      reports: [https://github.com/twmb/franz-go/blob/v1.21.1/CHANGELOG.md]
    - id: franz-go/share-recycled-records
      title: With `Record.Recycle`, a share consumer can accept records that nobody has seen
      impact: loss
      introduced: v1.21.0
      fixed: v1.21.1
      reports: [https://github.com/twmb/franz-go/commit/c606410ecb]
    - id: franz-go/purge-with-kip-848
      title: Purging a consumed topic panics in a KIP-848 group
      impact: panic
      feature: v1.19.0
      since: v1.21.0
      fixed: v1.21.1
      reports: [https://github.com/twmb/franz-go/commit/2ff493a1b2]
    - id: franz-go/offset-fetch-without-ids
      title: A group cannot load its offsets if the broker sends no topic IDs (Event Hubs)
      impact: stall
      introduced: v1.21.0
      fixed: v1.21.1
      brokers: {other: Event Hubs}
      reports: [https://github.com/twmb/franz-go/commit/3c1d0d2e98, https://github.com/twmb/franz-go/issues/1312]
    - id: franz-go/resume-with-paused-partitions
      title: A resumed topic stays paused if one of its partitions is paused too
      impact: stall
      introduced: v0.11.1
      fixed: v1.21.2
      reports: [https://github.com/twmb/franz-go/commit/95d74ab373]
    - id: franz-go/poll-gated-fetches
      title: With `MaxConcurrentFetches(0)`, polls can hang forever after a metadata update
      impact: stall
      introduced: v1.21.0
      fixed: v1.21.3
      reports: [https://github.com/twmb/franz-go/commit/f520e8208e, https://github.com/twmb/franz-go/issues/1338]
    - id: franz-go/false-commit
      title: "`GroupTransactSession.End` reports a commit after `UNKNOWN_SERVER_ERROR`"
      impact: loss
      introduced: v1.9.1
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/42b3d833e9]
    - id: franz-go/transaction-not-ended
      title: "`EndTransaction` can succeed without ending anything after AddPartitionsToTxn failed"
      impact: loss
      since: v1.11.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/07525c50a3]
    - id: franz-go/abort-skipped
      title: The abort that follows `OperationNotAttempted` leaves the transaction open
      impact: stall
      since: v1.11.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/f25fe0605b]
    - id: franz-go/transaction-takeover
      title: Taking over the open transaction of a crashed producer is a fatal error
      impact: stall
      since: v1.19.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/de5af46ab1]
    - id: franz-go/produce-during-close
      title: A record that is produced during `Close` never completes, and `Flush` hangs
      impact: stall
      since: v1.0.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/2ec5b69708]
    - id: franz-go/flush-after-cancel
      title: "`Flush` can hang when a blocked `Produce` is canceled"
      impact: stall
      since: v1.17.1
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/68bf53c153]
    - id: franz-go/produce-in-callback
      title: A `TryProduce` that fails inside a callback can deadlock a busy producer
      impact: stall
      introduced: v1.21.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/02c979666c]
    - id: franz-go/produce-during-purge
      title: A record that is produced while its topic is purged can stay buffered forever
      impact: stall
      feature: v1.4.0
      since: v1.13.1
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/7bb45911e2]
    - id: franz-go/leader-hint-after-purge
      title: A leader change can panic if its topic was just purged and added again
      impact: panic
      introduced: v1.17.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/b6f6f47748]
    - id: franz-go/gzip-level
      title: An invalid gzip level panics, and a valid one is ignored
      impact: panic
      introduced: v1.4.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/92e0704152]
    - id: franz-go/sticky-stale-claim
      title: The sticky balancer can panic in the group's leader when a stale member rejoins
      impact: panic
      since: v1.0.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/4deed6867b]
    - id: franz-go/two-owners
      title: Two cooperative members can consume one partition after a stale member rejoins
      impact: duplicates
      since: v1.0.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/d7ae9db9a3]
    - id: franz-go/unsorted-aborts
      title: Aborted records are delivered if the broker lists aborts out of order (Redpanda)
      impact: duplicates
      since: v1.0.0
      fixed: v1.21.4
      brokers: {other: Redpanda}
      reports: [https://github.com/twmb/franz-go/commit/b9b50cce43]
    - id: franz-go/disconnect-hook
      title: An `OnBrokerDisconnect` hook that waits for a request deadlocks
      impact: stall
      since: v1.11.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/d3166d3439]
    - id: franz-go/unknown-preferred-replica
      title: A rack-aware consumer stops reading when it is sent to a broker that it does not know
      impact: stall
      since: v1.2.2
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/f1f75273bd]
    - id: franz-go/offset-fetch-incomplete
      title: A partition that an OffsetFetch response omits is never consumed
      impact: stall
      since: v1.21.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/bbc88fe2c6]
    - id: franz-go/allow-rebalance-race
      title: "`AllowRebalance` during another goroutine's poll blocks the group forever"
      impact: stall
      introduced: v1.4.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/f058a906dd]
    - id: franz-go/malformed-fetch
      title: A fetch response with a negative batch length panics
      impact: panic
      since: v1.0.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/a8fa6534a5]
    - id: franz-go/pooled-decompression
      title: Compressed batches are unreadable if a pool returns slices that are not empty
      impact: stall
      introduced: v1.19.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/20fe6ee242]
    - id: franz-go/share-new-partitions
      title: A share consumer can skip newly added partitions
      impact: stall
      introduced: v1.21.0
      fixed: v1.21.4
      reports: [https://github.com/twmb/franz-go/commit/ff5a66a94f]
    - id: franz-go/offset-fetch-after-purge
      title: A group member panics if an assigned topic is purged before its offsets are fetched
      impact: panic
      introduced: v1.21.0
      fixed: v1.21.5
      reports: [https://github.com/twmb/franz-go/commit/ab185e429e]
    - id: franz-go/share-session-spin
      title: A share consumer keeps acquiring and discarding the records of a revoked partition
      impact: stall
      introduced: v1.21.0
      fixed: v1.21.5
      reports: [https://github.com/twmb/franz-go/blob/v1.21.5/CHANGELOG.md]
    - id: franz-go/acks-zero-close
      title: With `acks=0`, the client can panic if a broker is removed during a connect
      impact: panic
      since: v1.21.0
      fixed: v1.21.6
      reports: [https://github.com/twmb/franz-go/commit/67ef4c61b3, https://github.com/twmb/franz-go/issues/1377]
    - id: franz-go/unconfirmed-end
      title: The next transaction can commit the records of one whose end had failed
      impact: duplicates
      feature: v1.19.0
      since: v1.19.2
      fixed: v1.21.6
      brokers: {from: 4.0.0}
      reports: [https://github.com/twmb/franz-go/commit/6ecd2f9fa4]
    - id: franz-go/end-before-join
      title: "`GroupTransactSession.End` hangs forever if the group has never been joined"
      impact: stall
      since: v1.0.0
      fixed: v1.21.6
      reports: [https://github.com/twmb/franz-go/commit/821f879ede]
    - id: franz-go/data-loss-callback
      title: Producing from `ProducerOnDataLossDetected` deadlocks
      impact: stall
      since: v1.17.0
      fixed: v1.21.6
      reports: [https://github.com/twmb/franz-go/commit/6db91b17d5]
    - id: franz-go/unsent-request-rewind
      title: A producer can panic when it withdraws a request while others are in flight
      impact: panic
      feature: v1.21.0
      since: v1.21.4
      fixed: v1.21.7
      reports: [https://github.com/twmb/franz-go/issues/1385]
    - id: franz-go/stale-leader-hint
      title: A producer spins when a broker's hint names the leader that just rejected it
      impact: stall
      feature: v1.17.0
      since: v1.21.6
      fixed: v1.21.7
      reports: [https://github.com/twmb/franz-go/issues/1412]
    - id: franz-go/revoked-during-offset-fetch
      title: An eager member can keep consuming partitions that it has revoked
      impact: duplicates
      since: v1.22.1
      fixed: v1.22.2
      reports: [https://github.com/twmb/franz-go/issues/1485]
    - id: franz-go/static-member-closes
      title: Partitions stay unassigned if a static cooperative member closes in a rebalance
      impact: stall
      since: v1.22.1
      fixed: v1.22.2
      reports: [https://github.com/twmb/franz-go/issues/1483]
    - id: franz-go/share-partition-error
      title: A share consumer stalls on a partition after an ordinary fetch error
      impact: stall
      feature: v1.21.0
      since: v1.22.2
      fixed: v1.22.3
      reports: [https://github.com/twmb/franz-go/issues/1519]
    - id: franz-go/failed-batch-in-request
      title: A produce request stalls if one of its batches fails before it is written
      impact: stall
      introduced: v1.21.6
      fixed: v1.22.4
      brokers: {from: 3.8.0}
      reports: [https://github.com/twmb/franz-go/issues/1599]
    - id: franz-go/paused-topic-split
      title: A poll panics if a fetch response lists a paused topic twice
      impact: panic
      feature: v1.15.1
      since: v1.22.3
      fixed: v1.22.4
      reports: [https://github.com/twmb/franz-go/issues/1592]
    - id: franz-go/reassignment-on-old-brokers
      title: A consumer stops reading a partition after a reassignment
      impact: stall
      since: v1.22.3
      fixed: v1.22.4
      brokers: {from: 2.1.0, before: 2.4.0}
      reports: [https://github.com/twmb/franz-go/issues/1556]
    - id: franz-go/commit-for-lost-partition
      title: A cooperative member can commit an offset for a partition that it has lost
      impact: duplicates
      since: v1.22.3
      fixed: v1.22.4
      reports: [https://github.com/twmb/franz-go/issues/1558]
    - id: franz-go/truncation-aborts-transaction
      title: A log truncation aborts the open transaction, and later records join a new one
      impact: loss
      since: v1.22.3
      fixed: v1.22.4
      reports: [https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]
    - id: franz-go/share-old-records
      title: A share consumer panics on records in the formats v0 and v1
      impact: panic
      feature: v1.21.0
      since: v1.22.3
      fixed: v1.22.4
      reports: [https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]
    - id: franz-go/share-flush-acks
      title: "`FlushAcks` blocks on an acknowledgement that got a retriable error"
      impact: stall
      feature: v1.21.0
      since: v1.22.3
      fixed: v1.22.4
      reports: [https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]
    - id: franz-go/departed-brokers
      title: The client keeps its state for every broker that has left the cluster
      impact: leak
      since: v1.22.3
      fixed: v1.22.4
      reports: [https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]
    - id: franz-go/commit-by-name
      title: Commits without topic IDs, as from kadm before v1.18.0, fail with `UNKNOWN_TOPIC_ID`
      impact: errors
      introduced: v1.21.0
      fixed: v1.22.4
      brokers: {from: 4.2.0}
      reports: [https://github.com/grafana/mimir/issues/15319]
    - id: franz-go/coordinator-lookup-dial-error
      title: A request fails with a dial error if a broker is down while its coordinator is looked up
      impact: errors
      since: v1.22.4
      fixed: v1.22.5
      reports: [https://github.com/twmb/franz-go/blob/v1.22.5/CHANGELOG.md, https://github.com/twmb/franz-go/pull/1639]
    - id: franz-go/corrupt-data-skipped
      title: A consumer can skip corrupt data without an error
      impact: loss
      since: v1.22.5
      fixed: v1.22.6
      reports: [https://github.com/twmb/franz-go/pull/1695]
    - id: franz-go/start-past-the-end
      title: A consumer whose first offset is past the end of the log starts at the beginning
      impact: duplicates
      since: v1.22.5
      fixed: v1.22.6
      reports: [https://github.com/twmb/franz-go/pull/1688]
    - id: franz-go/lookback-misses-record
      title: "`AfterMilli` and `LookbackOffset` miss a record that is produced during the lookup"
      impact: loss
      since: v1.22.5
      fixed: v1.22.6
      reports: [https://github.com/twmb/franz-go/pull/1680]

sarama:
  releases: [
    v1.0.0, v1.1.0, v1.2.0, v1.3.0, v1.4.0, v1.4.1, v1.4.2, v1.4.3, v1.5.0, v1.6.0, v1.6.1, v1.7.0, v1.8.0, v1.9.0,
    v1.10.0, v1.10.1, v1.11.0, v1.12.0, v1.13.0, v1.14.0, v1.15.0, v1.16.0, v1.17.0, v1.18.0, v1.19.0, v1.20.0, v1.20.1,
    v1.21.0, v1.22.0, v1.22.1, v1.23.0, v1.23.1, v1.24.0, v1.24.1, v1.25.0, v1.26.0, v1.26.1, v1.26.2, v1.26.3, v1.26.4,
    v1.27.0, v1.27.1, v1.27.2, v1.28.0, v1.29.0, v1.29.1, v1.30.0, v1.30.1, v1.31.0, v1.31.1, v1.32.0, v1.33.0, v1.34.0,
    v1.34.1, v1.35.0, v1.36.0, v1.37.0, v1.37.1, v1.37.2, v1.38.0, v1.38.1, v1.40.0, v1.40.1, v1.41.0, v1.41.1, v1.41.2,
    v1.41.3, v1.42.0, v1.42.1, v1.42.2, v1.43.0, v1.43.1, v1.43.2, v1.43.3, v1.44.0, v1.45.0, v1.45.1, v1.45.2, v1.46.0,
    v1.46.1, v1.46.2, v1.46.3, v1.47.0, v1.48.0, v1.48.1, v1.48.2, v1.49.0, v1.50.0, v1.50.1, v1.50.2, v1.50.3, v1.60.0,
    v1.60.1, v1.60.2, v1.61.0, v1.61.1, v1.62.0
  ]
  findings:
    - id: sarama/offset-commit-v1
      title: A group never commits, because the broker rejects OffsetCommit v1, unless `Offsets.Retention` is set
      impact: duplicates
      since: v1.19.0
      fixed: v1.41.0
      brokers: {from: 4.0.0}
      reports: [https://github.com/IBM/sarama/commit/cdf36d53e7]
    - id: sarama/producer-deadlock
      title: The producer deadlocks when a connection breaks with several requests in flight
      impact: stall
      introduced: v1.31.0
      fixed: v1.32.0
      reports: [https://github.com/IBM/sarama/commit/06513c1bde, https://github.com/IBM/sarama/issues/2129]
    - id: sarama/restart-hang
      title: The producer hangs after a broker restart with several records in flight
      impact: stall
      feature: v1.31.0
      since: v1.32.0
      fixed: v1.33.0
      reports: [https://github.com/IBM/sarama/commit/d5f076b9e2, https://github.com/IBM/sarama/issues/2150]
    - id: sarama/default-version
      title: The default `Version` of 2.1 does not work with Event Hubs
      impact: errors
      introduced: v1.41.0
      fixed: v1.41.1
      brokers: {other: Event Hubs}
      reports: [https://github.com/IBM/sarama/pull/2633]
    - id: sarama/seed-reused
      title: The client takes metadata from another cluster at a seed address
      impact: errors
      since: v1.37.0
      fixed: v1.41.2
      reports: [https://github.com/IBM/sarama/commit/98ec384372]
    - id: sarama/empty-metadata
      title: The client forgets all brokers when a starting broker sends empty metadata
      impact: errors
      since: v1.33.0
      fixed: v1.41.3
      reports: [https://github.com/IBM/sarama/commit/c42b2e0ed0, https://github.com/IBM/sarama/issues/2664]
    - id: sarama/zero-retention
      title: With `Version` below 2.1, committed offsets get a retention of zero and expire
      impact: loss
      introduced: v1.41.0
      fixed: v1.42.0
      reports: [https://github.com/IBM/sarama/commit/2e077cf8d8, https://github.com/IBM/sarama/issues/2677]
    - id: sarama/commit-epoch-zero
      title: Offsets are committed with leader epoch 0, so a member with another client can see a truncation and rewind
      impact: duplicates
      introduced: v1.41.0
      fixed: v1.42.1
      reports: [https://github.com/IBM/sarama/pull/2705, https://github.com/IBM/sarama/issues/2694]
    - id: sarama/group-close
      title: "`ConsumerGroup.Close` can block forever while `Consume` is running"
      impact: stall
      feature: v1.19.0
      since: v1.41.0
      fixed: v1.42.2
      reports: [https://github.com/IBM/sarama/commit/5c3ffeacb3]
    - id: sarama/throttle-timer-race
      title: A race on the throttle timer can block or crash a client whose broker enforces a quota
      impact: panic
      introduced: v1.41.0
      fixed: v1.43.1
      reports: [https://github.com/IBM/sarama/pull/2826, https://github.com/IBM/sarama/issues/2823]
    - id: sarama/commits-reordered
      title: Concurrent commits can overtake each other and rewind the group's offset
      impact: duplicates
      since: v1.27.0
      fixed: v1.43.3
      reports: [https://github.com/IBM/sarama/commit/6b4f9becca, https://github.com/IBM/sarama/issues/2940]
    - id: sarama/nil-token
      title: OAuth authentication panics if the token provider returns nil
      impact: panic
      introduced: v1.21.0
      fixed: v1.45.1
      reports: [https://github.com/IBM/sarama/commit/4ffab233a9]
    - id: sarama/many-records
      title: A consumer cannot read a batch of more than 131,070 records
      impact: stall
      since: v1.14.0
      fixed: v1.45.2
      reports: [https://github.com/IBM/sarama/commit/0fb6d9a1e6, https://github.com/IBM/sarama/issues/3119]
    - id: sarama/empty-batch
      title: A consumer gets stuck on a batch that compaction has emptied
      impact: stall
      since: v1.30.1
      fixed: v1.46.0
      reports: [https://github.com/IBM/sarama/commit/e8329e406b]
    - id: sarama/tls-handshake
      title: A request hangs forever if the broker does not complete the TLS handshake
      impact: stall
      since: v1.24.1
      fixed: v1.46.1
      reports: [https://github.com/IBM/sarama/commit/25368c40d6]
    - id: sarama/sequence-errors
      title: Sends that arrive during an idempotent retry cause sequence errors
      impact: errors
      introduced: v1.26.2
      fixed: v1.46.3
      reports: [https://github.com/IBM/sarama/commit/35ecd4887f]
    - id: sarama/close-during-refresh
      title: Closing a client during a metadata refresh can panic
      impact: panic
      since: v1.26.2
      fixed: v1.47.0
      reports: [https://github.com/IBM/sarama/commit/da8cb804a6]
    - id: sarama/broken-connection
      title: A broken connection stays in use, so later requests fail too
      impact: errors
      since: v1.46.3
      fixed: v1.47.0
      reports: [https://github.com/IBM/sarama/commit/a10b087c6c]
    - id: sarama/sasl-failure
      title: A reconnect can panic after SASL authentication has failed
      impact: panic
      feature: v1.42.0
      since: v1.47.0
      fixed: v1.48.0
      reports: [https://github.com/IBM/sarama/commit/6cfb725198]
    - id: sarama/commit-deadlock
      title: Concurrent commits can deadlock when the coordinator changes
      impact: stall
      since: v1.43.3
      fixed: v1.48.0
      reports: [https://github.com/IBM/sarama/commit/b6b5877c10]
    - id: sarama/consumer-abort
      title: A connection error while a partition consumer closes can panic
      impact: panic
      since: v1.38.0
      fixed: v1.48.0
      reports: [https://github.com/IBM/sarama/commit/97621ecc68]
    - id: sarama/close-during-fetch
      title: Closing a partition consumer can panic while a fetch response is delivered
      impact: panic
      since: v1.48.0
      fixed: v1.48.1
      reports: [https://github.com/IBM/sarama/commit/fa2e3f38a8]
    - id: sarama/truncated-array
      title: A response with a truncated array panics in the decoder
      impact: panic
      since: v1.26.2
      fixed: v1.49.0
      reports: [https://github.com/IBM/sarama/commit/b01879002b]
    - id: sarama/negative-array-length
      title: A response with a negative array length panics in the decoder
      impact: panic
      since: v1.50.2
      fixed: v1.50.3
      reports: [https://github.com/IBM/sarama/commit/0931fbcfca]
    - id: sarama/offset-fetch-error
      title: A retriable coordinator error in OffsetFetch ends the group session
      impact: errors
      since: v1.42.1
      fixed: v1.50.0
      reports: [https://github.com/IBM/sarama/commit/822e6d40c7]
    - id: sarama/join-group-v8
      title: With `Version` 3.1 and no version negotiation, a group sends JoinGroup v8, which the broker lacks
      impact: stall
      introduced: v1.50.0
      fixed: v1.50.1
      brokers: {from: 3.1.0, before: 3.2.0}
      reports: [https://github.com/IBM/sarama/pull/3585]
    - id: sarama/slow-consumer-requeue
      title: A consumer that exceeds `MaxProcessingTime` can panic when it resumes
      impact: panic
      since: v1.48.1
      fixed: v1.50.3
      reports: [https://github.com/IBM/sarama/commit/277248f81d]
    - id: sarama/close-during-retry
      title: The producer's `Close` can hang while a batch waits for its retry
      impact: stall
      introduced: v1.48.0
      fixed: v1.60.0
      reports: [https://github.com/IBM/sarama/commit/6aaff07e5f]
    - id: sarama/retry-overtaken
      title: Without idempotence, a later batch can overtake one whose connection broke
      impact: order
      since: v1.48.0
      fixed: v1.60.0
      reports: [https://github.com/IBM/sarama/commit/8f58ebdcef]
    - id: sarama/round-robin-loop
      title: The round-robin strategy loops forever on a topic that no member subscribes to
      impact: stall
      since: v1.28.0
      fixed: v1.61.0
      reports: [https://github.com/IBM/sarama/pull/3740]
    - id: sarama/sequence-gap
      title: After one idempotent batch fails, the queued ones are rejected as out of order
      impact: errors
      feature: v1.20.0
      since: v1.26.2
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/pull/3762]
    - id: sarama/resent-batch-overtaken
      title: A later batch can overtake a resent batch that is rejected again
      impact: order
      since: v1.60.0
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/pull/3765]
    - id: sarama/abort-while-closing
      title: A connection error can send on the closed error channel of a closing consumer
      impact: panic
      since: v1.48.1
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/pull/3771]
    - id: sarama/metadata-after-close
      title: A metadata response that arrives during `Close` can write to a nil map
      impact: panic
      since: v1.47.0
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/pull/3774]
    - id: sarama/unstable-offsets
      title: A read-committed group can start below offsets that a transaction has just committed
      impact: duplicates
      since: v1.22.0
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/pull/3779]
    - id: sarama/lagging-follower
      title: A rack-aware consumer stops when its follower lags behind the requested offset
      impact: stall
      introduced: v1.28.0
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/pull/3785]
    - id: sarama/records-outside-transaction
      title: Records can be sent outside their transaction, which then hangs on the broker
      impact: stall
      feature: v1.37.0
      since: v1.61.0
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/blob/v1.61.1/CHANGELOG.md]
    - id: sarama/cooperative-member-id
      title: A cooperative member keeps its old ID for commits and heartbeats after a rejoin
      impact: errors
      introduced: v1.61.0
      fixed: v1.61.1
      reports: [https://github.com/IBM/sarama/pull/3763]
    - id: sarama/close-with-partial-batch
      title: The producer's `Close` hangs on a partial batch if `Flush.Frequency` is not set
      impact: stall
      since: v1.7.0
      fixed: v1.62.0
      reports: [https://github.com/IBM/sarama/pull/3800]
    - id: sarama/flushing-batch-overtaken
      title: After a connection error, a batch can be retried behind later records
      impact: order
      feature: v1.48.0
      since: v1.61.1
      fixed: v1.62.0
      reports: [https://github.com/IBM/sarama/pull/3801]
    - id: sarama/offset-manager-close
      title: Without auto-commit, `PartitionOffsetManager.Close` does not return
      impact: stall
      feature: v1.25.0
      since: v1.27.0
      fixed: v1.62.0
      reports: [https://github.com/IBM/sarama/pull/3808]
    - id: sarama/close-during-commit
      title: Closing the offset manager deadlocks while a commit is blocked
      impact: stall
      since: v1.61.1
      fixed: v1.62.0
      reports: [https://github.com/IBM/sarama/pull/3753]
    - id: sarama/final-commit
      title: The final commit is dropped if the coordinator is still loading
      impact: duplicates
      since: v1.18.0
      fixed: v1.62.0
      reports: [https://github.com/IBM/sarama/pull/3806]
    - id: sarama/missing-topic
      title: One member's subscription to a missing topic leaves the group without an assignment
      impact: stall
      since: v1.41.0
      fixed: v1.62.0
      reports: [https://github.com/IBM/sarama/pull/3817]
    - id: sarama/sasl-handshake-v1
      title: With `Version` below 1.0, SASL fails unless `Net.SASL.Version` is set to `SASLHandshakeV0`
      impact: errors
      introduced: v1.41.0
      design: true
      reports: [https://github.com/IBM/sarama/commit/765bfa3a]
    - id: sarama/dense-batch
      title: A consumer cannot read a compressed batch that has more records than bytes
      impact: stall
      since: v1.14.0
      fixed: v1.62.0
      reports: [https://github.com/IBM/sarama/pull/3851]

kafka-go:
  releases: [
    v0.1.0, v0.2.0, v0.2.1, v0.2.2, v0.2.3, v0.2.4, v0.2.5, v0.3.0, v0.3.1, v0.3.2, v0.3.3, v0.3.4, v0.3.5, v0.3.6,
    v0.3.7, v0.3.8, v0.3.9, v0.3.10, v0.4.0, v0.4.1, v0.4.2, v0.4.3, v0.4.4, v0.4.5, v0.4.6, v0.4.7, v0.4.8, v0.4.9,
    v0.4.10, v0.4.11, v0.4.12, v0.4.13, v0.4.14, v0.4.15, v0.4.16, v0.4.17, v0.4.18, v0.4.19, v0.4.20, v0.4.21, v0.4.22,
    v0.4.23, v0.4.24, v0.4.25, v0.4.26, v0.4.27, v0.4.28, v0.4.29, v0.4.30, v0.4.31, v0.4.32, v0.4.33, v0.4.34, v0.4.35,
    v0.4.36, v0.4.37, v0.4.38, v0.4.39, v0.4.40, v0.4.41, v0.4.42, v0.4.43, v0.4.44, v0.4.45, v0.4.46, v0.4.47, v0.4.48,
    v0.4.49, v0.4.50, v0.4.51
  ]
  findings:
    - id: kafka-go/writer-stuck
      title: The writer is stuck after a connection error
      impact: stall
      introduced: v0.3.6
      fixed: v0.3.7
      reports: [https://github.com/segmentio/kafka-go/commit/20f17fc758]
    - id: kafka-go/idle-reader-eof
      title: An idle reader reports an unexpected EOF and reconnects
      impact: errors
      introduced: v0.4.24
      fixed: v0.4.26
      reports: [https://github.com/segmentio/kafka-go/pull/824]
    - id: kafka-go/no-topic-creation
      title: The writer no longer creates a missing topic unless `AllowAutoTopicCreation` is set
      impact: errors
      introduced: v0.4.31
      design: true
      reports: [https://github.com/segmentio/kafka-go/pull/873, https://github.com/segmentio/kafka-go/issues/872]
    - id: kafka-go/group-rewrite
      title: Consumer groups stop consuming or mishandle their offsets
      impact: stall
      introduced: v0.4.36
      fixed: v0.4.38
      reports: [https://github.com/segmentio/kafka-go/commit/a8e74f3ada]
    - id: kafka-go/headers-not-counted
      title: Headers do not count toward `BatchBytes`, so the broker can reject a batch as too large
      impact: errors
      since: v0.4.1
      fixed: v0.4.41
      reports: [https://github.com/segmentio/kafka-go/commit/16e5c35c1b]
    - id: kafka-go/round-robin-race
      title: The default balancer has a data race between concurrent calls of `WriteMessages`
      impact: errors
      introduced: v0.4.46
      fixed: v0.4.47
      reports: [https://github.com/segmentio/kafka-go/pull/1251]

confluent-kafka-go:
  # Each release bundles the librdkafka of its number. The notes of librdkafka v2.15.1 have not been read.
  releases: [
    v1.0.0, v1.1.0, v1.3.0, v1.4.0, v1.4.2, v1.5.2, v1.6.1, v1.7.0, v1.8.2, v1.9.0, v1.9.1, v1.9.2, v2.0.2, v2.1.0,
    v2.1.1, v2.2.0, v2.3.0, v2.4.0, v2.5.0, v2.5.3, v2.5.4, v2.6.0, v2.6.1, v2.8.0, v2.10.0, v2.10.1, v2.11.0, v2.11.1,
    v2.12.0, v2.13.0, v2.13.2, v2.13.3, v2.14.0, v2.14.1, v2.14.2, v2.15.0, v2.15.1
  ]
  findings:
    - id: confluent-kafka-go/missing-topic-crash
      title: A consumer crashes when it subscribes to a topic that does not exist
      impact: panic
      introduced: v2.1.0
      fixed: v2.1.1
      reports: [https://github.com/confluentinc/librdkafka/pull/4245]
    - id: confluent-kafka-go/follower-lease-crash
      title: A rack-aware consumer crashes if its follower's lease expires during an offset lookup
      impact: panic
      since: v2.1.0
      fixed: v2.1.1
      reports: [https://github.com/confluentinc/librdkafka/pull/4254]
    - id: confluent-kafka-go/no-rejoin-after-poll-interval
      title: A consumer that has exceeded `max.poll.interval.ms` does not rejoin its group
      impact: stall
      introduced: v2.1.0
      fixed: v2.1.1
      reports: [https://github.com/confluentinc/librdkafka/pull/4256]
    - id: confluent-kafka-go/fetch-during-validation
      title: Records that arrive during an offset validation are delivered twice
      impact: duplicates
      introduced: v2.1.0
      fixed: v2.1.1
      reports: [https://github.com/confluentinc/librdkafka/pull/4261]
    - id: confluent-kafka-go/metadata-tags
      title: A metadata response with tagged fields cannot be parsed (Confluent Platform)
      impact: errors
      introduced: v2.1.0
      fixed: v2.2.0
      reports: [https://github.com/confluentinc/librdkafka/blob/v2.2.0/CHANGELOG.md]
    - id: confluent-kafka-go/validation-resets-offset
      title: A DNS error during offset validation resets the consumer's position
      impact: loss
      introduced: v2.1.0
      fixed: v2.3.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4447]
    - id: confluent-kafka-go/stored-offset-skipped
      title: An offset that is stored without a leader epoch is not committed
      impact: duplicates
      introduced: v2.1.0
      fixed: v2.3.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4442]
    - id: confluent-kafka-go/sequence-desynchronized
      title: A disconnect or timeout can be fatal for an idempotent producer
      impact: stall
      since: v2.2.0
      fixed: v2.3.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4438]
    - id: confluent-kafka-go/watermarks-never-time-out
      title: "`QueryWatermarkOffsets` ignores its timeout while a broker is unreachable"
      impact: delay
      since: v2.2.0
      fixed: v2.3.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4460]
    - id: confluent-kafka-go/commit-while-closing
      title: A commit in the last rebalance callback is rejected during `Close`
      impact: duplicates
      introduced: v2.1.0
      fixed: v2.3.0
      reports: [https://github.com/confluentinc/confluent-kafka-go/issues/1062]
    - id: confluent-kafka-go/cooperative-rewind
      title: A cooperative consumer can return to an earlier position when its subscription changes
      impact: duplicates
      introduced: v1.6.1
      fixed: v2.4.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4636]
    - id: confluent-kafka-go/cooperative-close
      title: A cooperative consumer's `Close` hangs if an assignment arrives meanwhile
      impact: stall
      introduced: v1.6.1
      fixed: v2.4.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4528]
    - id: confluent-kafka-go/full-refresh-clears-cache
      title: A full metadata refresh clears the cache, which causes false errors about unknown topics
      impact: errors
      introduced: v2.1.0
      fixed: v2.4.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4677]
    - id: confluent-kafka-go/stale-migration
      title: A partition moves to a former leader on stale metadata during an offset validation
      impact: errors
      introduced: v2.1.0
      fixed: v2.4.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4680]
    - id: confluent-kafka-go/buffer-crash
      title: Writing a request can crash for certain string lengths, such as a long client ID
      impact: panic
      since: v1.9.2
      fixed: v2.5.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4689]
    - id: confluent-kafka-go/batch-not-reconstructed
      title: Retrying a large batch can be fatal for an idempotent producer
      impact: stall
      introduced: v2.2.0
      fixed: v2.5.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4750]
    - id: confluent-kafka-go/telemetry-assert
      title: The process aborts if the broker subscribes to metrics that the client lacks
      impact: panic
      introduced: v2.5.0
      fixed: v2.5.3
      reports: [https://github.com/confluentinc/librdkafka/pull/4826]
    - id: confluent-kafka-go/zero-topic-ids
      title: Fetches fail permanently if `inter.broker.protocol.version` is below 2.8
      impact: stall
      introduced: v2.5.0
      fixed: v2.6.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4806]
    - id: confluent-kafka-go/fetch-on-old-brokers
      title: Every fetch fails
      impact: stall
      introduced: v2.6.0
      fixed: v2.6.1
      brokers: {before: 2.7.0}
      reports: [https://github.com/confluentinc/librdkafka/pull/4871]
    - id: confluent-kafka-go/sticky-assignor-loop
      title: The cooperative-sticky assignor can loop forever
      impact: stall
      introduced: v1.6.1
      fixed: v2.6.1
      reports: [https://github.com/confluentinc/librdkafka/pull/4800]
    - id: confluent-kafka-go/follower-out-of-range
      title: A rack-aware consumer cannot reset an offset that is out of range on its follower
      impact: stall
      since: v1.5.2
      fixed: v2.6.1
      reports: [https://github.com/confluentinc/librdkafka/pull/4754]
    - id: confluent-kafka-go/close-after-partition-removed
      title: "`Close` hangs if a partition was deleted while it was consumed"
      impact: stall
      introduced: v2.0.2
      fixed: v2.6.1
      reports: [https://github.com/confluentinc/librdkafka/pull/4724]
    - id: confluent-kafka-go/leader-without-epoch
      title: A consumer does not follow a partition to a leader without an epoch
      impact: stall
      introduced: v2.1.0
      fixed: v2.8.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4901]
    - id: confluent-kafka-go/leader-with-same-epoch
      title: A consumer does not return to a leader whose epoch has not changed
      impact: stall
      introduced: v2.4.0
      fixed: v2.8.0
      reports: [https://github.com/confluentinc/librdkafka/issues/4804]
    - id: confluent-kafka-go/topic-error-crash
      title: A metadata response with a topic error can crash the client
      impact: panic
      since: v1.9.2
      fixed: v2.10.0
      reports: [https://github.com/confluentinc/librdkafka/issues/4907]
    - id: confluent-kafka-go/recreated-topic-crash
      title: A recreated topic corrupts the metadata cache, which can crash the client
      impact: panic
      introduced: v2.4.0
      fixed: v2.10.0
      reports: [https://github.com/confluentinc/librdkafka/issues/4964]
    - id: confluent-kafka-go/refresh-stuck
      title: A metadata request to an unreachable broker blocks the discovery of a new coordinator
      impact: stall
      since: v1.9.2
      fixed: v2.10.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4970]
    - id: confluent-kafka-go/commit-loses-assignment
      title: A commit during a cooperative rebalance can lose the member's assignment
      impact: duplicates
      introduced: v1.6.1
      fixed: v2.10.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4908]
    - id: confluent-kafka-go/late-fetch
      title: Fetching resumes a second late after a leader change
      impact: delay
      introduced: v2.1.0
      fixed: v2.10.0
      reports: [https://github.com/confluentinc/librdkafka/pull/4970]
    - id: confluent-kafka-go/rebootstrap-loop
      title: After all brokers were down, the client can bootstrap in an endless loop
      impact: stall
      introduced: v2.10.0
      fixed: v2.10.1
      reports: [https://github.com/confluentinc/librdkafka/pull/5086]
    - id: confluent-kafka-go/cache-race
      title: A consumer without a connection can corrupt memory when it updates its metadata
      impact: panic
      introduced: v2.10.0
      fixed: v2.10.1
      reports: [https://github.com/confluentinc/librdkafka/pull/5066]
    - id: confluent-kafka-go/telemetry-disconnects
      title: The broker disconnects at each telemetry push that has no metrics
      impact: errors
      introduced: v2.5.0
      fixed: v2.10.1
      reports: [https://github.com/confluentinc/librdkafka/issues/5106]
    - id: confluent-kafka-go/kerberos-unsupported
      title: Kerberos authentication is rejected as unsupported
      impact: errors
      since: v1.9.2
      fixed: v2.11.0
      brokers: {from: 4.0.0, before: 4.0.1}
      reports: [https://github.com/confluentinc/librdkafka/pull/5131]
    - id: confluent-kafka-go/watermarks-overrun
      title: "`QueryWatermarkOffsets` can keep waiting after its timeout"
      impact: stall
      introduced: v2.3.0
      fixed: v2.12.0
      reports: [https://github.com/confluentinc/librdkafka/pull/5201]
    - id: confluent-kafka-go/needless-rebootstrap
      title: A healthy client bootstraps again without need
      impact: errors
      introduced: v2.11.0
      fixed: v2.12.0
      reports: [https://github.com/confluentinc/librdkafka/issues/5178]
    - id: confluent-kafka-go/unmatched-pattern-cpu
      title: A subscription whose pattern matches none of many topics uses about 30% more CPU
      impact: delay
      introduced: v2.10.0
      fixed: v2.13.2
      reports: [https://github.com/confluentinc/librdkafka/pull/5324]
    - id: confluent-kafka-go/close-without-coordinator
      title: A consumer can crash when it closes while its coordinator is unavailable
      impact: panic
      since: v1.9.2
      fixed: v2.14.2
      reports: [https://github.com/confluentinc/librdkafka/pull/5327]
    - id: confluent-kafka-go/poll-interval-fatal
      title: Exceeding `max.poll.interval.ms` can be fatal for a KIP-848 member
      impact: stall
      introduced: v2.12.0
      fixed: v2.15.0
      reports: [https://github.com/confluentinc/librdkafka/pull/5488]
    - id: confluent-kafka-go/close-after-fatal-error
      title: "`Consumer.Close` hangs forever after a fatal error, such as a fenced instance ID"
      impact: stall
      since: v1.9.0
      fixed: v2.15.1
      reports: [https://github.com/confluentinc/confluent-kafka-go/pull/1588]
    - id: confluent-kafka-go/close-during-outage
      title: "`Consumer.Close` can hang during an outage"
      impact: stall
      since: v1.8.2
      reports: [https://github.com/confluentinc/librdkafka/issues/3740]

pulsar-client-go:
  releases: [
    v0.1.0, v0.1.1, v0.2.0, v0.3.0, v0.4.0, v0.5.0, v0.6.0, v0.7.0, v0.8.0, v0.8.1, v0.9.0, v0.10.0, v0.11.0, v0.11.1,
    v0.12.0, v0.12.1, v0.13.0, v0.13.1, v0.14.0, v0.15.0, v0.15.1, v0.16.0, v0.17.0, v0.18.0, v0.19.0, v0.20.0, v0.21.0,
    v0.22.0
  ]
  findings:
    - id: pulsar-client-go/flush-without-batching
      title: "`Flush` panics if batching is disabled"
      impact: panic
      feature: v0.10.0
      since: v0.11.0
      fixed: v0.11.1
      reports: [https://github.com/apache/pulsar-client-go/commit/5dc2a4909e]
    - id: pulsar-client-go/flush-incomplete
      title: "`Flush` can return before all earlier messages are sent"
      impact: loss
      introduced: v0.11.0
      fixed: v0.11.1
      reports: [https://github.com/apache/pulsar-client-go/commit/5c5af6ada9]
    - id: pulsar-client-go/pending-at-close
      title: Sends that are pending when the producer closes never complete
      impact: stall
      since: v0.11.0
      fixed: v0.11.1
      reports: [https://github.com/apache/pulsar-client-go/commit/a6b15dc39e]
    - id: pulsar-client-go/transaction-error
      title: A commit or abort panics on a network error
      impact: panic
      introduced: v0.11.0
      fixed: v0.12.0
      reports: [https://github.com/apache/pulsar-client-go/commit/062fefe12b]
    - id: pulsar-client-go/regex-discovery
      title: A regex consumer's topic discovery can deadlock
      impact: stall
      introduced: v0.1.0
      fixed: v0.12.0
      reports: [https://github.com/apache/pulsar-client-go/commit/72aed95ae1]
    - id: pulsar-client-go/topic-terminated
      title: A producer reconnects forever to a terminated topic
      impact: stall
      since: v0.3.0
      fixed: v0.12.0
      reports: [https://github.com/apache/pulsar-client-go/commit/ec846ff012]
    - id: pulsar-client-go/second-close
      title: Closing a client twice panics
      impact: panic
      since: v0.10.0
      fixed: v0.12.0
      reports: [https://github.com/apache/pulsar-client-go/commit/2a15a251d2]
    - id: pulsar-client-go/has-next-loop
      title: "`Reader.HasNext` spins for as long as the broker fails its request"
      impact: delay
      introduced: v0.1.0
      fixed: v0.12.1
      reports: [https://github.com/apache/pulsar-client-go/commit/a5f06793bd]
    - id: pulsar-client-go/zstd-crash
      title: Concurrent sends with ZSTD compression crash in a build with cgo
      impact: panic
      since: v0.12.0
      fixed: v0.12.1
      reports: [https://github.com/apache/pulsar-client-go/commit/0f0d5a8691]
    - id: pulsar-client-go/no-coordinator
      title: The client crashes if it enables transactions and the broker has no coordinator
      impact: panic
      introduced: v0.10.0
      fixed: v0.13.0
      reports: [https://github.com/apache/pulsar-client-go/commit/64d1e0053c]
    - id: pulsar-client-go/next-after-close
      title: "`Reader.Next` blocks forever on a closed reader"
      impact: stall
      since: v0.10.0
      fixed: v0.13.0
      reports:
        - https://github.com/apache/pulsar-client-go/commit/a09ae32253
        - https://github.com/apache/pulsar-client-go/issues/1218
    - id: pulsar-client-go/flush-drops-messages
      title: A message that is sent during `Flush` can be dropped
      impact: loss
      introduced: v0.11.1
      fixed: v0.13.1
      reports: [https://github.com/apache/pulsar-client-go/commit/e44bd0481c]
    - id: pulsar-client-go/flush-after-close
      title: "`Flush` panics on a closed producer"
      impact: panic
      introduced: v0.11.1
      fixed: v0.13.1
      reports: [https://github.com/apache/pulsar-client-go/commit/53fc938149]
    - id: pulsar-client-go/producer-close
      title: A producer's `Close` blocks for as long as it cannot reconnect
      impact: delay
      introduced: v0.11.0
      fixed: v0.13.1
      reports: [https://github.com/apache/pulsar-client-go/commit/b6df55c3f4]
    - id: pulsar-client-go/timeout-restarts
      title: Each reconnect restarts the timeout of pending sends, so they may never fail
      impact: delay
      since: v0.6.0
      fixed: v0.13.1
      reports: [https://github.com/apache/pulsar-client-go/commit/13a78684ee]
    - id: pulsar-client-go/key-based-batches
      title: Key-based batches are flushed out of sequence, and the broker disconnects
      impact: order
      since: v0.7.0
      fixed: v0.13.1
      reports: [https://github.com/apache/pulsar-client-go/commit/73fd374342]
    - id: pulsar-client-go/pool-deadlock
      title: The connection pool deadlocks when connections close during a reconnect
      impact: stall
      since: v0.13.0
      fixed: v0.14.0
      reports:
        - https://github.com/apache/pulsar-client-go/commit/98dc8d42ab
        - https://github.com/apache/pulsar-client-go/issues/1272
    - id: pulsar-client-go/unaligned-counter
      title: A producer crashes on 32-bit ARM
      impact: panic
      since: v0.13.1
      fixed: v0.14.0
      reports: [https://github.com/apache/pulsar-client-go/commit/188dba9b64]
    - id: pulsar-client-go/dead-letter-name
      title: Of consumers with the same name, only one can write to the dead-letter topic
      impact: stall
      introduced: v0.12.0
      fixed: v0.15.0
      reports: [https://github.com/apache/pulsar-client-go/commit/279e1d74c2]
    - id: pulsar-client-go/compressed-empty-payload
      title: A compressed message with an empty payload is discarded as corrupt
      impact: loss
      since: v0.10.0
      fixed: v0.15.0
      reports: [https://github.com/apache/pulsar-client-go/commit/69a06d5aeb]
    - id: pulsar-client-go/reader-at-latest
      title: A reader that starts at the latest message can hang
      impact: stall
      since: v0.15.0
      fixed: v0.15.1
      reports: [https://github.com/apache/pulsar-client-go/commit/2516598b8d]
    - id: pulsar-client-go/buffer-reused
      title: The buffer of a send that timed out is reused while it is still being written
      impact: errors
      since: v0.12.0
      fixed: v0.16.0
      reports:
        - https://github.com/apache/pulsar-client-go/commit/67c3d53d83
        - https://github.com/apache/pulsar-client-go/issues/1371
    - id: pulsar-client-go/concurrent-flushes
      title: One of several concurrent `Flush` calls can hang forever
      impact: stall
      introduced: v0.11.1
      fixed: v0.17.0
      reports:
        - https://github.com/apache/pulsar-client-go/commit/7a9a33c178
        - https://github.com/apache/pulsar-client-go/issues/1357
    - id: pulsar-client-go/invalid-url
      title: An invalid service or redirect URL panics
      impact: panic
      since: v0.13.0
      fixed: v0.17.0
      reports:
        - https://github.com/apache/pulsar-client-go/commit/06f4dd8bcf
        - https://github.com/apache/pulsar-client-go/issues/1402
    - id: pulsar-client-go/transactions-disabled
      title: "`NewTransaction` panics unless `EnableTransaction` is set"
      impact: panic
      introduced: v0.11.0
      fixed: v0.18.0
      reports: [https://github.com/apache/pulsar-client-go/commit/81f22893c3]
    - id: pulsar-client-go/empty-payload
      title: An unbatched message with properties and no payload is discarded as corrupt
      impact: loss
      since: v0.17.0
      fixed: v0.18.0
      reports: [https://github.com/apache/pulsar-client-go/commit/bdfa6a08d6]
    - id: pulsar-client-go/filtered-batch
      title: A consumer can panic on a reconnect after it has skipped a whole batch
      impact: panic
      since: v0.10.0
      fixed: v0.19.0
      reports: [https://github.com/apache/pulsar-client-go/commit/15bd915fcf]
    - id: pulsar-client-go/ack-while-growing
      title: An acknowledgement races with the addition of partitions, and can panic
      impact: panic
      since: v0.10.0
      fixed: v0.20.0
      reports: [https://github.com/apache/pulsar-client-go/commit/0129b2dd5d]
    - id: pulsar-client-go/request-during-disconnect
      title: A request that races with the close of its connection can panic
      impact: panic
      introduced: v0.6.0
      fixed: v0.20.0
      reports: [https://github.com/apache/pulsar-client-go/commit/dfdbc468c6]
    - id: pulsar-client-go/early-messages
      title: Messages that arrive immediately after a subscribe are dropped until a redelivery
      impact: loss
      since: v0.9.0
      fixed: v0.20.0
      reports: [https://github.com/apache/pulsar-client-go/commit/6db892c385]
    - id: pulsar-client-go/tombstones
      title: Messages with a null value are discarded, and a reader can hang on the last one
      impact: loss
      since: v0.8.0
      fixed: v0.20.0
      reports: [https://github.com/apache/pulsar-client-go/commit/fe8aaaf19b]
    - id: pulsar-client-go/failed-seek-stalls
      title: A consumer delivers nothing after a failed `Seek`, until it reconnects
      impact: stall
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1702]
    - id: pulsar-client-go/failed-seek-drops
      title: A failed `Seek` drops the messages that wait for the application
      impact: loss
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1713]
    - id: pulsar-client-go/give-up-while-subscribing
      title: A partition that gives up reconnecting during `Subscribe` causes a panic
      impact: panic
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1677]
    - id: pulsar-client-go/abort-after-failed-send
      title: A transaction cannot be aborted after a failed send, and blocks consumers until it times out
      impact: stall
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1681]
    - id: pulsar-client-go/oversized-key-batch
      title: With batching by key, one batch that is too large leaves the sends of the others without a result
      impact: stall
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1647]
    - id: pulsar-client-go/zero-queue-close
      title: A consumer without a queue cannot be closed while `Receive` waits
      impact: stall
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1676]
    - id: pulsar-client-go/close-behind-nacks
      title: A consumer's `Close` can hang while it redelivers negatively acknowledged messages
      impact: stall
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1660]
    - id: pulsar-client-go/tiny-nack-delay
      title: "`Subscribe` panics if the delay of negative acknowledgements is negative or tiny"
      impact: panic
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1593]
    - id: pulsar-client-go/redelivered-batch-unacknowledged
      title: The acknowledgements of a redelivered batch are dropped if a part of it was acknowledged before
      impact: duplicates
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1521]
    - id: pulsar-client-go/shared-routers-closed
      title: A consumer of several topics stops routing retries and dead letters once one of its topics closes
      impact: stall
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1700]
    - id: pulsar-client-go/seek-after-close
      title: "`Seek` never returns after the consumer has closed"
      impact: stall
      since: v0.21.0
      fixed: v0.22.0
      reports: [https://github.com/apache/pulsar-client-go/pull/1663]

rocketmq-clients:
  releases: [
    v5.0.1-rc.2, v5.0.1-rc.3, v5.0.1-rc.4, v5.0.1-rc.5, v5.1.0-rc.1, v5.1.1-rc1, v5.1.2, v5.1.3, v5.1.4
  ]
  findings:
    - id: rocketmq-clients/telemetry-goroutine
      title: A stopped client leaves its telemetry goroutine running
      impact: leak
      since: v5.0.1-rc.2
      fixed: v5.1.0-rc.1
      reports: [https://github.com/apache/rocketmq-clients/commit/e2c0b97aed]
    - id: rocketmq-clients/commit-hides-errors
      title: A transaction's `Commit` and `RollBack` return nil although they failed
      impact: loss
      introduced: v5.0.1-rc.2
      fixed: v5.1.4
      reports: [https://github.com/apache/rocketmq-clients/commit/f17e6dff29]
    - id: rocketmq-clients/stop-after-failed-start
      title: "`GracefulStop` panics on a client that has not started"
      impact: panic
      introduced: v5.0.1-rc.2
      fixed: v5.1.4
      reports: [https://github.com/apache/rocketmq-clients/commit/9d026ed53a]
    - id: rocketmq-clients/start-hangs
      title: "`Start` blocks forever if the client cannot synchronize its settings"
      impact: stall
      since: v5.1.3
      fixed: v5.1.4
      reports: [https://github.com/apache/rocketmq-clients/commit/73c415b5d8]
    - id: rocketmq-clients/receive-error
      title: After a stream error, a simple consumer's `Receive` waits for its whole timeout
      impact: delay
      introduced: v5.0.1-rc.2
      fixed: v5.1.4
      reports: [https://github.com/apache/rocketmq-clients/commit/6cc3717842]
    - id: rocketmq-clients/rejected-ack
      title: A push consumer treats a rejected acknowledgement as done while it still retries it
      impact: duplicates
      introduced: v5.1.3
      fixed: v5.1.4
      reports: [https://github.com/apache/rocketmq-clients/commit/bf4462c24b]
    - id: rocketmq-clients/callback-twice
      title: "`SendAsync` on a stopped producer calls its callback twice"
      impact: errors
      introduced: v5.0.1-rc.2
      fixed: v5.1.4
      reports: [https://github.com/apache/rocketmq-clients/commit/e9521d5da8]

rocketmq-client-go:
  releases: [
    v2.0.0, v2.1.0, v2.1.1, v2.1.2
  ]
  findings:
    - id: rocketmq-client-go/async-hides-rejection
      title: "`SendAsync` reports success although the broker rejected the message"
      impact: loss
      since: v2.1.1
      fixed: v2.1.2
      reports: [https://github.com/apache/rocketmq-client-go/commit/c8d06a661a]
    - id: rocketmq-client-go/queue-deadlock
      title: A push consumer deadlocks when its queue of pulled messages is full
      impact: stall
      since: v2.1.1
      fixed: v2.1.2
      reports: [https://github.com/apache/rocketmq-client-go/commit/de2dc05937]
    - id: rocketmq-client-go/expired-start
      title: A new group cannot read a topic whose first messages have expired
      impact: stall
      since: v2.1.1
      fixed: v2.1.2
      reports: [https://github.com/apache/rocketmq-client-go/issues/967]
    - id: rocketmq-client-go/trace-close
      title: Closing a client with tracing can panic just after its start
      impact: panic
      since: v2.0.0
      fixed: v2.1.2
      reports: [https://github.com/apache/rocketmq-client-go/commit/7ae788dead]
    - id: rocketmq-client-go/trace-without-queues
      title: Tracing panics if the trace topic has no queue
      impact: panic
      since: v2.0.0
      reports: [https://github.com/apache/rocketmq-client-go/commit/9b8bb010b3]
    - id: rocketmq-client-go/concurrent-subscribe
      title: "`Subscribe` on a running push consumer can crash on concurrent map access"
      impact: panic
      since: v2.1.2
      reports: [https://github.com/apache/rocketmq-client-go/commit/d857a13593]
