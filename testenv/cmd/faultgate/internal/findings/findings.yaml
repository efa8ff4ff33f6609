# The bugs that were reproduced on a real broker; reported.yaml has the others. findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The versions under introduced, since
# and feature are model-labelled, from the source of the releases. After changing the cases or this file, run:
#
#   go generate ./testenv/cmd/faultgate

- name: pulsar-client-go
  module: github.com/apache/pulsar-client-go
  compiles: ">=v0.11.0"
  broker: Pulsar
  recommended: v0.21.0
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
      seen: {case: pulsartest/quota-exception/pulsar-client-go, with: v0.18.0, check: producer/resumes, symptom: stall}
      description: >-
        The namespace's backlog quota has the policy `producer_exception`, and the backlog is full. The client logs `stop
        reconnecting` once and gives up. Every later `Send` of this producer times out, even after the backlog is cleared. A
        new producer works.
      workaround: >-
        After the backlog is cleared, close the producer and create a new one.
      after_fix: >-
        The producer resumes once the backlog is cleared. Sends that are pending when the broker rejects the producer still
        fail with `ErrProducerBlockedQuotaExceeded`; retry them.
      reports:
        - https://github.com/apache/pulsar-client-go/pull/1457
        - https://github.com/apache/pulsar-client-go/pull/1134
        - https://github.com/milvus-io/milvus/issues/49932

    - title: A producer closes itself when a new partition cannot be added
      cases: [pulsarproducer/partition-added]
      impact: stall
      introduced: v0.1.1
      seen: {case: pulsartest/partition-not-ready/pulsar-client-go, with: v0.17.0, check: producer/closes, symptom: panic}
      description: >-
        A partition is added to a topic, and the request to create its producer times out. The client then closes the
        producers of the other partitions too, and all sends fail with `ProducerClosed`.
      workaround: >-
        Create a new producer when a send fails with `ProducerClosed`.

    - title: A consumer stops reading its partitions when a new one cannot be added
      cases: [pulsarconsumer/partition-not-ready]
      impact: stall
      feature: v0.1.1
      formerly: [pulsar-client-go/new-partition-rejected]
      description: >-
        Partitions are added to a topic, and the first subscription to one of them fails. Pulsar 3.0.2 causes this itself,
        with `Subscription is fenced`, if the client comes while the partitions are being created. The client closes the
        consumers of all partitions, and later subscribes to the new ones only. `Receive` returns no error. In v0.18.0,
        closing that consumer panics.
      workaround: >-
        Restart the consuming services after adding partitions.
      episode:
        schedule: consumer_start.warm-up_0ms.subscribe.metadata-error.a.x1_5ms.topic.partition-added.a
        fails: [v0.21.0]
        failures:
          - checks: [consumer/complete]
            schedule: '\.topic\.partition-added'

    - title: A consumer skips its queued messages when a reconnect is interrupted
      cases: [pulsarconsumer/resubscribe-lost]
      impact: stall
      description: >-
        The connection is lost again while a consumer resubscribes. The client then reconnects twice, and the second time
        clears the queue of a consumer that is already connected. Later messages arrive, but the cleared ones stay in the
        backlog until the next reconnect. The broker logs `Consumer with the same id is already created`.
      workaround: >-
        Acknowledge individually, not cumulatively, and recreate a consumer whose oldest unacknowledged message keeps aging.

    - title: A producer reconnects without a pause while the broker cannot store messages
      cases: [pulsartest/storage-fails/pulsar-client-go]
      impact: delay
      description: >-
        While no bookie is available, the broker accepts a producer, fails its write with `PersistenceError` and disconnects
        it. Each successful reconnect resets the client's back-off, so it reconnects and resends its whole queue many times
        a second.
      workaround: >-
        Pause sending after a send has timed out. The reconnects stop when no message is pending.

    - title: A partition stops sending when a blocked send is canceled just as room is freed
      id: pulsar-client-go/canceled-while-full
      impact: stall
      introduced: v0.6.0
      seen: {case: pulsartest/buffers-full/pulsar-client-go, with: v0.21.0, sometimes: true}
      formerly: [pulsar-client-go/cancel-in-full-queue]
      description: >-
        A send waits for room below `MaxPendingMessages`, and its context ends at the moment that a receipt frees that
        room. The goroutine that handles receipts then blocks in `(*semaphore).Release` until another send waits, so
        callbacks or `Close` never complete. The race is rare. The claim does not list it, because the entry would also
        excuse a wrapper that loses room in its queue.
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
        When pending messages reach `MemoryLimitBytes`, as during an outage, each blocked send polls for room without a pause.
      workaround: >-
        None has been tested.

    - title: Send ignores its timeout while the broker is down
      cases: [pulsarproducer/send-timeout]
      impact: delay
      feature: v0.4.0
      seen: {case: pulsartest/sends-time-out/pulsar-client-go, with: v0.16.0, check: send/times-out, symptom: stall}
      description: >-
        After the broker is killed, `Send` blocks past its `SendTimeout` until the broker is back.
      workaround: >-
        Call `Send` in a goroutine and enforce the timeout yourself. The message may still be sent when the broker is back.

    - title: A reader skips messages after a reconnect
      cases: [pulsarquota/reader-reconnects, pulsartest/reader-queue/pulsar-client-go]
      impact: loss
      description: >-
        When a reader reconnects, it silently skips the rest of the batch that it was reading. The test missed 2 of 10
        messages, and one message without batching. It can also deliver messages again that it had dispatched but not yet
        returned from `Next`.
      workaround: >-
        Use `Subscribe` instead of `CreateReader`, and acknowledge each message.
      workaround_run: A consumer missed no messages in the same test.
      episode:
        failures:
          - checks: [consumer/no-replay, consumer/complete, consumer/order]
            schedule: '_api=reader.*((ms|start)\.(connections|topic|message|flow|ack|last-message-id)\.|(_client=kept|_seek=true).*\.(metadata|lookup|subscribe)\.)'

    - title: A reader with an inclusive start repeats a message after a reconnect
      cases: [pulsarconsumer/reader-repeats]
      impact: duplicates
      description: >-
        A reader with `StartMessageIDInclusive` reconnects, for example because its topic is unloaded. It resubscribes at
        the latest message that `Next` has returned, and returns that message a second time.
      workaround: >-
        Leave `StartMessageIDInclusive` out, which a reader from `EarliestMessageID` does not need. Otherwise skip a message
        whose ID equals that of the previous one.
      workaround_run: A reader without that option repeated nothing in the same test.

    - title: A zero-queue consumer stalls after a broker restart
      cases: [pulsarconsumer/zero-queue-killed]
      impact: stall
      introduced: v0.13.0
      description: >-
        A consumer with `EnableZeroQueueConsumer` is waiting in `Receive` when the broker restarts or the topic is unloaded.
        It reconnects, but `Receive` never returns and no error is reported.
      workaround: >-
        Do not set `EnableZeroQueueConsumer`. A consumer with a receiver queue resumes.

    - title: A consumer stalls after a broker crash loses its acknowledgements
      cases: [pulsarconsumer/acks-lost]
      impact: stall
      feature: v0.10.0
      seen: {case: pulsartest/window-redelivered/pulsar-client-go-cumulative, with: v0.12.0, check: consumer/resumes, symptom: stall}
      description: >-
        The broker is killed before it persists a cumulative acknowledgement, and redelivers the messages after its restart.
        The client drops them as duplicates and never requests more, so `Receive` blocks forever without an error. A new
        consumer receives messages immediately.
      workaround: >-
        Monitor for consumers that receive nothing while their backlog grows, and recreate their client.

    - title: A chunked message is never delivered after a reconnect
      cases: [pulsarconsumer/chunks-interrupted]
      impact: loss
      feature: v0.10.0
      description: >-
        A producer with `EnableChunking` sends a large message, and the consumer loses its connection between two chunks.
        The broker redelivers the first chunks, and the client discards all of them. The message stays in the backlog; the
        only sign is `Received unexpected chunk` in the client's log.
      workaround: >-
        Do not enable chunking.

    - title: A consumer closes itself after its connection is silently dropped
      cases: [pulsartest/connections-silent/pulsar-client-go]
      impact: stall
      brokers: {before: 3.0.0}
      introduced: v0.20.0
      description: >-
        The connection of an exclusive consumer is silently dropped, for example by a firewall. The client reconnects before
        the broker notices, and is rejected with `ConsumerBusy`. Since v0.20.0 the client treats that error as fatal:
        `Receive` returns `ConsumerClosed` and the consumer never resumes. v0.19.0 retries until the broker notices.
      workaround: >-
        Subscribe again when `Receive` returns `ConsumerClosed`. Or run Pulsar 3.0.2, which probes the old connection; there
        the consumer resumes after 21 s.
      episode:
        failures:
          - checks: [calls/errors-hidden]
            cause: 'ConsumerClosed|consumer state is closed'
            schedule: '\.subscribe\.consumer-busy'

    - title: Consumers get the messages of an aborted transaction
      cases: [pulsartxn/aborted-delivered]
      impact: duplicates
      introduced: v0.11.0
      description: >-
        A producer sends a message in a transaction, and aborts that. It has put the transaction's ID only into the
        command, and not into the message's metadata, by which the broker filters. Consumers get the aborted message,
        so a transaction that is retried takes effect twice.
      workaround: >-
        Do not rely on an abort: give each message a key by which its consumers recognize one that must not count.

    - title: A message that follows a producer's transaction is never delivered
      cases: [pulsartxn/plain-after-commit]
      impact: stall
      introduced: v0.11.0
      description: >-
        A producer with batching, which is the default, sends a message without a transaction after one with a transaction.
        It reuses the ID of that ended transaction, which the broker takes for open again. The send succeeds, but consumers
        do not get the message.
      workaround: >-
        Use separate producers for messages with and without transactions, or set `DisableBatching`.

    - title: No transaction can begin after a broker restart
      cases: [pulsartxn/killed]
      impact: stall
      feature: v0.11.0
      description: >-
        After the broker is killed and restarted, producers and consumers resume, but `NewTransaction` always returns
        `connection closed`. A new client can commit transactions.
      workaround: >-
        Create a new client when `NewTransaction` returns `connection closed`.

    - title: A closed producer keeps its exclusive access to a topic
      cases: [pulsarexclusive/closed-while-reconnecting, pulsartest/closed-while-reconnecting/pulsar-client-go]
      impact: stall
      description: >-
        A producer is closed while it reconnects. `Close` returns, but the producer is registered with the broker again. If
        it has exclusive access, all other producers of the topic are rejected with `ProducerFenced` until the old client's
        connections close.
      workaround: >-
        Close the client along with the producer. The broker drops the producer with its connection.

    - title: A client locks itself out of a topic when CreateProducer times out
      cases: [pulsarexclusive/creation-timed-out]
      impact: stall
      feature: v0.10.0
      seen: {case: pulsartest/creation-times-out/pulsar-client-go, with: v0.11.0, check: broker/no-producer, symptom: stall}
      description: >-
        `CreateProducer` requests exclusive access and times out, although the broker has registered the producer. A retry
        by the same client is rejected with `ProducerFenced`, because its first producer holds the topic.
      workaround: >-
        Close the client and create a new one.
      after_fix: >-
        The client closes a producer whose creation timed out.

    - title: A producer with MaxReconnectToBroker gives up silently
      cases: [pulsarquota/max-reconnect]
      impact: stall
      feature: v0.3.0
      description: >-
        A producer exhausts `MaxReconnectToBroker` while the broker rejects it. The producer stays open, but every `Send`
        times out, even once the broker would accept it again.
      workaround: >-
        Leave `MaxReconnectToBroker` unset, so that the client retries forever. If you need the limit, replace the producer
        when its sends keep timing out.

    - title: errors.Is does not match the quota error of CreateProducer
      cases: [pulsarquota/new-producer-typed]
      impact: diagnostics
      feature: v0.12.0
      description: >-
        `CreateProducer` fails on a topic that exceeds its backlog quota. `errors.Is(err,
        pulsar.ErrProducerBlockedQuotaExceeded)` is false for this error, although it is true for a rejected `Send`.
      workaround: >-
        Look for `ProducerBlockedQuotaExceeded` in the error text.

    - title: A producer reports an authentication failure as a timeout
      cases: [pulsarsecurity/refused-typed]
      impact: diagnostics
      description: >-
        The broker rejects the client's token, for example because it has expired. `CreateProducer` returns
        `context.DeadlineExceeded` after its timeout, as if the broker were down, and sends of a running producer fail with
        `TimeoutError`.
      workaround: >-
        Look for `Failed to authenticate` in the client's log.

    - title: With deduplication, a message that another one overtakes is acknowledged but lost
      id: pulsar-client-go/overtaken-sequence
      impact: loss
      since: v0.12.0
      description: >-
        A broker that deduplicates drops and acknowledges a message whose sequence ID is below one that it has stored.
        The client sends IDs out of order in two ways, and no fault is needed. A message with `DeliverAfter`,
        `DeliverAt`, `DisableReplication` or `ReplicationClusters` bypasses the open batch and overtakes it, even if one
        goroutine sends both. And a message that is not batched gets its ID before it is queued, so a concurrent send
        can overtake it.
      workaround: >-
        Keep batching enabled, and give delayed messages and those with replication settings a producer of their own.
        Call that producer, and any with `DisableBatching`, from one goroutine at a time.
      workaround_run: The exported test runs it with delayed messages.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1407
        - https://github.com/apache/pulsar-client-go/pull/1411
      episode:
        schedule: producer_buffer=3_unbatched=true_start.metadata.service-not-ready.x1_start.warm-up_0ms.send.a.x1_42ms.producer.response-lost.x1_hit3ms.send.b.x7_hit38ms.send-sync.c.x2_hit38ms.send.b.x1
        fails: [v0.21.0]
        failures:
          - checks: [topic/no-loss]
            schedule: '_unbatched=true.*(\.(send[a-z-]*|stream)\.a\..*\.(send[a-z-]*|stream)\.[bc]\.|\.(send[a-z-]*|stream)\.b\..*\.(send[a-z-]*|stream)\.[ac]\.|\.(send[a-z-]*|stream)\.c\..*\.(send[a-z-]*|stream)\.[ab]\.)'

    - title: A consumer discards an empty message that is not in a batch
      id: pulsar-client-go/empty-message-discarded
      impact: loss
      since: v0.11.0
      seen: {case: pulsartest/feature-empty-values/pulsar-client-go, with: v0.21.0}
      description: >-
        The consumer takes a message without a payload and without properties for a damaged batch, and acknowledges it
        unseen. No fault is needed. v0.21.0 excepts a null value, but not an empty one. The claim shows it as
        the warning `records/empty`.
      workaround: >-
        Give each empty message a property.
      workaround_run: The exported test runs it.

    - title: A send that races with Close panics
      id: pulsar-client-go/send-during-close-panics
      impact: panic
      introduced: v0.11.1
      description: >-
        `Close` closes the channel on which a concurrent send hands over its message.
      workaround: >-
        Call `Close` only after all calls of `Send` and `SendAsync` have returned.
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
        `Close` ends the event loop while requests are still queued for it. `Send` or `Flush` never returns, or the callback of `SendAsync` is never called.
      workaround: >-
        Call `Close` only after all sends and flushes have completed.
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

    - title: A send with more chunks than MaxPendingMessages never completes
      id: pulsar-client-go/chunks-exceed-queue
      impact: stall
      feature: v0.10.0
      since: v0.12.0
      description: >-
        A send takes one place in the queue for each of its chunks before it sends any.
      workaround: >-
        Keep `MaxPendingMessages` above the number of chunks of all concurrent sends.
      reports:
        - https://github.com/apache/pulsar-client-go/issues/1448
      episode:
        schedule: producer_buffer=1_chunks=true_unbatched=true_0ms.send-large.a.x1
        fails: [v0.21.0]
        failures:
          - checks: [calls/complete]
            cause: '^(the callback of SendAsync|(Send|SendAsync|Flush) does)'
            schedule: '_buffer=\d_chunks=true.*send-large'

    - title: An Ack or HasNext that races with Close never returns
      id: pulsar-client-go/ack-during-close
      impact: stall
      feature: v0.9.0
      since: v0.10.0
      description: >-
        `HasNext`, and `Ack` with `AckWithResponse`, wait for the event loop that `Close` has ended.
      workaround: >-
        Call `Close` only after all calls of `Ack` and `HasNext` have returned.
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

    - title: GetLastMessageIDs never returns if the consumer is closed during an outage
      id: pulsar-client-go/last-ids-during-close
      impact: stall
      feature: v0.13.0
      since: v0.13.0
      description: >-
        `GetLastMessageIDs` retries its failed request without checking whether the consumer has been closed meanwhile.
        It then waits for the event loop that `Close` has ended, whatever `OperationTimeout` is.
      workaround: >-
        Call `Close` only after all calls of `GetLastMessageIDs` have returned.
      episode:
        schedule: consumer_6ms.close-in-outage.b.30ms_24ms.call-last-ids.b
        fails: [v0.21.0]
        failures:
          - checks: [calls/complete]
            cause: '^call-last-ids does not return from pulsar\.\(\*partitionConsumer\)\.getLastMessageID'

    - title: A ReconsumeLater that races with Close never returns
      id: pulsar-client-go/reconsume-during-close
      impact: stall
      feature: v0.3.0
      since: v0.9.0
      description: >-
        `ReconsumeLater` hands its message to a goroutine over a channel without a buffer. `Close` ends that goroutine.
        So does a consumer that closes itself because its reconnect is rejected with `ConsumerBusy`.
      workaround: >-
        Call `Close` only after all calls of `ReconsumeLater` have returned.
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

    - title: With AckWithResponse, each ReconsumeLater blocks the connection until OperationTimeout
      id: pulsar-client-go/reconsume-with-ack-response
      impact: stall
      feature: v0.9.0
      since: v0.10.0
      description: >-
        Once the retry topic has stored a message, the client acknowledges the original on the goroutine that reads the
        connection. That goroutine then waits for a response which it would have to read itself. No fault is needed.
      workaround: >-
        Do not combine `RetryEnable` with `AckWithResponse`.
      episode:
        schedule: consumer_ack-response=true_dead-letters=return_start.warm-up_max.recovery-ms.2000
        fails: [v0.21.0]
        failures:
          - checks: [consumer/resumes, consumer/complete]
            schedule: '_ack-response=true.*_dead-letters=return'
          - checks: [costs/bounded]
            schedule: '_ack-response=true.*_dead-letters=return.*_max\.recovery-ms\.'

    - title: With batch index acknowledgements, ReconsumeLater can deadlock a consumer whose queue is small
      id: pulsar-client-go/reconsume-with-full-queue
      impact: stall
      feature: v0.10.0
      since: v0.20.0
      description: >-
        A new consumer gets batches that are partly acknowledged, and more of them than its queue holds. The goroutine that
        reads the connection waits for room, while `ReconsumeLater` waits for a producer that needs the same connection.
      workaround: >-
        Do not combine `RetryEnable` with `EnableBatchIndexAcknowledgment`.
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
      since: v0.9.0
      description: >-
        `Subscribe` starts the router of `DLQ` before it contacts the broker, and only the consumer's `Close` ends it.
        A service that repeats `Subscribe` during an outage gains a goroutine with each attempt.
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

    - title: A consumer of several topics silently stops reading one whose reconnect is rejected
      id: pulsar-client-go/one-topic-given-up
      impact: stall
      since: v0.9.0
      description: >-
        After an error such as `TopicNotFound`, the client closes its consumer of that topic. `Receive` returns no error,
        and the topic is never read again.
      workaround: >-
        Use one consumer for each topic, and subscribe again when `Receive` fails.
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
        A reconnect is rejected with `TopicNotFound`, and the partition's producer closes itself. Its reconnecting goroutine
        outlives `Close`. A send at that moment can panic or never complete, as one does that races with `Close`.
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
        `Subscribe` closes the other partitions after one has failed. A partition that is reconnecting then waits for its
        dispatcher, which starts only once all partitions have subscribed.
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
        A connection breaks during `Close`, and the reconnect finishes afterwards. The new connection and its goroutines remain.
      workaround: >-
        None has been tested.
      episode:
        schedule: producer_start.close-producer.request-lost.x1
        fails: [v0.21.0]
        failures:
          - checks: [goroutines/released]
            cause: '^a goroutine of internal\.\(\*connection'
            schedule: '(start|ms)\.([a-z-]+\.[a-z][a-z]|close-in-outage)'

- name: Pulsar
  broker: Pulsar
  recommended: 4.2.4
  findings:
    - title: A compacted topic loses its keys when its messages expire
      cases: [pulsarconsumer/compacted-expired]
      impact: loss
      since: 3.0.0
      fixed: 3.2.0
      backports: [3.0.3, 3.1.3]
      description: >-
        Messages expire in all subscriptions of a compacted topic. That includes the compactor's own, `__compaction`. Once
        the topic has been unloaded, a reader with `ReadCompacted` gets no key from before the expiry, whether that key had
        been compacted or not. The case uses the admin API, and the public report names a message TTL as a cause too.
      workaround: >-
        Set no message TTL on a compacted topic, and expire messages only in subscriptions that you name.

    - title: A consumer skips its backlog after that was analyzed
      cases: [pulsarconsumer/backlog-analyzed]
      impact: loss
      since: 3.0.0
      fixed: 3.2.1
      backports: [3.0.3, 3.1.3]
      description: >-
        An operator or a monitor calls `analyzeBacklog` of the admin API while a consumer is connected and has a backlog.
        The call moves the subscription's read position to the end. The consumer gets what it had prefetched, and then
        only new messages. The skipped ones stay in the backlog, unless the consumer acknowledges cumulatively.
      workaround: >-
        Read the backlog from the topic's statistics. After an analysis, unload the topic, so that the subscription
        resumes at its first unacknowledged message.

    - title: A consumer of a compacted topic gets its acknowledged messages again
      cases: [pulsarconsumer/compacted-replay]
      impact: duplicates
      since: 3.0.0
      fixed: 3.2.0
      backports: [3.0.3, 3.1.3]
      description: >-
        A consumer with `ReadCompacted` reconnects, as it does when its topic is unloaded. The broker ignores the
        subscription's position, and delivers all compacted messages again.
      workaround: >-
        Leave `ReadCompacted` out for a subscription that has to resume, or make the handler idempotent.
      reports:
        - https://github.com/apache/pulsar/issues/21074
        - https://github.com/apache/pulsar/pull/21187

    - title: A consumer without a backlog gets a compacted topic again
      cases: [pulsarconsumer/compacted-caught-up]
      impact: duplicates
      description: >-
        A consumer with `ReadCompacted` has acknowledged every message when its topic is unloaded. It then gets all
        compacted messages again. On 3.0.2 that happens with a backlog too, and 3.0.7 has neither bug. According to its
        source, 4.2.4 moves the subscription to the start of the next ledger, and then takes it for one that has read nothing.
      workaround: >-
        Leave `ReadCompacted` out for a subscription that has to resume, or make the handler idempotent.

    - title: A reader never reaches the end of a topic with transactions
      cases: [pulsartxn/reader-at-end]
      impact: stall
      since: 3.0.2
      fixed: 3.2.3
      backports: [3.0.5]
      description: >-
        A topic ends with a committed transaction. The broker names the transaction's marker as the last message, but never
        delivers it. `HasNext` of a reader stays true, and `Next` blocks until another message is sent. The public report
        is about the markers of replicated subscriptions, which have the same effect.
      workaround: >-
        Give `Next` a deadline, or send a message outside of a transaction before you read to the end.

    - title: A consumer stays blocked after it has acknowledged its messages
      cases: [pulsarconsumer/unacked-limit]
      impact: stall
      since: 3.2.0
      fixed: 4.0.3
      backports: [3.0.10, 3.3.5]
      description: >-
        A consumer of a shared subscription reaches a `maxUnackedMessagesPerConsumer` of 1. The broker does not unblock it
        when it acknowledges that message, so it receives nothing more. The public report also has higher limits.
      workaround: >-
        Raise `maxUnackedMessagesPerConsumer` well above the number of messages that a consumer holds.
      reports:
        - https://github.com/apache/pulsar/issues/22657
        - https://github.com/apache/pulsar/pull/23796

    - title: No producer can send while the broker evicts a backlog
      cases: [pulsarquota/backlog-eviction-precise-age]
      impact: stall
      description: >-
        With the quota policy `consumer_backlog_eviction` and `preciseTimeBasedBacklogQuotaCheck=true`, an eviction can
        block all sends to the topic, including those of new producers. In 4 of 11 runs no send was acknowledged for at
        least 18 s.
      workaround: >-
        Keep the default, `preciseTimeBasedBacklogQuotaCheck=false`. Sends then continue during an eviction.

- name: franz-go
  module: github.com/twmb/franz-go
  compiles: ">=v1.16.1"
  broker: Kafka
  recommended: v1.22.4
  findings:
    - title: A commit that is cancelled during a rebalance never returns
      cases: [kafkatest/long-rebalance/franz-go]
      impact: stall
      feature: v1.13.2
      seen: {case: kafkatest/long-rebalance/franz-go, with: v1.16.0, check: consumer/closes, symptom: stall}
      description: >-
        A synchronous commit waits for a rebalance, and its context ends meanwhile. The call deadlocks, and does not return
        after the rebalance either.
      workaround: >-
        Give synchronous commits a context that does not end.
      reports:
        - https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md

    - title: Close hangs while the group keeps rebalancing
      cases: [kafkatest/endless-rebalance/franz-go]
      impact: delay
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
      seen: {case: kafkatest/commit-unconfirmed/franz-go, with: v1.22.3, check: topic/abort-holds, symptom: phantom}
      description: >-
        The coordinator accepts a commit and dies before it responds. `EndTransaction` with `TryCommit` returns an error
        after 2.7 s. The `TryAbort` that the client's documentation prescribes then succeeds, although the records are
        committed. A service that resends them creates duplicates.
      workaround: >-
        Do not trust an abort that follows a failed commit. Look for the records with a `read_committed` consumer before you
        resend them, or deduplicate downstream.
      after_fix: >-
        `EndTransaction` retries the commit until the coordinator responds, so pass it a context with a deadline.
      reports: [https://github.com/twmb/franz-go/issues/855, https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md]

    - title: A client whose commit failed cannot begin another transaction
      cases: [kafkatxn/unconfirmed-commit-same-client]
      impact: stall
      description: >-
        A commit returns a network error because the coordinator is down. The following abort fails with `PRODUCER_FENCED`,
        which is fatal for the client. No record is lost or duplicated.
      workaround: >-
        Close the client and create a new one with the same transactional ID.
      after_fix: >-
        The commit waits for its coordinator instead of failing.

    - title: A commit keeps waiting for a hung coordinator after failover
      cases: [kafkatxn/commit-takeover, kafkatxn/exactly-once]
      impact: stall
      description: >-
        The transaction coordinator hangs with its connections open. Another broker takes over within 10 s, but the client
        keeps retrying the old one. In v1.22.3 `EndTransaction` returns an error after 31 s. In v1.22.4 it blocks for at
        least 60 s, which also stalled a transactional pipeline in one of ten runs.
      workaround: >-
        Give `EndTransaction` a deadline slightly longer than `broker.session.timeout.ms` (9 s by default). When it expires,
        close the client and create a new one with the same transactional ID.

    - title: A transactional consumer skips the records of an aborted transaction
      cases: [kafkatxn/aborted-while-moved]
      impact: loss
      seen: {case: kafkatest/handler-fails-in-move/franz-go-transact-session, with: v1.21.3, check: consumer/no-early-commit, symptom: loss}
      description: >-
        A partition's leader changes, and a `GroupTransactSession` aborts before the new leader responds to the client's
        `OffsetForLeaderEpoch` request. The session then silently skips that transaction's input records instead of
        consuming them again.
      workaround: >-
        After an abort, close the session and create a new one, which starts at the committed offsets.

    - title: Sends block forever after MaxBufferedBytes is reached
      cases: [kafkaproducer/bytes-full]
      impact: stall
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
      seen: {case: kafkatest/buffers-full/franz-go, with: v1.17.1, check: producer/resumes, symptom: stall}
      description: >-
        The producer's buffer is full while a broker hangs. A blocked send is canceled, for example by a request timeout,
        just as the broker recovers. No later send of this client returns, even when its context ends.
      workaround: >-
        Restart the service.

    - title: A consumer takes 46 s to join its group while the coordinator hangs
      cases: [kafkatxn/join-takeover]
      impact: delay
      description: >-
        A consumer joins while the group coordinator hangs. Another broker takes over, but the client keeps retrying the old
        one until its session timeout (45 s by default) expires.
      workaround: >-
        Restart the consumer after the failover. A new consumer joins immediately.

    - title: A consumer group stops committing while its coordinator hangs
      cases: [kafkatest/coordinator-hangs/franz-go]
      impact: stall
      description: >-
        The group coordinator hangs. Another broker takes over within seconds, but a running consumer keeps retrying the old
        one. Commits resumed after 101 s in one test and not within 120 s in another, and consumption pauses for part of
        that time. If the consumer exits meanwhile, the uncommitted records are redelivered.
      workaround: >-
        Set `kgo.RequestTimeoutOverhead(5*time.Second)` and `kgo.SessionTimeout(10*time.Second)`; commits then resumed after
        21 s and 36 s in two runs.

    - title: A client with ConsumeRegex cannot produce to a new topic after an outage
      cases: [kafkaproducer/new-topic]
      impact: stall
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
        partitions`. Other releases buffer them until a leader is elected.
      workaround: >-
        Retry records that fail with `no usable partitions`.

    - title: Acknowledged records are lost after earlier sends are canceled
      cases: [kafkatest/callers-give-up/franz-go]
      impact: loss
      seen: {case: kafkatest/callers-give-up/franz-go, with: v1.20.6, check: topic/no-loss, symptom: loss}
      description: >-
        A follower hangs, and the contexts of `ProduceSync` calls end before their records are acknowledged. When the
        follower recovers, the producer reuses their sequence numbers. The broker treats the next records as duplicates and
        acknowledges them without storing them. No error is reported.
      workaround: >-
        Do not let a record's context end before the record is acknowledged, and set neither `RecordRetries` nor
        `RecordDeliveryTimeout`.
      reports: [https://github.com/twmb/franz-go/issues/1217]

    - title: An acknowledged record is lost after a send is canceled during a leader change
      cases: [kafkaproducer/given-up]
      impact: loss
      seen: {case: kafkatest/retries-rejected/franz-go, with: v1.22.1, check: topic/no-loss, symptom: loss}
      description: >-
        A leader stores a record and is killed before it responds. The new leader rejects the retry until enough replicas
        are in sync, and meanwhile the record's context ends. The producer reuses the sequence number, so the broker treats
        the next record as a duplicate and acknowledges it without storing it. No error is reported.
      workaround: >-
        Do not let a record's context end before the record is acknowledged, and set neither `RecordRetries` nor
        `RecordDeliveryTimeout`.

    - title: A committed transaction loses records after an earlier one gave up during a leader change
      id: franz-go/sequence-reused-after-abort
      impact: loss
      since: v1.16.1
      description: >-
        A leader stores a batch, loses its leadership, and responds with `NOT_LEADER_OR_FOLLOWER`; or its response is
        lost, and the retry gets that error or `MESSAGE_TOO_LARGE`. The records' context ends, or `RecordRetries` is
        used up, and the transaction is aborted. The next one reuses the sequence numbers, so the broker acknowledges
        its batch as a duplicate without storing it. The commit succeeds. Kafka 4 prevents this only with the feature
        `transaction.version=2`, which an upgraded cluster lacks until an operator enables it, and which a client with a
        low `MaxVersions` does not use.
      workaround: >-
        Replace the client after a transaction in which a record has failed.
      workaround_run: The exported test runs it.
      episode:
        schedule: transactions_partitioner=first_start.warm-up_0ms.produce.applied-not-leader-or-follower.x6_1ms.commit.x1_hit5ms.cancel
        fails: [v1.22.4]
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
        failures:
          - checks: [consumer/complete]
            schedule: '_block-rebalance=true_commits=transactions.*\.(member-evicted|block-handler|heartbeat|join-group|sync-group|offset-fetch|find-coordinator|api-versions|connections|[a-z-]*group-heartbeat)\.'

    - title: A transaction waits for the next metadata refresh if its coordinator has a new address
      id: franz-go/coordinator-address
      impact: stall
      since: v1.16.1
      description: >-
        The client's metadata has a former address of the transaction coordinator. It takes only the broker's ID from the
        response to FindCoordinator, and keeps dialing that address without refreshing its metadata. Records wait meanwhile.
      workaround: >-
        None has been tested. `MetadataMaxAge` limits the time until the next refresh.
      episode:
        schedule: transactions_start.metadata.former-address.x3_0ms.abort.x1
        expected: >-
          The transaction proceeds without waiting for the periodic metadata refresh.
        fails: [v1.22.4]
        failures:
          - checks: [calls/complete]
            cause: '^Transact does not return'
            schedule: '\.metadata\.former-address'

    - title: A member never fetches its partitions after four `UNKNOWN_TOPIC_ID` responses to OffsetFetch
      id: franz-go/offset-fetch-unknown-topic-id
      impact: stall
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

    - title: GroupTransactSession.End does not retry a timeout of its offset commit
      id: franz-go/txn-offset-commit-not-retried
      impact: errors
      since: v1.16.1
      description: >-
        One `REQUEST_TIMED_OUT` or `UNKNOWN_TOPIC_OR_PARTITION` in the response to TxnOffsetCommit makes `End` return an
        error, although both are retriable.
      workaround: >-
        Replace the client after an error of `End`.
      episode:
        schedule: consumer_commits=transactions_start.txn-offset-commit.applied-request-timed-out.a.x1
        fails: [v1.22.4]
        failures:
          - checks: [calls/errors-hidden]
            cause: 'unable to commit transaction offsets.*(REQUEST_TIMED_OUT|UNKNOWN_TOPIC_OR_PARTITION)'

    - title: A record's callback is never called after a batch is rejected with `UNKNOWN_PRODUCER_ID`
      id: franz-go/callback-never-called
      impact: stall
      description: >-
        While a producer streams records, one partition's batch is rejected with `UNKNOWN_PRODUCER_ID`, and another
        with `NOT_ENOUGH_REPLICAS`. A record then gets no outcome. The cause was not traced; the first and the fixed
        release both changed when a partition that lingers is drained.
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
      introduced: v1.15.3
      seen: {case: kafkatest/records-expire/franz-go, with: v1.21.6, check: consumer/reads-retained, symptom: stall}
      description: >-
        A consumer is disconnected until retention deletes the records at its position. It then resets to the timestamp of
        the last record that it consumed, and silently skips records with older timestamps, such as those of a producer with
        a slow clock.
      workaround: >-
        Set `message.timestamp.type=LogAppendTime` on the topic, so that timestamps increase.

    - title: A record that is marked after its partition was revoked rewinds the group
      cases: [kafkaconsumer/late-mark]
      impact: duplicates
      since: v1.20.7
      description: >-
        A consumer with `AutoCommitMarks` calls `MarkCommitRecords` for a record whose partition it has lost in a rebalance.
        The next automatic commit takes that partition back to the record, and its later records are delivered again.
      workaround: >-
        Track the partitions in `OnPartitionsRevoked` and `OnPartitionsLost`, and do not mark their records afterwards.

    - title: A rack-aware consumer stalls after its preferred replica is killed
      cases: [kafkaconsumer/nearest-killed]
      impact: stall
      description: >-
        A consumer with `Rack` fetches from the replica in its rack, and that broker is killed. Although the leader is up,
        the client stays with the dead broker and consumes nothing for at least 30 s.
      workaround: >-
        Do not set `Rack`. The consumer then fetches from the leaders.

    - title: A consumer that commits each record stalls after its coordinator moves
      cases: [kafkaconsumer/coordinator-moved]
      impact: stall
      seen: {case: kafkatest/coordinator-lookup-slow/franz-go, with: v1.15.3, check: consumer/resumes, symptom: stall}
      description: >-
        The group coordinator moves, and discovering the new one takes seconds. Meanwhile the service calls `CommitOffsets`
        for each record. The client then stops managing its group: it neither consumes nor rejoins.
      workaround: >-
        Commit with `CommitOffsetsSync`, which the next commit does not cancel.

    - title: Close blocks for 46 s while the coordinator hangs
      cases: [kafkatxn/close-while-joining]
      impact: delay
      feature: v1.15.0
      description: >-
        A service shuts down while its consumer is joining a group whose coordinator hangs. `Close` takes 46 s, even after
        `LeaveGroupContext` with a canceled context, which is documented to make `Close` return immediately.
      workaround: >-
        Call `Close` in a goroutine, and exit after your own deadline.

    - title: A consumer without a group does not report authentication failures
      cases: [kafkasecurity/consumer-without-group]
      impact: diagnostics
      description: >-
        The password of a consumer with directly assigned partitions is changed. Once its session expires, authentication
        fails. `PollFetches` returns neither records nor an error; `SASL_AUTHENTICATION_FAILED` appears only in the client's
        log. Producers and group consumers do return the error.
      workaround: >-
        Call `Client.Ping` periodically, for example in a health check. It returns the error.

    - title: A consumer stalls silently after its topic is recreated
      cases: [kafkametadata/recreated-topic-consumer]
      impact: stall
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
      cases: [kafkatest/topic-recreated/franz-go]
      impact: stall
      introduced: v1.22.0
      design: true
      description: >-
        A topic is deleted and recreated. Once the producer has refreshed its metadata, each record for that topic fails
        with `UNKNOWN_TOPIC_ID`.
      workaround: >-
        Call `PurgeTopicsFromClient` for the topic after that error.

    - title: A consumer group skips records of a recreated topic
      cases: [kafkametadata/recreated-topic-offsets]
      impact: loss
      description: >-
        A topic is deleted and recreated. A running consumer commits its old offset to the new topic, for example 310 when
        the new topic ends at 20. The group then skips the new records below that offset.
      workaround: >-
        Stop the group's consumers before you delete the topic.

    - title: A consumer group skips records of a topic that is recreated while paused
      cases: [kafkametadata/recreated-topic-offsets-paused]
      impact: loss
      description: >-
        A topic is deleted and recreated while a consumer has paused it with `PauseFetchTopics`. The client does not notice,
        and commits its old offset to the new topic.
      workaround: >-
        Stop the group's consumers before you delete the topic. Kafka 4.4.0 rejects the stale commit of v1.21.5 and newer,
        which send the topic ID.

    - title: A consumer misses a log truncation after metadata without a leader epoch
      cases: [kafkaconsumer/leaderless-epoch]
      formerly: [franz-go/leaderless-epoch]
      impact: loss
      introduced: v1.3.0
      description: >-
        More than five metadata responses have the leader epoch -1 and no error, as Redpanda sends them while it knows no
        leader. The client accepts that epoch, and does not check the next leader's log. If that log was truncated and has
        grown again, the consumer skips the new records at the offsets that it had read, and reports no error.
      workaround: >-
        Keep unclean leader elections off, so that no record that a consumer has read is truncated.
      reports:
        - https://github.com/twmb/franz-go/issues/1331
        - https://github.com/twmb/franz-go/pull/1332

    - title: A share consumer never finds its group's new coordinator
      cases: [kafkaconsumer/share-coordinator]
      impact: stall
      introduced: v1.21.0
      description: >-
        The coordinator of a share group moves, and its former broker stays up. The consumer keeps sending its heartbeats
        there, and each gets `NOT_COORDINATOR`. It still gets records at first, but the new coordinator removes it from the
        group when its session expires.
      workaround: >-
        Restart the consumer when its log repeats `NOT_COORDINATOR`.

    - title: A share consumer waits up to five minutes after its leader dies
      cases: [kafkaconsumer/share-leader-killed]
      formerly: [franz-go/share-leader-lost]
      impact: stall
      introduced: v1.21.0
      description: >-
        The leader of a partition dies, and another broker takes over. The share consumer keeps dialing the dead broker,
        and finds the new leader only at its next periodic refresh of the metadata.
      workaround: >-
        Lower `MetadataMaxAge`, which is five minutes by default.

- name: sarama
  module: github.com/IBM/sarama
  compiles: ">=v1.26.1"
  broker: Kafka
  recommended: v1.62.0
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
      feature: v1.20.0
      seen: {case: kafkaclients/repeated-outages/sarama, with: v1.46.3, check: topic/no-loss, symptom: loss, sometimes: true}
      description: >-
        When a connection breaks while several goroutines send, the producer retries their records in different batches. The
        broker rejects these as out of sequence, and the producer starts a new epoch while queued records keep their old
        sequence numbers. Many sends fail, and in some runs a few that succeeded are not stored.
      workaround: >-
        Set `Producer.Idempotent = false`, which uses no sequence numbers, and tolerate duplicates.
      fixed: v1.48.0
      reports:
        - https://github.com/IBM/sarama/issues/1430

    - title: An idempotent producer can lose acknowledged records after another record has failed
      id: sarama/stale-sequence
      impact: loss
      feature: v1.20.0
      since: v1.60.2
      fixed: v1.61.1
      description: >-
        A failed record starts a new epoch, whose sequence numbers begin at zero. Queued records keep their old numbers, but
        are sent in the new epoch. The broker takes a later record with the same number for a duplicate, and acknowledges it
        without storing it.
      workaround: >-
        Set `Producer.Idempotent = false`, which uses no sequence numbers, and tolerate duplicates.
      episode:
        schedule: producer_acks=idempotent_batch=1_3ms.produce.unknown-producer-id.x1_4ms.stream.b.x9
        fails: [v1.61.0]
        failures:
          - checks: [topic/no-loss]
            schedule: '_acks=idempotent.*\.produce\.unknown-producer-id'

    - title: A producer stalls in the middle of a batch after its idle connection is closed
      cases: [kafkaclients/stalled-idempotent-batch, kafkaclients/stalled-batch]
      impact: stall
      seen: {case: kafkaclients/idle-disconnects/sarama, with: v1.60.0, check: producer/returns, symptom: stall}
      signature: 'it hangs in sarama\.\(\*syncProducer\)\.SendMessages'
      reports:
        - https://github.com/IBM/sarama/issues/3689
        - https://github.com/influxdata/telegraf/issues/19446
      description: >-
        The connections of an idle producer are closed, as brokers do after `connections.max.idle.ms`. The producer retries
        only the first record of the next batch, and `SendMessages` blocks until something else is sent through the
        producer. Up to v1.50.3 this requires `Producer.Idempotent`; in v1.60.0 it affects every producer.
      workaround: >-
        Create a new producer. Do not wait for the old producer's `Close`, which may block too.

    - title: A consumer group skips the first records of a recreated topic
      cases: [kafkaclients/topic-recreated/sarama]
      impact: loss
      feature: v1.19.0
      description: >-
        A topic is deleted and recreated. A running consumer resumes at its old offset and skips the new topic's records
        below it.
      workaround: >-
        After recreating a topic, start its consumers with a new group, or reset the group's offsets.

    - title: A consumer group stops committing for a minute or more while its coordinator hangs
      cases: [kafkaclients/coordinator-hangs/sarama]
      impact: stall
      feature: v1.19.0
      description: >-
        The group coordinator hangs, and another broker takes over. With the default network timeouts of 30 s, a running
        consumer commits nothing for at least 120 s.
      workaround: >-
        Shorter network timeouts limit the stall: with 10 s, commits resumed after 58 s. But `Net.ReadTimeout` applies to
        every response, so a rebalance that takes longer fails.

    - title: An admin client keeps asking a group's former coordinator
      cases: [kafkaclients/admin-coordinator-moved]
      impact: stall
      signature: consumer group that is not coordinated by this broker
      description: >-
        A group's coordinator moves to another broker while the former one keeps running. `ListConsumerGroupOffsets` of a
        `ClusterAdmin` then gets `NOT_COORDINATOR` in every call, because the client never looks the coordinator up again.
      workaround: >-
        Create a new admin client when a response has `ErrNotCoordinatorForConsumer`.

    - title: A consumer group does not consume a topic while one partition has no leader
      cases: [kafkaclients/leaderless-group]
      impact: stall
      description: >-
        A consumer starts while one partition of its topic has no leader. Since v1.48.1 `Consume` returns
        `LEADER_NOT_AVAILABLE`, and the group consumes no partition of the topic until a leader is elected. v1.45.1 to
        v1.48.0 consume the other partitions, but pick up the missing one only at the next metadata refresh, by default ten
        minutes later.
      workaround: >-
        Start consumers once all partitions have leaders. With v1.45.1 to v1.48.0, lower `Metadata.RefreshFrequency`: at 20
        s the group consumed the partition once it had a leader.

    - title: A group misses partitions that are added during a rebalance
      id: sarama/grown-in-rebalance
      impact: stall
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
      description: >-
        An unclean election truncates a partition, and the log grows past the consumer's position before it fetches again.
        The client does not validate that position (KIP-320), so it silently skips the new records below it.
      workaround: >-
        Keep `unclean.leader.election.enable=false`, the default.

    - title: A producer that gets no producer ID leaks its client
      id: sarama/constructor-leaks-client
      impact: leak
      feature: v1.20.0
      since: v1.26.1
      description: >-
        If `InitProducerID` fails, the constructor of an idempotent producer returns an error and does not close the client
        that it has created. Each attempt leaves connections and goroutines behind.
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
      feature: v1.37.0
      since: v1.37.0
      description: >-
        Once a transaction is in an error state, the producer takes that error for a broken connection. It reconnects
        and retries `Producer.Retry.Max` times, although none of those attempts can succeed: by default three times, 100
        ms apart, and 300 times in the test. The same happens after `OUT_OF_ORDER_SEQUENCE_NUMBER`, which can follow a
        produce request that has timed out.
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

    - title: An idempotent producer stops retrying a batch if the metadata lacks its partition
      id: sarama/retry-without-leader
      impact: errors
      feature: v1.20.0
      since: v1.20.0
      description: >-
        A batch is rejected with `NOT_LEADER_OR_FOLLOWER`, and stale metadata briefly lacks its partition. The lookup of the
        leader fails, and the batch then fails with the first error, however many of `Producer.Retry.Max` are left.
      workaround: >-
        Send the records again after this error.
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

    - title: A group never resumes after its offset has expired
      cases: [kafkaclients/offset-expired]
      impact: stall
      introduced: v1.36.0
      description: >-
        Retention deletes the records at a group's position. `Consumer.Group.ResetInvalidOffsets` is false by default, so
        each session of the group ends with `ErrOffsetOutOfRange`, and the partition is not read again.
      workaround: >-
        Set `Consumer.Group.ResetInvalidOffsets` to true.
      reports:
        - https://github.com/IBM/sarama/issues/2342
        - https://github.com/IBM/sarama/pull/2345

- name: kafka-go
  module: github.com/segmentio/kafka-go
  compiles: ">=v0.4.8 <v0.4.36 || >=v0.4.38"
  broker: Kafka
  recommended: v0.4.51
  findings:
    - title: By default the writer loses records silently
      cases: [kafkaclients/followers-hang/kafka-go-readme]
      impact: loss
      design: true
      description: >-
        By default a `kafka.Writer` does not wait for acknowledgements. When a leader was killed, 5 to 484 records were
        lost.
      workaround: >-
        Set `RequiredAcks: kafka.RequireAll`.
      workaround_run: The case `kafkaclients/followers-hang/kafka-go` runs it.

    - title: A read-committed Reader delivers aborted records
      cases: [kafkaclients/transactions-aborted/kafka-go]
      impact: duplicates
      feature: v0.2.3
      description: >-
        A `Reader` with `IsolationLevel: kafka.ReadCommitted` ignores the list of aborted transactions in a fetch response
        and delivers their records. If the producer retries the transaction, the service processes them twice.
      workaround: >-
        Use another client for topics that transactional producers write to.
      reports:
        - https://github.com/segmentio/kafka-go/issues/1332

    - title: A Reader whose topic does not exist rebalances in a loop or never reads it
      cases: [kafkaclients/topic-created-late/kafka-go]
      impact: stall
      description: >-
        With `WatchPartitionChanges`, a `Reader` rejoins its group without a pause until the topic exists, with hundreds
        of connections and requests a second, and may still miss its creation. Without that setting it always does.
      workaround: >-
        Create the topic before the `Reader`.
      reports:
        - https://github.com/segmentio/kafka-go/issues/800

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

    - title: A group reads nothing after its topic was briefly unknown
      cases: [kafkaclients/start.consumer-metadata.unknown-topic-or-partition.once/kafka-go]
      impact: stall
      description: >-
        One Metadata response with `UNKNOWN_TOPIC_OR_PARTITION` during a rebalance, as from a broker that has not learned of
        the topic yet, leaves every member with an empty assignment until the next rebalance.
      workaround: >-
        Watch the group's lag, and replace a `Reader` that makes no progress.
      reports:
        - https://github.com/segmentio/kafka-go/issues/800
      episode:
        failures:
          - checks: [consumer/resumes, consumer/complete]
            schedule: '\.metadata\.(unknown-topic-or-partition|empty)'

    - title: A consumer skips records after an unclean election
      cases: [kafkaclients/unclean-election/kafka-go]
      impact: loss
      description: >-
        An unclean election truncates a partition, and the log grows past the consumer's position before it fetches again.
        The client does not validate that position (KIP-320), so it silently skips the new records below it.
      workaround: >-
        Keep `unclean.leader.election.enable=false`, the default.

    - title: A group misses partitions that are added during a rebalance
      cases: [kafkaclients/grown-in-rebalance/kafka-go]
      impact: stall
      feature: v0.2.3
      description: >-
        With `WatchPartitionChanges`, the watcher first counts the partitions after the rebalance. Partitions that were
        added after the assignment was computed stay unassigned until the next rebalance.
      workaround: >-
        Restart a member after adding partitions.

    - title: A reader with WatchPartitionChanges spins forever after a response is cut short
      id: kafka-go/wait-response-loop
      impact: stall
      since: v0.4.8
      description: >-
        Heartbeats, commits and the watcher share one connection. If one of them fails while the other two wait, each of those
        takes the bytes that are left in the buffer for the other's response. Both loop in `waitResponse` and use a CPU.
      workaround: >-
        Leave `WatchPartitionChanges` off.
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

    - title: A ReadMessage loop exits when a connection is reset
      cases: [kafkaclients/connections-reset/kafka-go-readme]
      impact: stall
      design: true
      description: >-
        After a connection reset, `Reader.ReadMessage` returns the error of a failed commit. A loop that exits on the first
        error, like the one in the client's README, stops consuming.
      workaround: >-
        Exit the loop only when its context ends.

    - title: A consumer group stalls while its coordinator hangs
      cases: [kafkaclients/coordinator-hangs/kafka-go]
      impact: stall
      description: >-
        The group coordinator hangs, and another broker takes over. The reader looks up its coordinator only at the first
        address in `Brokers` that accepts a TCP connection, which a hung broker still does. If that is the hung broker,
        nothing is consumed or committed for at least 120 s, whatever the timeouts.
      workaround: >-
        Create a new `Reader` with a healthy broker first in `Brokers`, for example by rotating the list on each restart. A
        new `Reader` with the same list asks the hung broker again.

    - title: A consumer group skips the first records of a recreated topic
      cases: [kafkaclients/topic-recreated/kafka-go]
      impact: loss
      description: >-
        A topic is deleted and recreated. A running consumer resumes at its old offset and skips the new topic's records
        below it.
      workaround: >-
        After recreating a topic, start its consumers with a new group, or reset the group's offsets.

- name: confluent-kafka-go
  module: github.com/confluentinc/confluent-kafka-go/v2
  compiles: ">=v1.8.2"
  broker: Kafka
  recommended: v2.15.1
  findings:
    - title: A consumer never fetches after one coordinator error
      cases: [kafkaclients/start.offset-fetch.not-coordinator.once/confluent-kafka-go]
      impact: stall
      description: >-
        If the OffsetFetch after an assignment gets `NOT_COORDINATOR` or `COORDINATOR_NOT_AVAILABLE`, as when the coordinator
        moves, librdkafka does not retry it. The consumer stays in its group and does not read the assigned partitions.
      workaround: >-
        Watch the group's lag, and replace a consumer that makes no progress.
      reports:
        - https://github.com/confluentinc/librdkafka/issues/5586
      episode:
        failures:
          - checks: [consumer/resumes, consumer/complete]
            schedule: '\.offset-fetch\.(not-coordinator|coordinator-not-available)'

    - title: A new idempotent producer loses its first batch
      cases: [kafkaclients/start.produce.not-leader-or-follower.once/confluent-kafka-go]
      impact: loss
      description: >-
        The first batch for a partition is rejected, as during a leader change, while the next one is in flight. The broker
        has no state for the producer yet and accepts that batch. The client then reports both as delivered.
      workaround: >-
        Set `max.in.flight` to 1.
      reports:
        - https://github.com/confluentinc/confluent-kafka-go/issues/921
      episode:
        schedule: producer_acks=idempotent_batch=1_linger=0_start.produce.not-leader-or-follower.x1_0ms.send.a.x8
        fails: [v2.15.1]
        failures:
          - checks: [topic/no-loss]
            schedule: '^(producer_acks=idempotent|transactions)(_defaults|_[^i_][^_]*=[^_]*)*(_[^=]*)?_[^=_]*\.produce\.(not-|unknown-|kafka-|stale-leader|leader-|request-timed-out|message-too-large|corrupt|topic-authorization|out-of-order|invalid-|concurrent-|coordinator-|network-)'

    - title: Without idempotence, records are reordered although max.in.flight is 1
      id: confluent-kafka-go/reordered-with-one-in-flight
      impact: order
      design: true
      description: >-
        The broker rejects a batch with a transient error. A later batch of the same partition is stored before the
        retry. librdkafka's `CONFIGURATION.md` warns that retries can reorder records unless idempotence is enabled,
        although its `INTRODUCTION.md` suggests that one request in flight suffices.
      workaround: >-
        Set `enable.idempotence`.
      reports:
        - https://github.com/confluentinc/librdkafka/issues/1092
        - https://github.com/confluentinc/librdkafka/issues/2004
      episode:
        schedule: producer_in-flight=1_start.warm-up_25ms.produce.not-enough-replicas.x1_25ms.send.a.x1_31ms.send.a.x1
        fails: [v2.15.1]
        failures:
          - checks: [topic/order]
            schedule: '^producer(_acks=1)?(_[b-h][^_]*)*_in-flight=1.*\.produce\.'

    - title: An idempotent producer stores a record twice after another one was rejected
      id: confluent-kafka-go/duplicate-after-rejection
      impact: duplicates
      description: >-
        The broker rejects a batch with `MESSAGE_TOO_LARGE`, and the response to the next one is lost. That batch is
        acknowledged and stored twice. Without the rejection it is stored once.
      workaround: >-
        None has been tested.
      episode:
        schedule: producer_acks=idempotent_batch=1_in-flight=1_linger=0_start.warm-up_0ms.produce.message-too-large.x1_0ms.produce.request-delayed.x1.30ms_1ms.send.a.x8_hit11ms.produce.response-truncated.x1
        fails: [v2.15.1]
        failures:
          - checks: [topic/no-duplicates]
            schedule: '_acks=idempotent.*\.produce\.(message-too-large|topic-authorization-failed)'

    - title: An unclean election is fatal for an idempotent producer
      cases: [kafkaclients/unclean-election/confluent-kafka-go]
      impact: stall
      design: true
      description: >-
        The new leader lacks the latest batches, and responds with `OUT_OF_ORDER_SEQUENCE_NUMBER`. The producer raises a
        fatal error, and every later record fails.
      workaround: >-
        Keep `unclean.leader.election.enable=false`, the default.

    - title: A consumer keeps dialing the old address after all brokers moved
      cases: [kafkaclients/all-brokers-moved/confluent-kafka-go]
      impact: stall
      description: >-
        The only broker returns at a new address behind the same bootstrap address. The producer resumes, but the consumer
        keeps dialing the old address for its coordinator, and had read nothing after 166 s.
      workaround: >-
        None has been tested.

    - title: A consumer validates its offset forever after two leader changes
      id: confluent-kafka-go/epoch-loop
      impact: stall
      introduced: v2.1.0
      fixed: v2.3.0
      seen: {case: kafkaclients/leaders-move-again/confluent-kafka-go, with: v2.2.0, check: consumer/resumes, symptom: stall}
      description: >-
        A partition's leader changes again while the consumer retries `OffsetForLeaderEpoch`. The consumer keeps sending
        the old epoch, which the broker rejects, and does not read the partition.
      workaround: >-
        Watch the group's lag, and replace a consumer that makes no progress.
      reports: [https://github.com/confluentinc/librdkafka/issues/4425]

    - title: A consumer floods the brokers with metadata requests after a leader change
      cases: [kafkaclients/leaders-move-again/confluent-kafka-go, kafkaclients/moved-in-start/confluent-kafka-go]
      impact: delay
      feature: v2.1.0
      description: >-
        While a new leader rejects its lookups or validations of offsets, the consumer requests metadata up to
        1,000 times a second. It resumes when the leader has caught up.
      workaround: >-
        None has been tested.

    - title: An idempotent producer can store a record twice when leaders change
      cases: [kafkaclients/partitions-reassigned/confluent-kafka-go]
      impact: duplicates
      description: >-
        A record was stored twice while partitions were reassigned, in one of seven runs. The public report has the same
        symptom, and attributes it to an epoch bump that another partition's error causes. That cause was not confirmed here.
      workaround: >-
        None has been tested. The report recommends transactions.
      reports: [https://github.com/confluentinc/librdkafka/issues/4953]

    - title: Consumer.Close can hang during an outage
      cases: [kafkaclients/close-during-outage/confluent-kafka-go]
      impact: stall
      description: >-
        While no broker is reachable, `Close` sometimes blocks far beyond `session.timeout.ms`. It waits without a limit for
        librdkafka, which does not leave the group while a commit is pending.
      workaround: >-
        Call `Close` in a goroutine and limit the wait.
      reports:
        - https://github.com/confluentinc/librdkafka/issues/3740

    - title: By default a producer waits 49 s after its connections are silently dropped
      cases: [kafkaclients/connections-silent/confluent-kafka-go-by-default]
      impact: delay
      description: >-
        A NAT or firewall drops a producer's connections without closing them. The producer resumes after 49 s, when its
        requests time out.
      workaround: >-
        Set `"socket.timeout.ms": 10000`. Recovery then took 7 s.

    - title: By default a consumer group pauses for 88 s while its coordinator hangs
      cases: [kafkaclients/coordinator-hangs/confluent-kafka-go-by-default]
      impact: delay
      description: >-
        The group coordinator hangs, and another broker takes over. Commits resume after 43 s, and consumption after 88 s.
      workaround: >-
        Set `"socket.timeout.ms": 10000` and `"session.timeout.ms": 10000`. Recovery then took 18 s and 24 s in two runs.

    - title: A consumer group skips the first records of a recreated topic
      cases: [kafkaclients/topic-recreated/confluent-kafka-go]
      impact: loss
      description: >-
        A topic is deleted and recreated. A running consumer resumes at its old offset and skips the new topic's records
        below it.
      workaround: >-
        After recreating a topic, start its consumers with a new group, or reset the group's offsets.
      reports: [https://github.com/confluentinc/librdkafka/issues/3255]

- name: Kafka
  broker: Kafka
  recommended: 4.4.0
  findings:
    - title: A dynamic change of a setting resets the retention to seven days
      cases: [kafkaconsumer/retention-reset]
      impact: loss
      introduced: 2.6.0
      fixed: 3.8.1
      backports: [3.7.2]
      description: >-
        A broker's retention is set with `log.retention.hours` or `log.retention.minutes`, and an operator changes another
        default of the logs, such as `message.max.bytes`, without a restart. The broker then applies the default retention
        of seven days, and deletes older records from the topics that have no `retention.ms` of their own.
      workaround: >-
        Set `log.retention.ms` in place of the other two settings.
      reports:
        - https://github.com/apache/kafka/pull/17258
        - https://github.com/apache/kafka/pull/17696

    - title: A fenced member of a KIP-848 group cannot rejoin
      cases: [kafkaconsumer/fenced-member]
      impact: stall
      introduced: 4.0.0 # Older releases have the protocol only as a preview, which is off by default.
      fixed: 4.2.0
      description: >-
        A member with `group.protocol=consumer` misses heartbeat responses while the group's epoch rises twice, and is
        fenced. It gives up its partitions and rejoins with the epoch 0, as the protocol demands. The coordinator rejects
        that with `FENCED_MEMBER_EPOCH` too, and nobody reads those partitions until the member's session expires.
      workaround: >-
        Use the classic protocol, or lower `group.consumer.session.timeout.ms`, which is 45 s by default.

    - title: A commit with too much metadata blocks the partition's next consumer
      cases: [kafkaconsumer/oversized-commit]
      impact: stall
      introduced: 2.5.0
      fixed: 3.7.1
      description: >-
        A commit exceeds `offset.metadata.max.bytes` for some of its partitions, but not for all. The coordinator rejects
        those offsets, and still keeps them as pending. The next consumer that asks for stable offsets, as franz-go does,
        gets `UNSTABLE_OFFSET_COMMIT` again and again, and reads nothing.
      workaround: >-
        Keep the metadata below the limit, which is 4096 bytes by default. A successful commit of the partition ends the stall.

    - title: A rebalance never ends after the first static member joins
      cases: [kafkaconsumer/static-member]
      impact: stall
      introduced: 2.3.0
      fixed: 3.3.2
      description: >-
        A consumer with a `group.instance.id` joins a group whose leader sends `JoinGroup` in a version before 5, as older
        clients do. The coordinator cannot encode its response to that leader, so no member gets its partitions.
      workaround: >-
        Upgrade the clients of all members first, and turn on static membership in a second deployment.

    - title: A hanging transaction blocks consumers forever
      cases: [kafkatxn/late-abort, kafkatxn/hanging]
      impact: stall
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
      impact: errors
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

- name: rocketmq-clients
  module: github.com/apache/rocketmq-clients/golang/v5
  compiles: ">=v5.1.3"
  broker: RocketMQ
  recommended: v5.1.4
  findings:
    - title: A producer does not fail over to its other proxy
      cases: [rocketmqproxy/failover]
      impact: stall
      description: >-
        A producer has the addresses of two proxies, and one of them goes down. The client keeps dialing that one, so sends
        block or fail although the other proxy works.
      workaround: >-
        Give the client one address, that of a load balancer in front of the proxies.

    - title: GracefulStop blocks during an outage
      cases:
        - rocketmqtest/close-during-outage/rocketmq-clients
        - rocketmqtest/close-during-outage/rocketmq-clients-fifo
        - rocketmqtest/close-during-outage/rocketmq-clients-simple
      impact: stall
      description: >-
        While the proxy is unreachable, each pending send or acknowledgement dials for 5 s while it holds a lock.
        `GracefulStop` waits for that lock. With 20 pending requests, that can take more than 75 s.
      workaround: >-
        Call `GracefulStop` on another goroutine, and wait for it with a time limit.

    - title: Reconnects leak gRPC channels
      cases:
        - rocketmqtest/repeated-outages/rocketmq-clients
        - rocketmqtest/repeated-outages/rocketmq-clients-fifo
        - rocketmqtest/repeated-outages/rocketmq-clients-simple
      impact: leak
      description: >-
        A connection breaks with several requests in flight. Each failed request removes the proxy's channel from the
        client's table, even if that is already a new channel, which is then never closed.
      workaround: >-
        None is known.

    - title: A stopped producer keeps its connection and goroutines
      cases:
        - rocketmqtest/repeated-restarts/rocketmq-clients
        - rocketmqtest/repeated-restarts/rocketmq-clients-fifo
        - rocketmqtest/repeated-restarts/rocketmq-clients-simple
      impact: leak
      description: >-
        `Start` creates a client manager that `GracefulStop` does not shut down. A service that replaces its producers
        accumulates connections to the proxy and goroutines.
      workaround: >-
        Keep one producer for the life of the process.
      reports:
        - https://github.com/apache/rocketmq-clients/pull/1305

    - title: One lost response can block a FIFO queue for three hours
      cases:
        - rocketmqpop/push-lost-answer
        - rocketmqpop/push-retry-attempt
        - rocketmqtest/receive-answer-lost/rocketmq-clients
        - rocketmqtest/receive-answer-lost/rocketmq-clients-fifo
      impact: stall
      introduced: v5.1.3
      description: >-
        The proxy's response to a FIFO push consumer is lost. The consumer retries with a new attempt ID, so the proxy keeps
        the messages reserved for the lost call, for three hours by default. The queue is blocked meanwhile (observed for
        700 s). In an unordered group only the messages of the lost response are held back. The Java client had the same
        bug.
      workaround: >-
        Restart the consumer; the queue resumes once the old client has left. To limit the stall, lower the proxy's
        `renewMaxTimeMillis`, but keep it above your processing time. At 15 s the queue resumed after 62 s.

    - title: A message is lost on its way to the dead-letter queue
      cases: [rocketmqpop/dead-letter-fails]
      impact: loss
      introduced: v5.1.3
      seen: {case: rocketmqtest/dead-letter/rocketmq-clients-fifo, with: v5.1.3, check: consumer/dead-letter, symptom: stall}
      description: >-
        A push consumer exhausts a message's retries, and the call that forwards it to the dead-letter queue fails once. The
        client then acknowledges the message instead of forwarding it, so it ends up in no queue.
      workaround: >-
        None is known.

    - title: Consumers stall for up to five minutes after a proxy restart
      cases:
        - rocketmqpop/proxy-restart-push
        - rocketmqpop/proxy-restart-simple
        - rocketmqtest/proxy-killed/rocketmq-clients
        - rocketmqtest/proxy-killed/rocketmq-clients-fifo
        - rocketmqtest/proxy-killed/rocketmq-clients-simple
        - rocketmqtest/proxy-restarted/rocketmq-clients
        - rocketmqtest/proxy-restarted/rocketmq-clients-fifo
        - rocketmqtest/proxy-restarted/rocketmq-clients-simple
      impact: stall
      description: >-
        The restarted proxy rejects running consumers with `UNRECOGNIZED_CLIENT_TYPE` because it lacks their settings, which
        the client sends only every five minutes. In the test, delivery resumed after 4 min 18 s.
      workaround: >-
        Restart the consumers after the proxy. A new consumer receives messages immediately.

    - title: A consumer that fails authentication retries fifty times a second
      cases: [rocketmqlogin/consumer]
      impact: errors
      introduced: v5.1.3
      description: >-
        The secret key of a running push consumer is changed on the brokers. The proxy rejects the consumer as unauthorized,
        and the client retries every 20 ms for each queue. It does so for every rejection except `TOO_MANY_REQUESTS`.
      workaround: >-
        Stop the consumer before rotating its key, and start it with the new key. A running consumer resumes once the new
        key is in its configuration.

- name: rocketmq-client-go
  module: github.com/apache/rocketmq-client-go/v2
  compiles: ">=v2.1.0"
  broker: RocketMQ
  recommended: v2.1.2
  findings:
    - title: A failed message is lost if the broker rejects its retry
      cases: [rocketmqclients/redeliver.send-back.system-busy.once/rocketmq-client-go]
      impact: loss
      description: >-
        A handler returns `ConsumeRetryLater`, and the consumer sends the message back to the broker. If the broker is busy,
        read-only or cannot store it, the consumer ignores the error response and commits past the message.
      workaround: >-
        Retry inside the handler instead of returning `ConsumeRetryLater`.
      reports:
        - https://github.com/apache/rocketmq-client-go/issues/1106
      episode:
        failures:
          - checks: [consumer/complete]
            schedule: '\.send-back\.(system-|no-permission)'

    - title: A failed message is lost if its retry request times out and the consumer stops
      cases: [rocketmqclients/send-back-lost]
      impact: loss
      since: v2.0.0
      description: >-
        A handler returns `ConsumeRetryLater`, and the request that sends the message back to the broker gets no response.
        The consumer keeps the message in memory for another attempt, but commits past it. If the consumer stops before
        an attempt succeeds, no other consumer gets the message.
      workaround: >-
        Retry inside the handler instead of returning `ConsumeRetryLater`.

    - title: SendAsync panics when a send times out
      cases: [rocketmqclients/async-outage]
      impact: panic
      introduced: v2.1.2
      description: >-
        A broker hangs, or its connection breaks, while an asynchronous send waits for the response. The client passes
        the error to the callback and then reads the missing response, which ends the process with a nil dereference.
        The client's main branch has the fix.
      workaround: >-
        Call `SendSync` in a goroutine instead of `SendAsync`.

    - title: Shutdown leaves the connection to the name server open
      cases:
        - rocketmqclients/repeated-restarts/rocketmq-client-go
        - rocketmqclients/repeated-restarts/rocketmq-client-go-fifo
      impact: leak
      description: >-
        `Shutdown` closes only the connections to brokers. A service that replaces its producers accumulates connections to
        the name server, each with a goroutine.
      workaround: >-
        Keep one producer for the life of the process.

    - title: Sends fail for up to 30 s although another broker has the topic
      cases: [rocketmqclients/retry-elsewhere]
      impact: errors
      description: >-
        One of a topic's brokers is down. A failed send is retried on the next queue, which belongs to the same broker,
        until the client refreshes the topic's route.
      workaround: >-
        Set `producer.WithRetry` to the topic's number of queues per broker. No send fails then, but each attempt on the
        dead broker takes up to 3 s.

    - title: A consumer stops consuming from a broker that was down for a minute
      cases: [rocketmqclients/one-broker-away]
      impact: stall
      description: >-
        One of a topic's brokers is down for a minute. Meanwhile the service sends its first message to the topic, which it
        also consumes. After the broker returns, its messages reach new consumers but not the service's consumer.
      workaround: >-
        Restart the consumers after a broker outage.

    - title: A producer with a rotated secret key is rejected while the old producer is open
      cases: [rocketmqclients/new-secret]
      impact: errors
      description: >-
        After a key rotation, a service starts a producer with the new key before closing the old producer. The broker
        rejects the new producer, because producers of one instance share a client that signs with the first producer's
        keys.
      workaround: >-
        Give each producer a unique name with `producer.WithInstanceName`.

    - title: An authentication failure has no typed error
      cases: [rocketmqclients/former-secret]
      impact: diagnostics
      description: >-
        The secret key of a running producer is changed. Its sends fail, but `errors.As` finds no `primitive.MQBrokerErr` in
        the error.
      workaround: >-
        Look for `CODE: 16` in the error text.

- name: RocketMQ
  broker: RocketMQ
  recommended: 5.5.1
  findings:
    - title: A message is never redelivered after a renewal to the same deadline
      cases: [rocketmqpop/same-deadline]
      impact: loss
      introduced: 5.3.2
      description: >-
        The broker runs with `popConsumerKVServiceEnable=true`. A consumer of an unordered group changes a message's
        invisible time so that it ends in the same millisecond as before, which soon happens if it renews up to a fixed
        deadline. The broker then forgets the message, and does not deliver it again if the consumer fails.
      workaround: >-
        Renew by a constant duration, so that each renewal moves the deadline.

    - title: A group skips the first messages of a recreated topic
      cases: [rocketmqpop/topic-recreated]
      impact: loss
      introduced: 5.3.2
      fixed: 5.3.4
      description: >-
        The broker runs with `popConsumerKVServiceEnable=true`. A topic is deleted and created again, and gets messages
        before an unordered group receives from it. The group continues at its position in the old topic, and skips the
        messages below that position.
      workaround: >-
        Consume the new topic with a new group.

    - title: A FIFO group skips messages and repeats one batch after a move from pull to pop
      cases: [rocketmqpop/pop-after-pull]
      impact: loss
      introduced: 5.3.2
      fixed: 5.3.4
      description: >-
        The broker runs with `popConsumerKVServiceEnable=true`. A FIFO group moves from a pull consumer of the remoting
        protocol to a consumer of the proxy. The group skips the messages that the old consumer had only prefetched. Each
        receive then returns the next batch again, although it was acknowledged, and no later message arrives.
      workaround: >-
        Restart the broker between the two consumers. It keeps the pull consumer's position only in memory.

    - title: An offset reset does not unblock a FIFO group
      cases: [rocketmqpop/reset-while-blocked]
      impact: stall
      introduced: 5.3.2
      description: >-
        The broker runs with `popConsumerKVServiceEnable=true`. An unacknowledged message blocks a FIFO queue, and an
        operator resets the group's offset past it. The broker confirms the reset, but delivers nothing while that message
        is invisible.
      workaround: >-
        Stop the consumer that holds the message, so that its invisible time is no longer renewed, and wait for that time.

    - title: A retry after a lost response returns nothing and the queue is blocked
      cases: [rocketmqpop/lost-answer-collides, rocketmqpop/contention]
      impact: stall
      feature: 5.0.0
      description: >-
        The broker runs with `popConsumerKVServiceEnable=true`. A FIFO consumer retries a receive whose response was lost,
        while the broker is handling another receive of the group. The retry returns no messages, and the queue is blocked
        until their invisible time ends. The proxy may extend that time to three hours.
      workaround: >-
        Restart the consumer whose response was lost. The queue resumes once the old client has left.

    - title: With default settings a retry after a lost response returns nothing
      cases: [rocketmqpop/contention-without-popkv]
      impact: stall
      feature: 5.0.0
      description: >-
        The broker runs with the default, `popConsumerKVServiceEnable=false`. A FIFO consumer retries a receive whose
        response was lost, while the broker is handling another receive of the group. The retry returns no messages.
      workaround: >-
        Run 5.5.1 with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`. No retry was empty there.

    - title: A FIFO group receives messages out of order after a broker outage
      cases: [rocketmqpop/group-forgotten]
      impact: order
      feature: 5.0.0
      description: >-
        The proxy refreshes a group's settings every 20 s. If no broker is up at that moment, it treats the group as
        unordered until the next refresh. A second consumer then receives message 2 while the first is still processing
        message 1.
      workaround: >-
        Set the proxy's `subscriptionGroupConfigCacheRefreshSeconds` above the length of your outages. Changes to a group's
        settings then take as long to apply.

    - title: A message is delivered twice because the proxy does not renew its invisible time
      cases: [rocketmqpop/renewal-blocks]
      impact: duplicates
      feature: 5.0.0
      fixed: 5.4.0
      description: >-
        A consumer asks the proxy to renew a message's invisible time during processing. The proxy does not, and another
        consumer receives the message when the initial invisible time ends.
      workaround: >-
        Make the handler idempotent.
      reports: [https://github.com/apache/rocketmq/issues/7837]

    - title: A redelivery arrives one long poll late
      cases: [rocketmqpop/wake-up, rocketmqpop/wake-up-without-popkv]
      impact: delay
      feature: 5.0.0
      description: >-
        An unacknowledged message becomes visible again, but a consumer waiting in a long poll does not receive it until the
        poll ends: after 18 s instead of 3 s in the test. FIFO groups are not affected.
      workaround: >-
        Shorten the poll (the consumer's await duration).
