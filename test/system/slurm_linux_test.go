//go:build system

package system_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/launch"
	"swath/test/harness"
)

// startSlurm starts a real Slurm with two machines of two cores, and returns the variable with which its commands find it. Each machine
// has a host name of its own, where the system allows that. The settings are additional lines of slurm.conf.
func startSlurm(t *testing.T, settings ...string) string {
	t.Helper()
	for _, program := range []string{"munged", "slurmctld", "slurmd", "sbatch"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("no Slurm here: Debian has it in slurm-wlm and munge")
		}
	}
	if os.Geteuid() != 0 {
		t.Skip("Slurm starts jobs as root only")
	}
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	host, _, _ = strings.Cut(host, ".")
	dir := t.TempDir()
	for _, name := range []string{"state", "spool", "munge"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	socket, conf := filepath.Join(dir, "munge", "socket"), filepath.Join(dir, "slurm.conf")
	text := fmt.Sprintf(`ClusterName=test
SlurmctldHost=%[1]s(127.0.0.1)
SlurmctldPort=%[3]d
AuthType=auth/munge
AuthInfo=socket=%[6]s
SlurmUser=root
SlurmdUser=root
StateSaveLocation=%[2]s/state
SlurmdSpoolDir=%[2]s/spool/%%n
SlurmctldPidFile=%[2]s/ctld.pid
SlurmdPidFile=%[2]s/%%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=sched_interval=1,batch_sched_delay=0,bf_interval=2
NodeName=node1 NodeHostname=%[1]s NodeAddr=127.0.0.1 Port=%[4]d CPUs=2 State=UNKNOWN
NodeName=node2 NodeHostname=%[1]s NodeAddr=127.0.0.1 Port=%[5]d CPUs=2 State=UNKNOWN
PartitionName=main Nodes=node1,node2 Default=YES State=UP MaxTime=20
PartitionName=closed Nodes=node1 State=DOWN Hidden=YES
`, host, dir, freePort(t), freePort(t), freePort(t), socket)
	text += strings.Join(settings, "\n") + "\n"
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(dir, "munge", "key")
	if err := os.WriteFile(key, []byte(strings.Repeat("a key of the test's own ", 64)), 0o400); err != nil {
		t.Fatal(err)
	}
	env := append(os.Environ(), "SLURM_CONF="+conf, harness.AsProgram+"=1")
	daemon := func(args ...string) {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Env = env
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = cmd.Process.Kill() // it is the test's
			_ = cmd.Wait()
		})
	}
	daemon("munged", "--foreground", "--force", "--key-file="+key, "--socket="+socket, "--pid-file="+dir+"/munge/pid", "--log-file="+dir+"/munge/log", "--seed-file="+dir+"/munge/seed")
	testutil.WaitUntil(t, "munge to answer", func() bool { return exec.Command("munge", "-S", socket, "-n").Run() == nil })
	daemon("slurmctld", "-D", "-f", conf)
	for _, node := range []string{"node1", "node2"} {
		command := []string{"slurmd", "-D", "-f", conf, "-N", node}
		if exec.Command("unshare", "--uts", "true").Run() == nil {
			command = append(named(node), command...)
		}
		daemon(command...)
	}
	says := func(what string, args ...string) bool {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Env = env
		out, err := cmd.Output()
		return err == nil && strings.TrimSpace(string(out)) == what
	}
	testutil.WaitUntil(t, "Slurm's machines to be idle", func() bool { return says("idle 2", "sinfo", "--noheader", "--format=%T %D") })
	t.Cleanup(func() { // jobs outlive slurmd
		says("", "scancel", "--user=root")
		testutil.WaitUntil(t, "Slurm's jobs to end", func() bool { return says("", "squeue", "--noheader") })
	})
	return "SLURM_CONF=" + conf
}

// slurmSweep writes a sweep whose trials say where they are, and take until the file free is there.
func slurmSweep(t *testing.T, dir, name, more string) string {
	t.Helper()
	script := fmt.Sprintf(`echo "$SWATH_TRIAL $SWATH_ATTEMPT $SLURMD_NODENAME" >> '%[1]s/%[2]s'; while ! test -e '%[1]s/free'; do sleep 0.1; done; echo loss=1`, dir, name)
	return harness.WriteTempFile(t, name+".yaml", fmt.Sprintf("name: %s\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, %q]\n%s\n", name, script, more))
}

