# .ci/bump makes the pull request of each group in a copy of the repository, and tests it.
#
# A release that fixes an open bug keeps its pull request green, and a notice names the case. A release that needs a newer Go
# fails, because the oldest supported Go is a promise to users. To merge it, raise the go line of each go.mod and the version
# of Go in .github.
version: 2
updates:
  - package-ecosystem: gomod
    # testenv/clients builds on the root module, so both have to change in one pull request. Only a group joins
    # directories, so every module is in one. See also testenv/clients/requirements.go.
    directories:
      - /
      - /testenv/clients
      - /docs/postgresorders
      - /testenv/internal/fault/network/stores/acceptance
      - /.ci/browser
      - /.ci/typecheck
    schedule:
      interval: weekly
    open-pull-requests-limit: 9
    # Each client comes alone, so that the gate judges one bump at a time. The rest comes together.
    groups:
      franz-go:
        patterns: ["github.com/twmb/franz-go*"]
      sarama:
        patterns: [github.com/IBM/sarama]
      kafka-go:
        patterns: [github.com/segmentio/kafka-go]
      confluent-kafka-go:
        patterns: [github.com/confluentinc/confluent-kafka-go/v2]
      pulsar-client-go:
        patterns: [github.com/apache/pulsar-client-go]
      rocketmq-clients:
        patterns: [github.com/apache/rocketmq-clients/golang/v5]
      rocketmq-client-go:
        patterns: [github.com/apache/rocketmq-client-go/v2]
      # These modules require a newer Go soon after each release of Go, and must not hold the others back then.
      golang-x:
        patterns: ["golang.org/x/*"]
      other-modules:
        patterns: ["*"]
        exclude-patterns:
          - github.com/IBM/sarama
          - github.com/apache/pulsar-client-go
          - github.com/apache/rocketmq-client-go/v2
          - github.com/apache/rocketmq-clients/golang/v5
          - github.com/confluentinc/confluent-kafka-go/v2
          - github.com/segmentio/kafka-go
          - github.com/twmb/franz-go*
          - golang.org/x/*
      security:
        applies-to: security-updates
        patterns: ["*"]
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule:
      interval: weekly
    # download-artifact reads what upload-artifact writes.
    groups:
      actions:
        patterns: ["*"]
