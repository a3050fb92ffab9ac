//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

// In these tests, the 30 minutes of the rule on hangs take three seconds.
const hangMinute = 100 * time.Millisecond

// hangSweep is a grid of three trials with six epochs on one slot. The second trial is the best.
type hangSweep struct {
	t         *testing.T
	dir, home string
}

// newHangSweep writes the sweep. The second trial runs a command before one of its epochs; the seventh is its end.
func newHangSweep(t *testing.T, epoch int, command, extraYAML string) hangSweep {
	script := fmt.Sprintf(`for e in 1 2 3 4 5 6 7; do
  if [ $1 = 9 ] && [ $e = %d ]; then touch "$MARKS/paused"; %s; fi
  if [ $e -lt 7 ]; then echo "weights $1 $e" > model.pt; echo "epoch=$e acc=0.$1$e"; fi
done
`, epoch, command)
	return writeHangSweep(t, script, "method: grid\ncommand: [sh, train.sh, '${x}']\nparameters: {x: {values: [1, 9, 2]}}\noutputs: [model.pt]\n"+extraYAML)
}

func writeHangSweep(t *testing.T, script, yaml string) hangSweep {
	s := hangSweep{t, t.TempDir(), t.TempDir()}
	file := "metric: {name: acc, goal: maximize}\nenv: {MARKS: " + s.home + "}\n" + yaml
	for name, text := range map[string]string{"train.sh": script, "s.yaml": file} {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s hangSweep) start() *harness.Process {
	args := []string{"run", filepath.Join(s.dir, "s.yaml"), "--home", s.home, "--slots", "1", "--http", "off"}
	cmd := exec.Command("env", append([]string{harness.HangMinute + "=" + hangMinute.String(), harness.TestBinary(s.t)}, args...)...)
	return harness.StartCommand(s.t, cmd, args)
}

func (s hangSweep) command(args ...string) harness.Outcome {
	return harness.RunInProcess(s.t, append(args, "--home", s.home)...).Want(s.t, 0)
}

func (s hangSweep) wantSecondTrial(want string) {
	s.t.Helper()
	rows := s.command("results", "s", "--columns", "state,class,attempts", "--where", "index == 1", "--format", "csv").Out
	if got := strings.Fields(rows); !slices.Contains(got, want) {
		s.t.Errorf("the second trial is %q, want %q", got, want)
	}
}

func (s hangSweep) release() {
	if err := os.WriteFile(filepath.Join(s.home, "go"), nil, 0o644); err != nil {
		s.t.Fatal(err)
	}
}

const awaitRelease = `until [ -e "$MARKS/go" ]; do sleep 0.1; done`

func TestDeadlockedTrialIsStoppedAndRetried(t *testing.T) {
	t.Parallel()
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		s := newHangSweep(t, 4, `[ $SWATH_ATTEMPT -gt 1 ] || sleep 600`, "")
		s.start().Wait().Want(t, 0).WantStdout(t, "best trial: 1")
		s.wantSecondTrial("finished,ok,2")
	})
	t.Run("always", func(t *testing.T) {
		t.Parallel()
		s := newHangSweep(t, 4, "sleep 600", "")
		s.start().Wait().Want(t, 1).WantStdout(t, "best trial: 2", "counts as hung")
		s.wantSecondTrial("failed,timeout,2")
	})
}

const passEpochs = "command: [sh, train.sh, '${epochs}']\n"