// nodes are the machines on which trials of a sweep have begun, each as often as a trial did.
func nodes(dir, name string) (list []string) {
	text, _ := os.ReadFile(filepath.Join(dir, name)) // none has begun yet
	for line := range strings.Lines(string(text)) {
		list = append(list, strings.Fields(line)[2])
	}
	slices.Sort(list)
	return list
}

// A queue grows and shrinks with what waits.
func TestLaunchSlurm(t *testing.T) {
	t.Parallel()
	// The cluster's partition allows less time than the sweep's timeouts need, and its users' jobs get an empty environment.
	s := harness.Slurm{T: t, Env: []string{startSlurm(t), "SBATCH_EXPORT=NONE"}}
	home, dir := t.TempDir(), t.TempDir()
	harness.Start(t, "coordinator", "--home", home, "--listen", "127.0.0.1:0", "--http", "off").AwaitStdout("coordinator ready")
	for _, file := range []string{
		slurmSweep(t, dir, "waits", "timeout: 1h\ngrace: 2m\nparameters: {x: {values: [1, 2, 3, 4, 5]}}"),
		slurmSweep(t, dir, "huge", "resources: {cpus: 64}\nparameters: {x: {value: 1}}"),
	} {
		harness.RunInProcess(t, "submit", file, "--home", home).Want(t, 0)
	}
	harness.RunInProcess(t, "launch", "slurm", "--home", home, "--dry-run", "--", "--comment=two words").Want(t, 0).
		WantStdout(t, "# jobs for waits: 5", "--signal=B:TERM@180", "--cpus-per-task=64", "'--comment=two words'")
	if jobs := s.Run("squeue", "--noheader"); jobs != "" {
		t.Errorf("a dry run submitted jobs:\n%s", jobs)
	}
	l := s.Launch("--home", home)
	testutil.WaitUntil(t, "four trials to run", func() bool { return len(nodes(dir, "waits")) == 4 })
	if got, want := nodes(dir, "waits"), []string{"node1", "node1", "node2", "node2"}; !slices.Equal(got, want) {
		t.Errorf("the trials run on %v, want %v", got, want)
	}
	testutil.WaitUntil(t, "the sweep that fits nowhere to be told of", func() bool {
		return strings.Contains(l.Stderr(), "cannot start a worker for huge: ") && strings.Contains(l.Stderr(), "(the job requested --")
	})

	// When a job gets advance notice that it must end, its trial resumes in another job.
	running := strings.Fields(s.Run("squeue", "--noheader", "--states=RUNNING", "--format=%i"))
	s.Run("scancel", "--batch", "--signal=USR1", running[0])
	testutil.WaitUntil(t, "another job to run", func() bool {
		now := strings.Fields(s.Run("squeue", "--noheader", "--states=RUNNING", "--format=%i"))
		return len(now) == 4 && !slices.Contains(now, running[0])
	})

	if err := os.WriteFile(filepath.Join(dir, "free"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "watch", "waits", "--home", home).Want(t, 0).WantStdout(t, "5 finished")
	empty := func() bool { return s.Run("squeue", "--noheader") == "" }
	testutil.WaitUntil(t, "the queue to be empty", empty)

	// A trial on two machines gets two jobs.
	harness.RunInProcess(t, "submit", slurmSweep(t, dir, "pair", "resources: {machines: 2, cpus: 2}\nparameters: {x: {value: 1}}"), "--home", home).Want(t, 0)
	harness.RunInProcess(t, "watch", "pair", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
	// A worker may reach its short idle limit just as the trial starts. The trial then needs another attempt.
	text, _ := os.ReadFile(filepath.Join(dir, "pair"))
	attempts := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		attempts[fields[1]] = append(attempts[fields[1]], fields[2])
	}
	last := attempts[slices.Max(slices.Collect(maps.Keys(attempts)))]
	if slices.Sort(last); !slices.Equal(last, []string{"node1", "node2"}) {
		t.Errorf("the attempts of the trial on two machines ran on %v, want the last on node1 and node2", attempts)
	}
	testutil.WaitUntil(t, "the queue to be empty again", empty)
	l.Stop().Want(t, 0)
}

// The status shows why Slurm does not start a job, and corrected options replace the job.
func TestCorrectingSlurmOptions(t *testing.T) {
	t.Parallel()
	s := harness.Slurm{T: t, Env: []string{startSlurm(t)}}
	home := t.TempDir()
	harness.StartCoordinator(t, home, "--http", "off")
	file := "method: grid\nmetric: {name: loss}\ncommand: [echo, loss=1]\nresources: {memory: 1MiB}\nparameters: {x: {value: 1}}\n"
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "s.yaml", file), "--home", home).Want(t, 0)
	once := func(args ...string) harness.Outcome {
		return s.Launch(append([]string{"--home", home, "--once", "--", "--mem-per-cpu=1M"}, args...)...).Wait()
	}
	once("--partition=typo").Want(t, 2)
	harness.RunInProcess(t, "status", "s", "--home", home).Want(t, 0).WantStdout(t, "the slurm launcher cannot submit a job", "nvalid partition")
	once("--partition=closed").Want(t, 0).WantStderr(t, "is queued")
	const reason = "1 slurm job cannot start: PartitionDown (partition closed)"
	testutil.WaitUntil(t, "the status to show the reason", func() bool {
		once("--partition=closed").Want(t, 0)
		return strings.Contains(harness.RunInProcess(t, "status", "s", "--home", home, "--json").Out, `"waiting":["`+reason)
	})
	once().Want(t, 0).WantStderr(t, "because it was submitted with other options", "is queued")
	harness.RunInProcess(t, "watch", "s", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
	if jobs := s.Run("squeue", "--noheader", "--all", "--partition=closed"); jobs != "" {
		t.Errorf("the outdated job remains:\n%s", jobs)
	}
}

