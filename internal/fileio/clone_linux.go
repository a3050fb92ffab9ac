package fileio

import (
	"os"

	"golang.org/x/sys/unix"
)

// Clone makes a copy that shares its blocks with the file until either is written. It fails if the file system cannot do that.
func Clone(from, to string) error {
	return copyWith(from, to, func(in, out *os.File) error { return unix.IoctlFileClone(int(out.Fd()), int(in.Fd())) })
}
