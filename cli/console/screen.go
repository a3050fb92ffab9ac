package console

import (
	"io"
	"os"
	"strings"
	"sync"

	"golang.org/x/term"

	"swath/results/tabular"
)

// Output is a stream with several writers: the verb, and the loggers of what the verb started. On a terminal its last
// lines may be live: they are redrawn again and again, and other text appears above them.
type Output struct {
	mu   sync.Mutex
	W    io.Writer
	live []string                   // the lines that are drawn
	Size func() (width, height int) // of the terminal, set only by tests
}

func (o *Output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.live) == 0 {
		return o.W.Write(b)
	}
	text := string(b)
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	width, _, _ := TerminalSize(o)
	if _, err := io.WriteString(o.W, o.erased(width)+text+strings.Join(o.live, "")); err != nil {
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
	text := o.erased(width)
	o.live = nil
	for _, l := range lines[:min(len(lines), max(1, height-1))] {
		// A terminal may wrap once its last cell is filled, so that cell stays free.
		o.live = append(o.live, tabular.Cut(tabular.Clean(l), width-1)+"\n")
	}
	_, _ = io.WriteString(o.W, text+strings.Join(o.live, "")) // nobody is looking, or the next write reports the error
}

// erased returns the escape sequences that remove the live lines: cursor up, and clear to the end of the screen. If the
// terminal has become narrower since the lines were drawn, they take more rows.
func (o *Output) erased(width int) string {
	rows := 0
	for _, l := range o.live {
		rows += max(1, (tabular.Width(l)+width-1)/width)
	}
	return strings.Repeat("\x1b[A", rows) + "\r\x1b[J"
}

// TerminalWidth reports whether w is a terminal, and how wide it is.
func TerminalWidth(w io.Writer) (width int, is bool) {
	width, _, is = TerminalSize(w)
	return width, is
}

// SanitizingWriter returns w for output with users' texts, and its width if it is a terminal. Escape sequences are removed
// for a terminal. Any other w gets every byte.
func SanitizingWriter(w io.Writer) (width int, out io.Writer) {
	if width, is := TerminalWidth(w); is {
		return width, tabular.Harmless(w)
	}
	return 0, w
}

// CanRedraw reports whether w is a terminal that can move its cursor, so that lines can be redrawn.
func CanRedraw(w io.Writer) bool {
	_, is := TerminalWidth(w)
	return is && os.Getenv("TERM") != "dumb"
}

func TerminalSize(w io.Writer) (width, height int, is bool) {
	if o, is := w.(*Output); is {
		if o.Size != nil {
			width, height = o.Size()
			return width, height, true
		}
		w = o.W
	}
	f, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return 0, 0, false
	}
	width, height, err := term.GetSize(int(f.Fd()))
	if err != nil || width <= 0 || height <= 0 {
		return 80, 24, true // some terminals, such as serial lines, do not report a size
	}
	return width, height, true
}