// New jobs avoid a node on which the setup fails, unless the user's options require it.
func TestSlurmJobsAvoidABrokenNode(t *testing.T) {
	home, dir := t.TempDir(), t.TempDir()
	prolog := filepath.Join(dir, "prolog") // with a common temporary directory, the nodes would share the result of the setup
	if err := os.WriteFile(prolog, []byte("#!/bin/sh\necho export SLURM_TMPDIR="+dir+"/$SLURMD_NODENAME\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	conf := startSlurm(t, "TaskProlog="+prolog)
	s := harness.Slurm{T: t, Env: []string{conf}}
	harness.StartCoordinator(t, home, "--http", "off")
	file := slurmSweep(t, dir, "s", "resources: {cpus: 2}\nparameters: {x: {values: [1, 2]}}\nsetup: test $SLURMD_NODENAME = node2")
	harness.RunInProcess(t, "submit", file, "--home", home).Want(t, 0)
	l := s.Launch("--home", home, "--idle-exit", "1h")
	testutil.WaitUntil(t, "a job to wait for the healthy node", func() bool {
		return s.Run("squeue", "--noheader", "--states=PENDING", "--format=%x") == "node1"
	})
	harness.RunInProcess(t, "status", "s", "--home", home).Want(t, 0).WantStdout(t, "failed on node1")
	if err := os.WriteFile(filepath.Join(dir, "free"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "watch", "s", "--home", home).Want(t, 0).WantStdout(t, "2 finished")
	l.Stop().Want(t, 0)

	s.Run("scancel", "--user=root") // the idle jobs occupy both nodes
	t.Setenv("SLURM_CONF", strings.TrimPrefix(conf, "SLURM_CONF="))
	queue := launch.Slurm{Dir: dir, Worker: []string{"true"}, Args: []string{"--nodelist=node1"}}
	id, err := queue.Submit(t.Context(), launch.Need{AvoidNodes: "node1"}, "")
	if err != nil {
		t.Fatal(err)
	}
	testutil.WaitUntil(t, "a job to run on the required node", func() bool { return queue.Node(id) == "node1" })
}

// savesOnSIGTERM is a trial that saves the state of its job as a checkpoint when it is stopped. The next attempt copies that to $0/resumed.
const savesOnSIGTERM = `checkpoint=$SWATH_CHECKPOINT_DIR/state
if test "$SWATH_ATTEMPT" -gt 1; then
	cp "$checkpoint" "$0/resumed" && echo loss=1
	exit
fi
save() {
	trap '' TERM
	squeue --noheader --jobs="$SLURM_JOB_ID" --format=%T > "$checkpoint"
	echo '{"step": 1, "checkpoint": "state"}' >> "$SWATH_REPORT"
	exit 143
}
trap save TERM
touch "$0/started"
while true; do sleep 0.1; done`

// A preempted worker is signaled when GraceTime ends, unless the cluster sends the job's own signal when it begins, as the Slurm guide
// says. Either way, the trial resumes from what it saves then, and needs no retry.
func TestSlurmPreemption(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ setting, graceTime, stateAtSignal string }{
		"default":     {"", "5", "COMPLETING"},
		"user signal": {"SlurmctldParameters=preempt_send_user_signal", "600", "RUNNING"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conf := startSlurm(t, c.setting, "PreemptType=preempt/partition_prio", "PreemptMode=CANCEL",
				"PartitionName=low Nodes=node1 GraceTime="+c.graceTime, "PartitionName=high Nodes=node1 PriorityTier=2")
			s := harness.Slurm{T: t, Env: []string{conf}}
			home, dir := t.TempDir(), t.TempDir()
			harness.StartCoordinator(t, home, "--http", "off")
			file := fmt.Sprintf("method: grid\nmetric: {name: loss}\nretries: 0\ngrace: 1m\nparameters: {x: {value: 1}}\ncommand: [sh, -c, %q, %q]\n", savesOnSIGTERM, dir)
			harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "s.yaml", file), "--home", home).Want(t, 0)
			l := s.Launch("--home", home, "--", "--partition=low")
			testutil.WaitUntil(t, "the trial to start", func() bool {
				_, err := os.Stat(filepath.Join(dir, "started"))
				return err == nil
			})
			s.Run("sbatch", "--partition=high", "--cpus-per-task=2", "--output=/dev/null", "--wrap=true")
			harness.RunInProcess(t, "watch", "s", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
			state, err := os.ReadFile(filepath.Join(dir, "resumed"))
			// A running job is briefly in the state SIGNALING while Slurm delivers a signal.
			if strings.Replace(strings.TrimSpace(string(state)), "SIGNALING", "RUNNING", 1) != c.stateAtSignal {
				t.Errorf("the trial got SIGTERM while its job was %q (%v), want %s", state, err, c.stateAtSignal)
			}
			l.Stop().Want(t, 0)
		})
	}
}

