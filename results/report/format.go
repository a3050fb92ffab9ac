package report

import (
	"fmt"
	"strings"
	"time"
)

// pluralize counts things: 1 trial, 2 trials.
func pluralize[N int | int64 | float64](n N, unit string) string {
	if n == 1 {
		return "1 " + unit
	}
	return fmt.Sprintf("%v %ss", n, unit)
}

// formatDuration formats a duration, with about three digits. No line can break before a unit.
func formatDuration(d time.Duration) string {
	switch {
	case d <= 0:
		return "–"
	case d < time.Minute:
		return fmt.Sprintf("%.1f\u00a0s", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%d\u00a0min %d\u00a0s", int(d.Minutes()), int(d.Seconds())%60)
	default:
		return fmt.Sprintf("%d\u00a0h %d\u00a0min", int(d.Hours()), int(d.Minutes())%60)
	}
}

// formatPeriod formats the time between two times, in UTC.
func formatPeriod(from, to time.Time) string {
	const day, minute = "2006-01-02", "15:04"
	from = from.UTC()
	to = to.UTC()
	if from.Format(day) == to.Format(day) {
		return from.Format(day+" "+minute) + " to " + to.Format(minute) + " UTC"
	}
	return from.Format(day+" "+minute) + " to " + to.Format(day+" "+minute) + " UTC"
}

// tally counts names, and keeps the order in which they first occurred.
type tally struct {
	names []string
	count map[string]int
}

func (t *tally) add(name string) {
	if name == "" {
		return
	}
	if t.count == nil {
		t.count = map[string]int{}
	}
	t.count[name]++
	if t.count[name] == 1 {
		t.names = append(t.names, name)
	}
}

const maxNames = 10 // that are listed

// text lists the names, with their counts if there are several names.
func (t *tally) text(unit string) string {
	if len(t.names) < 2 {
		return strings.Join(t.names, "")
	}
	var parts []string
	for _, name := range t.names[:min(len(t.names), maxNames)] {
		parts = append(parts, fmt.Sprintf("%s (%s)", name, pluralize(t.count[name], unit)))
	}
	if left := len(t.names) - maxNames; left > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", left))
	}
	return strings.Join(parts, ", ")
}
