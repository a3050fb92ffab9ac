//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A coordinator is backed up while a trial runs, and lost. The worker finds the one that was
// restored, and the trial loses none of its points and does not begin again.
func TestBackup(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "saved", 2, "")
	home, file := t.TempDir(), filepath.Join(t.TempDir(), "saved.tar")
	first, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr, "--slots", "1")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(1)
	harness.RunInProcess(t, "backup", file, "--coordinator", addr).Want(t, 0).WantStderr(t, "wrote "+file)
	harness.RunInProcess(t, "backup", file, "--coordinator", addr).Want(t, 2).WantStderr(t, "already exists")
	first.Kill()

	restored := filepath.Join(t.TempDir(), "restored")
	harness.RunInProcess(t, "restore", file, "--home", restored).Want(t, 0)
	harness.RunInProcess(t, "restore", file, "--home", restored).Want(t, 2).WantStderr(t, "is already a swath home directory")
	harness.Start(t, "coordinator", "--home", restored, "--listen", addr).AwaitStdout(`coordinator ready at (\S+)`)
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "saved", "--coordinator", addr).Want(t, 0)
	if n := g.StartCounts(); len(n) != 2 || n[0] != 1 {
		t.Errorf("the trials began %v times", n)
	}
	o := harness.RunInProcess(t, "series", "saved", "--metric", "loss", "--format", "csv", "--coordinator", addr).Want(t, 0)
	if n := strings.Count(o.Out, ",loss,"); n != 4 {
		t.Errorf("%d points, want two of each trial:\n%s", n, o.Out)
	}
}

// A standby takes over from the directory of regular backups with one command. The same command continues its own home later.
func TestStandby(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "moved", 2, "")
	backups, standby := t.TempDir(), filepath.Join(t.TempDir(), "standby")
	first, addr := harness.StartCoordinator(t, t.TempDir(), "--backup-to", backups, "--backup-every", "100ms")
	harness.StartWorker(t, addr, "--slots", "1")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(1)
	submitted, _ := filepath.Glob(filepath.Join(backups, "*.backup"))
	testutil.WaitUntil(t, "a backup that began after the submission", func() bool {
		later, _ := filepath.Glob(filepath.Join(backups, "*.backup"))
		return len(later) > 1 && (len(submitted) == 0 || later[len(later)-2] > submitted[len(submitted)-1]) // the first may have begun before
	})
	first.Kill()
	takeOver := []string{"coordinator", "--home", standby, "--restore", backups, "--listen", addr}
	second := harness.Start(t, takeOver...)
	second.AwaitStdout(`coordinator ready at (\S+)`)
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "moved", "--coordinator", addr).Want(t, 0)
	if n := g.StartCounts(); len(n) != 2 || n[0] != 1 {
		t.Errorf("the trials began %v times", n)
	}
	second.Kill()
	harness.Start(t, takeOver...).AwaitStdout(`coordinator ready at (\S+)`)
	harness.RunInProcess(t, "status", "moved", "--coordinator", addr).Want(t, 0).WantStdout(t, "2/2 ended: 2 finished")
}

// A home of a release is the same after it went through a backup, and a backup that was cut
// short makes no home.
func TestBackupIsWhole(t *testing.T) {
	t.Parallel()
	harness.EachRelease(t, func(t *testing.T, dir, home string) {
		file := filepath.Join(t.TempDir(), "home.tar")
		harness.RunInProcess(t, "backup", file, "--home", home).Want(t, 0)
		restored := filepath.Join(t.TempDir(), "restored")
		harness.RunInProcess(t, "restore", file, "--home", restored).Want(t, 0)
		for command, answer := range harness.ReleasedOutputs(t, filepath.Join(dir, "answers.txt")) {
			harness.WantCompatibleOutput(t, command, answer, harness.RunInProcess(t, append(strings.Fields(command), "--home", restored)...).Want(t, 0), harness.CorrectedKeys[command])
		}

		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, size := range []int{0, 512, len(b) / 2, len(b) - 64<<10} {
			cut, none := harness.WriteTempFile(t, "cut.tar", string(b[:size])), filepath.Join(t.TempDir(), "none")
			harness.RunInProcess(t, "restore", cut, "--home", none).Want(t, 2).WantStderr(t, "truncated")
			if _, err := os.Stat(filepath.Join(none, "state.db")); err == nil {
				t.Errorf("%d bytes of %d make a home", size, len(b))
			}
		}
	})
}

