package fileio

import "golang.org/x/sys/unix"

// Clone makes a copy that shares its blocks with the file until either is written. It fails if the file system cannot do that.
func Clone(from, to string) error { return unix.Clonefile(from, to, unix.CLONE_NOOWNERCOPY) }
