package app

import (
	"bytes"
	"io"
	"slices"
	"testing"

	"swath/sweeps/spec"
)

func TestWarningsInJSON(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	a := New("", nil, &out, io.Discard)
	a.JSON = true
	a.Note("trial 0 failed: warning: the script printed this")
	a.Warn("first\nhint: fix it")
	a.PrintFileWarning(&spec.FileError{File: "sweep.yaml", Line: 1, Column: 2, Message: "second"})
	for _, v := range []any{[]int{1}, map[string]int{"n": 1}, map[string]int{"n": 2}} {
		if err := a.PrintJSON(v); err != nil {
			t.Fatal(err)
		}
	}
	a.Warn("third")
	if err := a.PrintJSON(struct{}{}); err != nil {
		t.Fatal(err)
	}
	want := `[1]
{"n":1,"warnings":[{"message":"first","hint":"fix it"},{"message":"sweep.yaml:1:2: second"}]}
{"n":2}
{"warnings":[{"message":"third"}]}
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}

	var events []Message
	a.Warn("before")
	a.StreamWarnings(func(m Message) { events = append(events, m) })
	a.Warn("after")
	if !slices.Equal(events, []Message{{Message: "before"}, {Message: "after"}}) {
		t.Errorf("the events are %v", events)
	}
}

func TestLoggedWarningsArePrintedOnce(t *testing.T) {
	t.Parallel()
	var stderr bytes.Buffer
	log := New("", nil, io.Discard, &stderr).WarningLogger()
	log.Info("a trial has started")
	for attempt := range 3 {
		log.With("attempt", attempt).Warn("cannot save it; hint: free some space", "err", "disk full")
	}
	log.Error("cannot save it", "err", "read-only", "dir", "out")
	const want = "warning: cannot save it: disk full (attempt 0)\nhint: free some space\nwarning: cannot save it: read-only (dir out)\n"
	if stderr.String() != want {
		t.Errorf("got %q, want %q", stderr.String(), want)
	}
}