// Backup failures, and the recovery from them, are visible to both users and monitoring tools.
func TestFailingBackupsAreSeen(t *testing.T) {
	t.Parallel()
	home, nas, told := t.TempDir(), filepath.Join(t.TempDir(), "nas"), filepath.Join(t.TempDir(), "told")
	if err := os.WriteFile(nas, nil, 0o600); err != nil { // not even root can create a directory inside a file
		t.Fatal(err)
	}
	settings := harness.WriteTempFile(t, "settings.yaml", "channel:\n  mail: 'echo \"$SWATH_NEWS_TITLE\" >> "+told+"'\n")
	_, addr := harness.StartCoordinator(t, home, "--backup-to", filepath.Join(nas, "swath"), "--backup-every", "100ms", "--config", settings)
	harness.RunInProcess(t, "submit", harness.WriteFakeSweep(t, "s", "method: grid\nparameters: {x: {values: [1]}}"), "--coordinator", addr).Want(t, 0)
	says := func(what string) {
		t.Helper()
		testutil.WaitUntil(t, "the message "+what, func() bool {
			text, _ := os.ReadFile(told)
			return strings.Contains(string(text), what)
		})
	}
	says("cannot write its backups")
	harness.RunInProcess(t, "status", "s", "--coordinator", addr).Want(t, 0).WantStdout(t, "has written no backup since", "not a directory")
	harness.RunInProcess(t, "doctor", "--coordinator", addr, "--home", home).Want(t, 1).WantStdout(t, "has written no backup since")
	harness.RunInProcess(t, "log", "--coordinator", addr).Want(t, 0).WantStdout(t, "fails: back up into")

	if err := os.Remove(nas); err != nil {
		t.Fatal(err)
	}
	says("is writing backups again")
	if o := harness.RunInProcess(t, "status", "s", "--coordinator", addr).Want(t, 0); strings.Contains(o.Out+o.Err, "no backup") {
		t.Errorf("the backups work, and status says\n%s", o.Out)
	}
	harness.RunInProcess(t, "log", "--coordinator", addr).Want(t, 0).WantStdout(t, "works again")
}

