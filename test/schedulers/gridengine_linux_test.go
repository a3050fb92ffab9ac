//go:build system

package schedulers_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
)

func TestGridEngine(t *testing.T) {
	for _, daemon := range []string{"/usr/sbin/sge_qmaster", "/usr/sbin/sge_execd"} {
		if _, err := os.Stat(daemon); err != nil {
			t.Skip("no Grid Engine here: Debian has it in gridengine-master and gridengine-exec")
		}
	}
	if !isolated(t) {
		return
	}
	home := os.Getenv("HOME")
	t.Setenv("SGE_ROOT", filepath.Join(home, "sge"))
	t.Setenv("SGE_CELL", "default")
	t.Setenv("SGE_QMASTER_PORT", "6444")
	t.Setenv("SGE_EXECD_PORT", "6445")
	t.Setenv("SWATH_GRACE", "50s") // for a busy machine; Grid Engine kills a job 60 seconds after it has notified it
	run(t, "sh", "testdata/gridengine.sh")
	t.Setenv("HF_TOKEN", secret) // after the daemons have started, or jobs would inherit it from them
	write(t, filepath.Join(home, "gridengine.sh"), read(t, "../../packaging/adapters/gridengine.sh"))

	launcher := follow(t, block(t, "other-schedulers.md", "sh"), `name: lr-search
program: train.py
method: grid
metric: {name: loss}
parameters: {lr: {values: [0.1, 0.01, 0.001]}}
resources: {cpus: 2, memory: 256MiB}
`)
	interrupt(t, func(worker string) {
		name := strings.TrimPrefix(worker, "job-")
		job := run(t, "qstat", "-j", name)
		for _, request := range []string{`h_rt=43200`, `mem_free=128M`, `smp range: 2`, `hard_queue_list: +all.q`} {
			if !regexp.MustCompile(request).MatchString(job) {
				t.Errorf("the job does not request %s:\n%s", request, job)
			}
		}
		if strings.Contains(job, secret) {
			t.Errorf("all users can read the launcher's environment:\n%s", job)
		}
		run(t, "qdel", name)
	})
	killSupervisor(t)
	stuck(t, launcher, func(job string) { run(t, "qhold", job) }, "the job is on hold")
	testutil.WaitUntil(t, "the queue to be empty", func() bool { return run(t, "qstat") == "" })
	launcher.Stop().Want(t, 0)
}
