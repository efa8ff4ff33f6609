name: ci

# A pull request runs what its change needs, and a push to main runs everything. Make the job "required" the
# required check: it fails if any other job has failed or was cancelled.
#
#   documents, findings or generated data      .ci/run static
#   a package of cases, or a suite's adapter   also the cases of that package
#   the version of a client                    .ci/run static, the cases of that client, and its gate
#   the version of another module              the gate of each client of the changed go.mod, and .ci/run;
#                                              .ci/run static if only testenv/clients has changed
#   any other file, or a push to main          .ci/run all, and the tests in containers and on other platforms
#
# Any change also runs those rare steps of .ci/steps whose files it has touched, such as the cases of open bugs after
# a change of go.mod. nightly.yml runs them all.
# This command prints the jobs for the commits since main:
#
#   go run ./testenv/cmd/faultgate/internal/dev/ci/plan main
#
# No job has been timed on GitHub. A comment at a time limit gives the time of the job's work on two CPUs, which is what
# the runner of a private repository has, with brokers as processes. Some of those runs were on a busy machine. The
# limit is at least twice the sum of that time and 15 minutes for empty caches.

on:
  push:
    branches: [main]
  pull_request:
  merge_group:

permissions:
  contents: read

# A new commit of a pull request cancels the run of the former one. Each commit of main has its own group, and so finishes its
# run, which release.yml may need.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      checks: ${{ steps.plan.outputs.checks }}
      cases: ${{ steps.plan.outputs.cases }}
      gates: ${{ steps.plan.outputs.gates }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      - id: plan
        run: go run ./testenv/cmd/faultgate/internal/dev/ci/plan "$BASE" | tee -a "$GITHUB_OUTPUT"
        shell: bash
        env:
          # A pull request is checked out as its merge into the target. A push has no base.
          BASE: ${{ github.event_name == 'pull_request' && 'HEAD^1' || github.event.merge_group.base_sha }}

  required:
    needs: [plan, checks, cases, gate, containers, platforms, windows, controls]
    # A job that is skipped would count as a passed check.
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - name: each job has passed, or was not needed
        env:
          PLAN: ${{ needs.plan.result }}
          RESULTS: ${{ join(needs.*.result, ' ') }}
        run: |
          echo "$RESULTS"
          [ "$PLAN" = success ]
          for result in $RESULTS; do
            [[ $result =~ ^(success|skipped)$ ]] || exit 1
          done

  # The packages of cases that have changed, and the cases of each client whose version has changed.
  cases:
    name: cases (${{ matrix.name }})
    needs: plan
    if: needs.plan.outputs.cases != '[]'
    runs-on: ubuntu-latest
    # At most 30 minutes: the steps cases and suites of .ci/run all.
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.cases) }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      # The table goes to the job's summary.
      - run: |
          mkdir "$RUNNER_TEMP/evidence"
          go run ./testenv/cmd/faultgate run "$FLAG" -runtime container -json -artifacts "$RUNNER_TEMP/evidence" > "$RUNNER_TEMP/evidence/run.json"
        env:
          FLAG: ${{ matrix.flag }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: cases-${{ matrix.name }}
          path: ${{ runner.temp }}/evidence

  # One job for each client that the change can affect, in the module that has its cases.
  gate:
    name: gate (${{ matrix.client }})
    needs: plan
    if: needs.plan.outputs.gates != '[]'
    runs-on: ubuntu-latest
    # 5 minutes: the limit of the comparison.
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.gates) }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      - uses: ./.github/actions/java
      - uses: ./
        with:
          directory: ${{ matrix.directory }}
          ignore: ${{ matrix.ignore }}
          within: 5m
          # The cache has jars, but no images.
          runtime: process
          # The entries of these jobs would evict the one that seed.yml has saved.
          save-cache: false

  checks:
    name: checks (${{ needs.plan.outputs.checks }})
    needs: plan
    runs-on: ubuntu-latest
    # docs/reference/performance.md has the times of .ci/run. The rare steps add up to about an hour.
    timeout-minutes: ${{ needs.plan.outputs.checks == 'all' && 300 || 180 }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # .ci/run and .ci/lint compare the files with earlier commits
      - uses: ./.github/actions/setup
      # The next job includes the tests of the step "containers".
      - run: bash .ci/run ${{ needs.plan.outputs.checks }} changed -containers
        env:
          CI_BASE: ${{ github.event_name == 'pull_request' && 'HEAD^1' || github.event.merge_group.base_sha || github.event.before }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: evidence-checks
          path: /tmp/ci-run.*/process

  # The tests whose results can depend on the runtime. The job "checks" runs them with brokers as processes.
  containers:
    name: containers (${{ matrix.step }})
    needs: plan
    if: needs.plan.outputs.checks == 'all'
    runs-on: ubuntu-latest
    # At most 40 minutes: the step harness.
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        step: [cases, suites, services, harness, judge, numbered]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: bash .ci/run ${{ matrix.step }}
        env:
          BROKERFAULT_BACKEND: container
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: evidence-${{ matrix.step }}-container
          path: /tmp/ci-run.*/**/container

  # Each broker with the process and network faults. GitHub's macOS runners have no container engine.
  platforms:
    name: platforms (${{ matrix.os }}, ${{ matrix.runtime }})
    needs: plan
    if: needs.plan.outputs.checks == 'all'
    runs-on: ${{ matrix.os }}
    # 10 minutes: go test -short ./..., and the tests of ./testenv.
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - {os: macos-latest, runtime: process}
          - {os: ubuntu-26.04-arm, runtime: process}
          - {os: ubuntu-26.04-arm, runtime: container}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: go test -short ./...
        if: matrix.runtime == 'process'
      - run: go test -tags harness -count=1 -timeout 30m -run TestEveryRuntimeRunsEveryBrokerAlike ./testenv
        env:
          BROKERFAULT_BACKEND: ${{ matrix.runtime }}
          BROKERFAULT_REQUIRE: "1"

  # Importers compile, and their cases fail with the advice to use WSL.
  windows:
    needs: plan
    if: needs.plan.outputs.checks == 'all'
    runs-on: windows-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          brokers: false
      - run: go build ./testenv/kafkatest ./testenv/pulsartest ./testenv/rocketmqtest
      - name: a case fails, and names WSL
        shell: bash
        run: |
          if go test -v ./docs/kafkaorders | tee "$RUNNER_TEMP/output"; then
            echo "::error::The cases have passed on a system that cannot run them."
            exit 1
          fi
          grep -q WSL "$RUNNER_TEMP/output"

  # The check of each incident is seen red on what it was written for; nightly.yml
  # does so for all that is listed.
  controls:
    name: controls (${{ matrix.runtime }})
    needs: plan
    if: needs.plan.outputs.checks == 'all'
    runs-on: ubuntu-latest
    # 11 minutes: its three packages in go test ./...
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        runtime: [process, container]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: >
          go run ./testenv/cmd/faultgate controls -runtime ${{ matrix.runtime }} -artifacts "$RUNNER_TEMP/evidence"
          -packages ./pulsarquota,./kafkatxn,./rocketmqpop
          -case '^(pulsarquota/self-heal|kafkatxn/hanging|kafkatxn/late-abort|rocketmqpop/contention)$'
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: controls-${{ matrix.runtime }}
          path: ${{ runner.temp }}/evidence
