package fileio

import "golang.org/x/sys/unix"

// clone makes a copy that shares its blocks with the file, if the file system can.
func clone(from, to string) bool { return unix.Clonefile(from, to, unix.CLONE_NOOWNERCOPY) == nil }
