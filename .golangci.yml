# The linters that run beside gofmt and go vet. Each finds mistakes or keeps the code readable.
# Linters that count lines or enforce a taste are left out.
version: "2"

run:
  timeout: 15m
  # The findings must not depend on who runs the linters.
  modules-download-mode: readonly

linters:
  default: none
  enable:
    - bodyclose # an HTTP response that is never closed
    - copyloopvar # copies that Go 1.22 made needless
    - durationcheck # a duration times a duration
    - errcheck # an error that is not checked
    - errorlint # == on errors, %v where %w is meant
    - gocritic # common mistakes
    - govet
    - ineffassign # an assignment whose value is never used
    - misspell
    - nilerr # nil returned although an error was found
    - nolintlint # a nolint directive without a reason
    - revive # exported names without a comment
    - staticcheck
    - unconvert # conversions that change nothing
    - unused # code that nobody calls
    - wastedassign

  settings:
    errcheck:
      # These functions print to the user's terminal or to memory. Nobody could be told that
      # the terminal failed, and memory does not fail.
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*strings.Builder).WriteString
        - (*strings.Builder).WriteByte
        - (*strings.Builder).WriteRune
        - (*bytes.Buffer).Write
        - (*bytes.Buffer).WriteString
    gocritic:
      disabled-checks:
        # A chain of ifs may read better than a switch, and a switch with one case may get
        # a second one.
        - ifElseChain
        - singleCaseSwitch
        # Assigning the result of append to another slice is how a copy is made.
        - appendAssign
    govet:
      enable-all: true
      disable:
        - fieldalignment # fields are ordered for readers, not to save memory
        - shadow # an err declared inside an if is idiomatic Go
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      enable-all-rules: false
      rules:
        - name: blank-imports
        - name: context-as-argument
          arguments:
            - allow-types-before: "*testing.T"
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: time-naming
        - name: unreachable-code
        - name: var-declaration
    staticcheck:
      checks:
        - all
        # revive checks the form of package comments and the names of receivers.
        - -ST1000
        - -ST1016
        # Suggestions for shorter code, which is not always clearer.
        - -QF*

  exclusions:
    generated: strict
    presets: []
    rules:
      # Fields of the system's structures have other types on other systems, so a conversion
      # that is needless on one system is needed on another.
      - path: _(unix|linux)\.go$
        linters: [unconvert]
      # Tests of "did you mean" misspell on purpose.
      - path: _test\.go$
        linters: [misspell]
      # If an unchecked error matters, the test fails anyway. Files that stay open do no harm
      # in a test.
      - path: _test\.go$
        linters: [errcheck, bodyclose]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable:
    - gofmt
  exclusions:
    generated: strict
