package fileio

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Clocks measures the clocks of file systems. That of a file server may differ from this machine's. The zero value is ready to use, by
// one goroutine at a time.
type Clocks struct {
	offsets    map[string]time.Duration // by device
	measuredAt time.Time
}

// Offset returns how far the clock that dates the files in dir is ahead of this machine's. To find out, it creates and removes a file
// there, at most once a minute for each file system. It returns 0 if it cannot.
func (c *Clocks) Offset(dir string) time.Duration {
	info, err := os.Stat(dir)
	if err != nil {
		return 0
	}
	if time.Since(c.measuredAt) > time.Minute { // clocks drift
		c.offsets, c.measuredAt = map[string]time.Duration{}, time.Now()
	}
	number, _ := inode(info)
	device := fmt.Sprint(filepath.VolumeName(dir), number) // Windows has only the name
	if ahead, known := c.offsets[device]; known {
		return ahead
	}
	before := time.Now()
	f, err := os.CreateTemp(dir, ".swath-clock-")
	if err != nil {
		return 0
	}
	after := time.Now()
	info, err = f.Stat()
	_, _ = f.Close(), os.Remove(f.Name()) // it is empty
	if err != nil {
		return 0
	}
	c.offsets[device] = clockOffset(info.ModTime(), before, after)
	return c.offsets[device]
}

// clockOffset returns the offset of a clock that gave the time stamp to a file created between before and after. It is 0 if rounding
// explains the difference.
func clockOffset(stamp, before, after time.Time) time.Duration {
	resolution := 10 * time.Millisecond
	if stamp.Nanosecond() == 0 { // Lustre keeps whole seconds
		resolution += time.Second
	}
	if stamp.Before(before.Add(-resolution)) || stamp.After(after) {
		return stamp.Sub(before)
	}
	return 0
}
