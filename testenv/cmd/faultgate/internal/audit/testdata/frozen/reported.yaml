# A fixed copy of the data of sarama up to v1.62.0 and of pulsar-client-go up to v0.21.0. Do not update it.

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

pulsar-client-go:
  releases: [
    v0.1.0, v0.1.1, v0.2.0, v0.3.0, v0.4.0, v0.5.0, v0.6.0, v0.7.0, v0.8.0, v0.8.1, v0.9.0, v0.10.0, v0.11.0, v0.11.1,
    v0.12.0, v0.12.1, v0.13.0, v0.13.1, v0.14.0, v0.15.0, v0.15.1, v0.16.0, v0.17.0, v0.18.0, v0.19.0, v0.20.0, v0.21.0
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
