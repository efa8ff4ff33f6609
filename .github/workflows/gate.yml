name: gate

# May this change of client or broker versions be merged? Other repositories ask with one line, on
# pull_request, merge_group, push or any other event but pull_request_target:
#   uses: brokerfault/brokerfault/.github/workflows/gate.yml@main
# The calling job needs the permission "contents: read". A required check must run on every
# change, so it takes no "paths:"; where no go.mod differs, this ends within seconds.

on:
  pull_request:
  merge_group:
  workflow_call:
    inputs:
      directory:
        description: the folder of the go.mod
        type: string
        default: "."
      base:
        description: >-
          the branch, tag or commit to compare with; by default the target of a pull request or merge group,
          what the default branch was before a push to it, and the default branch for any other branch
        type: string
      suite:
        description: the version of the suite to judge with
        type: string
        default: latest
      runtime:
        description: "where brokers run: container or process"
        type: string
        default: container
      broker:
        description: "your broker's version, as kafka=4.4.0; several have blanks between"
        type: string
      base-broker:
        description: "its version before the change, as kafka=3.9.2, to judge an upgrade of the broker"
        type: string
      ignore:
        description: modules whose changes need no verdict, separated by commas, as in GOPRIVATE
        type: string
      fail-fast:
        description: stop at the first confirmed regression
        type: boolean
        default: false
      within:
        description: decide within this time after the builds and downloads, as 5m; without it, all tests run
        type: string
      strict:
        description: also block on changes, and on failures that were seen once
        type: boolean
        default: false
      quick:
        description: run with the old versions only the cases that fail with the new ones
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  compare:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      # The output "base" stays empty where there is nothing to run.
      - id: base
        name: find the base
        env:
          DIRECTORY: ${{ inputs.directory || '.' }}
          BASE: ${{ inputs.base }}
          PULL_REQUEST: ${{ github.event.pull_request.base.ref }}
          MERGE_GROUP: ${{ github.event.merge_group.base_sha }}
          DEFAULT_BRANCH: ${{ github.event.repository.default_branch }}
          BEFORE: ${{ github.event.before }}
          BROKER: ${{ inputs.broker }}
          BASE_BROKER: ${{ inputs.base-broker }}
        run: |
          stop() {
            echo "::error title=Not judged::$1"
            exit 2
          }
          allow() {
            echo "allow: $1" | tee -a "$GITHUB_STEP_SUMMARY"
            exit 0
          }
          hint="Name a branch, a tag or a commit with the input \"base\"."
          upgrade=
          for broker in $BASE_BROKER; do
            if ! tr -s '[:space:]' '\n' <<< "$BROKER" | grep --quiet --fixed-strings --line-regexp -- "$broker"; then upgrade=$broker; fi
          done

          if [ ! -f "$DIRECTORY/go.mod" ]; then
            stop "There is no go.mod in the folder \"$DIRECTORY\". Name its folder with the input \"directory\"; the repository has: $(git ls-files go.mod '*/go.mod' | paste -sd ' ')"
          fi
          if [ "$GITHUB_EVENT_NAME" = pull_request_target ]; then
            stop "pull_request_target checks out the target branch and not the pull request. Call this workflow on pull_request."
          elif [ -n "$BASE" ]; then
            base=$BASE
            # The checkout has other branches as those of the remote only.
            if git show-ref --quiet --verify "refs/remotes/origin/$BASE"; then base=origin/$BASE; fi
          elif [ -n "$PULL_REQUEST" ]; then
            base=origin/$PULL_REQUEST
          elif [ -n "$MERGE_GROUP" ]; then
            base=$MERGE_GROUP
          elif [ "$GITHUB_REF_TYPE" = branch ] && [ -n "$DEFAULT_BRANCH" ] && [ "$GITHUB_REF_NAME" != "$DEFAULT_BRANCH" ]; then
            # Not what was there before the push: a later push without the bump would turn the check green.
            base=origin/$DEFAULT_BRANCH
          elif [ -n "${BEFORE//0/}" ]; then
            base=$BEFORE
            # A forced push leaves it on no branch.
            if ! git cat-file -e "$base^{commit}" 2> /dev/null && ! git fetch --quiet origin "$base"; then
              stop "Commit $base, which $GITHUB_REF_NAME was at before this push, can no longer be fetched. $hint"
            fi
          elif [ -n "$upgrade" ]; then
            base=HEAD
          else
            stop "There is nothing to compare $GITHUB_REF_NAME with: the event $GITHUB_EVENT_NAME does not say what it was before. $hint"
          fi

          # Of a branch, compare takes the commit at which the change left it.
          case $base in
            origin/*) from=$(git merge-base "$base" HEAD) || from= ;;
            *) from=$(git rev-parse --quiet --verify "$base^{commit}") || stop "\"$base\" is no branch, tag or commit of this repository. $hint" ;;
          esac
          # A client can also change without a go.mod: in its own repository, in a directory, or in a submodule.
          files=(go.mod '*/go.mod' go.work '*/go.work')
          client='(kafka|sarama|franz-go|pulsar|rocketmq|golang.org/grpc)'
          if [ -z "$upgrade" ] && [ -n "$from" ] && [ ! -e .gitmodules ] && git diff --quiet "$from" HEAD -- "${files[@]}" vendor '*/vendor/*' &&
            ! git grep --quiet --ignore-case --extended-regexp -e "^module.*$client" -e "$client.*=>[[:space:]\"]*[./]" -- "${files[@]}"; then
            allow "no go.mod differs from $base"
          fi
          echo "base=$base" >> "$GITHUB_OUTPUT"
      # Not the caller's Go, which may be too old for the suite. Which versions a service is built with
      # is up to its go.mod. The cache of this action would have the key of the caller's own jobs.
      - id: go
        uses: actions/setup-go@v7
        if: steps.base.outputs.base
        with:
          go-version: stable
          cache: false
      - uses: actions/setup-java@v6
        if: steps.base.outputs.base
        with:
          distribution: temurin
          java-version: "17"
      # Builds and brokers. Any earlier entry helps, since the go command and the suite verify what they take.
      - id: cache
        uses: actions/cache/restore@v6
        if: steps.base.outputs.base
        with:
          path: |
            ~/.cache/brokerfault
            ~/.cache/go-build
            ~/go/pkg/mod
          key: >-
            faultgate-${{ inputs.runtime || 'container' }}-${{ steps.go.outputs.go-version }}-${{ inputs.suite || 'latest' }}-${{
            inputs.broker }}-${{ inputs.base-broker }}-${{ hashFiles('**/go.sum') }}
          restore-keys: faultgate-${{ inputs.runtime || 'container' }}-${{ steps.go.outputs.go-version }}-
      # The verdicts go to the job's summary; the exit code blocks.
      - id: compare
        name: compare
        if: steps.base.outputs.base
        env:
          DIRECTORY: ${{ inputs.directory || '.' }}
          BASE: ${{ steps.base.outputs.base }}
          SUITE: ${{ inputs.suite || 'latest' }}
          RUNTIME: ${{ inputs.runtime || 'container' }}
          BROKER: ${{ inputs.broker }}
          BASE_BROKER: ${{ inputs.base-broker }}
          IGNORE: ${{ inputs.ignore }}
          FAIL_FAST: ${{ inputs.fail-fast }}
          QUICK: ${{ inputs.quick }}
          WITHIN: ${{ inputs.within }}
          STRICT: ${{ inputs.strict }}
          # setup-go forbids any Go but its own, and a go.mod or a client may want a newer one.
          GOTOOLCHAIN: auto
        run: |
          # Several calls of one workflow run, each for a folder, a runtime or a broker, keep theirs apart.
          evidence=evidence-$RUNTIME-$DIRECTORY
          evidence=${evidence%-.}${BASE_BROKER:+-$BASE_BROKER}${BROKER:+-$BROKER}
          echo "evidence=${evidence//[^A-Za-z0-9_-]/-}" >> "$GITHUB_OUTPUT"
          cd "$DIRECTORY"
          command=github.com/brokerfault/brokerfault/testenv/cmd/faultgate@$SUITE
          if grep -qx 'module github.com/brokerfault/brokerfault' go.mod; then command=./testenv/cmd/faultgate; fi
          # Installed, for go run ends with 1 whatever the command's exit code is.
          export GOBIN=$RUNNER_TEMP/bin PATH=$RUNNER_TEMP/bin:$PATH
          if ! go install "$command"; then
            echo "::error title=Not judged::$command could not be installed, for the reason given above."
            exit 3
          fi
          flags=()
          for broker in $BROKER; do flags+=(-broker "$broker"); done
          for broker in $BASE_BROKER; do flags+=(-base-broker "$broker"); done
          if [ "$QUICK" = true ]; then flags+=(-quick); fi
          if [ "$FAIL_FAST" = true ]; then flags+=(-fail-fast); fi
          if [ -n "$IGNORE" ]; then flags+=(-ignore "$IGNORE"); fi
          if [ -n "$WITHIN" ]; then flags+=(-within "$WITHIN"); fi
          if [ "$STRICT" = true ]; then flags+=(-strict); fi
          code=0
          faultgate compare -base "$BASE" -head go.mod -runtime "$RUNTIME" -artifacts "$RUNNER_TEMP/evidence" "${flags[@]}" || code=$?
          case $code in
            0) echo "Exit code 0, allow: no case got worse." ;;
            1) echo "::error title=Block::Exit code 1: a case got worse, a new version is retracted, or strict objects to a change. The job's summary has the reason." ;;
            2) echo "::error title=Not judged::Exit code 2: an input of this workflow or a go.mod cannot be compared. The log says why." ;;
            3) echo "::error title=Not judged::Exit code 3: a changed client, a changed broker or a case has no verdict, or the time was too short. The job's summary has the reason." ;;
            4)
              echo "::warning title=Nothing to compare::Exit code 4: the module has no broker client to test. This does not block. Is \"$DIRECTORY\" the folder of the right go.mod?"
              code=0
              ;;
            *) echo "::error title=Not judged::Exit code $code: faultgate ended unexpectedly." ;;
          esac
          exit $code
      # Also after a block, whose pull request is the one to run again.
      - uses: actions/cache/save@v6
        if: ${{ !cancelled() && steps.compare.outputs.evidence && steps.cache.outputs.cache-hit != 'true' }}
        with:
          path: |
            ~/.cache/brokerfault
            ~/.cache/go-build
            ~/go/pkg/mod
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - uses: actions/upload-artifact@v7
        if: failure() && steps.compare.outputs.evidence
        with:
          name: ${{ steps.compare.outputs.evidence }}
          path: ${{ runner.temp }}/evidence
