//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// standIn makes commands that stand in for those of Slurm, and returns the variables with which they are found. A job runs here, at once,
// and is forgotten as soon as it ends. Its id is that of its process.
func standIn(t *testing.T) []string {
	t.Helper()
	dir := t.TempDir()
	for name, script := range map[string]string{
		"sbatch": `for a; do case $a in --test-only) exit;; --job-name=*) name=${a#*=};; esac; done
mkdir "$JOBS/$$" && cat > "$JOBS/$$/script" && echo "$name" > "$JOBS/$$/name" || exit
(SLURM_JOB_ID=$$ SLURM_TMPDIR=$JOBS/$$ sh "$JOBS/$$/script" > "$JOBS/$$/log" 2>&1 & echo $! > "$JOBS/$$/pid"; wait; rm "$JOBS/$$/name") > "$JOBS/$$/errors" 2>&1 &
echo $$`,
		"squeue":   `for f in "$JOBS"/*/name; do if test -e "$f"; then id=${f%/name}; echo "${id##*/}|$(cat "$f")"; fi; done`,
		"scontrol": `if test "$STATE"; then echo "JobId=$4 JobState=$STATE Reason=None"; else echo "Invalid job id specified" >&2; exit 1; fi`,
		"sinfo":    `echo "main*|infinite"`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	jobs := filepath.Join(dir, "jobs")
	if err := os.Mkdir(jobs, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		testutil.WaitUntil(t, "the jobs to end", func() bool {
			names, _ := filepath.Glob(filepath.Join(jobs, "*", "name"))
			return len(names) == 0
		})
	})
	return []string{"JOBS=" + jobs, "PATH=" + dir + ":" + os.Getenv("PATH")}
}

// A worker comes and goes between two looks at the queue, and Slurm has forgotten its job. The trial shows that the worker was there.
func TestJobsThatAreForgotten(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.Start(t, "coordinator", "--home", home, "--listen", "127.0.0.1:0", "--http", "off").AwaitStdout("coordinator ready")
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "short.yaml", "method: grid\nmetric: {name: loss}\ncommand: [echo, loss=1]\nparameters: {x: {value: 1}}\n"), "--home", home).Want(t, 0)
	l := harness.Slurm{T: t, Env: standIn(t)}.Launch("--home", home)
	testutil.WaitUntil(t, "the job's end to be told", func() bool {
		return strings.Contains(l.Stderr(), "has ended") || strings.Contains(l.Stderr(), "ended before")
	})
	if strings.Contains(l.Stderr(), "ended before") {
		t.Errorf("the job had a trial, and launch says:\n%s", l.Stderr())
	}
	harness.RunInProcess(t, "status", "short", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
	l.Stop().Want(t, 0)
}

// The next job of a trial that ran out of memory asks for more, and the one after that for still more. A GPU's memory does not count.
func TestMoreMemoryForATrialThatRanOut(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	_, addr := harness.StartCoordinator(t, home, "--http", "off")
	sweep := func(name, message string) {
		file := fmt.Sprintf("method: grid\nmetric: {name: loss}\ncommand: [sh, -c, 'echo %q >&2; exit 1']\nretries: 9\nresources: {memory: 100MiB}\nparameters: {x: {value: 1}}\n", message)
		harness.RunInProcess(t, "submit", harness.WriteTempFile(t, name+".yaml", file), "--home", home).Want(t, 0)
	}
	failOn := func(worker string) {
		w := harness.Start(t, "worker", "--coordinator", addr, "--home", harness.WorkerHome(t), "--slots", "1", "--name", worker)
		failed := regexp.MustCompile(worker + `.*: oom:`)
		for _, trial := range []string{"host/0", "device/0"} {
			testutil.WaitUntil(t, trial+" to run out of memory", func() bool { return failed.MatchString(harness.RunInProcess(t, "explain", trial, "--home", home).Out) })
		}
		w.Stop()
	}
	sweep("host", "MemoryError: no room")
	sweep("device", "torch.cuda.OutOfMemoryError: CUDA out of memory")
	plan := func() harness.Outcome {
		return harness.Slurm{T: t, Env: standIn(t)}.Launch("--home", home, "--dry-run").Wait()
	}
	failOn("box")
	plan().Want(t, 0).WantStdout(t, "--mem=200M", "--mem=100M", `--name "slurm-200MiB-$SLURM_JOB_ID"`).
		WantStderr(t, "host: a trial ran out of memory: its job requests 200 MiB")
	failOn("slurm-200MiB-7")
	plan().Want(t, 0).WantStdout(t, "--mem=400M", "--mem=100M")
}

// A cluster may end a whole job when its memory runs out. The worker cannot report that, and its trial counts as lost.
func TestMoreMemoryForALostTrial(t *testing.T) {
	t.Parallel()
	home, s := t.TempDir(), harness.Slurm{T: t, Env: append(standIn(t), "STATE=OUT_OF_MEMORY")}
	harness.StartCoordinator(t, home, "--http", "off", "--lease", "2s")
	g := harness.NewGatedSweep(t, "lost", 1, "resources: {memory: 100MiB}")
	harness.RunInProcess(t, "submit", g.File, "--home", home).Want(t, 0)
	l := s.Launch("--home", home)
	g.AwaitAttempts(1)
	jobs, _ := filepath.Glob(filepath.Join(strings.TrimPrefix(s.Env[0], "JOBS="), "*", "pid"))
	if len(jobs) != 1 {
		t.Fatalf("the jobs are %v, want one", jobs)
	}
	harness.Output(t, "sh", "-c", `kill -9 "$(cat "$0")"`, jobs[0])
	testutil.WaitUntil(t, "a larger job", func() bool {
		return strings.Contains(l.Stderr(), "lost: a trial ran out of memory: its job requests 200 MiB")
	})
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "lost", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
	l.Stop().Want(t, 0)
}

