# The bugs of rocketmq-clients that were reproduced on a real broker. ../findings.go documents the fields.
# Tested versions come from KnownBad and KnownGood of the cases, and from episode. The needs, and the versions under
# introduced, since and feature, are model-labelled, from the causes and the source of the releases.
# After a change, run: go generate ./testenv/cmd/faultgate

- name: rocketmq-clients
  module: github.com/apache/rocketmq-clients/golang/v5
  compiles: ">=v5.1.3"
  broker: RocketMQ
  recommended: v5.1.4
  lacks:
    - {need: push consumers, before: v5.1.3}
    - {need: retries with the same attempt ID}
  findings:
    - title: A producer does not fail over to its other proxy
      cases: [rocketmqproxy/failover]
      impact: stall
      needs: [several proxy addresses]
      description: >-
        A producer has the addresses of two proxies, and one of them goes down. The client keeps dialing that one, so sends
        block or fail although the other proxy works.
      workaround: >-
        Give the client one address, that of a load balancer in front of the proxies.

    - title: A producer never replaces a connection that has gone silent
      cases: [rocketmqproxy/silent-connection]
      impact: stall
      conditions: {faults: [silence], symptom: stall, checks: [client/recovers]}
      description: >-
        A firewall or a load balancer drops the connection to the proxy without a reset. Every send and heartbeat then times out,
        and the client keeps that connection until the operating system ends it. It sent nothing for the 150 s that `RequireDelivery`
        allows.
      cause:
        function: (*defaultClientManager).handleGrpcError
        file: golang/client_manager.go
        release: v5.1.4
        text: >-
          It drops a connection only after `Unavailable`, and not after `DeadlineExceeded`. The client sends no keep-alive pings.
      workaround: >-
        Replace the producer after a send has failed with `DeadlineExceeded`.

    - title: GracefulStop waits 5 s for each pending request while the proxy is unreachable
      cases: [rocketmqproxy/stop-during-outage, rocketmqtest/close-during-outage/rocketmq-clients]
      impact: delay
      description: >-
        While the proxy is unreachable, concurrent sends or acknowledgements dial it one after another, for 5 s each.
        `GracefulStop` sends a request too, and waits for its turn. A producer with 20 pending sends does not stop
        within 15 s, and a busy push consumer can take more than 75 s.
      cause:
        function: (*defaultClientManager).getRpcClient
        file: golang/client_manager.go
        release: v5.1.4
        text: >-
          It holds the lock that every request needs during a blocking dial.
      workaround: >-
        Call `GracefulStop` on another goroutine, and wait for it with a time limit.

    - title: Reconnects can leak gRPC channels
      cases:
        - rocketmqtest/repeated-outages/rocketmq-clients
        - rocketmqtest/repeated-outages/rocketmq-clients-fifo
        - rocketmqtest/repeated-outages/rocketmq-clients-simple
      impact: leak
      description: >-
        A connection breaks with several requests in flight, and one of them reports its failure only after another
        request has opened a new channel. The client loses track of the new channel, and never closes it or its three
        goroutines. Not every outage has this race.
      cause:
        function: (*defaultClientManager).deleteRpcClient
        file: golang/client_manager.go
        release: v5.1.4
        text: >-
          It deletes the table's entry for the failed channel's target, even if that entry already holds a newer channel.
      workaround: >-
        None is known.

    - title: A stopped producer keeps its connection and goroutines
      cases:
        - rocketmqtest/repeated-restarts/rocketmq-clients
        - rocketmqtest/repeated-restarts/rocketmq-clients-fifo
        - rocketmqtest/repeated-restarts/rocketmq-clients-simple
      impact: leak
      needs: [short-lived clients]
      description: >-
        After `GracefulStop`, a producer's connection to the proxy and its background goroutines remain. A service that
        replaces its producers accumulates them. According to the source, an idle connection is closed after 30 minutes,
        but the goroutines never end.
      cause:
        function: (*defaultClient).GracefulStop
        file: golang/client.go
        release: v5.1.4
        text: >-
          It only unregisters the client from the client manager that `Start` has created for it, and does not shut that
          manager down.
      unreleased_fix: https://github.com/apache/rocketmq-clients/pull/1305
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
      conditions: {faults: [ReceiveMessage response], clients: [consumer], symptom: stall, checks: [consumer/complete]}
      needs: [push consumers]
      introduced: v5.1.3
      feature: v5.1.3
      description: >-
        The proxy's response to a FIFO push consumer is lost while the connection stays open, and the call times out. The
        consumer retries with a new attempt ID, so it does not get those messages. A proxy of 5.4.0 or later keeps renewing
        them for the lost call, for three hours by default. The queue is blocked meanwhile. In an
        unordered group only the messages of the lost response are held back. The Java client had a similar bug. The cases
        in `rocketmqpop` shorten the proxy's polls and invisible times, and set `popConsumerKVServiceEnable`.
      cause:
        function: (*defaultProcessQueue).receiveMessageImmediatelyWithAttemptId
        file: golang/process_queue.go
        release: v5.1.4
        text: >-
          It does not put the attempt ID that it is given into the request, which always gets a new one. A fix must also
          keep that ID after a timeout: `receiveMessage` usually reports a timeout as a plain error, which the caller does
          not recognize, so the ID that it passes on is empty.
      workaround: >-
        Restart the consumer; the queue resumes once the old client has left. To limit the stall, lower the proxy's
        `renewMaxTimeMillis`, but keep it above your processing time.

    - title: A message is lost on its way to the dead-letter queue
      cases: [rocketmqpop/dead-letter-fails]
      impact: loss
      needs: [push consumers, FIFO groups]
      introduced: v5.1.3
      feature: v5.1.3
      seen: {case: rocketmqtest/dead-letter/rocketmq-clients-fifo, with: v5.1.3, check: consumer/dead-letter, symptom: stall}
      description: >-
        A push consumer exhausts a message's retries, and the call that forwards it to the dead-letter queue fails once. The
        client then acknowledges the message instead of forwarding it, so it ends up in no queue. The case lowers the
        group's retries from 16 to 1, and sets `popConsumerKVServiceEnable`.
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
      conditions: {faults: [proxy-down], clients: [consumer], symptom: stall, checks: [consumer/resumes, consumer/complete]}
      description: >-
        The restarted proxy rejects running consumers with `UNRECOGNIZED_CLIENT_TYPE` because it lacks their settings, which
        the client sends only every five minutes. The cases shorten the
        proxy's polls, and set `popConsumerKVServiceEnable`.
      cause:
        function: (*defaultClientSession).startUp
        file: golang/client.go
        release: v5.1.4
        text: >-
          It releases the broken telemetry stream without opening a new one, so the settings are not sent again until the
          periodic synchronization.
      workaround: >-
        Restart the consumers after the proxy. A new consumer receives messages immediately.

    - title: A push consumer that fails authentication retries up to fifty times a second
      cases: [rocketmqlogin/consumer]
      impact: errors
      needs: [push consumers]
      introduced: v5.1.3
      feature: v5.1.3
      description: >-
        The secret key of a running push consumer is changed on the brokers. The proxy rejects the consumer as unauthorized,
        and the client retries every 20 ms for each queue. It does so for every rejection except `TOO_MANY_REQUESTS`. The
        case shortens the proxy's polls.
      cause:
        function: (*defaultProcessQueue).onReceiveMessageException
        file: golang/process_queue.go
        release: v5.1.4
        text: >-
          It has its two delays swapped, and waits 20 ms after a failure but 1 s after `TOO_MANY_REQUESTS`.
      workaround: >-
        Stop the consumer before rotating its key, and start it with the new key. A running consumer resumes once the new
        key is in its configuration.

    - title: A FIFO push consumer continues with later messages while it retries a failed one
      cases: [rocketmqpop/retry-overtaken]
      impact: order
      needs: [push consumers, FIFO groups]
      introduced: v5.1.3
      feature: v5.1.3
      description: >-
        The listener returns `FAILURE` for a message, and later messages of the same message group were received in the same
        batch. The consumer passes those to the listener before it retries the failed one, so the messages 0 to 3 are
        processed as 0, 2, 3, 1. The Java client waits for the retry. The case shortens the group's backoff and the proxy's
        polls, and sets `popConsumerKVServiceEnable`.
      cause:
        function: (*fifoConsumeService).consumeIteratively
        file: golang/consumer_service.go
        release: v5.1.4
        text: >-
          It continues with the next message as soon as `eraseFifoMessage` returns, but that function only schedules the
          retry.
      workaround: >-
        Set `WithPushMaxCacheMessageCount(1)`, so that each batch has one message. That lowers the throughput.
      workaround_run: With that option, the case passes with v5.1.4.