// Users also start workers with a job array. The jobs share a home, and each is a member. When Slurm ends them at their time limit, their
// trials resume elsewhere.
func TestSlurmArray(t *testing.T) {
	t.Parallel()
	s := harness.Slurm{T: t, Env: []string{startSlurm(t), "SBATCH_EXPORT=NONE"}}
	home, shared, dir := t.TempDir(), harness.WorkerHome(t), t.TempDir()
	_, addr, secret := harness.StartTLSCoordinator(t, home)
	job := fmt.Sprintf("%s=1 exec %s worker --join %s/%s --home %s --slots 1", harness.AsProgram, harness.TestBinary(t), addr, secret, shared)
	s.Run("sbatch", "--array=1-4", "--time=1", "--output="+filepath.Join(dir, "%a.log"), "--wrap", job)
	testutil.WaitUntil(t, "four workers", func() bool { return strings.Count(harness.RunInProcess(t, "workers", "--home", home).Out, "idle") == 4 })

	harness.RunInProcess(t, "submit", slurmSweep(t, dir, "cut", "parameters: {x: {values: [1, 2, 3, 4]}}"), "--home", home).Want(t, 0)
	testutil.WaitUntil(t, "four trials to run", func() bool { return len(nodes(dir, "cut")) == 4 })
	if got, want := nodes(dir, "cut"), []string{"node1", "node1", "node2", "node2"}; !slices.Equal(got, want) {
		t.Errorf("the trials run on %v, want %v", got, want)
	}
	testutil.WaitUntil(t, "the time limit to end the jobs", func() bool { return s.Run("squeue", "--noheader") == "" })
	harness.RunInProcess(t, "status", "cut", "--home", home).Want(t, 0).WantStdout(t, "4 to retry")
	if err := os.WriteFile(filepath.Join(dir, "free"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	l := s.Launch("--home", home)
	harness.RunInProcess(t, "watch", "cut", "--home", home).Want(t, 0).WantStdout(t, "4 finished")

	// Slurm tracks processes by their parents here, so it would lose a trial whose worker was killed.
	g := harness.NewGatedSweep(t, "killed", 1, "")
	harness.RunInProcess(t, "submit", g.File, "--home", home).Want(t, 0)
	g.AwaitAttempts(1)
	trial := "/proc/" + g.StartedAttempts()[0][2]
	harness.Output(t, "sh", "-c", `parent() { awk '/^PPid/ { print $2 }' "$1/status"; }; kill -9 "$(parent "/proc/$(parent "$0")")"`, trial)
	testutil.WaitUntil(t, "the trial to end with its worker", func() bool {
		_, err := os.Stat(trial)
		return err != nil
	})
	harness.RunInProcess(t, "cancel", "killed", "--home", home, "--yes").Want(t, 0)
	l.Stop().Want(t, 0)
}

// A worker begins no trial that takes longer than its machine is there. So it falls idle and ends, although trials wait.
func TestNoTrialBeginsTooLate(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--lease", "2s") // the worker says with each heartbeat whether it takes trials
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "short.yaml", "method: grid\nparameters: {x: {min: 1, max: 1000}}\ncommand: [sleep, '1']\n"), "--coordinator", addr).Want(t, 0)
	harness.StartWorker(t, addr, "--slots", "1", "--time-left", "5s", "--idle-exit", "1s").Wait().Want(t, 0)
	harness.RunInProcess(t, "status", "short", "--coordinator", addr).Want(t, 0).WantStdout(t, "running", "/1000 ended", " 0 failed")
}

