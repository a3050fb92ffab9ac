package sweeps

import "time"

// ParseTime parses a time as tools and users write it, with a time zone or in UTC. Additional layouts are tried last.
func ParseTime(text string, extraLayouts ...string) (time.Time, bool) {
	for _, layout := range append([]string{
		time.RFC3339, "2006-01-02 15:04:05Z07:00", "2006-01-02T15:04:05Z0700", "2006-01-02 15:04:05Z0700",
		"2006-01-02T15:04:05", time.DateTime, "2006-01-02 15:04", time.DateOnly,
	}, extraLayouts...) {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC(), true
		}
	}
	return time.Time{}, false
}
