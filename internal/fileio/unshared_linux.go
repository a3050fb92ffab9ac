package fileio

import "golang.org/x/sys/unix"

// IsUnshared reports whether a file can only be changed through this path: it has no other name, and no process has it open or mapped for writing.
func IsUnshared(path string) bool {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }() // this also ends the lease
	var st unix.Stat_t
	if unix.Fstat(fd, &st) != nil || st.Nlink != 1 {
		return false
	}
	_, err = unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_RDLCK) // Linux refuses it while there is a writer
	return err == nil
}
