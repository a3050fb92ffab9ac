package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// event is a line of `go test -json`; see `go doc test2json`.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // in seconds
}

// summary follows one run of `go test`.
type summary struct {
	out          io.Writer
	verbose      bool
	allowedSkips []allowedSkip

	// pendingOutput is the output of each package that still runs. Packages run concurrently, so each is printed when it ends.
	pendingOutput  map[string]*packageOutput
	packageResults []event  // the last event of each package
	passedTests    []string // "package test"
	testResults    []event  // the last event of each top-level test
	problems       []error
}

// packageOutput is the output of a package that has not been printed yet.
type packageOutput struct {
	failures    []string            // of the tests that failed
	linesByTest map[string][]string // by test; "" has the lines outside of tests
}

// summarize prints the summary of the events, and returns everything that makes the run fail.
func (s *summary) summarize(events io.Reader) error {
	s.pendingOutput = map[string]*packageOutput{}
	lines := bufio.NewScanner(events)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			fmt.Fprintln(s.out, lines.Text())
			continue
		}
		s.handle(e)
	}
	for name := range s.pendingOutput {
		s.endPackage(event{Action: "fail", Package: name}) // go test was killed
	}
	if len(s.packageResults) == 0 {
		s.problems = append(s.problems, errors.New("no package was tested"))
	}
	s.printSlowest("packages", s.packageResults)
	s.printSlowest("tests", s.testResults)
	return errors.Join(append(s.problems, lines.Err())...)
}

func (s *summary) handle(e event) {
	if e.Package == "" { // an event of the build; the packages that it affects fail later
		fmt.Fprint(s.out, e.Output)
		return
	}
	p := s.pendingOutput[e.Package]
	if p == nil {
		p = &packageOutput{linesByTest: map[string][]string{}}
		s.pendingOutput[e.Package] = p
	}
	switch e.Action {
	case "output":
		if s.verbose {
			fmt.Fprint(s.out, e.Output)
		}
		if !progress.MatchString(e.Output) {
			p.linesByTest[e.Test] = append(p.linesByTest[e.Test], e.Output)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			s.endPackage(e)
		} else {
			s.endTest(p, e)
		}
	}
}

// progress matches the lines that `go test` prints only with -v.
var progress = regexp.MustCompile(`^(=== (RUN|PAUSE|CONT|NAME) |PASS\n| *--- (PASS|SKIP): )`)

func (s *summary) endTest(p *packageOutput, e event) {
	lines := p.linesByTest[e.Test]
	delete(p.linesByTest, e.Test)
	if !strings.Contains(e.Test, "/") {
		s.testResults = append(s.testResults, e)
	}
	switch output := strings.Join(lines, ""); e.Action {
	case "pass":
		s.passedTests = append(s.passedTests, e.Package+" "+e.Test)
	case "skip":
		if !slices.ContainsFunc(s.allowedSkips, func(a allowedSkip) bool { return a.matches(e.Test, output) }) {
			s.problems = append(s.problems, fmt.Errorf("%s: %s was skipped, but is not in the list of allowed skips:\n%s",
				e.Package, e.Test, strings.TrimRight(output, "\n")))
		}
	case "fail":
		// With -json, the line with the test's name follows its messages. Without it, that line comes first.
		if i := slices.IndexFunc(lines, func(l string) bool { return strings.Contains(l, "--- FAIL: "+e.Test+" ") }); i >= 0 {
			lines = slices.Concat(lines[i:i+1], lines[:i], lines[i+1:])
		}
		p.failures = append(p.failures, lines...)
	}
}

func (s *summary) endPackage(e event) {
	p := s.pendingOutput[e.Package]
	delete(s.pendingOutput, e.Package)
	s.packageResults = append(s.packageResults, e)
	packageLines := p.linesByTest[""]
	delete(p.linesByTest, "")

	lines := packageLines[max(len(packageLines)-1, 0):] // "ok", or "?" for a package without tests
	if e.Action == "fail" {
		s.problems = append(s.problems, fmt.Errorf("%s failed", e.Package))
		lines = p.failures
		for _, test := range slices.Sorted(maps.Keys(p.linesByTest)) { // a panic or a timeout ended these
			lines = append(append(lines, "--- UNFINISHED: "+test+"\n"), p.linesByTest[test]...)
		}
		lines = append(lines, packageLines...)
	}
	if !s.verbose {
		fmt.Fprint(s.out, strings.Join(lines, ""))
	}
	if slices.ContainsFunc(packageLines, nothingRan.MatchString) {
		s.problems = append(s.problems, fmt.Errorf("%s: no test matches the pattern", e.Package))
	}
}

var nothingRan = regexp.MustCompile(`^testing: warning: no (tests to run|fuzz tests to fuzz)|\[no tests to run\]`)

func (s *summary) printSlowest(what string, ended []event) {
	slices.SortStableFunc(ended, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	var slowest []string
	for _, e := range ended[:min(len(ended), 5)] {
		if e.Elapsed >= 1 {
			slowest = append(slowest, fmt.Sprintf("%s %.0f s", cmp.Or(e.Test, e.Package), e.Elapsed))
		}
	}
	if len(slowest) > 1 {
		fmt.Fprintf(s.out, "slowest %s: %s\n", what, strings.Join(slowest, ", "))
	}
}