// A container may run under a UID that has no account, and so no home directory. Its trials can still store files.
func TestAWorkerWithoutAnAccount(t *testing.T) {
	t.Parallel()
	home, box := t.TempDir(), harness.WorkerHome(t)
	_, addr := harness.StartCoordinator(t, home, "--http", "off")
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "caches.yaml", "method: grid\nmetric: {name: loss}\ncommand: [sh, -c, 'mkdir ~/cache && echo loss=1']\nparameters: {x: {value: 1}}\n"), "--home", home).Want(t, 0)
	args := []string{"HOME=/", harness.TestBinary(t), "worker", "--coordinator", addr, "--home", box}
	harness.StartCommand(t, exec.Command("env", args...), args)
	harness.RunInProcess(t, "watch", "caches", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
	if _, err := os.Stat(filepath.Join(box, "cache")); err != nil {
		t.Error(err)
	}
}

// Cron starts launch again and again. Each call submits what is missing, and knows the jobs of the calls before it.
func TestLaunchFromCron(t *testing.T) {
	t.Parallel()
	home, s := t.TempDir(), harness.Slurm{T: t, Env: standIn(t)}
	harness.StartTLSCoordinator(t, home)
	once := func(args ...string) harness.Outcome {
		return s.Launch(append([]string{"--home", home, "--once"}, args...)...).Wait()
	}
	submit := func(name, more string) {
		file := "method: grid\nmetric: {name: loss}\ncommand: [echo, loss=1]\nparameters: {x: {value: 1}}\n" + more
		harness.RunInProcess(t, "submit", harness.WriteTempFile(t, name+".yaml", file), "--home", home).Want(t, 0)
	}
	submit("first", "")
	submit("picky", `requires: labels.zone == "lab" && cpus > 0`)
	once().Want(t, 0).WantStderr(t, "for first", `picky gets no jobs, because it requires labels.zone == "lab"`)
	harness.RunInProcess(t, "watch", "first", "--home", home).Want(t, 0)
	testutil.WaitUntil(t, "the job to end", func() bool { return strings.Contains(once().Want(t, 0).Err, "has ended") })
	once("--label", "zone=lab").Want(t, 0).WantStderr(t, "for picky")
	harness.RunInProcess(t, "watch", "picky", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
	if tokens := strings.Count(harness.RunInProcess(t, "token", "ls", "--home", home).Want(t, 0).Out, "worker"); tokens > 5 {
		t.Errorf("the calls made %d tokens and members", tokens)
	}
}

// A machine may have another GPU than the sweep requires. Then no more jobs are submitted without a word.
func TestJobsWhoseWorkersGetNoTrial(t *testing.T) {
	t.Parallel()
	home, s := t.TempDir(), harness.Slurm{T: t, Env: standIn(t)}
	harness.StartCoordinator(t, home, "--http", "off")
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "large.yaml", "method: grid\nmetric: {name: loss}\ncommand: [echo, loss=1]\nparameters: {x: {value: 1}}\nrequires: labels.gpu == 'H100'\n"), "--home", home).Want(t, 0)
	once := func() harness.Outcome { return s.Launch("--home", home, "--once", "--idle-exit", "2s").Wait() }
	testutil.WaitUntil(t, "the reason to be told", func() bool { return strings.Contains(once().Err, "got no trial of large") })
}

// Jobs that cannot work are tried one at a time, and cron tells why.
func TestJobsThatFailFromCron(t *testing.T) {
	t.Parallel()
	home, s := t.TempDir(), harness.Slurm{T: t, Env: standIn(t)}
	harness.StartCoordinator(t, home, "--http", "off")
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "many.yaml", "method: grid\nmetric: {name: loss}\ncommand: [echo, loss=1]\nparameters: {x: {min: 1, max: 9}}\n"), "--home", home).Want(t, 0)
	s.Env = append(s.Env, "SWATH_GPUS=nonsense") // which the workers refuse
	once := func() harness.Outcome { return s.Launch("--home", home, "--once", "--max", "6").Wait() }
	testutil.WaitUntil(t, "the failures to be told", func() bool { return strings.Contains(once().Err, "ended before its worker was ready") })
	testutil.WaitUntil(t, "a single job to be tried", func() bool { o := once(); return o.Code == 0 && strings.Count(o.Err, "is queued") == 1 })
}

// A home lost its certificate, or has certificates of several members from an earlier version. Its workers then belong to another member,
// and continue as new workers.
func TestAWorkerOfAnotherMember(t *testing.T) {
	t.Parallel()
	home, box := t.TempDir(), harness.WorkerHome(t)
	_, addr, secret := harness.StartTLSCoordinator(t, home)
	join := func() string {
		w := harness.Start(t, "worker", "--join", addr+"/"+secret, "--home", box, "--slots", "1")
		defer w.Stop()
		return w.AwaitStdout(`worker (\S+) ready`)
	}
	first := join()
	if err := os.RemoveAll(filepath.Join(box, "identities")); err != nil {
		t.Fatal(err)
	}
	if second := join(); second == first || join() != second {
		t.Errorf("the worker is %s, after %s", second, first)
	}
}
