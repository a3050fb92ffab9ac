package loggers

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"swath/worker/exec"
)

// processesOf returns the processes of each leader. complete says that no other process needs to be considered.
func processesOf(leaders []int) (families map[int][]int, complete bool) {
	return exec.ProcessTrees(leaders)
}

// descendsFrom reports whether a leader has started a process. It is needed only where /proc is hidden, so it compares the process group.
func descendsFrom(pid, leader int) (descends, exists bool) {
	group, err := syscall.Getpgid(pid)
	return group == leader, err == nil
}

// workDirOf returns the working directory of a process, or "".
func workDirOf(pid int) string {
	dir, _ := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "cwd"))
	return dir
}