// A sweep that was removed comes back whole, from a file or from the coordinator's regular backups.
func TestRemovedSweepComesBack(t *testing.T) {
	t.Parallel()
	home, backups, file := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "all.tar")
	serve := func(listen string) (*harness.Process, string) {
		testutil.WaitUntil(t, "another second, because backups have its name", func() bool {
			_, err := os.Stat(filepath.Join(backups, time.Now().UTC().Format("2006-01-02T15-04-05Z.backup")))
			return err != nil
		})
		written, _ := filepath.Glob(filepath.Join(backups, "*.backup"))
		p := harness.Start(t, "coordinator", "--home", home, "--listen", listen, "--backup-to", backups, "--backup-every", "1h")
		testutil.WaitUntil(t, "the coordinator's first backup", func() bool {
			now, _ := filepath.Glob(filepath.Join(backups, "*.backup"))
			return len(now) > len(written)
		})
		return p, p.AwaitStdout(`coordinator ready at (\S+)`)
	}
	first, addr := serve(harness.ReserveAddress(t))
	harness.StartWorker(t, addr, "--slots", "2")
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	source := `name: whole
method: grid
parameters: {x: {values: [1, 2, 3]}}
metric: {name: loss, goal: minimize}
checkpoints: {keep_last: 1, keep_best: 2}
command:
  - sh
  - -c
  - |
    echo "trial $x ends"; echo picture > "$SWATH_ARTIFACT_DIR/a.txt"; echo "$x" > "$SWATH_CHECKPOINT_DIR/state"
    printf '{"step": 1, "loss": 9}\n{"step": 2, "loss": %d}\n{"checkpoint": "state", "step": 2}\n' $x >> "$SWATH_REPORT"
`
	do("submit", harness.WriteTempFile(t, "whole.yaml", source)).Want(t, 0)
	do("watch", "whole").Want(t, 0)
	do("tag", "whole/1", "good", "--note", "look here").Want(t, 0)
	do("discard", "whole/2").Want(t, 0)
	testutil.WaitUntil(t, "the checkpoints", func() bool { return strings.Count(do("checkpoints", "whole", "--json").Out, "\n") > 1 })
	answers := func(sweep string) (list []string) {
		for _, question := range []string{"status NAME --json", "results NAME --format json", "series NAME --metric loss --format csv", "series NAME/0 --metric used.cpus --format csv", "logs NAME/1",
			"checkpoints NAME --json", "artifacts NAME --json", "results NAME --columns tags,note"} {
			o := do(strings.Fields(strings.ReplaceAll(question, "NAME", sweep))...)
			list = append(list, question+"\n"+o.Out)
		}
		return list
	}
	before := answers("whole")
	do("backup", file).Want(t, 0)
	do("restore", file, "--sweep", "whole").Want(t, 2).WantStderr(t, "was not removed")

	same := func(sweep string) {
		t.Helper()
		for i, now := range answers(sweep) {
			if now = strings.ReplaceAll(now, sweep, "whole"); now != before[i] {
				t.Errorf("before it was removed\n%s\nand now\n%s", before[i], now)
			}
		}
	}
	do("rm", "whole", "--yes").Want(t, 0)
	do("restore", file, "--sweep", "whole").Want(t, 0).WantStdout(t, "restored whole from the backup of 20", "finished, 3/3")
	same("whole")
	do("log", "whole").Want(t, 0).WantStdout(t, "restore", "from the backup of 20")

	// The name is taken, and the latest regular backup no longer has the sweep.
	first.Kill()
	second, _ := serve(addr)
	do("rm", "whole", "--yes").Want(t, 0)
	do("submit", harness.WriteFakeSweep(t, "whole", "method: grid\nparameters: {x: {values: [1]}}")).Want(t, 0)
	do("watch", "whole").Want(t, 0)
	do("restore", file, "--sweep", "whole").Want(t, 2).WantStderr(t, "a sweep named \"whole\" already exists", "--name")
	second.Kill()
	serve(addr)
	do("restore", "--sweep", "whole", "--name", "whole-old").Want(t, 0).WantStdout(t, "restored whole-old")
	same("whole-old")
	do("restore", "--sweep", "other").Want(t, 2).WantStderr(t, `has no sweep "other"`)
}

// Users restore their own sweeps, only from the coordinator's own backups: any other file could contain anything.
func TestWhoMayBringASweepBack(t *testing.T) {
	t.Parallel()
	home, backups := t.TempDir(), t.TempDir()
	_, addr, secret := harness.StartTLSCoordinator(t, home, "--backup-to", backups, "--backup-every", "100ms")
	harness.Start(t, "worker", "--join", addr+"/"+secret, "--home", harness.WorkerHome(t), "--gpus", "none").AwaitStdout("worker .* ready")
	users := map[string]string{}
	for _, name := range []string{"anna", "ben"} {
		users[name] = t.TempDir()
		harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "user", "--name", name), "--home", users[name]).Want(t, 0)
	}
	as := func(name string, args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--home", users[name], "--coordinator", addr)...)
	}
	as("anna", "submit", harness.WriteFakeSweep(t, "hers", "method: grid\nparameters: {x: {values: [1]}}")).Want(t, 0)
	as("anna", "watch", "hers").Want(t, 0)
	ended := time.Now().Add(time.Second).UTC().Format("2006-01-02T15-04-05Z.backup")
	testutil.WaitUntil(t, "a backup with the sweep", func() bool {
		written, _ := filepath.Glob(filepath.Join(backups, "*.backup"))
		return len(written) > 0 && filepath.Base(written[len(written)-1]) > ended
	})
	as("anna", "rm", "hers", "--yes").Want(t, 0)
	as("anna", "restore", backups, "--sweep", "hers").Want(t, 2).WantStderr(t, "only admins may choose a backup")
	if o := as("ben", "restore", "--sweep", "hers"); o.Code == 0 || !strings.Contains(o.Err, "belongs to anna") {
		t.Errorf("ben restores the sweep of anna with code %d: %s", o.Code, o.Err)
	}
	as("anna", "restore", "--sweep", "hers").Want(t, 0).WantStdout(t, "restored hers from the backup of 20")
}

