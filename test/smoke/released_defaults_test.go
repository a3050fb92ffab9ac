//go:build unix

package smoke_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// A stored sweep keeps the goal that its release assumed, so the lowest score wins among its new trials too.
func TestReleasedHomeKeepsAnAssumedGoal(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "assumed", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		swath("resume", "assumed")
		swath("results", "assumed", "--columns", "index,score", "--format", "csv").WantStdout(t, "2,0.2\n0,0.4\n1,0.6\n3,0.8\n")
		swath("best", "assumed", "--json").WantStdout(t, `"params":{"x":2}`, `"kind":"assumed-goal"`)
	})
}

// The pruner of a stored sweep stays without a guard, which would let trial 4 run to its end and win.
func TestReleasedHomeKeepsAnUnguardedPruner(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "unguarded", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		swath("resume", "unguarded")
		swath("results", "unguarded", "--columns", "index,class,loss", "--sort", "index", "--format", "csv").
			WantStdout(t, "0,ok,0.56\n1,ok,0.55\n2,stopped,1\n3,ok,0.53\n4,stopped,1\n")
	})
}

// A promotion in a stored search still resumes, here from the checkpoint of a trial that the release promoted.
func TestReleasedHomeKeepsPromotionsThatResume(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "promoted", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		swath("resume", "promoted")
		swath("results", "promoted", "--columns", "index,epochs,x", "--sort", "index", "--format", "csv").
			WantStdout(t, "0,1,56\n1,1,11\n2,1,79\n3,3,11\n4,1,68\n5,1,23\n6,1,90\n7,9,11\n")
		swath("logs", "promoted/3").WantStdout(t, "began after step 1\n")
		swath("logs", "promoted/7").WantStdout(t, "began after step 3\n")
		swath("best", "promoted", "--json").WantStdout(t, `"best_trial":7,`, `"kind":"continued"`)

		// That warning is not stored, but computed from the trials.
		export := filepath.Join(t.TempDir(), "export")
		swath("export", "promoted", "-o", export)
		swath("import", export, "--name", "copy")
		swath("results", "copy").WantStderr(t, "trial 7 continued the checkpoint of another trial")

		swath("extend", "promoted/7", "epochs=12").WantStdout(t, "from the beginning")
	})
}

// A measured time stays an objective, and is measured for new attempts too.
func TestReleasedHomeKeepsAMeasuredTime(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "timed", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		measured := func(index string) string {
			t.Helper()
			return strings.Fields(swath("results", "timed", "--where", "index == "+index, "--columns", "metrics.duration_s", "--format", "csv").Out)[1]
		}
		slow, fast := measured("0"), measured("1")
		swath("rerun", "timed/0", "--yes")
		swath("results", "timed", "--pareto", "--columns", "index,attempts,metrics.duration_s", "--format", "csv").
			WantStdout(t, "\n1,1,"+fast+"\n")
		// The script of trial 0 sleeps for a second.
		swath("results", "timed", "--where", "metrics.duration_s >= 1 and metrics.duration_s != "+slow, "--columns", "index,attempts", "--format", "csv").
			WantStdout(t, "\n0,2\n")
	})
}

// A sweep that has reached its soft time limit keeps the time that it has used, and continues when the limit is raised.
func TestReleasedHomeKeepsASoftTimeLimit(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "limited", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		source, err := os.ReadFile(filepath.Join(harness.ReleasedDir, "sweeps", "limited.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		raised := harness.WriteTempFile(t, "limited.yaml", strings.Replace(string(source), "soft: 2s", "soft: 30m", 1))
		swath("status", "limited", "--json").WantStdout(t, `"state":"cancelled"`, `"finished":1,`, "it reached its soft time limit of 2s")

		swath("run", raised, "--gpus", "none").WantStderr(t, "it has used 5s of 30m")
		swath("results", "limited", "--columns", "index,attempts,loss", "--format", "csv").WantStdout(t, "2,1,0.1\n1,1,0.2\n0,1,0.3\n")
	})
}

// Second chances stay on record, so a trial that has crashed twice gets no third attempt when its sweep ends again.
func TestReleasedHomeKeepsSecondChances(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "retried", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		harness.RunInProcess(t, "rerun", "retried/0", "--yes", "--home", home).Want(t, 1) // trial 2 is still failed
		swath("results", "retried", "--columns", "index,state,attempts", "--sort", "index", "--format", "csv").
			WantStdout(t, "0,finished,2\n1,finished,2\n2,failed,2\n")
		swath("explain", "retried/1").WantStdout(t, "exit code 1: RuntimeError: a data loader has died")
	})
}
