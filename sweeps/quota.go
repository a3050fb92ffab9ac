package sweeps

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// DailyUsage is what the trials of a user's sweeps used on one day. A trial uses a slot, or one for each GPU of each machine.
type DailyUsage struct {
	By     string        `json:"-"`                // as in Sweep
	Day    string        `json:"-"`                // by the coordinator's clock, such as 2026-12-21
	Trials int64         `json:"trials,omitempty"` // that ended on this day
	Slots  time.Duration `json:"slots"`
	GPUs   time.Duration `json:"gpus,omitempty"`
}

// UserUsage is what a user uses now and used in a span of days, with the limits that apply.
type UserUsage struct {
	DailyUsage         // Day is the first day
	SlotsNow   int     // of running trials
	GPUsNow    float64 // likewise
	Quota      Quota
}

// Quota bounds what one user may use. Zero stands for no limit.
type Quota struct {
	Slots    int     // at a time
	GPUs     float64 // at a time
	GPUHours float64 // in a calendar month
}

// AllUsers is the name under which the limits are set that apply to each user without limits of their own.
const AllUsers = "everybody"

// ParseQuota reads limits such as slots=16,gpus=2,gpu-hours=500.
func ParseQuota(text string) (l Quota, err error) {
	for part := range strings.SplitSeq(text, ",") {
		key, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		n, err := strconv.ParseFloat(value, 64)
		whole := n == float64(int(n))
		switch {
		case err != nil || !(n > 0 && n < 1e9):
			return l, fmt.Errorf("%w: invalid quota %q; hint: use a positive number, as in slots=16", ErrInvalid, part)
		case key == "slots" && whole:
			l.Slots = int(n)
		case key == "gpus":
			l.GPUs = n
		case key == "gpu-hours":
			l.GPUHours = n
		default:
			return l, fmt.Errorf("%w: unknown quota %q; hint: use slots=16, gpus=2 or gpu-hours=500", ErrInvalid, part)
		}
	}
	return l, nil
}

// String returns the limits as ParseQuota reads them.
func (l Quota) String() string {
	var parts []string
	for _, x := range []struct {
		key   string
		value float64
	}{{"slots", float64(l.Slots)}, {"gpus", l.GPUs}, {"gpu-hours", l.GPUHours}} {
		if x.value > 0 {
			parts = append(parts, x.key+"="+strconv.FormatFloat(x.value, 'f', -1, 64))
		}
	}
	return strings.Join(parts, ",")
}

// DayOf names the day of an instant, as DailyUsage does.
func DayOf(t time.Time) string { return t.Format(time.DateOnly) }

// FirstDay returns the first day of a span: today, month, all, a number of days such as 7d, or a date. Today is the last
// day of the span.
func FirstDay(span string, now time.Time) (string, error) {
	switch span {
	case "today":
		return DayOf(now), nil
	case "", "month":
		return DayOf(now)[:8] + "01", nil
	case "all":
		return "", nil
	}
	if days, ok := strings.CutSuffix(span, "d"); ok {
		if n, err := strconv.Atoi(days); err == nil && n > 0 && n < 1e6 {
			return DayOf(now.AddDate(0, 0, 1-n)), nil
		}
	}
	if day, err := time.Parse(time.DateOnly, span); err == nil {
		return DayOf(day), nil
	}
	return "", fmt.Errorf("%w: invalid period %q; hint: use today, month, all, a number of days such as 7d, or a date such as 2026-12-01", ErrInvalid, span)
}
