version: "2"

run:
  build-tags: [grid, harness]

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - errorlint
    - forbidigo
    - govet
    - ineffassign
    - intrange
    - makezero
    - misspell
    - nilerr
    - noctx
    - nolintlint
    - predeclared
    - reassign
    - revive
    - staticcheck
    - testifylint
    - thelper
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - wastedassign
  settings:
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: a scenario waits with Within, Holds or Recovers, never for a fixed time
    # Older lines are wider, so .ci/run enables this linter separately, for the new ones.
    lll:
      line-length: 140
      tab-width: 4
    nolintlint:
      require-explanation: true
      require-specific: true
    thelper:
      # New and its kind take a testing.TB and are called t everywhere. Functions
      # of a table of tests are no helpers, so the first statement is free.
      test: {first: true, name: true, begin: false}
      benchmark: {first: true, name: true, begin: false}
      fuzz: {first: true, name: true, begin: false}
      tb: {first: true, name: false, begin: false}
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: error-naming
        - name: error-strings
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: var-declaration
  exclusions:
    generated: strict
    rules:
      # Only scenarios promise not to sleep; a test of the polling itself may need time to pass.
      - path-except: ^(kafka|pulsar|rocketmq)[^/]*/
        linters: [forbidigo]

      # A close or a removal while giving up has nobody to report to; where data was
      # written, the code checks Close by hand.
      - linters: [errcheck]
        text: Error return value of `.*(Close|RemoveAll)` is not checked
      # A test's connection to its own listener ends with the test.
      - path: _test\.go$
        linters: [noctx]
      # The supervisor has to outlive every context of the process it watches.
      - path: ^testenv/internal/cluster/supervisor/
        linters: [noctx]

formatters:
  enable:
    - gofmt
    - goimports
  settings:
    goimports:
      local-prefixes:
        - github.com/brokerfault/brokerfault
