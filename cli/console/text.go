package console

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"swath/internal/bytesize"
	"swath/internal/plural"
	"swath/results/tabular"
	"swath/sweeps"
)

// classPrefixes are the texts of the error classes, which are left out of messages to users.
var classPrefixes = []error{
	sweeps.ErrNotFound, sweeps.ErrConflict, sweeps.ErrInvalid, sweeps.ErrUnavailable, sweeps.ErrStorage, sweeps.ErrUnauthenticated, sweeps.ErrForbidden,
}

// ErrorLine returns the message of an error in one line, without the text of its class.
func ErrorLine(err error) string {
	s := strings.Join(strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' || r == '\r' }), "; ")
	for again := true; again; {
		again = false
		for _, class := range classPrefixes {
			if rest, ok := strings.CutPrefix(s, class.Error()+": "); ok {
				s, again = rest, true
			}
		}
	}
	return s
}

// Sanitize removes escape sequences and control characters from each line of s, which may quote user data.
func Sanitize(s string) string {
	lines := strings.Split(s, "\n")
	for i, l := range lines {
		lines[i] = tabular.Clean(l)
	}
	return strings.Join(lines, "\n")
}

// Wrap breaks the lines of s between words, as [tabular.Wrap] does. A width of 0 means no limit.
func Wrap(s string, width int) string {
	if width <= 0 {
		return s
	}
	var lines []string
	for line := range strings.SplitSeq(s, "\n") {
		lines = append(lines, tabular.Wrap(line, width)...)
	}
	return strings.Join(lines, "\n")
}

// PrintWrapped prints prose and a newline. If w is a terminal, the lines are broken between words.
func PrintWrapped(w io.Writer, format string, args ...any) {
	width, _ := TerminalWidth(w)
	fmt.Fprintln(w, Wrap(fmt.Sprintf(format, args...), width))
}

// ByteSize formats a size for a table, or returns "-" if there is none.
func ByteSize(n int64) string {
	if n == 0 {
		return "-"
	}
	return bytesize.Format(n)
}

// WithoutPath strips the path from a file system error, for messages that already contain the path.
func WithoutPath(err error) error {
	var p *fs.PathError
	if errors.As(err, &p) {
		return p.Err
	}
	return err
}

// EndedOfTotal formats the number of ended trials and the total number.
func EndedOfTotal(s *sweeps.SweepStatus) string {
	if s.Total < 0 {
		return fmt.Sprintf("%d", s.Counts.Ended())
	}
	return fmt.Sprintf("%d/%d", s.Counts.Ended(), max(s.Total, s.Planned))
}

// FineDuration formats a duration like [Duration], but one below a second has up to three digits: 351ms, 1.25ms.
func FineDuration(d time.Duration) string {
	if d >= time.Second {
		return Duration(d)
	}
	unit := time.Nanosecond
	for d >= 1000*unit {
		unit *= 10
	}
	return d.Round(unit).String()
}

// Duration formats a duration compactly: 0.4s, 12s, 3m05s, 2h10m.
func Duration(d time.Duration) string {
	switch {
	case d < 10*time.Second:
		return fmt.Sprintf("%.1fs", d.Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%.0fs", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
	default:
		return fmt.Sprintf("%dh%02dm", int(d.Hours()), int(d.Minutes())%60)
	}
}

// TrialCount formats a number of trials, with the noun in singular or plural.
func TrialCount(n int64) string {
	if n == 1 {
		return "1 trial"
	}
	return plural.Thousands(n) + " trials"
}
