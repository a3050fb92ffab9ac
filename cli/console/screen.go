package console

import (
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/term"

	"swath/results/tabular"
)

// Output is a stream that a command shares with its loggers. On a terminal, its last lines may be live: they are
// redrawn repeatedly, and other text appears above them.
type Output struct {
	mu        sync.Mutex
	w         io.Writer
	liveLines []string                   // the lines that are drawn
	size      func() (width, height int) // of the terminal, set only by tests
}

// NewOutput returns an Output that writes to w.
func NewOutput(w io.Writer) *Output { return &Output{w: w} }

// NewFakeTerminal returns an Output that treats w as a terminal of a fixed size. It is for tests.
func NewFakeTerminal(w io.Writer, width, height int) *Output {
	return &Output{w: w, size: func() (int, int) { return width, height }}
}

// Write prints b above the live lines. It discards b if the terminal has closed, because only SIGHUP decides whether a
// logout ends a command.
func (o *Output) Write(b []byte) (int, error) {
	n, err := o.writeAboveLiveLines(b)
	if errors.Is(err, syscall.EIO) && isCharacterDevice(o.w) { // for a file, the same error means that data is lost
		return len(b), nil
	}
	return n, err
}

// isCharacterDevice also recognizes a terminal that has closed, which TerminalSize does not.
func isCharacterDevice(w io.Writer) bool {
	f, isFile := w.(*os.File)
	if !isFile {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

func (o *Output) writeAboveLiveLines(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.liveLines) == 0 {
		return o.w.Write(b)
	}
	text := string(b)
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	width, _, _ := TerminalSize(o)
	if _, err := io.WriteString(o.w, o.eraseSequence(width)+text+strings.Join(o.liveLines, "")); err != nil {
		return 0, err
	}
	return len(b), nil
}

// Draw replaces the live lines. Each line is cut to the width of the terminal, and lines beyond its height are left
// out. Without lines, the live lines disappear.
func (o *Output) Draw(lines []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	width, height, _ := TerminalSize(o)
	text := o.eraseSequence(width)
	o.liveLines = nil
	for _, l := range lines[:min(len(lines), max(1, height-1))] {
		// A terminal may wrap once its last cell is filled, so that cell stays free.
		o.liveLines = append(o.liveLines, tabular.Cut(tabular.Clean(l), width-1)+"\n")
	}
	_, _ = io.WriteString(o.w, text+strings.Join(o.liveLines, "")) // nobody is looking, or the next write reports the error
}

// eraseSequence returns the escape sequences that remove the live lines: cursor up, and clear to the end of the screen. If the
// terminal has become narrower since the lines were drawn, they take more rows.
func (o *Output) eraseSequence(width int) string {
	rows := 0
	for _, l := range o.liveLines {
		rows += max(1, (tabular.Width(l)+width-1)/width)
	}
	return strings.Repeat("\x1b[A", rows) + "\r\x1b[J"
}

// TerminalWidth reports whether w is a terminal, and how wide it is. Otherwise the width is 0, which means no limit.
func TerminalWidth(w io.Writer) (width int, isTerminal bool) {
	if width, _, isTerminal := TerminalSize(w); isTerminal {
		return width, true
	}
	return 0, false
}

// SanitizingWriter returns a writer for text that users supplied, and the width of w if it is a terminal. Escape
// sequences are removed for a terminal only.
func SanitizingWriter(w io.Writer) (width int, out io.Writer) {
	if width, isTerminal := TerminalWidth(w); isTerminal {
		return width, tabular.NewSanitizer(w)
	}
	return 0, w
}

// CanRedraw reports whether w is a terminal that can move its cursor, so that lines can be redrawn.
func CanRedraw(w io.Writer) bool {
	_, isTerminal := TerminalWidth(w)
	return isTerminal && os.Getenv("TERM") != "dumb"
}

// TerminalSize reports whether w is a terminal, and its size in characters. The size is always positive, because a
// terminal may close while a command draws on it, and some, such as serial lines, report no size.
func TerminalSize(w io.Writer) (width, height int, isTerminal bool) {
	if o, isOutput := w.(*Output); isOutput {
		if o.size != nil {
			width, height = o.size()
			return width, height, true
		}
		return TerminalSize(o.w)
	}
	f, ok := w.(*os.File)
	isTerminal = ok && term.IsTerminal(int(f.Fd()))
	if isTerminal {
		width, height, _ = term.GetSize(int(f.Fd())) // 0 after an error
	}
	if width <= 0 || height <= 0 {
		return 80, 24, isTerminal
	}
	return width, height, true
}
