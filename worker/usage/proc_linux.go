package usage

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"swath/internal/fileio"
)

// counters is what processes have used since they began.
type counters struct {
	cpu  time.Duration
	disk int64 // bytes read from disks and written to them
}

// tick is the unit of times in /proc: the kernel shows programs 100 ticks a second on every machine.
const tick = 10 * time.Millisecond

// readCounters sums over processes. Times and traffic of a child that has ended are in its parent's.
func readCounters(pids []int) (u counters) {
	for _, pid := range pids {
		dir := "/proc/" + strconv.Itoa(pid)
		stat, err := os.ReadFile(dir + "/stat")
		if err != nil {
			continue // it has ended
		}
		// The name, in parentheses, may hold anything. Behind it the 12th to 15th fields are times: of the process in programs and in the
		// kernel, and of its children that have ended.
		f := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
		for i := 11; i < 15 && i < len(f); i++ {
			u.cpu += time.Duration(parseIntOrZero(string(f[i]))) * tick
		}
		if b, err := os.ReadFile(dir + "/io"); err == nil {
			for line := range strings.Lines(string(b)) {
				if name, n, _ := strings.Cut(line, ": "); name == "read_bytes" || name == "write_bytes" {
					u.disk += parseIntOrZero(strings.TrimSpace(n))
				}
			}
		}
	}
	return u
}

// memoryOf returns the bytes of memory that processes use. A page that several of them use counts once, such as data that a program
// read before it forked. The kernel has to look at every page for that. A single process is asked for the number of its pages.
func memoryOf(pids []int) (bytes int64) {
	for _, pid := range pids {
		dir := "/proc/" + strconv.Itoa(pid)
		if len(pids) > 1 {
			if b, err := os.ReadFile(dir + "/smaps_rollup"); err == nil {
				for line := range strings.Lines(string(b)) {
					if f := strings.Fields(line); len(f) > 1 && f[0] == "Pss:" {
						bytes += parseIntOrZero(f[1]) << 10
					}
				}
				continue
			}
		}
		if b, err := os.ReadFile(dir + "/statm"); err == nil {
			if f := strings.Fields(string(b)); len(f) > 1 {
				bytes += parseIntOrZero(f[1]) * int64(os.Getpagesize())
			}
		}
	}
	return bytes
}

// peakMemoryOf returns the most resident memory that a process has had since it started its program.
func peakMemoryOf(pid int) int64 {
	status, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status") // it may have ended
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	kibibytes, _, _ := strings.Cut(rest, "kB")
	return parseIntOrZero(strings.TrimSpace(kibibytes)) << 10
}

// threadCPUTime returns the CPU time of this thread.
func threadCPUTime() time.Duration {
	var t unix.Timespec
	if unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

func parseIntOrZero(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// networkBytes returns how many bytes the machine has received and sent, without those to itself. Bridges and the like repeat what
// devices carry. So they count only where no device is seen, as in a container. It is negative if it is not known.
func networkBytes() int64 {
	b, err := os.ReadFile("/proc/net/dev")
	if err != nil {
		return -1
	}
	devices, others := int64(0), int64(0)
	for line := range strings.Lines(string(b)) {
		name, rest, ok := strings.Cut(line, ":")
		f := strings.Fields(rest)
		name = strings.TrimSpace(name)
		if !ok || name == "lo" || len(f) < 9 {
			continue
		}
		carried := parseIntOrZero(f[0]) + parseIntOrZero(f[8])
		if fileio.Exists(filepath.Join("/sys/class/net", name, "device")) {
			devices += carried
		} else {
			others += carried
		}
	}
	if devices > 0 {
		return devices
	}
	return others
}
