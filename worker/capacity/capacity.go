// Package capacity says how many cores and how much memory this process may use.
//
// That is often less than the machine has. Containers, Slurm and systemd put processes into control
// groups (cgroups), which may have limits. The limits of all enclosing groups apply, too. Control
// groups have two versions, and many machines use both.
//
// The Go runtime already knows which cores a process may run on (taskset, cpuset). The limits here
// bound the time on these cores.
package capacity

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// availableCPUsAndMemory is Available for the Linux system whose files are in root.
func availableCPUsAndMemory(root fs.FS, cpus float64) (float64, int64) {
	memory := totalMemory(root)
	for _, g := range enclosingCgroups(root) {
		if quota := g.cpuLimit(root); quota > 0 {
			cpus = min(cpus, quota)
		}
		for _, file := range g.memoryFiles {
			// Without a limit the file says max, or a number beyond all memory.
			if limit, err := strconv.ParseInt(readFileOrEmpty(root, g.dir, file), 10, 64); err == nil && limit > 0 && (memory == 0 || limit < memory) && limit < 1<<60 {
				memory = limit
			}
		}
	}
	return cpus, memory
}

func totalMemory(root fs.FS) int64 {
	for line := range strings.Lines(readFileOrEmpty(root, "proc", "meminfo")) {
		if f := strings.Fields(line); len(f) >= 2 && f[0] == "MemTotal:" {
			if kib, err := strconv.ParseInt(f[1], 10, 64); err == nil {
				return kib << 10
			}
		}
	}
	return 0
}

// cgroup is the directory of a control group, and which files in it may have limits.
type cgroup struct {
	dir         string
	quotaFiles  []string // of cores: one file with the quota and the period, or two
	memoryFiles []string
}

// cpuLimit returns the CPU quota in cores, or 0 if there is none.
func (g cgroup) cpuLimit(root fs.FS) float64 {
	text := ""
	for _, file := range g.quotaFiles {
		text += " " + readFileOrEmpty(root, g.dir, file)
	}
	f := strings.Fields(text)
	if len(f) != 2 {
		return 0
	}
	quota, err1 := strconv.ParseFloat(f[0], 64) // max, or -1, for none
	period, err2 := strconv.ParseFloat(f[1], 64)
	if err1 != nil || err2 != nil || quota <= 0 || period <= 0 {
		return 0
	}
	return quota / period
}

// enclosingCgroups returns the groups that this process is in, and their enclosing groups, as far up as they
// are visible.
func enclosingCgroups(root fs.FS) (list []cgroup) {
	paths := parseCgroupPaths(readFileOrEmpty(root, "proc/self", "cgroup"))
	for line := range strings.Lines(readFileOrEmpty(root, "proc/self", "mountinfo")) {
		// 42 32 0:39 /docker/8f2c… /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw
		left, right, ok := strings.Cut(strings.TrimSpace(line), " - ")
		mountFields, fileSystemFields := strings.Fields(left), strings.Fields(right)
		if !ok || len(mountFields) < 5 || len(fileSystemFields) < 3 {
			continue
		}
		mountRoot, mountPoint := mountFields[3], strings.TrimPrefix(mountFields[4], "/")
		switch fileSystemFields[0] {
		case "cgroup2":
			g := cgroup{quotaFiles: []string{"cpu.max"}, memoryFiles: []string{"memory.max", "memory.high"}}
			list = append(list, g.withAncestors(mountPoint, mountRoot, paths[""])...)
		case "cgroup":
			for controller := range strings.SplitSeq(fileSystemFields[2], ",") {
				switch controller {
				case "cpu":
					g := cgroup{quotaFiles: []string{"cpu.cfs_quota_us", "cpu.cfs_period_us"}}
					list = append(list, g.withAncestors(mountPoint, mountRoot, paths[controller])...)
				case "memory":
					g := cgroup{memoryFiles: []string{"memory.limit_in_bytes"}}
					list = append(list, g.withAncestors(mountPoint, mountRoot, paths[controller])...)
				}
			}
		}
	}
	return list
}

// parseCgroupPaths reads /proc/self/cgroup: the path of the process's group by controller for version 1,
// and under the empty name for version 2.
func parseCgroupPaths(text string) map[string]string {
	paths := map[string]string{}
	for line := range strings.Lines(text) {
		// 4:cpu,cpuacct:/slurm/uid_1000/job_42, or 0::/user.slice
		f := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(f) != 3 {
			continue
		}
		for controller := range strings.SplitSeq(f[1], ",") {
			paths[controller] = f[2]
		}
	}
	return paths
}

// withAncestors returns the group at a path, and its enclosing groups, up to the mounted one. In a
// container the mounted group may be the container's own, whose real path is not visible inside.
func (g cgroup) withAncestors(mountPoint, mountRoot, groupPath string) (list []cgroup) {
	rel := strings.TrimPrefix(groupPath, strings.TrimSuffix(mountRoot, "/"))
	// A group outside the mount has another prefix, or ".." in its path. The x keeps an empty rel valid.
	if !strings.HasPrefix(groupPath, mountRoot) || !fs.ValidPath(strings.Trim("x"+rel, "/")) {
		rel = ""
	}
	for dir := path.Join(mountPoint, rel); ; dir = path.Dir(dir) {
		g.dir = dir
		list = append(list, g)
		if dir == mountPoint || len(dir) <= len(mountPoint) {
			return list
		}
	}
}

// readFileOrEmpty returns the trimmed contents of a file, or "" if it cannot be read.
func readFileOrEmpty(root fs.FS, dir, name string) string {
	b, err := fs.ReadFile(root, path.Join(dir, name))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(b))
}
