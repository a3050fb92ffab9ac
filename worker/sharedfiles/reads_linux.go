package sharedfiles

import (
	"os"

	"golang.org/x/sys/unix"
)

// readLog follows the reads of models with inotify. Access times cannot tell whether a script read its model before or after it saved it,
// and many file systems keep none. The zero value is ready for use.
type readLog struct {
	fd    int // 0 before the first watch
	files map[int32]*followedFile
	clock int // counts the events, so that they can be ordered
	// overflowed says that events were lost.
	overflowed bool
}

// followedFile is a model, which stays followed if another file replaces it.
type followedFile struct {
	path      string
	writtenAt int
	opens     []read // those that have not been closed, the latest last
}

// follow asks for the reads of a file, and reports whether the system will show them. isNew says that it has just been written.
func (l *readLog) follow(path string, isNew bool) bool {
	if l.fd == 0 {
		fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
		if err != nil {
			return false
		}
		l.fd, l.files = fd, map[int32]*followedFile{}
	}
	if len(l.files) >= maxWatches {
		return false
	}
	// Only the closing of a file shows that it was opened for reading. Unlike IN_ACCESS, that includes a file that is mapped into memory.
	wd, err := unix.InotifyAddWatch(l.fd, path, unix.IN_OPEN|unix.IN_CLOSE|unix.IN_MODIFY)
	if err != nil {
		return false
	}
	if l.files[int32(wd)] == nil {
		l.files[int32(wd)] = &followedFile{}
		if isNew {
			l.files[int32(wd)].writtenAt = l.tick()
		}
	}
	l.files[int32(wd)].path = path // it may have been renamed
	return true
}

// take returns the reads that have ended since the last call.
func (l *readLog) take() (reads []read) {
	for buffer := make([]byte, eventBufferSize); l.fd != 0; {
		size, err := unix.Read(l.fd, buffer)
		if err != nil {
			break // there are no more events
		}
		for e := range parseEvents(buffer[:size]) {
			f := l.files[e.wd]
			switch {
			case e.mask&unix.IN_Q_OVERFLOW != 0:
				l.overflowed = true
			case f == nil:
			case e.mask&unix.IN_IGNORED != 0:
				delete(l.files, e.wd)
			case e.mask&unix.IN_MODIFY != 0:
				f.writtenAt = l.tick()
			case e.mask&unix.IN_OPEN != 0:
				f.opens = append(f.opens, read{f.path, l.tick(), f.writtenAt})
			case len(f.opens) > 0:
				last := len(f.opens) - 1
				if e.mask&unix.IN_CLOSE_NOWRITE != 0 {
					reads = append(reads, f.opens[last])
				}
				f.opens = f.opens[:last]
			}
		}
	}
	return reads
}

func (l *readLog) tick() int {
	l.clock++
	return l.clock
}

// close ends all watches.
func (l *readLog) close() {
	if fd := l.fd; fd != 0 {
		go func() { _ = unix.Close(fd) }() // as in notifier.close
	}
	*l = readLog{}
}

// openModel opens a model for writing too, so that no worker's log takes it for a script's read.
func openModel(path string) (*os.File, error) {
	if f, err := os.OpenFile(path, os.O_RDWR, 0); err == nil {
		return f, nil
	}
	return os.Open(path)
}
