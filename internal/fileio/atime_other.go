//go:build !linux

package fileio

import (
	"io/fs"
	"time"
)

// ReadAt returns the zero time: only Linux is asked when a file was last read.
func ReadAt(fs.FileInfo) time.Time { return time.Time{} }
