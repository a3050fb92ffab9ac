package exec

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"swath/trainer/protocol"
)

// procStat has the fields of /proc/PID/stat that swath needs.
type procStat struct {
	zombie  bool // has ended, and its parent has not reaped it
	stopped bool // by a signal
	parent  int
	group   int
	start   string // the clock tick since the boot
	// hasEnvironment is false for kernel threads, and for processes that are exiting or have no variables.
	hasEnvironment bool
}

func readStat(pid int) (procStat, bool) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return procStat{}, false
	}
	// The second field is the name in parentheses and may hold anything. Behind it: the
	// state, the parent, the group, and as the 20th the start.
	fields := bytes.Fields(b[bytes.LastIndexByte(b, ')')+1:])
	if len(fields) < 20 {
		return procStat{}, false
	}
	parent, err1 := strconv.Atoi(string(fields[1]))
	group, err2 := strconv.Atoi(string(fields[2]))
	if err1 != nil || err2 != nil {
		return procStat{}, false
	}
	state := fields[0][0]
	st := procStat{zombie: state == 'Z' || state == 'X', stopped: state == 'T', parent: parent, group: group, start: string(fields[19])}
	const memorySize, codeStart, envStart, envEnd = 20, 23, 47, 48
	if len(fields) > envEnd {
		isLoadingProgram := state != 'S' && string(fields[memorySize]) != "0" && string(fields[codeStart]) == "0"
		st.hasEnvironment = isLoadingProgram || !bytes.Equal(fields[envStart], fields[envEnd])
	}
	return st, true
}

// isStopped reports whether a signal has stopped a process.
func isStopped(pid int) bool {
	st, _ := readStat(pid)
	return st.stopped
}

// processIdentity identifies a process beyond its number: the machine's boot and the clock tick at
// which it started. Empty for one that does not exist or has ended.
func processIdentity(pid int) string {
	st, ok := readStat(pid)
	if !ok || st.zombie {
		return ""
	}
	return bootID() + "/" + st.start
}

// FileIdentity identifies a file or directory by the machine's boot, the device and the inode number. It
// distinguishes the file from all copies, on this machine and on others, until the machine boots
// again. It is empty where one of the three is not known.
func FileIdentity(path string) string {
	var st unix.Stat_t
	if bootID() == unknownBoot || unix.Stat(path, &st) != nil {
		return ""
	}
	return fmt.Sprintf("%s/%x/%d", bootID(), st.Dev, st.Ino)
}

const unknownBoot = "unknown"

var bootID = sync.OnceValue(func() string {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return unknownBoot
	}
	return strings.TrimSpace(string(b))
})

// hasOnlyZombies reports whether a group that exists has only zombies left. The first process
// of a container often reaps orphans late, or never, so it makes no sense to wait for that.
func hasOnlyZombies(group int) bool {
	list := otherPIDs()
	if len(list) == 0 {
		return false // the list could not be read: there is always pid 1
	}
	for _, pid := range list {
		if st, ok := readStat(pid); ok && st.group == group && !st.zombie {
			return false
		}
	}
	return true
}

// killAttemptProcesses ends the processes whose environment says that they belong to the
// attempt, and reports whether there were any. Programs that overwrite their environment,
// or belong to somebody else by now, are not found.
func killAttemptProcesses(attemptDir string) bool {
	dir, err := filepath.Abs(attemptDir)
	if err != nil {
		return false
	}
	killedAny := false
	// The processes may fork between a look and the kill, so look until none is left.
	for range 10 {
		found := false
		for _, pid := range attemptPIDs(dir) {
			found = unix.Kill(pid, unix.SIGKILL) == nil || found
		}
		if !found {
			break
		}
		killedAny = true
	}
	return killedAny
}

// attemptPIDs are the processes whose environment says that they belong to the attempt in a
// directory, which is absolute.
func attemptPIDs(attemptDir string) (list []int) {
	want := []byte("\x00" + protocol.EnvReport + "=" + ReportFile(attemptDir) + "\x00")
	buffer := make([]byte, 2<<20) // the kernel's default limit for an environment
	for _, pid := range otherPIDs() {
		n := readEnvironment(pid, buffer[1:]) // a zero precedes the first variable, like all others
		if !bytes.Contains(buffer[:1+n], want) {
			continue
		}
		if st, ok := readStat(pid); ok && !st.zombie {
			list = append(list, pid)
		}
	}
	return list
}

// readEnvironment reads a process's environment into buffer, and returns its length. During an exec, the kernel shows an empty
// environment, so it waits for the new program. It reads only once from each open file, because an exec also ends the file early.
func readEnvironment(pid int, buffer []byte) int {
	for range 1000 {
		f, err := os.Open(fmt.Sprintf("/proc/%d/environ", pid))
		if err != nil {
			break
		}
		n, _ := f.Read(buffer) // n is 0 after an error
		_ = f.Close()          // opened for reading
		if n > 0 {
			return n
		}
		if st, _ := readStat(pid); !st.hasEnvironment {
			break
		}
		time.Sleep(time.Millisecond)
	}
	return 0
}

// otherPIDs are the numbers of all processes but this one.
func otherPIDs() []int {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	names, _ := dir.Readdirnames(-1) // without any, the caller knows that they could not be read
	_ = dir.Close()                  // opened for reading
	var list []int
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil && pid != os.Getpid() {
			list = append(list, pid)
		}
	}
	return list
}

// ProcessTrees returns the processes of each of the leaders: the leader, and what it and its children have
// started, also in groups of their own. ok is false where the system does not tell.
func ProcessTrees(leaders []int) (families map[int][]int, ok bool) {
	all := map[int]procStat{}
	for _, pid := range otherPIDs() {
		if st, ok := readStat(pid); ok && !st.zombie {
			all[pid] = st
		}
	}
	families = map[int][]int{}
	for pid := range all {
		for at, depth := pid, 0; at > 1 && depth < 64; at, depth = all[at].parent, depth+1 {
			leader := at
			if !slices.Contains(leaders, leader) {
				leader = all[at].group
			}
			if slices.Contains(leaders, leader) {
				families[leader] = append(families[leader], pid)
				break
			}
		}
	}
	return families, len(all) > 0
}
