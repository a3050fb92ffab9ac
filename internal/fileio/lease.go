package fileio

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// A DirLease says which process works in a folder that machines may share. It also holds where the locks of a file system count
// on one machine only, or where there are none.
//
// The folder has one file, claim-N. Whoever takes the folder creates claim-N+1, which only one process can, and removes claim-N.
// The holder renews the time of its file as a sign of life. It has lost the folder when its file is gone.
type DirLease struct {
	path string
	file *os.File      // locked, which shows others at once that this process lives, if locks reach them
	lost chan struct{} // closed when the loss was noticed
	once sync.Once
	stop chan struct{}
	done sync.WaitGroup
	// Forced says that the last holder fell silent, and may go on when its machine wakes up.
	Forced bool
}

// Holder is the process that has a claim.
type Holder struct {
	Machine string `json:"machine"`
	Place   string `json:"place"` // the boot of the machine, and the container
	PID     int    `json:"pid"`
	Process string `json:"process"` // the start of the process
	// Device and Node are the file of the claim. A copied folder has another file, which nobody renews.
	Device uint64 `json:"device"`
	Node   uint64 `json:"node"`
	copied bool
}

// HeldError says that another process works in the folder.
type HeldError struct {
	Holder
	// Doubtful says that the process gave a sign of life a moment ago, and may have died since.
	Doubtful bool
}

// Doubt returns how long a HeldError may be doubtful after the process has died.
func Doubt() time.Duration { return doubt * beat }

func (e *HeldError) Error() string {
	return fmt.Sprintf("the process %d on the machine %s works in the folder", e.PID, cmp.Or(e.Machine, "(unknown)"))
}

// ErrLost says that another process has taken the folder since.
var ErrLost = errors.New("another process has taken the folder")

const claimPrefix = "claim-"

// beat is how often a holder shows a sign of life. It is a variable for tests.
var beat = 2 * time.Second

// silence is how many beats must be missing before another process takes the folder, and doubt before it reads the folder.
const silence, doubt = 10, 3

// released is the time of the file of a holder that ended in order.
var released = time.Unix(0, 0)

var me = sync.OnceValue(func() Holder {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	space, _ := os.Readlink("/proc/self/ns/pid")
	return Holder{Machine: Machine(), Place: strings.TrimSpace(string(boot)) + space, PID: os.Getpid(), Process: strconv.FormatInt(time.Now().UnixNano(), 36)}
})

// gone reports whether the process has certainly ended. Only a process of the same system can tell.
func (h Holder) gone() bool {
	if h.Place == "" || h.Place != me().Place || h.Process == me().Process {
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
	return err == nil && len(command) == 0 // it has ended, and nobody has asked how
}

// claims returns the numbers of the claims in a folder, the latest last.
func claims(dir string) (list []int) {
	found, _ := filepath.Glob(filepath.Join(dir, claimPrefix+"*")) // the pattern has no mistake
	for _, path := range found {
		if n, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(path), claimPrefix)); err == nil {
			list = append(list, n)
		}
	}
	slices.Sort(list)
	return list
}

func claimFile(dir string, n int) string { return filepath.Join(dir, claimPrefix+strconv.Itoa(n)) }

// look returns the holder of a claim, and its last sign of life: the zero time if it has ended.
// The file is opened, because network file systems answer other questions from memory.
func look(path string) (h Holder, sign time.Time, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return h, sign, nil
	}
	if err != nil {
		return h, sign, err
	}
	defer func() { _ = f.Close() }() // it was read
	info, err := f.Stat()
	if err != nil || info.ModTime().Equal(released) {
		return h, sign, err
	}
	_ = json.NewDecoder(f).Decode(&h) // an unknown holder counts, too: the disk may have been full
	device, node := inode(info)
	h.copied = h.Node != 0 && h.Node != node
	if h.gone() || h.copied && h.Place == me().Place && h.Device == device {
		return h, sign, nil
	}
	return h, info.ModTime(), nil
}

// LeaseTimeout returns how long Take watches a holder that gives no sign of life.
func LeaseTimeout() time.Duration { return silence * beat }

