# The bugs of confluent-kafka-go that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: confluent-kafka-go
  module: github.com/confluentinc/confluent-kafka-go/v2
  compiles: ">=v1.8.2"
  broker: Kafka
  recommended: v2.16.1
  retested: [v2.16.1]
  lacks:
    - {need: KIP-848 groups, before: v2.4.0}
    - {need: share groups}
    - {need: share groups or streams groups}
  shared_reports:
    - https://github.com/confluentinc/librdkafka/pull/4970
  findings:
    - title: A consumer does not fetch its partitions after OffsetFetch gets one coordinator error
      cases: [kafkaclients/start.offset-fetch.not-coordinator.once/confluent-kafka-go]
      impact: stall
      last_seen: v2.16.1
      conditions: {faults: [OffsetFetch NOT_COORDINATOR], clients: [group], symptom: stall, checks: [consumer/resumes, consumer/complete]}
      description: >-
        If the OffsetFetch after an assignment gets `NOT_COORDINATOR` or `COORDINATOR_NOT_AVAILABLE`, as when the
        coordinator moves, librdkafka does not retry it. One poll returns the error, which is not marked as fatal. The
        consumer stays in its group, and does not read those partitions until they are assigned again.
      cause:
        function: rd_kafka_handle_OffsetFetch
        file: librdkafka/src/rdkafka_request.c
        release: v2.15.0
        text: >-
          For these errors it looks the coordinator up again but does not retry the request, and nothing returns the
          partitions to the list of those whose offsets are still needed.
      workaround: >-
        Watch the group's lag, and replace a consumer that makes no progress.
      reports:
        - https://github.com/confluentinc/librdkafka/issues/5586
      episode:
        failures:
          - checks: [consumer/resumes, consumer/complete]
            schedule: '\.offset-fetch\.(not-coordinator|coordinator-not-available)'

    - title: A new idempotent producer loses its first batch if that is rejected while the next is in flight
      cases: [kafkaclients/start.produce.not-leader-or-follower.once/confluent-kafka-go]
      impact: loss
      last_seen: v2.16.1
      conditions: {faults: [Produce NOT_LEADER_OR_FOLLOWER], clients: [idempotent], symptom: loss, checks: [topic/no-loss]}
      needs: [idempotence or transactions]
      description: >-
        The first batch for a partition is rejected, as during a leader change, while the next one is in flight. The broker
        has no state for the producer yet and accepts that batch. The client then reports both as delivered. The schedule
        sets `batch.num.messages` to 1 and `linger.ms` to 0, so that several batches are in flight.
      cause:
        function: rd_kafka_dr_implicit_ack
        file: librdkafka/src/rdkafka_broker.c
        release: v2.15.0
        text: >-
          When a batch succeeds, it reports all earlier records that await a retry as delivered, including those that the
          broker is known to have rejected.
        proven: true
      workaround: >-
        Set `max.in.flight` to 1.
      workaround_run: >-
        With that setting and v2.15.1, none of 240 replays of the schedule lost a record; without it, 18 of 20 did.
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
      last_seen: v2.16.1
      needs: ["`max.in.flight=1` without idempotence"]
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

    - title: An unclean election is fatal for an idempotent producer
      cases: [kafkaclients/unclean-election/confluent-kafka-go]
      impact: stall
      last_seen: v2.16.1
      conditions: {faults: [truncation], clients: [idempotent], checks: [producer/resumes]}
      needs: [unclean elections, idempotence or transactions]
      design: true
      description: >-
        The new leader lacks the latest batches, and responds with `OUT_OF_ORDER_SEQUENCE_NUMBER`. The producer raises a
        fatal error, and every later record fails.
      workaround: >-
        Keep `unclean.leader.election.enable=false`, the default.

    - title: A consumer keeps dialing the old address after its coordinator returns at a new one
      cases: [kafkaclients/all-brokers-moved/confluent-kafka-go]
      impact: stall
      conditions: {faults: [new-addresses], clients: [consumer], symptom: stall, checks: [consumer/resumes, consumer/complete]}
      needs: [brokers that change their address]
      description: >-
        The only broker returns with the same ID and a new advertised address, behind the same bootstrap address. The
        producer resumes, but the consumer keeps dialing the old address for its coordinator, and had read nothing after 166
        s. A copy of v2.16.1 passed three of three runs, so that release probably has a fix; this list does not cover it
        yet. The case lowers `socket.timeout.ms` and `session.timeout.ms` to 6 s.
      cause:
        function: rd_kafka_cgrp_coord_update
        file: librdkafka/src/rdkafka_cgrp.c
        release: v2.15.0
        text: >-
          It copies a broker's address to the coordinator connection only when the coordinator's ID changes, and not when
          the same broker gets a new address.
        proven: true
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

    - title: A consumer floods the brokers with metadata requests while a new leader rejects its offset validation
      cases: [kafkaclients/leaders-move-again/confluent-kafka-go, kafkaclients/moved-in-start/confluent-kafka-go]
      impact: errors
      last_seen: v2.16.1
      feature: v2.1.0
      description: >-
        While a new leader rejects its lookups or validations of offsets, the consumer requests metadata up to
        1,000 times a second. It resumes when the leader has caught up.
      cause:
        function: rd_kafka_toppar_handle_OffsetForLeaderEpoch
        file: librdkafka/src/rdkafka_offset.c
        release: v2.15.0
        text: >-
          It forces a metadata request after each such error, and the response restarts the validation immediately, which
          bypasses the retry timer of 500 ms.
      workaround: >-
        None has been tested.

    - title: An idempotent producer can store a record twice when another error starts a new epoch
      id: confluent-kafka-go/duplicate-after-rejection
      since: v2.3.0
      impact: duplicates
      last_seen: v2.16.1
      needs: [idempotence]
      description: >-
        One batch fails in a way that starts a new producer epoch, while another has been stored but its response is lost.
        That batch is resent in the new epoch, and stored twice. The schedule forces this with `MESSAGE_TOO_LARGE`, batches
        of one record, `linger.ms=0` and `max.in.flight=1`. The public report describes it for leader changes. A maintainer
        accepts that report, but says that only transactions exclude all such duplicates.
      cause:
        function: rd_kafka_idemp_drain_epoch_bump0
        file: librdkafka/src/rdkafka_idempotence.c
        release: v2.15.0
        text: >-
          It starts a new epoch for all partitions without first resolving batches that may have been stored, so the broker
          cannot recognize their retries.
      workaround: >-
        None has been tested. The report recommends transactions.
      reports:
        - https://github.com/confluentinc/librdkafka/issues/4953
        - https://github.com/confluentinc/librdkafka/pull/4972
      episode:
        schedule: producer_acks=idempotent_batch=1_in-flight=1_linger=0_start.warm-up_0ms.produce.message-too-large.x1_0ms.produce.request-delayed.x1.30ms_1ms.send.a.x8_hit11ms.produce.response-truncated.x1
        fails: [v2.15.1]
        failures:
          - checks: [topic/no-duplicates]
            schedule: '_acks=idempotent.*\.produce\.(message-too-large|topic-authorization-failed)'

    - title: By default a producer waits 49 s after its connections are silently dropped
      cases: [kafkaclients/connections-silent/confluent-kafka-go-by-default]
      impact: delay
      last_seen: v2.16.1
      design: true
      description: >-
        A NAT or firewall drops a producer's connections without closing them. The producer resumes after 49 s, when its
        requests time out. `socket.timeout.ms` is 60 s by default.
      workaround: >-
        Set `"socket.timeout.ms": 10000`. Recovery then took 7 s.

    - title: By default a consumer group pauses for 88 s while its coordinator hangs
      cases: [kafkaclients/coordinator-hangs/confluent-kafka-go-by-default]
      impact: delay
      last_seen: v2.16.1
      design: true
      description: >-
        The group coordinator hangs, and another broker takes over. Commits resume after 43 s, and consumption after 88 s.
        By default `socket.timeout.ms` is 60 s, and `session.timeout.ms` is 45 s.
      workaround: >-
        Set `"socket.timeout.ms": 10000` and `"session.timeout.ms": 10000`. Recovery then took 18 s and 24 s in two runs.

    - title: A running consumer skips records of a recreated topic that has outgrown its offset
      cases: [kafkaclients/topic-recreated/confluent-kafka-go]
      impact: loss
      last_seen: v2.16.1
      conditions: {faults: [topic-recreated], clients: [group], symptom: loss, checks: [consumer/complete]}
      needs: [a recreated topic]
      description: >-
        A topic is deleted and recreated, and the new one grows past a running consumer's offset before that consumer's next
        fetch. The consumer continues at the old offset, and skips the records below it. If the offset is still out of
        range, `auto.offset.reset` applies instead. A comment in the source names this gap.
      cause:
        function: rd_kafka_topic_metadata_update
        file: librdkafka/src/rdkafka_topic.c
        release: v2.15.0
        text: >-
          It adopts the topic's new ID without resetting the offsets of its partitions.
        proven: true
      workaround: >-
        Stop the group's consumers before you delete the topic, and start them after it is recreated.
      workaround_run: >-
        In one run with v2.15.1, the restarted group read all 20 records of the new topic.
      reports:
        - https://github.com/confluentinc/librdkafka/issues/3255
        - https://github.com/confluentinc/confluent-kafka-javascript/issues/274
