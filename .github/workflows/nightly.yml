name: nightly

# Every combination that a case lists, the rare steps of .ci/run, and the newest releases of Go and of the clients.
# The top of ci.yml explains the time limits.

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      controls: ${{ steps.plan.outputs.controls }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      - id: plan
        run: go run ./testenv/cmd/faultgate/internal/dev/ci/plan -nightly | tee -a "$GITHUB_OUTPUT"
        shell: bash

  # A job for each package of cases and each runtime.
  controls:
    name: controls (${{ matrix.runtime }}, ${{ matrix.name }})
    needs: plan
    runs-on: ubuntu-latest
    # An estimate: every case takes at most 30 minutes, without its further versions.
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.controls) }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: >
          go -C ${{ matrix.module }} run github.com/brokerfault/brokerfault/testenv/cmd/faultgate controls ${{ matrix.flags }}
          -packages ${{ matrix.package }} -runtime ${{ matrix.runtime }}
          -artifacts "$RUNNER_TEMP/evidence" -record "$RUNNER_TEMP/trackrecord.json"
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: evidence-${{ matrix.runtime }}-${{ matrix.name }}
          path: ${{ runner.temp }}/evidence
      # What was seen red was seen, whatever else was not as listed.
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: seen-${{ matrix.runtime }}-${{ matrix.name }}
          path: ${{ runner.temp }}/trackrecord.json
          if-no-files-found: ignore

  # Every claim must blame a deliberately faulty client, and no slow but correct one. The real clients run too,
  # because some claims exist only in the full profile.
  faulty-clients:
    name: faulty clients (${{ matrix.suite }})
    runs-on: ubuntu-latest
    # An estimate: the cases and suites take at most 30 minutes, without the full profile.
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        suite: [kafkatest, pulsartest, rocketmqtest]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          go: stable
      - run: go test -tags harness -count=1 -timeout 120m ./testenv/${{ matrix.suite }}
        env:
          BROKERFAULT_PROFILE: full
          BROKERFAULT_BACKEND: process

  # The harness and the command with the latest Go, and with the tests that are too slow for a pull request.
  harness:
    name: harness (${{ matrix.runtime }})
    runs-on: ubuntu-latest
    # An estimate of 60 minutes.
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        runtime: [process, container]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          go: stable
      - run: bash .ci/run install
      # Other jobs have the suites, the releases and the installed command.
      - shell: bash
        run: |
          mapfile -t packages < <(go list -tags harness ./testenv/... | grep -vE '/(kafkatest|pulsartest|rocketmqtest|releases|installed)$')
          go test -tags harness -count=1 -timeout 120m -skip TestPageInABrowser "${packages[@]}"
          go -C testenv/internal/verdict/judge/acceptance test -tags harness -count=1 -timeout 60m -skip /virtual .
        env:
          BROKERFAULT_PROFILE: full
          BROKERFAULT_BACKEND: ${{ matrix.runtime }}

  # The steps that check rarely changed files. With the full profile, "installed" follows the manual in a service with
  # the oldest and with the newest release of each client. A push to main does not run the README's test command itself.
  rare:
    name: rare (${{ matrix.steps }})
    runs-on: ubuntu-latest
    # At most 60 minutes: the whole table of services.
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        include:
          - {steps: installed, profile: full}
          - {steps: open_bugs, profile: fast}
          - {steps: rare -installed -open_bugs readme_tests, profile: fast}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: bash .ci/run ${{ matrix.steps }}
        env:
          BROKERFAULT_PROFILE: ${{ matrix.profile }}

  # Busy, numbered and a kill on one release of each minor line: the table in docs/reference/brokers.md.
  releases:
    name: releases (${{ matrix.broker }})
    runs-on: ubuntu-latest
    # 20 minutes for the releases of all three brokers.
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        broker: [kafka, pulsar, rocketmq]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: go test -tags harness -count=1 -timeout 60m -v -run EachRelease/${{ matrix.broker }} ./testenv/internal/broker/releases
        env:
          BROKERFAULT_PROFILE: full
          BROKERFAULT_BACKEND: process
          BROKERFAULT_REQUIRE: "1"

  flaky:
    name: tests without a broker, 10 times on busy CPUs (${{ matrix.share }} of 5)
    runs-on: ubuntu-latest
    # 52 minutes: ten times go test -short ./..., doubled for the busy CPUs.
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        share: [1, 2, 3, 4, 5]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          brokers: false
      - run: bash .ci/flaky 10 ./testenv/...
      - run: bash ../../../.ci/flaky 10 .
        working-directory: testenv/numbered/acceptance
      - run: bash ../../../../../.ci/flaky 10 .
        working-directory: testenv/internal/verdict/judge/acceptance

  # The repository's track record with what this night saw: docs/reference/cases.md says how it is committed.
  record:
    needs: controls
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: seen-*
          path: ${{ runner.temp }}/seen
      # Of one case with the same versions in the same runtime the latest stays; of one day, the last.
      - name: add what was seen
        run: |
          mkdir -p "$RUNNER_TEMP/seen"
          find "$RUNNER_TEMP/seen" -name trackrecord.json -print0 |
            xargs -0 jq -s 'add | group_by([.case, .client_version, .broker_version, .runtime]) | map(max_by(.date))' \
              testenv/testdata/trackrecord.json > "$RUNNER_TEMP/trackrecord.json"
      - uses: actions/upload-artifact@v7
        with:
          name: trackrecord
          path: ${{ runner.temp }}/trackrecord.json

  clients:
    name: clients (${{ matrix.of }})
    runs-on: ubuntu-latest
    # At most 30 minutes: the steps cases and suites of .ci/run all.
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        include:
          - {of: franz-go, module: ., flags: -packages ./testenv/kafkatest}
          - {of: kafka, module: testenv/clients, flags: -own -packages ./kafkaclients}
          - {of: rocketmq-remoting, module: testenv/clients, flags: -own -packages ./rocketmqclients}
          - {of: pulsar, module: ., flags: -packages ./testenv/pulsartest}
          - {of: rocketmq, module: ., flags: -packages ./testenv/rocketmqtest}
    defaults:
      run:
        working-directory: ${{ matrix.module }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      # Of which docs/reference/findings.md is made; testenv/clients says how it is written again.
      - if: matrix.of == 'kafka'
        run: go test -count=1 .
      - run: mkdir "$RUNNER_TEMP/clients"
      - run: >
          go run github.com/brokerfault/brokerfault/testenv/cmd/faultgate run ${{ matrix.flags }} -runtime process -json
          -artifacts "$RUNNER_TEMP/clients" > "$RUNNER_TEMP/clients/run.json"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: clients-${{ matrix.of }}
          path: ${{ runner.temp }}/clients

  # docs/reference/clients.md is such a page.
  who-survives-what:
    needs: clients
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          brokers: false
      - uses: actions/download-artifact@v8
        with:
          pattern: clients-*
          path: ${{ runner.temp }}/runs
      - run: go run ./testenv/cmd/faultgate report -markdown "$RUNNER_TEMP/clients.md" -o "$RUNNER_TEMP/clients.html" "$RUNNER_TEMP/runs"
      - uses: actions/upload-artifact@v7
        with:
          name: who-survives-what
          path: ${{ runner.temp }}/clients.*

  newest:
    name: newest ${{ matrix.client }}
    runs-on: ubuntu-latest
    # At most 30 minutes: the steps cases and suites of .ci/run all.
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        client:
          - github.com/apache/pulsar-client-go
          - github.com/twmb/franz-go
          - github.com/apache/rocketmq-clients/golang/v5
          - github.com/IBM/sarama
          - github.com/segmentio/kafka-go
          - github.com/confluentinc/confluent-kafka-go/v2
          - github.com/apache/rocketmq-client-go/v2
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      # The table goes to the job's summary.
      - run: go run ./testenv/cmd/faultgate run -client ${{ matrix.client }}=latest -runtime process
        env:
          # setup-go forbids any Go but its own, and a new release may want a newer one.
          GOTOOLCHAIN: auto

  # It fails if a client has a release that the findings lack. The patch records that release; CONTRIBUTING.md has the next steps.
  retest:
    runs-on: ubuntu-latest
    # An estimate of 60 minutes, for a release that fixes many bugs.
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: go run ./testenv/cmd/faultgate/internal/dev/retest
        env:
          BROKERFAULT_BACKEND: process
          GOTOOLCHAIN: auto
      - if: failure()
        run: git diff > "$RUNNER_TEMP/retest.patch"
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: retest
          path: ${{ runner.temp }}/retest.patch

  # Random sequences of faults, with a new seed each night. A rerun of the job keeps its seed.
  sweep:
    name: sweep ${{ matrix.client }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        client: [franz-go, sarama, kafka-go, confluent-kafka-go, pulsar-client-go, rocketmq-clients, rocketmq-client-go]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: >
          go run ./testenv/cmd/faultgate sweep -case /sweep/${{ matrix.client }} -budget 15m -seed "$GITHUB_RUN_ID"
          -runtime process -html "$RUNNER_TEMP/sweep.html"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: sweep-${{ matrix.client }}
          path: ${{ runner.temp }}/sweep.html