// Held returns a HeldError if another process seems to work in the folder. It compares clocks, which may differ between
// machines. So the answer is good enough for readers only.
func Held(dir string) error {
	list := claims(dir)
	if len(list) == 0 {
		return nil
	}
	path := claimFile(dir, list[len(list)-1])
	h, sign, err := look(path)
	if err != nil || sign.IsZero() || h.copied || time.Since(sign).Abs() > doubt*beat {
		return err
	}
	return &HeldError{h, !Locked(path)}
}

// Take takes a folder for this process until Release. If the last holder has not certainly ended, Take first watches for a sign
// of life. It calls waits before that, unless waits is nil.
func Take(dir string, waits func(Holder)) (*DirLease, error) {
	last := 0
	if list := claims(dir); len(list) > 0 {
		last = list[len(list)-1]
	}
	c := &DirLease{path: claimFile(dir, last+1), lost: make(chan struct{}), stop: make(chan struct{})}
	h, sign, err := look(claimFile(dir, last))
	if err != nil {
		return nil, err
	}
	if !sign.IsZero() {
		if Locked(claimFile(dir, last)) {
			return nil, &HeldError{Holder: h}
		}
		if waits != nil {
			waits(h)
		}
		const looks = 4 // in each beat
		for range silence * looks {
			time.Sleep(beat / looks)
			now, next, err := look(claimFile(dir, last))
			if err != nil {
				return nil, err
			}
			if next.IsZero() {
				return Take(dir, nil) // it has ended, or another process was faster
			}
			if !next.Equal(sign) {
				return nil, &HeldError{Holder: now}
			}
		}
		// A machine of the same name that has booted since cannot go on.
		c.Forced = h.Machine != Machine() || h.Place == me().Place
	}
	f, err := os.OpenFile(c.path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if errors.Is(err, fs.ErrExist) {
		h, _, _ := look(c.path)
		return nil, &HeldError{Holder: h}
	}
	if err != nil {
		return nil, err
	}
	c.file = f
	mine := me()
	if info, err := f.Stat(); err == nil {
		mine.Device, mine.Node = inode(info)
	}
	_ = TryLock(f)                      // the claim counts without a lock,
	_ = json.NewEncoder(f).Encode(mine) // and without its text
	for _, n := range claims(dir) {
		if n > last+1 { // others took the folder and left it meanwhile
			h, _, _ := look(claimFile(dir, n))
			return nil, errors.Join(&HeldError{Holder: h}, f.Close(), os.Remove(c.path))
		}
		if n <= last {
			if err := os.Remove(claimFile(dir, n)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, errors.Join(err, f.Close(), os.Remove(c.path))
			}
		}
	}
	c.done.Go(c.renew)
	return c, nil
}

// Locked reports whether a process holds the lock of a file. Network file systems only lock a file that is open for writing.
func Locked(path string) bool {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // nothing was written
	return errors.Is(TryLock(f), ErrLocked)
}

func (c *DirLease) renew() {
	for {
		select {
		case <-c.stop:
			return
		case <-c.lost:
			return
		case <-time.After(beat):
		}
		now := time.Now()
		_ = c.note(os.Chtimes(c.path, now, now)) // Lost says if the folder is lost; otherwise the next beat may arrive
	}
}

// note returns ErrLost if err says that the file of the claim is gone.
func (c *DirLease) note(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) {
		c.once.Do(func() { close(c.lost) })
		return ErrLost
	}
	return err
}

// Check returns ErrLost if another process has taken the folder. Call it before each change: this process may have slept.
// Without a claim, nothing can be lost.
func (c *DirLease) Check() error {
	if c == nil {
		return nil
	}
	f, err := os.Open(c.path)
	if err != nil {
		return c.note(err)
	}
	return f.Close()
}

// Lost is closed when this process has noticed that it lost the folder.
func (c *DirLease) Lost() <-chan struct{} { return c.lost }

// Release gives the folder back. It may be called again.
func (c *DirLease) Release() {
	if c == nil {
		return
	}
	select {
	case <-c.stop:
		return
	default:
		close(c.stop)
	}
	c.done.Wait()
	_ = os.Chtimes(c.path, released, released) // if that fails, the next process waits for a sign of life
	_ = c.file.Close()                         // everything was written
}

// Withdraw is Release of a folder in which nothing was stored: no file is left.
func (c *DirLease) Withdraw() {
	if c != nil {
		c.Release()
		_ = os.Remove(c.path) // an old claim does no harm
	}
}
