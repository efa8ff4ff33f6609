version: 2
updates:
  - package-ecosystem: gomod
    # testenv/clients builds on the root module, so a group bumps a shared module in both with one pull request.
    directories: [/, /testenv/clients, /testenv/internal/cluster/attached/acceptance, /.ci/browser, /.ci/typecheck]
    schedule:
      interval: weekly
    # Each client comes alone, so that the gate judges one bump at a time. The rest comes together.
    # A bump of a client of testenv/clients also needs go generate ./testenv/cmd/faultgate/internal/adapters.
    groups:
      franz-go:
        patterns: ["github.com/twmb/franz-go*"]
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
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    # download-artifact reads what upload-artifact writes.
    groups:
      actions:
        patterns: ["*"]
