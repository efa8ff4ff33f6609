# The bugs of Pulsar that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: Pulsar
  broker: Pulsar
  recommended: 4.2.5
  common: [exclusive subscriptions]
  findings:
    - title: A compacted topic loses its keys when its messages expire
      cases: [pulsarconsumer/compacted-expired]
      impact: loss
      conditions: {faults: [expiry], clients: [reader], symptom: loss, checks: [topic/latest-values]}
      needs: [compaction, message expiry]
      since: 3.0.0
      # The published source of 3.2.0 has the fix, although only the notes of later releases name it.
      fixed: 3.2.0
      backports: [3.0.3, 3.1.3]
      description: >-
        Messages expire in all subscriptions of a compacted topic. That includes the compactor's own, `__compaction`. Once
        the topic has been unloaded, a reader with `ReadCompacted` gets no key from before the expiry, whether that key had
        been compacted or not. The case uses the admin API, and the public report names a message TTL as a cause too.
      workaround: None has been tested.

    - title: A consumer skips its backlog after that was analyzed
      cases: [pulsarconsumer/backlog-analyzed]
      impact: loss
      conditions: {faults: [backlog-scan], clients: [consumer], symptom: loss, checks: [consumer/complete]}
      needs: [the admin call `analyzeBacklog`]
      feature: 2.11.0
      since: 3.0.0
      fixed: 3.2.1
      backports: [3.0.3, 3.1.3]
      description: >-
        An operator or a monitor calls `analyzeBacklog` of the admin API while a consumer is connected and has a backlog.
        The call moves the subscription's read position to the end. The consumer gets what it had prefetched, and then only
        new messages. The skipped ones stay in the backlog, unless the consumer acknowledges cumulatively. The backlog must
        exceed `ReceiverQueueSize`, which the case lowers from 1,000 to 10.
      workaround: None has been tested.

    - title: A reader skips retained messages that are older than the TTL
      cases: [pulsarconsumer/reader-ttl]
      impact: loss
      conditions: {faults: [expiry], clients: [reader], symptom: loss, checks: [reader/complete, consumer/complete]}
      needs: [a message TTL, readers or non-durable subscriptions]
      since: 3.0.0
      # Only the release notes show the fix. Neither of these releases has been run.
      fixed: 4.2.5
      backports: [4.0.14]
      description: >-
        A namespace has a message TTL and a longer retention, and a reader is reading messages that are older than the TTL.
        The broker's TTL check, which runs every five minutes and when the policy changes, also moves the reader's position.
        The reader gets what it had prefetched, and then only messages that have not expired. It gets no error. A consumer
        with a non-durable subscription has the same kind of cursor, which the check moves too. The reader must be further
        behind than its `ReceiverQueueSize`, which the case lowers from 1,000 to 10.
      workaround: None has been tested.

    - title: Compaction drops a batch in which one key is deleted
      cases: [pulsarconsumer/compacted-batch]
      impact: loss
      needs: [compaction]
      fixed: 3.1.1
      backports: [2.10.6, 2.11.3, 3.0.2]
      description: >-
        The first batch of a topic has a message without a value, which deletes its key. Compaction leaves out the whole
        batch, so a reader with `ReadCompacted` no longer gets the batch's other keys.
      workaround: None has been tested.

    - title: Deduplication drops the chunks of a message
      cases: [pulsarproducer/chunks-deduplicated]
      impact: loss
      needs: [deduplication, chunking by any producer]
      since: 3.0.0 # The deduplication of 3.1.0 does not know chunks either.
      fixed: 3.1.1
      backports: [2.10.6, 2.11.3, 3.0.2]
      description: >-
        A producer with `EnableChunking` sends a large message to a topic with deduplication. All chunks have the same
        sequence ID, so the broker drops all but the first. The send succeeds, and no consumer gets the message. The case
        sets `ChunkMaxMessageSize` to 1,000 bytes.
      workaround: None has been tested.

    - title: A subscription that is reset to a time goes back to the start of its topic
      cases: [pulsarconsumer/reset-to-time]
      impact: duplicates
      needs: [a seek or reset by time]
      fixed: 3.0.1
      backports: [2.10.5, 2.11.2]
      description: >-
        A subscription has acknowledged the topic's last message, but not an earlier one. A reset to a time, or a consumer's
        `SeekByTime`, then moves it to the topic's second message, and the consumer gets all older messages again.
      workaround: None has been tested.
      reports:
        - https://github.com/apache/pulsar/issues/20368
        - https://github.com/apache/pulsar/pull/20457

    - title: A consumer of a compacted topic gets its acknowledged messages again
      cases: [pulsarconsumer/compacted-replay]
      impact: duplicates
      needs: [compaction, "`ReadCompacted` on a subscription"]
      since: 3.0.0
      # The published source of 3.2.0 has the fix, although only the notes of later releases name it.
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

    - title: A consumer without a backlog gets a compacted topic again after an unload
      cases: [pulsarconsumer/compacted-caught-up]
      impact: duplicates
      needs: [compaction, "`ReadCompacted` on a subscription"]
      # The faulty function came with the fix of pulsarconsumer/compacted-replay, which is why the case fails on 3.0.2.
      # The change that moves the subscription to the next ledger is in the notes of 4.0.9, and not in the source of 4.0.8.
      feature: 3.0.3
      since: 4.0.9
      unaffected: [3.0.2]
      description: >-
        A consumer with `ReadCompacted` on a durable subscription has acknowledged every message when its compacted topic
        is unloaded. The broker moves the subscription to the start of the next ledger, and then delivers all compacted
        messages again.
      cause:
        function: PersistentDispatcherSingleActiveConsumer.hasValidMarkDeletePosition
        file: pulsar-broker/src/main/java/org/apache/pulsar/broker/service/persistent/PersistentDispatcherSingleActiveConsumer.java
        release: 4.2.4
        text: >-
          It takes any acknowledged position with the entry ID -1 for that of a new subscription, although the managed ledger
          also gives that position to a subscription that has consumed a whole ledger.
      workaround: >-
        Leave `ReadCompacted` out for a subscription that has to resume, or make the handler idempotent.

    - title: A reader never reaches the end of a topic with transactions
      cases: [pulsartxn/reader-at-end]
      impact: stall
      conditions: {clients: [transactional, reader], symptom: stall, checks: [reader/ends]}
      needs: [readers, either transactions or replicated subscriptions]
      since: 3.0.0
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
      needs: [a low `maxUnackedMessagesPerConsumer`, shared subscriptions]
      # 3.0.0 and 3.1.0 count an acknowledgement before they decide whether to unblock the consumer.
      feature: 3.0.1
      since: 3.2.0
      unaffected: [3.1.0]
      fixed: 4.0.3
      backports: [3.0.10, 3.3.5]
      description: >-
        A consumer of a shared subscription reaches a `maxUnackedMessagesPerConsumer` of 1. The broker does not unblock it
        when it acknowledges that message, so it receives nothing more. The public report also has higher limits. The case
        also sets `ReceiverQueueSize` to 1.
      workaround: >-
        Raise `maxUnackedMessagesPerConsumer` well above the number of messages that a consumer holds.
      reports:
        - https://github.com/apache/pulsar/issues/22657
        - https://github.com/apache/pulsar/pull/23796

    - title: A consumer stays blocked after its unacknowledged messages have expired
      cases: [pulsarconsumer/unacked-expired]
      impact: stall
      needs: [message expiry, shared subscriptions]
      introduced: 4.0.0
      fixed: 4.2.2
      backports: [4.0.11]
      description: >-
        Messages expire while a consumer of a shared subscription holds them. The broker keeps counting them as
        unacknowledged, even after the consumer has acknowledged them. Once they exceed half of
        `maxUnackedMessagesPerConsumer`, a consumer that reaches that limit receives nothing more. The case uses a limit of
        10 and `AckWithResponse`, and expires the messages with the admin API.
      workaround: None has been tested.

    - title: Keys stay blocked after a Key_Shared consumer has joined twice
      cases: [pulsarconsumer/key-shared-handover]
      impact: stall
      needs: [Key_Shared]
      introduced: 4.0.0
      fixed: 4.1.1
      backports: [4.0.7]
      description: >-
        A Key_Shared consumer holds unacknowledged messages while another consumer joins, leaves and joins again. When the
        first consumer then leaves, the broker does not deliver the keys that had moved, although a consumer is connected.
        The same keys must move both times, so the case gives the joining consumer a fixed `Name`.
      workaround: None has been tested.

    - title: A producer that waits for exclusive access is not admitted when the last shared producer closes
      cases: [pulsarexclusive/waiting-behind-shared]
      impact: stall
      needs: ["`ProducerAccessModeWaitForExclusive`"]
      since: 3.0.0
      fixed: 4.0.6
      backports: [3.0.13, 3.3.8]
      description: >-
        A producer with `ProducerAccessModeWaitForExclusive` is created while the topic has a shared producer. The broker
        keeps it queued after the shared producer has closed, so `CreateProducer` does not return.
      workaround: None has been tested.

    - title: An exclusive consumer whose connection is dead locks out its replacement
      cases: [pulsarconsumer/half-open]
      impact: delay
      conditions:
        {faults: [silence], clients: [consumer], symptom: stall, checks: [consumer/takes-over, consumer/resumes, consumer/complete]}
      needs: [exclusive subscriptions]
      since: 3.0.0
      # The published source of 3.0.2 has the fix, although the pull request is labelled for 3.0.3. The notes of 2.10.6 and
      # 2.11.3 name it. The source of 3.1.0 lacks the fix, and the notes of 3.1.1 to 3.1.3 do not name it.
      fixed: 3.2.0
      backports: [2.10.6, 2.11.3, 3.0.2]
      description: >-
        The connection of an exclusive consumer is silently dropped, for example by a firewall. The broker rejects every
        other consumer of the subscription with `ConsumerBusy` until its keep-alive closes that connection, which takes 30 to
        60 s by default. A consumer of pulsar-client-go v0.21.0 that gets this error on a reconnect closes itself.
      workaround: None has been tested.
      after_fix: The broker pings the old connection, so the new consumer has to wait for five seconds.

    - title: With the precise age check, evicting a backlog can block all sends to the topic
      cases: [pulsarquota/backlog-eviction-precise-age]
      impact: stall
      conditions: {faults: [quota], clients: [producer], checks: [producer/uninterrupted]}
      needs: [a backlog quota, "`preciseTimeBasedBacklogQuotaCheck`"]
      since: 4.0.1
      description: >-
        The broker runs with `preciseTimeBasedBacklogQuotaCheck=true`, and a backlog exceeds a size quota whose policy is
        `consumer_backlog_eviction`. The eviction can block all sends to the topic, including those of new producers. In 4
        of 11 runs no send was acknowledged for at least 18 s. The case shortens the interval of the quota check, and uses
        small ledgers.
      cause:
        function: BrokerService.monitorBacklogQuota
        file: pulsar-broker/src/main/java/org/apache/pulsar/broker/service/BrokerService.java
        release: 4.2.4
        text: >-
          It runs the eviction on the thread that completes the read of the oldest message, so the blocking call
          `skipEntries` can wait on the topic's BookKeeper worker for work that is queued on that same worker.
      workaround: >-
        Keep the default, `preciseTimeBasedBacklogQuotaCheck=false`. Sends then continue during an eviction.

    - title: A broker forgets acknowledgements when `managedLedgerUnackedRangesOpenCacheSetEnabled` is turned off
      cases: [pulsarconsumer/acks-forgotten]
      impact: duplicates
      needs: [a change to `managedLedgerUnackedRangesOpenCacheSetEnabled=false`]
      introduced: 4.0.0
      fixed: 4.0.3
      description: >-
        A subscription has gaps between its acknowledged messages, and the broker restarts with that setting turned off. It
        cannot read the ranges in the cursor's ledger, and delivers every message behind the first gap again. The case lowers
        `managedLedgerMaxUnackedRangesToPersistInMetadataStore` from 1,000 to 1, so that a few gaps are stored in the ledger.
      workaround: None has been tested.