// A sweep that ran when the backup was made comes back cancelled, and its trials run after resume.
func TestSweepThatRanComesBack(t *testing.T) {
	t.Parallel()
	g, file := harness.NewGatedSweep(t, "half", 2, ""), filepath.Join(t.TempDir(), "half.tar")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--slots", "1")
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	do("submit", g.File).Want(t, 0)
	g.AwaitAttempts(1)
	do("backup", file).Want(t, 0)
	do("cancel", "half").Want(t, 0)
	testutil.WaitUntil(t, "the sweep to end", func() bool { return do("rm", "half", "--yes").Code == 0 })
	do("restore", file, "--sweep", "half").Want(t, 0).WantStdout(t, "cancelled").WantStderr(t, "it was restored from a backup in which it was running")
	g.ReleaseTrials()
	do("resume", "half").Want(t, 0)
	do("watch", "half").Want(t, 0).WantStdout(t, "2 trials: 2 finished")
}

// Sweeps come back from backups of released versions. One that had not ended starts nothing.
func TestSweepOfAReleaseComesBack(t *testing.T) {
	t.Parallel()
	harness.EachRelease(t, func(t *testing.T, dir, home string) {
		file := filepath.Join(t.TempDir(), "home.tar")
		tarred := []string{"-cf", file, "-C", home}
		entries, err := os.ReadDir(home)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			tarred = append(tarred, e.Name())
		}
		if out, err := exec.Command("tar", tarred...).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
		do("cancel", "interrupted", "--yes").Want(t, 0)
		do("rm", "reused", "finished", "failed", "interrupted", "--yes").Want(t, 0)
		do("restore", file, "--sweep", "reused").Want(t, 2).WantStderr(t, "which was also removed\nhint: restore that sweep first")
		do("restore", file, "--sweep", "interrupted").Want(t, 0).WantStdout(t, "cancelled, 4/4").
			WantStderr(t, "it was restored from a backup in which it was running", "`swath resume interrupted")
		for _, sweep := range []string{"finished", "reused", "failed"} {
			do("restore", file, "--sweep", sweep).Want(t, 0)
		}
		for command, answer := range harness.ReleasedOutputs(t, filepath.Join(dir, "answers.txt")) {
			if !strings.Contains(command, "interrupted") && !strings.HasPrefix(command, "ls") {
				harness.WantCompatibleOutput(t, command, answer, do(strings.Fields(command)...).Want(t, 0), harness.CorrectedKeys[command])
			}
		}
		do("rm", "reused", "--yes").Want(t, 0)

		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, size := range []int{0, 512, len(b) / 2} {
			do("restore", harness.WriteTempFile(t, "cut.tar", string(b[:size])), "--sweep", "reused").Want(t, 2).WantStderr(t, "truncated")
		}
		for i := range b {
			if i%4096 > 64 {
				b[i] ^= 0x55
			}
		}
		do("restore", harness.WriteTempFile(t, "bad.tar", string(b)), "--sweep", "reused").Want(t, 2).WantStderr(t, "damaged")
		do("ls").Want(t, 0)
		if left, _ := filepath.Glob(filepath.Join(home, "restoring")); len(left) > 0 {
			t.Errorf("%v is left", left)
		}
	})
}