func TestHangIsStoppedInASHA(t *testing.T) {
	t.Parallel()
	// The second trial of the longer rung hangs, when it has more values than any trial of the shorter one.
	const train = `[ $1 = 2 ] || mkdir "$MARKS/first" 2>/dev/null || ! mkdir "$MARKS/second" 2>/dev/null || hang=5
for e in $(seq $((${done:-0} + 1)) $1); do
  [ $e != "$hang" ] || sleep 600
  echo $e > "$SWATH_CHECKPOINT_DIR/epoch"; echo "epoch=$e acc=0.$((10 + SWATH_INDEX))$e"
done`
	const load = `[ $1 = 2 ] || done=$(cat "$SWATH_CHECKPOINT_DIR/epoch") || exit 1` + "\n"
	for resume, script := range map[string]string{"false": train, "true": load + train} {
		t.Run("resume "+resume, func(t *testing.T) {
			t.Parallel()
			s := writeHangSweep(t, script, passEpochs+"method: asha\nrun_cap: 16\nparameters: {epochs: {values: [2, 6]}, x: {min: 0.0, max: 1.0}}\n"+
				"budget: {parameter: epochs, sampler: random, resume: "+resume+"}\n")
			s.start().Wait().Want(t, 0).WantStderr(t, "counts as hung")
			rows := s.command("results", "s", "--columns", "state,epochs", "--where", "attempts == 2", "--format", "csv").Out
			if got := strings.Fields(rows); !slices.Equal(got[1:], []string{"finished,6"}) {
				t.Errorf("the trials with a second attempt are %q, want one that has finished 6 epochs", got)
			}
		})
	}
}

func TestShortTrialIsSparedInItsEvaluation(t *testing.T) {
	t.Parallel()
	s := writeHangSweep(t, `for e in $(seq $1); do echo epoch=$e acc=0.$e; done; [ $1 != 4 ] || `+awaitRelease,
		passEpochs+"method: grid\nparameters: {epochs: {values: [8, 4, 6]}}\n")
	run := s.start()
	s.awaitSilence()
	s.release()
	run.Wait().Want(t, 0)
	s.wantSecondTrial("finished,ok,1")
}

func TestHangingSecondChanceKeepsTheCrash(t *testing.T) {
	t.Parallel()
	const crash = `mkdir "$MARKS/lock" 2>/dev/null && { echo "RuntimeError: bad luck" >&2; exit 1; }; `
	for name, c := range map[string]struct {
		epoch   int
		command string
	}{
		"before its first value": {1, crash + "sleep 600"},
		"while it prints":        {1, crash + "while sleep 0.1; do echo waiting for the lock; done"},
		"after its last value":   {7, crash + "sleep 600"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newHangSweep(t, c.epoch, c.command, "")
			s.start().Wait().Want(t, 1).WantStdout(t, "best trial: 2", "bad luck")
			s.wantSecondTrial("failed,timeout,2")
		})
	}
}

// awaitSilence waits until the status reports a silence of at least ten seconds, which is far beyond the rule's limit.
func (s hangSweep) awaitSilence() (status string) {
	testutil.WaitUntil(s.t, "a long silence", func() bool {
		status = harness.JoinWrappedLines(harness.RunInProcess(s.t, "status", "s", "--home", s.home).Transcript())
		_, rest, _ := strings.Cut(status, "reported nothing for ")
		text, _, _ := strings.Cut(rest, ";")
		silence, _ := time.ParseDuration(text)
		return silence >= 100*hangMinute
	})
	return status
}

func TestSilentEvaluationIsOnlyReported(t *testing.T) {
	t.Parallel()
	s := newHangSweep(t, 7, awaitRelease, "")
	run := s.start()
	if status := s.awaitSilence(); strings.Contains(status, "s left") {
		t.Errorf("the status estimates a time beside a trial that may hang:\n%s", status)
	}
	s.release()
	if log := run.Wait().Want(t, 0).WantStdout(t, "best trial: 1").Err; strings.Count(log, "trial 1 may hang") != 1 {
		t.Errorf("the log does not report the silence once:\n%s", log)
	}
	s.wantSecondTrial("finished,ok,1")
}

