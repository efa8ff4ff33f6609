name: brokerfault
description: Gate an upgrade of a Kafka, Pulsar or RocketMQ client, or test a service, with faults of real brokers.

# This runs after the caller's checkout, with the caller's Go settings and credentials. See docs/reference/ci.md.

inputs:
  directory:
    description: the directory of the go.mod; with own, that of the tests module
    default: "."
  own:
    description: true runs your own tests in place of brokerfault's cases
    default: "false"
  service:
    description: a faultgate.yaml, relative to directory, to run in place of the comparison
  base:
    description: the branch, tag or commit to compare with, by default that of the event; with service, the program or image before the change
  within:
    description: decide within this time after the builds and downloads, such as 5m; without it, all tests run
  broker:
    description: your broker's version, such as kafka=4.4.0; separate several by blanks
  base-broker:
    description: its version before the change, such as kafka=3.9.2, to gate an upgrade of the broker
  ignore:
    description: values of -ignore, separated by commas, such as the ID of a known bug, a need, MODULE@VERSION or a module
  strict:
    description: true also blocks on changes, and on failures that were seen once
    default: "false"
  quick:
    description: true runs on the base only the cases that fail on the head
    default: "false"
  fail-fast:
    description: true stops at the first confirmed regression
    default: "false"
  runtime:
    description: where brokers run, which is auto, container or process
  args:
    description: more arguments of the command, separated by blanks
  suite:
    description: a published version of brokerfault to use in place of the action's own
  save-cache:
    description: false only restores the cache, for pull requests whose target has saved one
    default: "true"

outputs:
  exit-code:
    description: the exit code of faultgate
    value: ${{ steps.run.outputs.exit-code }}
  evidence:
    description: the directory with the logs of the tests
    value: ${{ steps.prepare.outputs.evidence }}
  faultgate:
    description: the path of the command, for later steps
    value: ${{ steps.build.outputs.faultgate }}

