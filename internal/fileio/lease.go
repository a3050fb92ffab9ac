package fileio

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// DirLease gives one process the exclusive use of a directory that several machines may share. It works even if the file system's
// locks are local to one machine, or are not supported.
//
// The directory contains one lease file, claim-N. A process takes the lease by creating claim-N+1, which only one process can do,
// and then removes claim-N. The holder updates its file's modification time as a heartbeat. It has lost the lease when its file
// is gone.
type DirLease struct {
	path     string
	file     *os.File      // locked, so that processes which share locks see immediately that the holder is alive
	lost     chan struct{} // closed when the loss was noticed
	lostOnce sync.Once
	stop     chan struct{}
	done     sync.WaitGroup
	// Forced means that the previous holder's lease expired. That process may continue if its machine wakes up.
	Forced bool
}

// Holder identifies the process that holds a lease.
type Holder struct {
	Machine string `json:"machine"`
	Place   string `json:"place"` // the [BootID] of the process: the boot of its machine, and its container
	PID     int    `json:"pid"`
	Process string `json:"process"` // the start of the process
	// Device and Node identify the lease file. A copy of the directory has a different file, which is never renewed.
	Device uint64 `json:"device"`
	Node   uint64 `json:"node"`
	// Locked means that the process holds the file's lock for as long as it lives.
	Locked bool `json:"locked,omitempty"`
	copied bool // the lease file is such a copy
}

// HeldError reports that another process holds the lease.
type HeldError struct {
	Holder
	// MaybeDead means that the process renewed the lease recently, but may have died since.
	MaybeDead bool
}

// StaleAfter returns how long CheckNotHeld may still report a holder that has died.
func StaleAfter() time.Duration { return staleBeats * heartbeat }

func (e *HeldError) Error() string {
	return fmt.Sprintf("process %d on machine %s is using the directory", e.PID, cmp.Or(e.Machine, "(unknown)"))
}

// ErrLost reports that another process has taken over the lease.
var ErrLost = errors.New("another process has taken over the directory")

const leasePrefix = "claim-" // released versions use this file name

// heartbeat is the interval at which a holder renews its lease. Tests change it.
var heartbeat = 2 * time.Second

// timeoutBeats is the number of missed heartbeats after which another process may take the lease. After staleBeats, it may read
// the directory.
const timeoutBeats, staleBeats = 10, 3

// releasedTime is the modification time that marks a lease file as released.
var releasedTime = time.Unix(0, 0)

// processStart tells this process from an earlier one with the same PID.
var processStart = strconv.FormatInt(time.Now().UnixNano(), 36)

func thisProcess() Holder {
	return Holder{Machine: MachineName(), Place: BootID(), PID: os.Getpid(), Process: processStart}
}

// IsLocal reports whether the process was started on this machine since its boot, under any host name.
func (h Holder) IsLocal() bool { return h.Place != "" && h.Place == BootID() }

// hasExited reports whether the process has certainly ended. Only a process of the same system can tell.
func (h Holder) hasExited() bool {
	if !h.IsLocal() || h.Process == processStart {
		return false
	}
	if runtime.GOOS == "windows" { // it has no signal 0, and clones may have the same boot ID, so only hasLostLock can tell
		return false
	}
	p, err := os.FindProcess(h.PID)
	if err != nil || h.PID == os.Getpid() {
		return true
	}
	if err := p.Signal(syscall.Signal(0)); err != nil {
		return errors.Is(err, os.ErrProcessDone)
	}
	command, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", h.PID))
	return err == nil && len(command) == 0 // a zombie
}

// kernelBootID identifies the running kernel of the process's machine, which containers share. It is empty if it is not known.
func (h Holder) kernelBootID() string {
	boot, _, _ := strings.Cut(h.Place, "pid:")
	return boot
}

// hasLostLock reports whether the kernel has released the holder's lock of the lease file, which proves that the holder has ended, even
// if it ran in another container. The proof needs the same kernel and the same file system instance: two mounts of a network
// file system may not share locks.
func (h Holder) hasLostLock(path string, device, node uint64) bool {
	if !h.Locked || h.kernelBootID() == "" || h.kernelBootID() != thisProcess().kernelBootID() || h.Process == processStart || h.Device != device || h.Node != node {
		return false
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer Unlock(f)
	return lockExclusively(f)
}

// lockExclusively locks a file, and reports whether the lock keeps others out. Some file systems grant every lock.
func lockExclusively(f *os.File) bool { return TryLock(f) == nil && IsLocked(f.Name()) }

// leaseNumbers returns the numbers of the lease files in a directory, in ascending order.
func leaseNumbers(dir string) (list []int) {
	found, _ := Glob(dir, leasePrefix+"*") // the pattern has no mistake
	for _, path := range found {
		if n, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(path), leasePrefix)); err == nil {
			list = append(list, n)
		}
	}
	slices.Sort(list)
	return list
}

