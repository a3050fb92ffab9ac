//go:build unix

package fileio

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestMissingFeatureOfAFileSystemIsNamed(t *testing.T) {
	const hint = "; hint: choose a home directory on another file system with --home (over SSH, --remote-home)"
	for _, errno := range []error{syscall.ENOSYS, syscall.ENOLCK, syscall.EOPNOTSUPP} {
		want := "the file system of /h does not support file locks (" + errno.Error() + ")" + hint
		if got := ExplainLock("/h", errno).Error(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for _, errno := range []error{syscall.ENOSYS, syscall.EPERM, syscall.EOPNOTSUPP} {
		err := checkSymlink("/h/link", &os.LinkError{Err: errno}, os.Lstat)
		if !errors.Is(err, ErrVolumeWithoutSymlinks) || err.Error() != "the file system of /h does not support symbolic links"+hint {
			t.Errorf("%v: got %v", errno, err)
		}
	}
	if err := errors.Join(ExplainLock("/h", ErrLocked), checkSymlink("/h/link", syscall.EACCES, os.Lstat)); strings.Contains(err.Error(), "hint") {
		t.Errorf("other errors get a hint: %v", err)
	}
}
