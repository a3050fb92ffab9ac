//go:build !linux

package fileio

import (
	"io/fs"
	"time"
)

// AccessTime returns the zero time: only Linux is asked when a file was last read.
func AccessTime(fs.FileInfo) time.Time { return time.Time{} }