func leaseFile(dir string, n int) string { return filepath.Join(dir, leasePrefix+strconv.Itoa(n)) }

// readLease returns the holder of a lease file and its last heartbeat. Without an error, a zero time means that the lease is free:
// the file is missing or released, its holder has certainly ended, or it was copied from another directory on this machine.
// It opens the file, because network file systems answer a plain stat from their cache.
func readLease(path string) (h Holder, renewed time.Time, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return h, renewed, nil
	}
	if err != nil {
		return h, renewed, err
	}
	defer func() { _ = f.Close() }() // it was read
	info, err := f.Stat()
	if err != nil || info.ModTime().Equal(releasedTime) {
		return h, renewed, err
	}
	_ = json.NewDecoder(f).Decode(&h) // an unknown holder counts, too: the disk may have been full
	device, node := inode(info)
	h.copied = h.Node != 0 && h.Node != node
	isLocalCopy := h.copied && h.Place == thisProcess().Place && h.Device == device
	if h.hasExited() || h.hasLostLock(path, device, node) || isLocalCopy {
		return h, renewed, nil
	}
	return h, info.ModTime(), nil
}

// LeaseTimeout returns how long AcquireLease waits for a heartbeat before it takes over a lease.
func LeaseTimeout() time.Duration { return timeoutBeats * heartbeat }

// CheckNotHeld returns a HeldError if another process appears to hold the lease. It compares the clocks of different machines, so only
// readers may rely on the answer.
func CheckNotHeld(dir string) error {
	list := leaseNumbers(dir)
	if len(list) == 0 {
		return nil
	}
	path := leaseFile(dir, list[len(list)-1])
	h, renewed, err := readLease(path)
	if err != nil || renewed.IsZero() || h.copied || time.Since(renewed).Abs() > staleBeats*heartbeat {
		return err
	}
	return &HeldError{Holder: h, MaybeDead: !IsLocked(path)}
}

// LastHolder returns the process that holds the lease, or that ended without releasing it. Otherwise, it returns the zero value.
func LastHolder(dir string) (h Holder) {
	if list := leaseNumbers(dir); len(list) > 0 {
		h, _, _ = readLease(leaseFile(dir, list[len(list)-1])) // an unreadable lease has no known holder
	}
	return h
}

// LiveHolder returns the process that holds the lease, if it is alive. It compares no clocks: unless a lock shows the answer, it waits up
// to StaleAfter for a heartbeat.
func LiveHolder(dir string) (h Holder, isAlive bool) {
	list := leaseNumbers(dir)
	if len(list) == 0 {
		return h, false
	}
	path := leaseFile(dir, list[len(list)-1])
	h, firstHeartbeat, _ := readLease(path) // an unreadable lease has no heartbeat
	began := time.Now()
	lastHeartbeat := firstHeartbeat
	for !lastHeartbeat.IsZero() && time.Since(began) < StaleAfter() {
		if IsLocked(path) || !lastHeartbeat.Equal(firstHeartbeat) {
			return h, true
		}
		_, lastHeartbeat, _ = readLease(path)
		time.Sleep(heartbeat / 10)
	}
	return h, false
}

