package capacity

import (
	"strings"
	"testing"
	"testing/fstest"
)

const gib = 1 << 30

// system makes the files of a machine with 64 cores and 256 GiB: lines of PATH = CONTENT.
func system(files string) fstest.MapFS {
	root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal:       268435456 kB\nMemFree:        1 kB\n")}}
	for line := range strings.Lines(files) {
		if name, text, ok := strings.Cut(strings.TrimSpace(line), " = "); ok {
			root[name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "; ", "\n") + "\n")}
		}
	}
	return root
}

func TestWithinLimits(t *testing.T) {
	const (
		v2 = "proc/self/mountinfo = 32 23 0:29 / /sys/fs/cgroup rw,nosuid - cgroup2 cgroup2 rw,nsdelegate\n"
		v1 = "proc/self/mountinfo = 33 32 0:30 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct; 36 32 0:33 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory; 42 32 0:39 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
	)
	for name, c := range map[string]struct {
		files  string
		cpus   float64
		memory int64
	}{
		"no control groups": {"", 64, 256 * gib},
		"no limits": {v2 + `proc/self/cgroup = 0::/user.slice/session-1.scope
			sys/fs/cgroup/user.slice/cpu.max = max 100000
			sys/fs/cgroup/user.slice/memory.max = max`, 64, 256 * gib},
		"docker --memory 8g --cpus 2.5": {v2 + `proc/self/cgroup = 0::/
			sys/fs/cgroup/cpu.max = 250000 100000
			sys/fs/cgroup/memory.max = 8589934592
			sys/fs/cgroup/memory.high = max`, 2.5, 8 * gib},
		"a systemd service with MemoryHigh, in a slice with CPUQuota": {v2 + `proc/self/cgroup = 0::/lab.slice/swath.service
			sys/fs/cgroup/lab.slice/cpu.max = 1600000 100000
			sys/fs/cgroup/lab.slice/memory.max = 137438953472
			sys/fs/cgroup/lab.slice/swath.service/cpu.max = max 100000
			sys/fs/cgroup/lab.slice/swath.service/memory.max = max
			sys/fs/cgroup/lab.slice/swath.service/memory.high = 34359738368`, 16, 32 * gib},
		"a Slurm job, version 2": {v2 + `proc/self/cgroup = 0::/system.slice/slurmstepd.scope/job_42/step_0/user/task_0
			sys/fs/cgroup/system.slice/slurmstepd.scope/job_42/memory.max = 17179869184
			sys/fs/cgroup/system.slice/slurmstepd.scope/job_42/step_0/user/task_0/memory.max = max`, 64, 16 * gib},
		"a Slurm job, version 1": {v1 + `proc/self/cgroup = 9:cpu,cpuacct:/slurm/uid_1000/job_42/step_0; 4:memory:/slurm/uid_1000/job_42/step_0; 0::/
			sys/fs/cgroup/cpu,cpuacct/slurm/uid_1000/job_42/cpu.cfs_quota_us = 400000
			sys/fs/cgroup/cpu,cpuacct/slurm/uid_1000/job_42/cpu.cfs_period_us = 100000
			sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us = -1
			sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us = 100000
			sys/fs/cgroup/memory/slurm/uid_1000/job_42/memory.limit_in_bytes = 68719476736
			sys/fs/cgroup/memory/memory.limit_in_bytes = 9223372036854771712`, 4, 64 * gib},
		"a container of version 1, which sees its group as the root": {
			`proc/self/mountinfo = 33 32 0:30 /docker/8f2c /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu; 36 32 0:33 /docker/8f2c /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory
			proc/self/cgroup = 9:cpu:/docker/8f2c; 4:memory:/docker/8f2c
			sys/fs/cgroup/cpu/cpu.cfs_quota_us = 50000
			sys/fs/cgroup/cpu/cpu.cfs_period_us = 100000
			sys/fs/cgroup/memory/memory.limit_in_bytes = 1073741824`, 0.5, gib},
		"a path that leads out of what is mounted": {v2 + `proc/self/cgroup = 0::/../../other
			sys/fs/cgroup/memory.max = 1073741824`, 64, gib},
	} {
		cpus, memory := availableCPUsAndMemory(system(c.files), 64)
		if cpus != c.cpus || memory != c.memory {
			t.Errorf("%s: %g cores and %d bytes, want %g and %d", name, cpus, memory, c.cpus, c.memory)
		}
	}
}

func TestOfThisMachine(t *testing.T) {
	if cpus, memory := Available(); cpus <= 0 || memory <= 0 {
		t.Errorf("%g cores, %d bytes", cpus, memory)
	}
}
