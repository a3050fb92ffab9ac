package sharedfiles

import (
	"bytes"
	"encoding/binary"
	"iter"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"
)

// notifier reports each completed write with inotify. Polling would miss that two trials saved within a moment, and fsnotify does not
// report that a file was closed.
type notifier struct {
	fd     int
	events *os.File // nil if the user has no inotify instance left
	poller *poller  // used instead

	mu        sync.Mutex
	dirs      map[int32]string // by watch descriptor
	isWatched map[string]bool
}

// maxWatches leaves most of the user's watches to editors and other tools. Scans still cover the other directories.
const maxWatches = 1000

func newNotifier(changed func(path string, isDir bool), rescan func()) *notifier {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return &notifier{poller: newPoller(rescan)}
	}
	n := &notifier{fd: fd, events: os.NewFile(uintptr(fd), "inotify"), dirs: map[int32]string{}, isWatched: map[string]bool{}}
	go n.read(changed, rescan)
	return n
}

// watch asks for the writes in a directory.
func (n *notifier) watch(dir string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.events == nil || n.isWatched[dir] || len(n.isWatched) >= maxWatches {
		return
	}
	wd, err := unix.InotifyAddWatch(n.fd, dir, unix.IN_CLOSE_WRITE|unix.IN_MOVED_TO|unix.IN_CREATE|unix.IN_ONLYDIR)
	if err == nil {
		n.dirs[int32(wd)], n.isWatched[dir] = dir, true
	}
}

func (n *notifier) read(changed func(path string, isDir bool), rescan func()) {
	buffer := make([]byte, eventBufferSize)
	for {
		size, err := n.events.Read(buffer)
		if err != nil {
			return // it was closed
		}
		for e := range parseEvents(buffer[:size]) {
			dir := n.dirOf(e.wd, e.mask&unix.IN_IGNORED != 0)
			isDir := e.mask&unix.IN_ISDIR != 0
			switch {
			case e.mask&unix.IN_Q_OVERFLOW != 0:
				rescan()
			case e.name != "" && (isDir || e.mask&unix.IN_CREATE == 0): // a new file is not complete yet
				changed(filepath.Join(dir, e.name), isDir)
			}
		}
	}
}

const eventBufferSize = 16 << 10

// event is an event of inotify.
type event struct {
	wd   int32
	mask uint32
	name string
}

func parseEvents(buffer []byte) iter.Seq[event] {
	return func(yield func(event) bool) {
		for rest := buffer; len(rest) >= unix.SizeofInotifyEvent; {
			// An event has four 32-bit fields (wd, mask, cookie, len), and then a padded name of that length.
			e := event{wd: int32(binary.NativeEndian.Uint32(rest)), mask: binary.NativeEndian.Uint32(rest[4:])}
			end := unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(rest[12:]))
			e.name = string(bytes.TrimRight(rest[unix.SizeofInotifyEvent:end], "\x00"))
			rest = rest[end:]
			if !yield(e) {
				return
			}
		}
	}
}

// dirOf returns the directory of a watch. A removed directory is forgotten, because the script may create it again.
func (n *notifier) dirOf(wd int32, removed bool) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	dir := n.dirs[wd]
	if removed {
		delete(n.dirs, wd)
		delete(n.isWatched, dir)
	}
	return dir
}

// close ends the notifications. One may still be under way.
func (n *notifier) close() {
	if n.events == nil {
		n.poller.close()
		return
	}
	go func() { _ = n.events.Close() }() // the kernel takes milliseconds for it, and the next trial is waiting
}