func TestSuspendedTrialIsNotStopped(t *testing.T) {
	t.Parallel()
	for name, extraYAML := range map[string]string{"by default": "", "by silence_timeout": "silence_timeout: 3s\n"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newHangSweep(t, 4, `until [ -s "$MARKS/pid" ]; do sleep 0.1; done; kill -STOP $(cat "$MARKS/pid"); `+awaitRelease+"; sleep 0.3", extraYAML)
			run := s.start()
			if err := os.WriteFile(filepath.Join(s.home, "pid"), fmt.Append(nil, run.Cmd.Process.Pid), 0o644); err != nil {
				t.Fatal(err)
			}
			testutil.WaitUntil(t, "the suspension", func() bool {
				_, err := os.Stat(filepath.Join(s.home, "paused"))
				return err == nil
			})
			time.Sleep(100 * hangMinute)
			s.release()
			run.Signal(syscall.SIGCONT)
			run.Wait().Want(t, 0).WantStdout(t, "best trial: 1")
			s.wantSecondTrial("finished,ok,1")
		})
	}
}

func TestSilenceTimeoutKeepsOnlyAFullyTrainedTrial(t *testing.T) {
	t.Parallel()
	const limit, warning = "silence_timeout: 3s\n", "trial 1: silence_timeout stopped it"
	t.Run("after its last epoch", func(t *testing.T) {
		t.Parallel()
		s := newHangSweep(t, 7, "sleep 600", limit)
		s.start().Wait().Want(t, 0).WantStdout(t, "best trial: 1").WantStderr(t, warning)
		s.wantSecondTrial("finished,ok,1")
		s.command("best", "s").WantStdout(t, "x: 9").WantStderr(t, warning)
		fetched := filepath.Join(t.TempDir(), "best")
		s.command("checkpoints", "get", "s/best", "--out", fetched)
		if model, err := os.ReadFile(filepath.Join(fetched, "model.pt")); string(model) != "weights 9 6\n" {
			t.Errorf("the winner's model is %q (%v)", model, err)
		}
	})
	t.Run("with a measured constraint", func(t *testing.T) {
		t.Parallel()
		s := newHangSweep(t, 7, "sleep 600", limit+"constraints: [duration_s <= 3600]\n")
		s.start().Wait().Want(t, 0).WantStdout(t, "best trial: 1").WantStderr(t, warning)
	})
	t.Run("before it", func(t *testing.T) {
		t.Parallel()
		s := newHangSweep(t, 6, "sleep 600", limit)
		s.start().Wait().Want(t, 1).WantStdout(t, "best trial: 2")
		s.wantSecondTrial("failed,timeout,2")
	})
}

func TestSilenceTimeoutRetriesATrialThatOnlyLooksComplete(t *testing.T) {
	t.Parallel()
	const pause = `{ [ $SWATH_INDEX$SWATH_ATTEMPT != 11 ] || sleep 600; }`
	for name, c := range map[string]struct{ script, yaml string }{
		"it has the values of a shorter trial": {
			`for e in $(seq $1); do echo epoch=$e acc=0.$e; [ $e != 4 ] || ` + pause + `; done`, "parameters: {epochs: {values: [4, 8]}}",
		},
		"only its last value is kept": {
			`for e in $(seq $1); do echo epoch=$e acc=0.$e; [ $e != 4 ] || ` + pause + `; done`,
			"parameters: {epochs: {value: 8}, x: {values: [1, 2]}}\nmetrics: [{name: acc, last: true}]",
		},
		"it lacks a constrained metric": {
			`echo epoch=1 acc=0.8; ` + pause + `; echo latency=1`, "parameters: {epochs: {value: 1}, x: {values: [1, 2]}}\nmetric_constraints: ['latency < 5']",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := harness.WriteTempFile(t, "s.yaml", "method: grid\nmetric: {name: acc, goal: maximize}\nsilence_timeout: 3s\nretries: 1\n"+
				"command: [sh, -c, '"+c.script+"', sh, '${epochs}']\n"+c.yaml)
			s := hangSweep{t, filepath.Dir(file), t.TempDir()}
			s.start().Wait().Want(t, 0)
			s.wantSecondTrial("finished,ok,2")
		})
	}
}