runs:
  using: composite
  steps:
    - id: prepare
      name: prepare
      shell: bash
      env:
        LABEL: ${{ inputs.runtime }}-${{ inputs.directory }}-${{ inputs.service }}-${{ inputs.base-broker }}-${{ inputs.broker }}
      run: |
        # Calls with other brokers or modules have caches of their own.
        label=$(tr -cs 'A-Za-z0-9_' - <<< "$LABEL")
        label=evidence-${label#-}
        evidence=$(mktemp -d "$RUNNER_TEMP/evidence.XXXXXX")
        # This is Go's os.UserCacheDir.
        caches=${XDG_CACHE_HOME:-$HOME/.cache}
        if [ "$RUNNER_OS" = macOS ]; then caches=$HOME/Library/Caches; fi
        cd "$GITHUB_ACTION_PATH"
        {
          echo "label=${label%-}"
          echo "evidence=$evidence"
          # The jobs of a matrix can have the same inputs, and each artifact of a workflow run needs its own name.
          echo "artifact=${label%-}-${evidence##*.}"
          echo "broker-cache=${BROKERFAULT_CACHE:-$caches/brokerfault}"
          echo "build-cache=${GOCACHE:-$caches/go-build}"
          echo "source=$(find . -name '*.go' -o -name go.sum -o -name '*.txtar' | sort | xargs cat | cksum | cut -d ' ' -f 1)"
          # From 1.21 on, Go downloads the newer toolchain that a module needs.
          if ! GOTOOLCHAIN=local go -C / env GOVERSION 2> /dev/null | grep -qE 'go1\.(2[1-9]|[3-9][0-9])'; then echo "needs-go=true"; fi
        } >> "$GITHUB_OUTPUT"
    - uses: actions/setup-go@v7
      if: steps.prepare.outputs.needs-go
      with:
        go-version: stable
        cache: false
    # Any earlier entry helps, since the go command and the suite verify what they take.
    - id: cache
      uses: actions/cache/restore@v6
      with:
        path: |
          ${{ steps.prepare.outputs.broker-cache }}
          ${{ steps.prepare.outputs.build-cache }}
          ~/go/pkg/mod/cache/download
        key: faultgate-${{ runner.os }}-${{ runner.arch }}-${{ steps.prepare.outputs.label }}-${{ steps.prepare.outputs.source }}-${{ hashFiles('**/go.sum') }}
        restore-keys: |
          faultgate-${{ runner.os }}-${{ runner.arch }}-${{ steps.prepare.outputs.label }}-${{ steps.prepare.outputs.source }}-${{ hashFiles('**/go.sum') }}-
          faultgate-${{ runner.os }}-${{ runner.arch }}-${{ steps.prepare.outputs.label }}-
          faultgate-${{ runner.os }}-${{ runner.arch }}-
    - id: build
      name: build faultgate
      shell: bash
      env:
        SUITE: ${{ inputs.suite }}
        GOTOOLCHAIN: auto
        GOWORK: "off"
        # The command finds its cases by the paths in its binary, which a caller's -trimpath would remove.
        GOFLAGS: -buildvcs=false
      run: |
        trap 'echo "::error title=Not judged::faultgate could not be built, for the reason given above."; exit 3' ERR
        faultgate=$RUNNER_TEMP/faultgate/faultgate
        go -C "$GITHUB_ACTION_PATH" build -o "$faultgate" ./testenv/cmd/faultgate
        if [ -n "$SUITE" ]; then
          faultgate=$RUNNER_TEMP/faultgate/suite/faultgate
          GOBIN=${faultgate%/*} go install "github.com/brokerfault/brokerfault/testenv/cmd/faultgate@$SUITE"
        fi
        echo "faultgate=$faultgate" >> "$GITHUB_OUTPUT"
    # The verdicts go to the job's summary, and the exit code blocks.
    - id: run
      name: run faultgate
      shell: bash
      env:
        INPUT_DIRECTORY: ${{ inputs.directory || '.' }}
        INPUT_OWN: ${{ inputs.own }}
        INPUT_SERVICE: ${{ inputs.service }}
        INPUT_BASE: ${{ inputs.base }}
        INPUT_WITHIN: ${{ inputs.within }}
        INPUT_BROKER: ${{ inputs.broker }}
        INPUT_BASE_BROKER: ${{ inputs.base-broker }}
        INPUT_IGNORE: ${{ inputs.ignore }}
        INPUT_STRICT: ${{ inputs.strict }}
        INPUT_QUICK: ${{ inputs.quick }}
        INPUT_FAIL_FAST: ${{ inputs.fail-fast }}
        INPUT_RUNTIME: ${{ inputs.runtime }}
        INPUT_ARGS: ${{ inputs.args }}
        STEP_FAULTGATE: ${{ steps.build.outputs.faultgate }}
        STEP_EVIDENCE: ${{ steps.prepare.outputs.evidence }}
        STEP_CACHE: ${{ steps.prepare.outputs.broker-cache }}
        # setup-go forbids any Go but its own, and a go.mod or a client may need a newer one.
        GOTOOLCHAIN: auto
      run: |
        end() {
          echo "exit-code=$1" >> "$GITHUB_OUTPUT"
          echo "brokers=$(find "$STEP_CACHE" -name manifest.json -o -name '*.classes' 2> /dev/null | sort | cksum | cut -d ' ' -f 1)" >> "$GITHUB_OUTPUT"
          echo "$2Exit code $1: $3"
          exit "$1"
        }
        not_judged='::error title=Not judged::'
        flags=(-artifacts "$STEP_EVIDENCE")
        flag() { if [ -n "$2" ] && [ "$2" != false ]; then flags+=("-$1=$2"); fi; }
        set -o noglob
        cd -- "$INPUT_DIRECTORY" || end 2 "$not_judged" 'the input "directory" names no directory of the checkout.'
        command=(service -f "$INPUT_SERVICE")
        base=$INPUT_BASE
        if [ -z "$INPUT_SERVICE" ]; then
          [ -f go.mod ] || [ -n "$INPUT_BASE_BROKER" ] ||
            end 2 "$not_judged" "the input \"directory\" has no go.mod. The repository has: $(git ls-files --full-name :/go.mod ':/*/go.mod' | paste -sd ' ' -)"
          command=(compare)
          code=0
          base=$("$RUNNER_TEMP/faultgate/faultgate" base ${base:+-- "$base"}) || code=$?
          if [ "$code" != 0 ] && [ "$code-${INPUT_BASE_BROKER:+upgrade}" != 4-upgrade ]; then
            end "$code" "$not_judged" 'the base was not found. Name a branch, a tag or a commit with the input "base".'
          fi
          if [ ! -f go.mod ]; then base=; fi
        fi
        flag base "$base"
        flag own "$INPUT_OWN"
        flag within "$INPUT_WITHIN"
        flag ignore "$INPUT_IGNORE"
        flag strict "$INPUT_STRICT"
        flag quick "$INPUT_QUICK"
        flag fail-fast "$INPUT_FAIL_FAST"
        flag runtime "$INPUT_RUNTIME"
        for broker in $INPUT_BROKER; do flag broker "$broker"; done
        for broker in $INPUT_BASE_BROKER; do flag base-broker "$broker"; done
        for word in $INPUT_ARGS; do flags+=("$word"); done
        code=0
        "$STEP_FAULTGATE" "${command[@]}" "${flags[@]}" || code=$?
        case $code-${command[0]}-${INPUT_OWN:-false} in
          0-*) end 0 "" "allow." ;;
          1-*) end 1 '::error title=Block::' "a test failed, a new version is retracted, or strict rejects a change. The job's summary has the reason." ;;
          2-*) end 2 "$not_judged" "an input is invalid. The log says why." ;;
          3-*) end 3 "$not_judged" "a change or a case has no verdict, or the time was too short. The job's summary has the reason." ;;
          4-compare-false) end 4 "$not_judged" 'the module has no broker client to test. The input "directory" names the module that requires one.' ;;
          4-*) end 4 "$not_judged" 'no test ran. With "own", the input "directory" names the tests module.' ;;
          *) end "$code" "$not_judged" "faultgate ended unexpectedly." ;;
        esac
    # Also after a block, whose pull request is the one to run again. An entry cannot change, so its key names the
    # brokers that it has, and a run that downloads another one saves a new entry.
    - uses: actions/cache/save@v6
      if: >-
        !cancelled() && inputs.save-cache != 'false' && steps.run.outputs.exit-code != '' &&
        steps.cache.outputs.cache-matched-key != format('{0}-{1}', steps.cache.outputs.cache-primary-key, steps.run.outputs.brokers)
      with:
        path: |
          ${{ steps.prepare.outputs.broker-cache }}
          ${{ steps.prepare.outputs.build-cache }}
          ~/go/pkg/mod/cache/download
        key: ${{ steps.cache.outputs.cache-primary-key }}-${{ steps.run.outputs.brokers }}
    - uses: actions/upload-artifact@v7
      if: ${{ !cancelled() && steps.run.outcome == 'failure' }}
      with:
        name: ${{ steps.prepare.outputs.artifact }}
        path: ${{ steps.prepare.outputs.evidence }}
        if-no-files-found: ignore
