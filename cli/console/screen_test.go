package console

import (
	"fmt"
	"strings"
	"testing"

	"swath/results/tabular"
)

// fakeTerminal is a terminal that does what the live lines ask of one: it prints lines, goes up,
// clears, and breaks lines anew when it becomes narrower.
type fakeTerminal struct {
	t             *testing.T
	width, height int
	lines         []string // those that were ended; the cursor stands below them
}

func (x *fakeTerminal) rows(line string) int {
	return max(1, (tabular.Width(line)+x.width-1)/x.width)
}

func (x *fakeTerminal) Write(b []byte) (int, error) {
	for rest := string(b); rest != ""; {
		switch {
		case strings.HasPrefix(rest, "\x1b[A"):
			up := 0
			for strings.HasPrefix(rest, "\x1b[A") {
				rest, up = rest[3:], up+1
			}
			if up >= x.height {
				x.t.Errorf("the cursor goes up %d rows on a screen of %d", up, x.height)
			}
			for up > 0 && len(x.lines) > 0 {
				up -= x.rows(x.lines[len(x.lines)-1])
				x.lines = x.lines[:len(x.lines)-1]
			}
			if up != 0 {
				x.t.Errorf("the cursor stops within a line")
			}
		case strings.HasPrefix(rest, "\r\x1b[J"):
			rest = rest[4:]
		default:
			line, more, ended := strings.Cut(rest, "\n")
			if !ended || strings.ContainsRune(line, '\x1b') {
				x.t.Fatalf("unexpected %q", rest)
			}
			x.lines, rest = append(x.lines, line), more
		}
	}
	return len(b), nil
}

func TestLiveLines(t *testing.T) {
	x := &fakeTerminal{t: t, width: 20, height: 5}
	out := &Output{w: x, size: func() (int, int) { return x.width, x.height }}
	want := func(lines ...string) {
		t.Helper()
		if got := strings.Join(x.lines, "\n"); got != strings.Join(lines, "\n") {
			t.Errorf("the terminal shows\n%s\nwant\n%s", got, strings.Join(lines, "\n"))
		}
	}
	fmt.Fprintln(out, "before")
	out.Draw([]string{"1 of 3", "学习率=0.1 and more of it", "c\x1b[2J", "d", "e", "f"})
	want("before", "1 of 3", "学习率=0.1 and mor…", `c\x1b[2J`, "d")
	fmt.Fprintln(out, "a warning") // by whoever
	want("before", "a warning", "1 of 3", "学习率=0.1 and mor…", `c\x1b[2J`, "d")
	x.width, x.height = 10, 7 // the long line takes two rows
	out.Draw([]string{"2 of 3", "g"})
	want("before", "a warning", "2 of 3", "g")
	out.Draw(nil)
	fmt.Fprintln(out, "after")
	want("before", "a warning", "after")
}
