package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// events turns lines of the form "action package test output" into the output of `go test -json`. A dash is an empty field.
func events(t *testing.T, lines ...string) *strings.Reader {
	t.Helper()
	var b strings.Builder
	for _, line := range lines {
		f := strings.SplitN(line, " ", 4)
		e := event{Action: f[0], Package: strings.Trim(f[1], "-"), Test: strings.Trim(f[2], "-"), Elapsed: float64(len(f[1]))}
		if len(f) > 3 {
			e.Output = f[3] + "\n"
		}
		if err := json.NewEncoder(&b).Encode(e); err != nil {
			t.Fatal(err)
		}
	}
	return strings.NewReader(b.String())
}

func TestSummary(t *testing.T) {
	const skips = "# a comment\n\nalways TestChild is a child\nsshd   TestUp*   no sshd\n"
	skipped := func(test, message string) []string {
		return []string{"output a " + test + "     a_test.go:1: " + message, "skip a " + test, "output a - ok a", "pass a -"}
	}
	for _, c := range []struct {
		name, missing string
		events        []string
		out, err      string
	}{
		{name: "passed", out: "ok a\n", events: []string{
			"run a TestA", "output a TestA === RUN   TestA", "output a TestA a log line", "pass a TestA", "output a - PASS", "output a - ok a", "pass a -"}},
		{name: "failed", out: "--- FAIL: TestA (0s)\nwrong\nFAIL a\nslowest tests: TestA 1 s, TestB 1 s\n", err: "a failed", events: []string{
			"output a TestA === RUN   TestA", "output a TestA wrong", "output a TestB fine", "output a TestA --- FAIL: TestA (0s)", "fail a TestA",
			"pass a TestB", "output a - FAIL a", "fail a -"}},
		{name: "timed out", out: "--- UNFINISHED: TestA\npanic: timed out\nFAIL a\n", err: "a failed", events: []string{
			"output a TestA panic: timed out", "output a - FAIL a", "fail a -"}},
		{name: "not built", out: "a.go:1: undefined\nFAIL a [build failed]\n", err: "a failed", events: []string{
			"build-output - - a.go:1: undefined", "build-fail - -", "output a - FAIL a [build failed]", "fail a -"}},
		{name: "killed", out: "--- UNFINISHED: TestA\nhalf\n", err: "a failed", events: []string{"output a TestA half"}},
		{name: "no input", err: "no package was tested"},
		{name: "no test files", out: "? a [no test files]\n", events: []string{"output a - ? a [no test files]", "skip a -"}},
		{name: "slowest tests", out: "slowest packages: bb 2 s, a 1 s\nslowest tests: TestB 2 s, TestA 1 s\n", events: []string{"pass a TestA", "pass bb TestB/sub", "pass bb TestB", "pass a -", "pass bb -"}},
		{name: "slowest", out: "slowest packages: bb 2 s, a 1 s\n", events: []string{"pass a -", "pass bb -"}},
		{name: "run matches nothing", out: "ok a [no tests to run]\n", err: "no test matches", events: []string{"output a - ok a [no tests to run]", "pass a -"}},
		{name: "fuzz matches nothing", out: "ok a\n", err: "no test matches", events: []string{
			"output a - testing: warning: no fuzz tests to fuzz", "output a - ok a", "pass a -"}},
		{name: "listed skip", out: "ok a\n", events: skipped("TestChild/sub", "this is a child")},
		{name: "skip for another reason", out: "ok a\n", err: "TestChild was skipped", events: skipped("TestChild", "no disk")},
		{name: "skip of another test", out: "ok a\n", err: "TestOther was skipped", events: skipped("TestOther", "this is a child")},
		{name: "skip for a missing tool", missing: "sshd", out: "ok a\n", events: skipped("TestUpAgain", "no sshd here")},
		{name: "skip although the tool is there", out: "ok a\n", err: "no sshd here", events: skipped("TestUpAgain", "no sshd here")},
	} {
		t.Run(c.name, func(t *testing.T) {
			allowed, err := parseSkips(skips, strings.Fields(c.missing))
			if err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			err = (&summary{out: &out, allowedSkips: allowed}).summarize(events(t, c.events...))
			if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("error %v, want %q", err, c.err)
			}
			if out.String() != c.out {
				t.Errorf("printed %q, want %q", &out, c.out)
			}
		})
	}
}

func TestVerboseOutputAndPassedTests(t *testing.T) {
	var out strings.Builder
	s := summary{out: &out, verbose: true}
	if err := s.summarize(events(t, "output a TestA seed 7", "pass a TestA/sub", "pass a TestA", "output a - ok a", "pass a -")); err != nil {
		t.Fatal(err)
	}
	if out.String() != "seed 7\nok a\n" || !slices.Equal(s.passedTests, []string{"a TestA/sub", "a TestA"}) {
		t.Errorf("printed %q, passed %q", &out, s.passedTests)
	}
}

func TestSkipNeedsAReason(t *testing.T) {
	if _, err := parseSkips("\nalways TestA\n", nil); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("error %v, want one about line 2", err)
	}
}
