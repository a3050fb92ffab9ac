package console

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"swath/internal/bytesize"
	"swath/results/tabular"
	"swath/sweeps"
)

// classPrefixes are the texts of the error classes, which are left out of messages to users.
var classPrefixes = []error{
	sweeps.ErrNotFound, sweeps.ErrConflict, sweeps.ErrInvalid, sweeps.ErrUnavailable, sweeps.ErrStorage, sweeps.ErrUnknown, sweeps.ErrForbidden,
}

// OneLine returns the message of an error in one line, without the text of its class.
func OneLine(err error) string {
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

// Sanitize removes escape sequences and control characters from a text, line by line: the text may quote users' data.
func Sanitize(s string) string {
	lines := strings.Split(s, "\n")
	for i, l := range lines {
		lines[i] = tabular.Clean(l)
	}
	return strings.Join(lines, "\n")
}

// ByteSize formats a size for a table; - for none.
func ByteSize(n int64) string {
	if n == 0 {
		return "-"
	}
	return bytesize.Format(n)
}

// WithoutPath is the system's error without the path, which the message has already.
func WithoutPath(err error) error {
	var p *fs.PathError
	if errors.As(err, &p) {
		return p.Err
	}
	return err
}

// EndedOfTotal is how many trials have ended, of how many.
func EndedOfTotal(s *sweeps.SweepStatus) string {
	if s.Total < 0 {
		return fmt.Sprintf("%d", s.Counts.Ended())
	}
	return fmt.Sprintf("%d/%d", s.Counts.Ended(), s.Total)
}

// ExactDuration prints a length of time as short does, but one below a second exactly.
func ExactDuration(d time.Duration) string {
	if d < time.Second {
		return d.String()
	}
	return Duration(d)
}

// Thousands prints 1234567 as 1,234,567.
func Thousands(n int64) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Duration prints a duration as people say it: 0.4s, 12s, 3m05s, 2h10m.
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

// TrialCount counts trials in words.
func TrialCount(n int64) string {
	if n == 1 {
		return "1 trial"
	}
	return Thousands(n) + " trials"
}

// TruncateList lists the first names of many.
func TruncateList(names []string) string {
	const most = 6
	text := strings.Join(names[:min(most, len(names))], ", ")
	if more := len(names) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
