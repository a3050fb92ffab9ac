package exec

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"
)

// oomCounter remembers how many processes the kernel's OOM killer had killed when an
// attempt started. Attempts that run at the same time in the worker's control group share
// the count. So a higher count is evidence only together with a SIGKILL that we did not
// send.
type oomCounter struct{ initialKills int64 }

// Reading the count costs a noticeable part of starting a process. So attempts that start
// within a second share an answer. A wrong verdict would take an OOM kill within that
// second, and somebody else's SIGKILL later.
const oomCountValidity = time.Second

var oomLast struct {
	sync.Mutex
	asked time.Time
	kills int64
}

func newOOMCounter() oomCounter {
	oomLast.Lock()
	defer oomLast.Unlock()
	if now := time.Now(); oomLast.asked.IsZero() || now.Sub(oomLast.asked) > oomCountValidity {
		oomLast.asked = now
		oomLast.kills = oomKills()
	}
	return oomCounter{initialKills: oomLast.kills}
}

// hasGrown reports whether the kernel has killed a process for lack of memory since then.
func (c oomCounter) hasGrown() bool { return oomKills() > c.initialKills }

// oomKills reads the count: of the worker's control group, or of the whole machine.
func oomKills() int64 {
	b, _ := os.ReadFile(oomCountFile()) // a file that cannot be read has no count
	_, count, _ := strings.Cut("\n"+string(b), "\noom_kill ")
	count, _, _ = strings.Cut(count, "\n")
	n, _ := strconv.ParseInt(count, 10, 64) // 0 without a count
	return n
}

// oomCountFile is the first file with a count of OOM kills that this process can read. Control
// groups of version 2 come first, then version 1, then the whole machine.
var oomCountFile = sync.OnceValue(func() string {
	own, _ := os.ReadFile("/proc/self/cgroup") // without it, the machine's count is left
	var candidates []string
	for line := range strings.Lines(string(own)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) != 3 {
			continue
		}
		const root = "/sys/fs/cgroup"
		switch {
		case fields[0] == "0":
			candidates = append(candidates, filepath.Join(root, fields[2], "memory.events"))
		case fields[1] == "memory":
			// A container may see its group mounted as the root.
			candidates = append(candidates,
				filepath.Join(root, "memory", fields[2], "memory.oom_control"),
				filepath.Join(root, "memory", "memory.oom_control"))
		}
	}
	const machine = "/proc/vmstat"
	for _, c := range candidates {
		if b, err := os.ReadFile(c); err == nil && bytes.Contains(b, []byte("oom_kill ")) {
			return c
		}
	}
	return machine
})
