package fileio

import (
	"strings"
	"syscall"
)

// IsOutOfSpace reports whether a write failed because the disk or the user's quota is full. It reads the text, because the database
// does not wrap the errors of the system.
func IsOutOfSpace(err error) bool {
	return err != nil && (strings.Contains(err.Error(), syscall.ENOSPC.Error()) || strings.Contains(err.Error(), syscall.EDQUOT.Error()))
}
