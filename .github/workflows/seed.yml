name: seed

# Saves the caches of the other workflows, because a pull request can restore only the caches of its target.
# The top of ci.yml explains the time limits.

on:
  push:
    branches: [main]
  # GitHub evicts a cache that was not used for seven days.
  schedule:
    - cron: "41 2 * * 1,4"

permissions:
  contents: read

concurrency:
  group: seed
  cancel-in-progress: true

jobs:
  # The jars of every broker that a case lists, and the cache of the job "gate" in ci.yml.
  seed:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - id: setup
        uses: ./.github/actions/setup
        with:
          # They would become part of the gate's cache.
          builds: false
      - run: go run ./testenv/cmd/faultgate prefetch -runtime process
      # Also after a failed download, so that the next run needs fewer. The key changes only if the jars do.
      - id: jars
        if: ${{ !cancelled() }}
        run: echo "key=jars-$(find ~/.m2/repository -name '*.jar' | sort | cksum | cut -d ' ' -f 1)" >> "$GITHUB_OUTPUT"
      - uses: actions/cache/save@v6
        if: ${{ !cancelled() && steps.jars.outputs.key != steps.setup.outputs.jars-key }}
        with:
          path: ~/.m2/repository
          key: ${{ steps.jars.outputs.key }}
      # It has nothing to compare, and saves the modules, builds and brokers of prefetch.
      - uses: ./
        with:
          base: HEAD
          runtime: process

  # The modules and their builds, also for the race detector and the linter.
  builds:
    runs-on: ubuntu-latest
    # At most 40 minutes: .ci/run, which includes these builds.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - id: setup
        uses: ./.github/actions/setup
        with:
          # An entry that began with the previous one would only grow.
          builds: false
          brokers: false
      - id: cache
        uses: actions/cache@v6
        with:
          path: |
            ~/.cache/brokerfault-ci
            ~/.cache/go-build
            ~/go/pkg/mod/cache/download
          key: ${{ steps.setup.outputs.builds-key }}
      - if: steps.cache.outputs.cache-hit != 'true'
        run: |
          bash .ci/run static
          go list -race -export -test ./testenv/... > /dev/null
