package app

import (
	"io"
	"testing"

	"swath/sweeps"
)

func TestCommandsInHintsGetConnectionFlags(t *testing.T) {
	a := New("", nil, io.Discard, io.Discard)
	a.ConnFlags = " --coordinator c"
	for text, want := range map[string]string{
		"run `swath ls`, or `swath rerun s/1 --fresh`": "run `swath ls --coordinator c`, or `swath rerun s/1 --coordinator c --fresh`",
		"next:  swath results s\nand more":             "next:  swath results s --coordinator c\nand more",
	} {
		if got := a.WithConnFlags(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for _, text := range []string{"swath keeps it", "`swath plan s.yaml`", "`swath run s.yaml`", "`swath ls --help`", "`swath ls --home h`", "`swath token create`"} {
		if got := a.WithConnFlags(text); got != text {
			t.Errorf("got %q, want the unchanged %q", got, text)
		}
	}
	if got, want := a.WarningMessage(sweeps.Warning{Problem: "p", Fix: "`swath ls`"}).Hint, "`swath ls --coordinator c`"; got != want {
		t.Errorf("the hint in JSON is %q, want %q", got, want)
	}
}