// AcquireLease acquires the lease of a directory until Release. If the previous holder may still be alive, it calls onWait, unless it
// is nil, and then waits up to LeaseTimeout for a heartbeat.
func AcquireLease(dir string, onWait func(Holder)) (*DirLease, error) {
	lastNumber := 0
	if list := leaseNumbers(dir); len(list) > 0 {
		lastNumber = list[len(list)-1]
	}
	l := &DirLease{path: leaseFile(dir, lastNumber+1), lost: make(chan struct{}), stop: make(chan struct{})}
	h, renewed, err := readLease(leaseFile(dir, lastNumber))
	if err != nil {
		return nil, err
	}
	if !renewed.IsZero() {
		if IsLocked(leaseFile(dir, lastNumber)) {
			return nil, &HeldError{Holder: h}
		}
		if onWait != nil {
			onWait(h)
		}
		hasExpired, err := waitForExpiry(leaseFile(dir, lastNumber), renewed)
		if err != nil {
			return nil, err
		}
		if !hasExpired {
			return AcquireLease(dir, nil) // the holder has ended, or another process was faster
		}
		// A machine of the same name that has rebooted since cannot continue.
		rebooted := h.Machine == MachineName() && h.Place != "" && BootID() != "" && !h.IsLocal()
		l.Forced = !rebooted
	}

	// Of all processes that get here, only one can create the next file.
	f, err := os.OpenFile(l.path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if errors.Is(err, fs.ErrExist) {
		h, _, _ := readLease(l.path)
		return nil, &HeldError{Holder: h}
	}
	if err != nil {
		return nil, err
	}
	l.file = f
	mine := thisProcess()
	if info, err := f.Stat(); err == nil {
		mine.Device, mine.Node = inode(info)
	}
	mine.Locked = lockExclusively(f)    // the lease is valid without the lock,
	_ = json.NewEncoder(f).Encode(mine) // and without its content

	if err := removeOlderLeases(dir, lastNumber+1); err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(l.path))
	}
	l.done.Go(l.renewUntilStopped)
	return l, nil
}

// waitForExpiry watches a lease file for LeaseTimeout. It returns early with a HeldError at a new heartbeat, and with false if the
// file no longer has a holder.
func waitForExpiry(path string, lastHeartbeat time.Time) (hasExpired bool, err error) {
	const pollsPerBeat = 4
	for range timeoutBeats * pollsPerBeat {
		time.Sleep(heartbeat / pollsPerBeat)
		holder, renewed, err := readLease(path)
		if err != nil {
			return false, err
		}
		if renewed.IsZero() {
			return false, nil
		}
		if !renewed.Equal(lastHeartbeat) {
			return false, &HeldError{Holder: holder}
		}
	}
	return true, nil
}

// removeOlderLeases removes the lease files before this process's own. It returns a HeldError if there is a later one.
func removeOlderLeases(dir string, ownNumber int) error {
	for _, n := range leaseNumbers(dir) {
		if n > ownNumber { // other processes took and released the lease meanwhile
			holder, _, _ := readLease(leaseFile(dir, n))
			return &HeldError{Holder: holder}
		}
		if n < ownNumber {
			if err := os.Remove(leaseFile(dir, n)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// IsLocked reports whether a process holds the lock of a file. Network file systems only lock a file that is open for writing.
func IsLocked(path string) bool {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer Unlock(f)
	return errors.Is(TryLock(f), ErrLocked)
}

func (l *DirLease) renewUntilStopped() {
	for {
		select {
		case <-l.stop:
			return
		case <-l.lost:
			return
		case <-time.After(heartbeat):
		}
		now := time.Now()
		_ = l.checkLost(os.Chtimes(l.path, now, now)) // Lost reports a lost lease; after other errors the next heartbeat may succeed
	}
}

// checkLost returns ErrLost if err means that the lease file is gone, and otherwise err.
func (l *DirLease) checkLost(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) {
		l.lostOnce.Do(func() { close(l.lost) })
		return ErrLost
	}
	return err
}

// Check returns ErrLost if another process has taken over the lease. Call it before each write, because this process may have
// been suspended. A nil lease is never lost.
func (l *DirLease) Check() error {
	if l == nil {
		return nil
	}
	f, err := os.Open(l.path)
	if err != nil {
		return l.checkLost(err)
	}
	return f.Close()
}

// Lost is closed when this process notices that it has lost the lease.
func (l *DirLease) Lost() <-chan struct{} { return l.lost }

// Release gives up the lease. It may be called more than once.
func (l *DirLease) Release() {
	if l == nil {
		return
	}
	select {
	case <-l.stop:
		return
	default:
		close(l.stop)
	}
	l.done.Wait()
	_ = os.Chtimes(l.path, releasedTime, releasedTime) // if that fails, the next process waits for the lease to expire
	Unlock(l.file)
}

// ReleaseAndRemove releases the lease and removes its file. Use it for a directory in which nothing was stored.
func (l *DirLease) ReleaseAndRemove() {
	if l != nil {
		l.Release()
		_ = os.Remove(l.path) // an old lease file does no harm
	}
}
