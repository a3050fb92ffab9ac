package exec

import (
	"os"

	"golang.org/x/sys/unix"
)

// awaitEnd returns when the process has ended, or if it cannot be waited for in this way. The
// caller then calls p.Wait to learn how the process ended.
//
// A blocking wait in the kernel occupies one of our threads for as long as the process runs. With
// many short processes the runtime is busier with handing threads over than with the processes. A
// descriptor of the process can be polled like a connection instead. Package os has such a
// descriptor, unless the kernel gives none (qemu-user, sandboxes).
func awaitEnd(p *os.Process) {
	fd := -1
	err := p.WithHandle(func(handle uintptr) {
		if own, err := unix.FcntlInt(handle, unix.F_DUPFD_CLOEXEC, 0); err == nil {
			fd = own
		}
	})
	if err != nil || fd < 0 {
		return
	}
	// The runtime polls only descriptors that do not block.
	if err := unix.SetNonblock(fd, true); err != nil {
		_ = unix.Close(fd) // nothing was written
		return
	}
	f := os.NewFile(uintptr(fd), "process")
	defer func() { _ = f.Close() }() // ditto
	conn, err := f.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Read(func(fd uintptr) bool {
		list := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		n, err := unix.Poll(list, 0)
		failed := err != nil && err != unix.EINTR
		return failed || n > 0
	})
	// Package os waits on the same file, and may still have to block: if the runtime cannot poll it, or until a debugger releases the process.
	_ = conn.Control(func(fd uintptr) { _ = unix.SetNonblock(int(fd), false) })
}