// Other workers have trained the sweep's trials, so the coordinator knows how long they take, and a new worker begins none in vain.
func TestNewWorkersKnowHowLongTrialsTake(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "short.yaml", "method: grid\nmetric: {name: loss}\nparameters: {x: {min: 1, max: 1000}}\ncommand: [sh, -c, 'sleep 1; echo loss=1']\n"), "--coordinator", addr).Want(t, 0)
	harness.StartWorker(t, addr, "--slots", "1", "--name", "first")
	testutil.WaitUntil(t, "a trial to finish", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "short", "--coordinator", addr).Out, " 1 finished")
	})
	harness.StartWorker(t, addr, "--slots", "1", "--name", "late", "--time-left", "900ms", "--idle-exit", "1s").Wait().Want(t, 0)
	if o := harness.RunInProcess(t, "results", "short", "--coordinator", addr, "--where", `worker == "late" && duration_s > 0`, "--format", "jsonl").Want(t, 0); o.Out != "" {
		t.Errorf("a worker began trials that could not end:\n%s", o.Out)
	}
}

// A run in an allocation ends when no further trial can, so that the machine is free for others.
func TestRunEndsWithItsAllocation(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	args := []string{"SWATH_TIME_LEFT=3s", harness.TestBinary(t), "run", harness.WriteTempFile(t, "cut.yaml", "method: grid\nmetric: {name: loss}\nparameters: {x: {min: 1, max: 1000}}\ncommand: [sh, -c, 'sleep 1; echo loss=1']\n"), "--slots", "1", "--home", home, "--http", "off"}
	harness.StartCommand(t, exec.Command("env", args...), args).Wait().Want(t, 1).
		WantStderr(t, "stopping, because its allocation ends at", "repeat the command to resume cut")
}
