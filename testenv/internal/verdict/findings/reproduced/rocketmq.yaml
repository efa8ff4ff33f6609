# The bugs of RocketMQ that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: RocketMQ
  broker: RocketMQ
  recommended: 5.5.1
  common:
    - pop consumption
    - push consumers
    - an offset reset
    - &delayLevels delay levels (in gRPC clients only with `useDelayLevel=true`) or retries of pull consumers
  shared_reports:
    - https://github.com/apache/rocketmq/issues/10827
  findings:
    - title: A message is never redelivered after a renewal to the same deadline
      cases: [rocketmqpop/same-deadline]
      impact: loss
      needs: [pop consumption, "`popConsumerKVServiceEnable`"]
      introduced: 5.3.2
      fixed: 5.5.1
      description: >-
        The broker runs with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`. A consumer of an
        unordered group changes a message's invisible time so that it ends in the same millisecond as before, which soon
        happens if it renews up to a fixed deadline. The broker then forgets the message, and does not deliver it again if
        the consumer fails.
      workaround: None has been tested.

    - title: A group skips the first messages of a recreated topic
      cases: [rocketmqpop/topic-recreated]
      impact: loss
      conditions: {faults: [topic-recreated], clients: [consumer], symptom: loss, checks: [consumer/complete]}
      needs: [pop consumption, "`popConsumerKVServiceEnable`", a recreated topic]
      introduced: 5.3.2
      fixed: 5.3.4
      description: >-
        The broker runs with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`. A topic is deleted and
        created again, and gets messages before an unordered group receives from it. The group continues at its position
        in the old topic, and skips the messages below that position.
      workaround: None has been tested.

    - title: A FIFO group skips messages and repeats one batch after a move from pull to pop
      cases: [rocketmqpop/pop-after-pull]
      impact: loss
      needs: [pop consumption, "`popConsumerKVServiceEnable`", FIFO groups]
      introduced: 5.3.2
      fixed: 5.3.4
      description: >-
        The broker runs with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`. A FIFO group moves
        from a pull consumer of the remoting protocol to a consumer of the proxy. The group skips the messages that the
        old consumer had only prefetched. Each receive then returns the next batch again, although it was acknowledged,
        and no later message arrives.
      workaround: None has been tested.

    - title: A broker with a DLedger log loses its newest messages after a crash
      cases: [rocketmqbroker/dledger-queues-truncated]
      impact: loss
      needs: [DLedger]
      introduced: 5.2.0
      description: >-
        The broker runs with `enableDLegerCommitLog=true`, and is killed. After its start, its queues lack the newest
        acknowledged messages: about five of 50 small ones in the test, which has a single broker. The messages are still in
        the log, but consumers cannot reach them. According to the source, the loss grows by 48 bytes for each message that
        the recovery scans. 5.5.1 truncates only if the checkpoint of its queues lies beyond the miscounted end, so the case
        lowers `flushConsumeQueueThoroughInterval` from a minute to 1 s.
      cause:
        function: DLedgerCommitLog.dledgerRecoverAbnormally
        file: store/src/main/java/org/apache/rocketmq/store/dledger/DLedgerCommitLog.java
        release: 5.5.1
        text: >-
          It adds up the sizes of the messages without their DLedger headers, and truncates the queues at that sum, which
          lies before the end of the log.
      workaround: >-
        Run the broker with `recheckReputOffsetFromCq=true`.
      workaround_run: With that setting, a killed broker 5.5.1 kept all of 50 messages in one run.
      reports:
        - https://github.com/apache/rocketmq/issues/9084
        - https://github.com/apache/rocketmq/pull/9085

    - title: A broker with a DLedger log empties its queues after a crash
      cases: [rocketmqbroker/dledger-queues-emptied]
      impact: loss
      needs: [DLedger]
      introduced: 5.2.0
      fixed: 5.3.0
      description: >-
        The broker runs with `enableDLegerCommitLog=true`, and is killed. After its start, its queues lack all messages up
        to DLedger's last checkpoint, which it writes every 3 s. The test has a single broker.
      workaround: >-
        Run the broker with `recheckReputOffsetFromCq=true`.
      workaround_run: With that setting, a killed broker 5.2.0 kept all of 50 messages in one run.

    - title: An unacknowledged message is never redelivered if it was stored during its receive
      cases: [rocketmqbroker/stored-during-receive]
      impact: loss
      needs: [pop consumption]
      introduced: 5.0.0
      fixed: 5.3.0
      description: >-
        The broker runs with default settings. A receive of an unordered group returns a message that was stored after the
        receive had begun, which happens when the consumer keeps up with its producers. If the consumer does not acknowledge
        that message, the broker does not deliver it again. The case's topic has 256 queues, which makes a receive slow
        enough for the race.
      workaround: None has been tested.
      reports: [https://github.com/apache/rocketmq/pull/7915, https://github.com/apache/rocketmq/issues/7914]

    - title: A message with a delay level is skipped if its write fails once
      cases: [rocketmqbroker/delay-level-write-fails]
      impact: loss
      needs: [*delayLevels]
      introduced: 5.0.0
      fixed: 5.3.3
      description: >-
        A message with a delay level becomes due while the broker cannot write it to its topic. The broker continues with
        the next message of that level, and does not retry. gRPC clients use delay levels only if the proxy runs with
        `useDelayLevel=true`. The case sets that, and lowers `maxMessageSize` for a moment to fail the write. The retries of
        a pull consumer use delay levels too.
      workaround: None has been tested.
      reports: [https://github.com/apache/rocketmq/pull/9252, https://github.com/apache/rocketmq/issues/9249]

    - title: A restart forgets the offset reset of a new group
      cases: [rocketmqbroker/reset-forgotten]
      impact: loss
      needs: [an offset reset]
      feature: 5.1.0
      since: 5.2.0 # 5.3.0 and 5.3.1 have the same code and the same default.
      fixed: 5.3.2
      description: >-
        An operator resets the offset of a group that has not consumed the topic yet, and the broker restarts before the
        group's first receive. The group then begins where any new group does. That is the end of the queue if the queue's
        first message has expired or has left the memory, or with `initPopOffsetByCheckMsgInMem=false`, as in the test. The
        bug needs `useServerSideResetOffset=true`, the default since 5.2.0.
      workaround: None has been tested.
      reports: [https://github.com/apache/rocketmq/pull/9150, https://github.com/apache/rocketmq/issues/9149]

    - title: A recreated group begins at the offset to which the former group was reset
      cases: [rocketmqbroker/group-recreated]
      impact: loss
      needs: [an offset reset]
      feature: 5.1.0
      since: 5.2.0 # 5.3.0 and 5.3.1 have the same code and the same default.
      fixed: 5.3.2
      description: >-
        The broker runs with `useServerSideResetOffset=true`, the default since 5.2.0. An operator resets a group's offset,
        and deletes the group with its offsets before it receives again. A new group with the same name begins at that
        offset, and skips the earlier messages that any other new group gets.
      workaround: None has been tested.
      reports: [https://github.com/apache/rocketmq/pull/9173, https://github.com/apache/rocketmq/issues/9172]

    - title: A group stalls after it has exceeded the limit of unacknowledged messages
      cases: [rocketmqbroker/in-flight-limit]
      impact: delay
      needs: [pop consumption, "`enablePopMessageThreshold`"]
      introduced: 5.2.0
      fixed: 5.3.1
      description: >-
        The broker runs with `enablePopMessageThreshold=true`. A group receives while it has more unacknowledged messages in
        a queue than `popInflightMessageThreshold` allows. The broker does not release the queue's lock, so the group gets
        nothing from that queue even after its acknowledgements. According to the source, the lock expires within two
        minutes. The case lowers the limit to 4.
      workaround: Leave `enablePopMessageThreshold` at its default, `false`.
      reports:
        - https://github.com/apache/rocketmq/pull/8602
        - https://github.com/apache/rocketmq/issues/8704
        - https://github.com/apache/rocketmq/issues/8601

    - title: An offset reset does not unblock a FIFO group
      cases: [rocketmqpop/reset-while-blocked]
      impact: stall
      conditions: {faults: [offset-reset], clients: [consumer], symptom: stall}
      needs: [pop consumption, "`popConsumerKVServiceEnable`", FIFO groups, an offset reset]
      introduced: 5.3.2
      fixed: 5.5.0
      description: >-
        The broker runs with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`. An unacknowledged
        message blocks a FIFO queue, and an operator resets the group's offset past it. The broker confirms the reset, but
        delivers nothing while that message is invisible.
      workaround: >-
        Stop the consumer that holds the message, so that its invisible time is no longer renewed, and wait for that time.

    - title: A retry after a lost response returns nothing and the queue is blocked
      cases: [rocketmqpop/lost-answer-collides, rocketmqpop/contention]
      impact: stall
      needs: [pop consumption, FIFO groups, retries with the same attempt ID, "`popConsumerKVServiceEnable`"]
      introduced: 5.3.2
      unaffected: [5.2.0]
      fixed: 5.5.1
      description: >-
        The broker runs with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`. A FIFO consumer
        retries a receive whose response was lost, while the broker is handling another receive of the group. The retry
        returns no messages, and the queue is blocked until their invisible time ends. The proxy may extend that time to
        three hours. Releases before 5.3.2 lack the settings. They have the same symptom from the open bug
        `rocketmqpop/contention-without-popkv`.
      workaround: >-
        Restart the consumer whose response was lost. The queue resumes once the old client has left.

    - title: With default settings a FIFO retry returns nothing if it collides with another receive
      cases: [rocketmqpop/contention-without-popkv]
      impact: stall
      needs: [pop consumption, FIFO groups, retries with the same attempt ID]
      feature: 5.1.1
      description: >-
        The broker runs with the default, `popConsumerKVServiceEnable=false`. A FIFO consumer repeats a receive with the
        same attempt ID, as it does after a lost response, while another receive of the group holds the queue's lock. The
        retry returns no messages. The case forces the collision with concurrent retries. The public report describes the
        same failure with the setting enabled, and its fix changes only that code.
      cause:
        function: PopMessageProcessor.popMsgFromQueue
        file: broker/src/main/java/org/apache/rocketmq/broker/processor/PopMessageProcessor.java
        release: 5.5.1
        text: >-
          It tries the queue's lock once and returns no messages if the lock is taken, before it has checked whether the
          attempt ID marks the request as a retry.
      workaround: >-
        Run 5.5.1 with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`. No retry was empty there.

    - title: A FIFO group receives messages out of order after an outage of all brokers
      cases: [rocketmqpop/group-forgotten]
      impact: order
      needs: [pop consumption, FIFO groups, a proxy in cluster mode]
      feature: 5.0.0
      description: >-
        A proxy in cluster mode refreshes a group's settings every 20 s. If no broker of the cluster is registered with the
        name server at that moment, the proxy treats the group as unordered until the next refresh. If a broker returns
        before then, a second consumer receives message 2 while the first is still processing message 1. The case also sets
        `popConsumerKVServiceEnable` on the broker, which the faulty code in the proxy does not use.
      cause:
        function: ClusterSubscriptionGroupConfigCacheLoader.getDirectly
        file: proxy/src/main/java/org/apache/rocketmq/proxy/service/metadata/ClusterMetadataService.java
        release: 5.5.0
        text: >-
          It returns the marker for an unknown group when it finds no broker, so the cache discards the settings that say
          that the group is FIFO.
      workaround: None has been tested.

    - title: A message is delivered twice because the proxy does not renew its invisible time
      cases: [rocketmqpop/renewal-blocks]
      impact: duplicates
      needs: [pop consumption, push consumers]
      introduced: 5.1.4
      fixed: 5.3.4
      description: >-
        A consumer asks the proxy to renew a message's invisible time during processing. The proxy does not, and another
        consumer receives the message when the initial invisible time ends. The case shortens that time from a minute to 4
        s. It also sets `popConsumerKVServiceEnable`, which 5.2.0 does not have.
      workaround: >-
        Make the handler idempotent.
      reports: [https://github.com/apache/rocketmq/issues/7837]

    - title: A redelivery arrives one long poll late
      cases: [rocketmqpop/wake-up, rocketmqpop/wake-up-without-popkv]
      impact: delay
      needs: [pop consumption]
      feature: 5.0.0
      fixed: 5.3.4
      description: >-
        An unacknowledged message becomes visible again, but a consumer waiting in a long poll does not receive it until the
        poll ends: after 18 s instead of 3 s in the test. FIFO groups are not affected. The bug occurs with and without
        `popConsumerKVServiceEnable`.
      workaround: >-
        Shorten the poll (the consumer's await duration).

    - title: After its offset is reset backwards, a FIFO group receives the same messages repeatedly
      cases: [rocketmqpop/reset-repeats]
      impact: duplicates
      conditions: {faults: [offset-reset], clients: [consumer], symptom: stall}
      needs: [pop consumption, "`popConsumerKVServiceEnable`", FIFO groups, an offset reset]
      introduced: 5.3.2
      fixed: 5.3.3
      description: >-
        The broker runs with `popConsumerKVServiceInit=true` and `popConsumerKVServiceEnable=true`, and an operator resets a
        FIFO group to an earlier offset. Each pop then returns the batch at that offset, although the group has
        acknowledged it, so later messages do not arrive.
      workaround: None has been tested.
      reports: [https://github.com/apache/rocketmq/pull/9370, https://github.com/apache/rocketmq/issues/9369]
