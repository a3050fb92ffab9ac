package fileio

import (
	"errors"
	"fmt"
	"syscall"
)

// ErrLocked says that another process has locked the file.
var ErrLocked = errors.New("locked by another process")

// otherHomeHint is the remedy for a file system that lacks a feature.
const otherHomeHint = "choose a home directory on another file system with --home (over SSH, --remote-home)"

// ExplainLock adds the cause and a hint to an error which means that the file system of path has no locks. It returns other errors unchanged.
func ExplainLock(path string, err error) error {
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.ENOLCK) {
		return fmt.Errorf("the file system of %s does not support file locks (%w); hint: %s", path, err, otherHomeHint)
	}
	return err
}
