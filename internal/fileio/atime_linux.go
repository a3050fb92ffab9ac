package fileio

import (
	"io/fs"
	"syscall"
	"time"
)

// AccessTime returns when a file was last read, as far as the system notes that; else the zero time.
func AccessTime(info fs.FileInfo) time.Time {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(st.Atim.Unix())
	}
	return time.Time{}
}
