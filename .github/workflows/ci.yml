name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  all:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the released commits
      - uses: actions/setup-go@v7
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "17"
          cache: maven
          cache-dependency-path: testenv/internal/*/jars.go
      - run: bash .ci/run all

  # Every test in containers, and with the latest Go.
  test:
    name: test (${{ matrix.runtime }}, Go ${{ matrix.go }})
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      # One runtime's failure says nothing about the other's.
      fail-fast: false
      matrix:
        include:
          - {runtime: container, go: 1.26.x}
          - {runtime: process, go: stable}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: ${{ matrix.go }}
          check-latest: true
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "17"
          cache: maven
          # There is no pom.xml at the top for the cache's key.
          cache-dependency-path: testenv/internal/*/jars.go
      # The jars, and what earlier starts left for later ones: both follow from the sources in its key.
      - uses: actions/cache@v6
        with:
          path: ~/.cache/brokerfault
          key: brokerfault-test-${{ matrix.runtime }}-${{ hashFiles('testenv/internal/cluster/dist/*.go', 'testenv/internal/cluster/broker/*.go', 'testenv/internal/kafka/*.go', 'testenv/internal/pulsar/*.go', 'testenv/internal/rocketmq/*.go') }}
      - run: go test -short -race ./testenv/...
      - run: go -C testenv/internal/cluster/attached/acceptance test -tags harness -timeout 30m
      - run: mkdir -p "$RUNNER_TEMP/evidence"
      - run: go test -tags harness -count=1 -timeout 30m -artifacts -outputdir "$RUNNER_TEMP/evidence" ./...
        env:
          BROKERFAULT_BACKEND: ${{ matrix.runtime }}
          BROKERFAULT_REQUIRE: "1"
      - run: go test ./testenv/internal/engine/conformance -run TestSuitesRunTheChecksOfEachClaim -evidence "$RUNNER_TEMP/evidence"
        if: matrix.runtime == 'process'
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: evidence-${{ matrix.runtime }}-${{ matrix.go }}
          path: ${{ runner.temp }}/evidence

  # Each broker with the process and network faults. GitHub's macOS runners have no container engine.
  platforms:
    name: platforms (${{ matrix.os }}, ${{ matrix.runtime }})
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - {os: macos-latest, runtime: process}
          - {os: ubuntu-24.04-arm, runtime: process}
          - {os: ubuntu-24.04-arm, runtime: container}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "17"
          cache: maven
          cache-dependency-path: testenv/internal/*/jars.go
      - run: go test -short ./testenv/internal/network/link ./testenv/internal/cluster/runtime/process
      - run: go test -tags harness -count=1 -timeout 30m -run TestEveryRuntimeRunsEveryBrokerAlike ./testenv
        env:
          BROKERFAULT_BACKEND: ${{ matrix.runtime }}
          BROKERFAULT_REQUIRE: "1"

  # Importers compile, and their cases skip.
  windows:
    runs-on: windows-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.26.x
          check-latest: true
      - run: go build ./testenv/kafkatest ./testenv/pulsartest ./testenv/rocketmqtest
      - run: go test -v ./docs/kafkaorders | grep WSL
        shell: bash

  # The check of each incident is seen red on what it was written for; nightly.yml
  # does so for all that is listed.
  controls:
    name: controls (${{ matrix.runtime }})
    runs-on: ubuntu-latest
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        runtime: [process, container]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "17"
          cache: maven
          cache-dependency-path: testenv/internal/*/jars.go
      - uses: actions/cache@v6
        with:
          path: ~/.cache/brokerfault
          key: brokerfault-controls-${{ matrix.runtime }}-${{ hashFiles('testenv/internal/cluster/dist/*.go', 'testenv/internal/cluster/broker/*.go', 'testenv/internal/kafka/*.go', 'testenv/internal/pulsar/*.go', 'testenv/internal/rocketmq/*.go') }}
      - run: >
          go tool faultgate controls -runtime ${{ matrix.runtime }} -artifacts "$RUNNER_TEMP/evidence"
          -packages ./pulsarquota,./kafkatxn,./rocketmqpop
          -case '^(pulsarquota/self-heal|kafkatxn/hanging|kafkatxn/late-abort|rocketmqpop/contention)$'
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: controls-${{ matrix.runtime }}
          path: ${{ runner.temp }}/evidence
