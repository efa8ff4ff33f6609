name: grid

# All cases with several versions, on several machines.

on:
  workflow_dispatch:
    inputs:
      flags:
        description: "what to run: -client, -broker, -case and -packages of faultgate run"
        type: string
        default: -broker kafka=3.9.2,4.4.0 -packages ./kafkatxn,./kafkametadata
      shards:
        description: how many machines, up to 256
        type: number
        default: 4
      runtime:
        description: "where brokers run: container or process"
        type: choice
        options: [process, container]

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    outputs:
      matrix: ${{ steps.plan.outputs.matrix }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          brokers: false
      - id: plan
        name: plan
        env:
          FLAGS: ${{ inputs.flags }}
          SHARDS: ${{ inputs.shards }}
          GOTOOLCHAIN: auto
        run: |
          if [ "$SHARDS" -gt 256 ]; then
            echo "::error::GitHub starts up to 256 jobs of a matrix, not $SHARDS. Name fewer machines."
            exit 2
          fi
          read -ra flags <<< "$FLAGS"
          matrix=$(go run ./testenv/cmd/faultgate plan -shards "$SHARDS" "${flags[@]}")
          echo "matrix=$matrix" >> "$GITHUB_OUTPUT"

  run:
    name: run (${{ matrix.shard }})
    needs: plan
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      # The verdict is the merged report's; a shard need only have left its report.
      fail-fast: false
      matrix: ${{ fromJSON(needs.plan.outputs.matrix) }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - name: run
        env:
          RUNTIME: ${{ inputs.runtime }}
          # setup-go forbids any Go but its own, and a client may want a newer one.
          GOTOOLCHAIN: auto
        run: |
          mkdir -p "$RUNNER_TEMP/evidence"
          go run ./testenv/cmd/faultgate run ${{ matrix.args }} -runtime "$RUNTIME" -json -artifacts "$RUNNER_TEMP/evidence" \
            > "$RUNNER_TEMP/evidence/run.json" || test -s "$RUNNER_TEMP/evidence/run.json"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: ${{ runner.temp }}/evidence

  merge:
    needs: run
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
          pattern: shard-*
          path: ${{ runner.temp }}/report
      # The table goes to the job's summary; the exit code is that of the whole.
      - name: merge
        run: |
          mkdir -p "$RUNNER_TEMP/report"
          cd "$RUNNER_TEMP/report"
          # Each artifact has a folder, but one alone is unpacked without. A shard that was cut off leaves an empty file.
          reports=()
          while IFS= read -r report; do reports+=("$report"); done < <(find . -maxdepth 2 -name run.json -size +0 | sort -V)
          if [ ${#reports[@]} -eq 0 ]; then
            echo "::error::No machine has left a report. The jobs before this one say why."
            exit 3
          fi
          go -C "$GITHUB_WORKSPACE" build -o "$RUNNER_TEMP/faultgate" ./testenv/cmd/faultgate
          "$RUNNER_TEMP/faultgate" merge -html report.html -junit report.xml "${reports[@]}" > report.json
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: report
          path: ${{ runner.temp }}/report
