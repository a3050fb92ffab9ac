package exec

import (
	"path/filepath"

	"golang.org/x/sys/unix"
)

// IsReusable reports whether a later attempt in the same directory can reuse a file of an
// attempt that has ended. Parameters can be reused, as they are overwritten. Output can be
// reused if it is empty and no process can write to it any more.
func IsReusable(attemptDir, name string) bool {
	path := filepath.Join(attemptDir, name)
	switch path {
	case ParamsFile(attemptDir), ConfigFile(attemptDir):
		var st unix.Stat_t
		return unix.Lstat(path, &st) == nil && isOverwritable(&st)
	case logFile(attemptDir, Stdout), logFile(attemptDir, Stderr):
		return isEmptyAndClosed(path)
	}
	return false
}

// isEmptyAndClosed reports whether an output file is empty and no process has it open for writing. It is false where the system cannot tell.
func isEmptyAndClosed(file string) bool {
	st, err := statUnlessOpenForWriting(file)
	return err == nil && isOverwritable(&st) && st.Size == 0
}

// isOverwritable reports whether a file is a regular one that the next attempt can write without changing any other path.
func isOverwritable(st *unix.Stat_t) bool {
	return st.Mode&unix.S_IFMT == unix.S_IFREG && st.Mode&0o600 == 0o600 && st.Nlink == 1
}

// statUnlessOpenForWriting returns the status of a file, or EAGAIN if a process has it open for writing: then the kernel refuses a read lease.
// The file must be opened again for this. A lease on the descriptor that the trainer inherited would be granted in spite of the
// trainer's copies, and would last as long as they do.
func statUnlessOpenForWriting(file string) (st unix.Stat_t, err error) {
	fd, err := unix.Open(file, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return st, err
	}
	defer func() { _ = unix.Close(fd) }() // this releases the lease
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_RDLCK); err != nil {
		return st, err
	}
	err = unix.Fstat(fd, &st)
	return st, err
}
