//go:build unix

package smoke_test

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

const oldestRelease = "026a5fd"

// eachHomeWith runs a test on a copy of each released home that has a sweep. The default tier opens only the oldest and the newest home.
func eachHomeWith(t *testing.T, sweep string, test func(t *testing.T, dir, home string)) {
	t.Helper()
	archives, err := filepath.Glob(filepath.Join(harness.ReleasedDir, "*", "home.tar.gz"))
	archives = slices.DeleteFunc(archives, func(archive string) bool { return !harness.HasSweep(t, filepath.Dir(archive), sweep) })
	if len(archives) == 0 {
		t.Fatalf("no released home has the sweep %s, error %v", sweep, err)
	}
	for _, archive := range archives {
		dir := filepath.Dir(archive)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			if filepath.Base(dir) != oldestRelease && dir != newestRelease(t) {
				testutil.Slow(t)
			}
			t.Parallel()
			test(t, dir, harness.UnpackHome(t, archive))
		})
	}
}

// swathWith returns a function that runs a command with these flags, and fails the test unless it succeeds.
func swathWith(t *testing.T, flags ...string) func(args ...string) harness.Outcome {
	return func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, flags...)...).Want(t, 0)
	}
}

// Today's program gives the answers that the released one gave. It may tell more. Whoever only asks
// leaves the home as it was, so that the released program can still use it.
func TestReleasedHomeIsRead(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "finished", func(t *testing.T, dir, home string) {
		before := harness.ReadStateDB(t, home)
		for command, answer := range harness.ReleasedOutputs(t, filepath.Join(dir, "answers.txt")) {
			o := harness.RunInProcess(t, append(strings.Fields(command), "--home", home)...).Want(t, 0)
			harness.WantCompatibleOutput(t, command, answer, o, harness.CorrectedKeys[command])
		}
		if after := harness.ReadStateDB(t, home); !bytes.Equal(before, after) {
			t.Error("questions changed the records")
		}
	})
}

// What was interrupted under the released program is finished by today's, from the
// checkpoints; a sweep that rests is left alone until its own command is given.
func TestReleasedHomeResumes(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "interrupted", func(t *testing.T, _, home string) {
		run := func(name string) []harness.Row {
			t.Helper()
			file := filepath.Join(harness.ReleasedDir, "sweeps", name+".yaml")
			harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2", "--gpus", "none").Want(t, 0)
			rows := harness.ParseRows(t, harness.RunInProcess(t, "results", name, "--home", home, "--format", "jsonl", "--sort", "index").Want(t, 0))
			for _, r := range rows {
				if r.State != "finished" {
					t.Errorf("%s/%d is %s", name, r.Index, r.State)
				}
			}
			return rows
		}
		states := func(name string) (list []string) {
			t.Helper()
			for _, r := range harness.ParseRows(t, harness.RunInProcess(t, "results", name, "--home", home, "--format", "jsonl", "--sort", "index").Want(t, 0)) {
				list = append(list, r.State)
			}
			return list
		}
		rested := states("resting")

		if rows := run("interrupted"); len(rows) != 4 {
			t.Fatalf("%d trials", len(rows))
		}
		for trial, from := range []int{0, 4, 4, 0} {
			name := fmt.Sprintf("interrupted/%d", trial)
			harness.RunInProcess(t, "logs", name, "--home", home).Want(t, 0).WantStdout(t, fmt.Sprintf("began after step %d\n", from))
			var steps []string
			points := harness.CsvRows(t, harness.RunInProcess(t, "series", "interrupted", "--trial", fmt.Sprint(trial), "--metric", "loss", "--home", home, "--format", "csv").
				Want(t, 0).Out)
			for _, p := range points {
				steps = append(steps, fmt.Sprint(p.(map[string]any)["step"]))
			}
			if !slices.Equal(steps, []string{"1", "2", "3", "4", "5", "6"}) {
				t.Errorf("%s has the steps %v", name, steps)
			}
		}
		if now := states("resting"); !slices.Equal(now, rested) || !slices.Contains(now, "pending") {
			t.Errorf("the trials of the sweep that rests are %v, and were %v", now, rested)
		}
		run("resting")
		run("paused")
	})
}

// Resumed trials, warnings, baselines, settled sweeps and tentative checkpoints keep their meaning after an upgrade.
func TestReleasedHomeKeepsResumesAndSettling(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "tentative", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		// This comes first, so that the other commands read a home that the current version has written to.
		swath("run", filepath.Join(harness.ReleasedDir, "sweeps", "tentative.yaml"), "--gpus", "none")
		swath("logs", "tentative/0").WantStdout(t, "began after step 1\n")

		swath("logs", "resumed/0").WantStdout(t, "began after step 2\n")
		swath("results", "resumed", "--columns", "index,state,attempts", "--format", "csv").WantStdout(t, "0,finished,2\n")
		swath("status", "resumed", "--json").WantStdout(t, `"warnings":[`, "trial 1 did not resume from its checkpoint")
		swath("status", "settled", "--json").WantStdout(t, `"finished":10,`, `"baseline":{"trials":[0,1],`, `"settle":{"settled":true,`)
		swath("results", "suggested", "--columns", "index,width", "--format", "csv").WantStdout(t, "0,8\n", "1,8\n")
	})
}

// Compared methods, derived metrics and checkpoints on shared storage keep their meaning after an upgrade.
func TestReleasedHomeKeepsComparisonsAndSharedCheckpoints(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "shared", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		if err := os.RemoveAll(filepath.Join(home, "worker", "0", "cached")); err != nil { // the trial must not resume from a local copy
			t.Fatal(err)
		}
		// This comes first, so that the other commands read a home that the current version has written to.
		shared := filepath.Join(filepath.Dir(home), "shared")
		swath("run", filepath.Join(harness.ReleasedDir, "sweeps", "shared.yaml"), "--gpus", "none", "--shared-checkpoints", shared)
		swath("logs", "shared/1").WantStdout(t, "loaded the model of x 2\n")

		model := filepath.Join(t.TempDir(), "model")
		swath("checkpoints", "get", "shared/best", "--out", model, "--shared-checkpoints", shared)
		if got, err := os.ReadFile(filepath.Join(model, "state")); string(got) != "model of x 1\n" {
			t.Errorf("the best model is %q, error %v", got, err)
		}

		swath("best", "compared").WantStdout(t, "method: b\n", "x: 2\n")
		swath("results", "derived", "--columns", "index,loss", "--format", "csv").WantStdout(t, "1,4\n", "0,5\n", "2,5\n")
	})
}

// Outputs, unlisted metrics, source text and curves that end with a final value keep their meaning after an upgrade.
func TestReleasedHomeKeepsOutputsAndPrintedMetrics(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "private", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		// This comes first, so that the other commands read a home that the current version has written to.
		swath("run", filepath.Join(harness.ReleasedDir, "sweeps", "final.yaml"), "--gpus", "none")
		swath("results", "final", "--columns", "index,attempts,val_loss,best.val_loss,val_acc", "--format", "csv").
			WantStdout(t, "1,1,0.3,0.3,0.8\n0,1,0.6,0.41,0.4\n")

		model := filepath.Join(t.TempDir(), "model")
		swath("checkpoints", "get", "private/best", "--out", model)
		if got, err := os.ReadFile(filepath.Join(model, "out", "model")); string(got) != "model of x 1\n" {
			t.Errorf("the best model is %q, error %v", got, err)
		}
		swath("checkpoints", "unclear", "--json").WantStdout(t, `"unclear":true`)
		swath("compare", "private", "edited").WantStdout(t, "-last=0.2\n", "+last=0.15\n")

		if err := os.RemoveAll(filepath.Join(home, "logs")); err != nil { // the unlisted metrics must not be parsed again
			t.Fatal(err)
		}
		swath("results", "private", "--columns", "index,accuracy", "--format", "csv").WantStdout(t, "0,0.71\n1,0.72\n")
	})
}

// Settings, final values and the files that a rerun has replaced keep their meaning after an upgrade, also for new attempts.
func TestReleasedHomeKeepsSettingsFinalValuesAndReplacedFiles(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "configured", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		hasArtifacts := func(trial string, files map[string]string) {
			t.Helper()
			out := t.TempDir()
			swath("artifacts", "get", trial, "--out", out)
			for name, want := range files {
				got, err := os.ReadFile(filepath.Join(out, name))
				if string(got) != want {
					t.Errorf("%s of %s has %q, want %q; error %v", name, trial, got, want, err)
				}
			}
		}
		swath("explain", "replaced/0").WantStdout(t, "replaced the result of attempt 1, loss 0.8;")
		for _, trial := range []string{"configured/1", "tested/1", "replaced/0"} {
			// A lost or returned attempt shifts the numbers below, so a failure must show what happened to it.
			t.Log(swath("rerun", trial, "--yes").Transcript(), swath("explain", trial).Out)
		}

		// The second digit is the attempt.
		swath("results", "configured", "--columns", "index,loss", "--format", "csv").WantStdout(t, "0,0.11\n1,0.22\n")
		hasArtifacts("configured/0", map[string]string{"configured.ini": "rate=1\nwidth=4\n"})
		hasArtifacts("replaced/0", map[string]string{
			"replaced/1/checkpoint/state": "model of attempt 1\n", "replaced/1/plot": "plot of attempt 1\n",
			"replaced/2/checkpoint/state": "model of attempt 2\n", "replaced/2/plot": "plot of attempt 2\n",
			"plot": "plot of attempt 3\n",
		})

		if err := os.RemoveAll(filepath.Join(home, "logs")); err != nil { // the final values must not be parsed again
			t.Fatal(err)
		}
		swath("results", "tested", "--columns", "index,attempts,loss,final_loss,test_loss", "--format", "csv").
			WantStdout(t, "0,1,0.51,0.45,0.4\n1,2,0.52,0.25,0.2\n")
	})
}

// A final model is kept after an upgrade, and new seeds still reach the config key that the release chose for them.
func TestReleasedHomeKeepsFinalModelsAndSeedNames(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "seeded", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		swath("extend", "seeded/0", "--seeds", "3")
		swath("extend", "seeded-final/0", "--seeds", "2")

		// The second digit is the script's random_seed.
		swath("results", "seeded", "--columns", "seed,loss", "--format", "csv").WantStdout(t, "0,0.1\n1,0.11\n2,0.12\n")
		for seed := range 2 {
			out := filepath.Join(t.TempDir(), "final")
			swath("checkpoints", "get", fmt.Sprintf("seeded-final/%d", seed), "--out", out)
			want := fmt.Sprintf("rate 1, 8 epochs, seed %d\n", seed)
			if got, err := os.ReadFile(filepath.Join(out, "model")); string(got) != want {
				t.Errorf("the final model is %q, want %q; error %v", got, want, err)
			}
		}
	})
}

// A corrected metric stays the objective after an upgrade, also for new attempts, and the warnings about the mistyped name do not return.
func TestReleasedHomeKeepsCorrectedMetrics(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "corrected", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		swath("rerun", "corrected/0", "--yes")

		if err := os.RemoveAll(filepath.Join(home, "logs")); err != nil { // the values that were reread must not be parsed again
			t.Fatal(err)
		}
		swath("results", "corrected", "--columns", "index,attempts,loss", "--format", "csv").WantStdout(t, "1,1,0.51\n0,2,0.52\n")
		swath("best", "corrected").WantStdout(t, "x: 1\n")
		wantNoWarnings(t, home, "corrected")
	})
}

// A cache that trials rewrite under data does not look like an edit after an upgrade, even beside the records of new attempts.
func TestReleasedHomeDoesNotWarnAboutCaches(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "cached", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		wantNoWarnings(t, home, "cached-uploaded")
		swath("rerun", "cached-uploaded/1", "--yes")

		// The second digit comes from the data.
		swath("results", "cached-uploaded", "--columns", "index,attempts,loss", "--format", "csv").WantStdout(t, "0,1,0.15\n1,2,0.25\n")
		swath("results", "cached", "--columns", "index,loss", "--format", "csv").WantStdout(t, "0,0.15\n1,0.25\n2,0.35\n3,0.45\n")
		wantNoWarnings(t, home, "cached-uploaded")
		wantNoWarnings(t, home, "cached")
	})
}

// A one-line command, a file of --vary, a paused search and a record of data keep their meaning after an upgrade.
func TestReleasedHomeKeepsCommandLinesPausesAndRecordsOfData(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "oneline", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		swath("rerun", "oneline/0", "--yes")
		swath("logs", "oneline/0").WantStdout(t, "arguments: --x 2 --epochs 2\n")
		swath("results", "oneline", "--columns", "index,attempts,loss", "--format", "csv").WantStdout(t, "1,1,0.13\n0,2,0.23\n")

		swath("run", filepath.Join(filepath.Dir(home), "varied", "varied.yaml"), "--name", "again", "--gpus", "none")
		for _, name := range []string{"varied", "again"} {
			swath("logs", name+"/0").WantStdout(t, "arguments: --x 2 --epochs 2\n")
			swath("best", name).WantStdout(t, "x: 1\n")
		}

		swath("best", "recorded").WantStderr(t, "data/samples changed")

		swath("status", "blind", "--json").WantStdout(t, `"state":"paused"`, "without a value of the objective los")
		swath("run", filepath.Join(harness.ReleasedDir, "sweeps", "blind.yaml"), "--gpus", "none")
		swath("status", "blind", "--json").WantStdout(t, `"state":"finished"`, `"finished":12`)
	})
}

// A stored search of --vary and its saved file keep the scales of their ranges, and their baseline.
func TestReleasedHomeKeepsRangesAndTheirBaseline(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "ranged", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		project := filepath.Join(filepath.Dir(home), "ranged")
		planned, err := os.ReadFile(filepath.Join(project, "plan.jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		initial := harness.JSONValues(t, string(planned))
		plan := swath("plan", filepath.Join(project, "ranged.yaml"), "--limit", fmt.Sprint(len(initial)), "--json")
		harness.WantCompatibleOutput(t, "plan ranged.yaml --json", string(planned), plan, nil)

		swath("resume", "ranged")
		swath("status", "ranged", "--json").WantStdout(t, `"state":"finished"`, `"finished":20,`, `"baseline":{"trials":[0],"mean":5000,`)
		rows := harness.ParseRows(t, swath("results", "ranged", "--format", "jsonl", "--sort", "index"))
		for i, trial := range initial[:5] { // the release has created these, and the model proposes the others
			if want := trial.(map[string]any); rows[i].Trial != want["id"] {
				t.Errorf("trial %d is %s with %v, want %s with %v", i, rows[i].Trial, rows[i].Params, want["id"], want["params"])
			}
		}
	})
}

// Guessed outputs still hide the user's model from the trials, and every trial keeps its own, in a stored sweep and in a new one of the saved file.
func TestReleasedHomeKeepsGuessedOutputs(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "guessed", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		wantModel := func(dir string, x int) {
			t.Helper()
			want := fmt.Sprintf("model of x %d\n", x)
			if got, err := os.ReadFile(filepath.Join(dir, "out", "model.pt")); string(got) != want {
				t.Errorf("the model in %s is %q, want %q; error %v", dir, got, want, err)
			}
		}
		project := filepath.Join(filepath.Dir(home), "guessed")
		swath("rerun", "guessed/1", "--yes")
		swath("run", filepath.Join(project, "guessed.yaml"), "--name", "again", "--gpus", "none")
		for _, name := range []string{"guessed", "again"} {
			swath("status", name, "--json").WantStdout(t, `"total":2,`) // the line's x=9 is not in the grid
			for index, x := range []int{2, 1} {
				trial, out := fmt.Sprintf("%s/%d", name, index), filepath.Join(t.TempDir(), "model")
				swath("logs", trial).WantStdout(t, "found no model\n")
				swath("checkpoints", "get", trial, "--out", out)
				wantModel(out, x)
			}
		}
		wantModel(project, 9)
	})
}

// A stored search with an open metric gets its objective when its file is run again, and keeps its initial trials.
func TestReleasedHomeChoosesAnAwaitedObjective(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "awaiting", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		source, err := os.ReadFile(filepath.Join(harness.ReleasedDir, "sweeps", "awaiting.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		file := harness.WriteTempFile(t, "awaiting.yaml", string(source)) // swath writes its choice to the file
		swath("status", "awaiting", "--json").WantStdout(t, `"state":"paused"`, `"finished":6,`, "it has no objective yet")

		swath("run", file, "--gpus", "none").WantStderr(t, "the objective is to minimize val_loss")
		swath("status", "awaiting", "--json").WantStdout(t, `"state":"finished"`, `"finished":12,`, `"objective":"val_loss"`)
		swath("results", "awaiting", "--columns", "index,attempts,worker", "--sort", "index", "--format", "csv").
			WantStdout(t, "0,1,one\n1,1,one\n2,1,one\n3,1,one\n4,1,one\n5,1,one\n")
		if got, err := os.ReadFile(file); !strings.Contains(string(got), "metric: {name: val_loss, goal: minimize}") {
			t.Errorf("the file lacks the objective, error %v:\n%s", err, got)
		}
	})
}

// A stored search that was paused for its objective needs no client: an upgraded coordinator chooses the objective, and continues it.
func TestReleasedHomeContinuesASearchThatAwaitedItsObjective(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "awaiting", func(t *testing.T, _, home string) {
		for _, name := range []string{"interrupted", "resting", "excluded"} { // a coordinator would continue them
			harness.RunInProcess(t, "pause", name, "--home", home).Want(t, 0)
		}
		_, addr := harness.StartCoordinator(t, home)
		harness.StartWorker(t, addr, "--slots", "2", "--gpus", "none")
		swath := swathWith(t, "--coordinator", addr)
		testutil.WaitUntil(t, "the end of the search", func() bool {
			return strings.Contains(swath("status", "awaiting", "--json").Out, `"state":"finished"`)
		})
		swath("status", "awaiting", "--json").WantStdout(t, `"finished":12,`, `"objective":"val_loss"`)
	})
}

// A sweep whose output an older release read differently says so once it has a new trial, and until its output is read again.
func TestReleasedHomeWarnsAboutMixedReadings(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "paused", func(t *testing.T, dir, home string) {
		swath := swathWith(t, "--home", home)
		wantWarning := func(when string, want bool) {
			t.Helper()
			status := swath("status", "paused", "--json").Out
			if strings.Contains(status, `"kind":"mixed-reading"`) != want {
				t.Errorf("%s, the warning mixed-reading is missing or unexpected (want it: %t):\n%s", when, want, status)
			}
		}
		wantWarning("before the migration", false)
		swath("pause", "resting") // any change migrates the home
		wantWarning("after the migration", false)
		swath("resume", "paused")
		wantWarning("after a new trial", !harness.HasSweep(t, dir, "tested")) // the homes up to 59b84696 lack that sweep
		swath("reread", "paused")
		wantWarning("after reread", false)
	})
}

// An exclusion for failures still names its worker after an upgrade. Once the sweep is resumed, that worker runs the rest, with the moved trials.
func TestReleasedHomeKeepsAnExcludedWorker(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "excluded", func(t *testing.T, _, home string) {
		for _, name := range []string{"interrupted", "resting"} { // a coordinator would continue them
			harness.RunInProcess(t, "pause", name, "--home", home).Want(t, 0)
		}
		_, addr := harness.StartCoordinator(t, home)
		swath := swathWith(t, "--coordinator", addr)
		swath("status", "excluded", "--json").WantStdout(t, `"state":"running"`, `"finished":6,"failed":0,`, `"kind":"excluded"`)

		workerHome := harness.WorkerHome(t)
		if err := os.CopyFS(workerHome, os.DirFS(filepath.Join(filepath.Dir(home), "two"))); err != nil { // the ID of the excluded worker
			t.Fatal(err)
		}
		swath("status", "excluded").WantStdout(t, "worker two ")
		swath("resume", "excluded") // first, because it depends on the age of the home whether probation gives the worker a trial
		harness.StartWorker(t, addr, "--home", workerHome, "--name", "two", "--slots", "1", "--gpus", "none")
		testutil.WaitUntil(t, "the end of the sweep", func() bool {
			return strings.Contains(swath("status", "excluded", "--json").Out, `"finished":12,"failed":6,`)
		})
		swath("results", "excluded", "--where", "heads == 16", "--columns", "state,worker", "--format", "csv").
			WantStdout(t, strings.Repeat("finished,two\n", 6))
	})
}

// The gain over a checked baseline still uses only the added seeds after an upgrade, also with more of them.
func TestReleasedHomeKeepsACheckedBaseline(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "checked", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		wantGain := func(want float64) {
			t.Helper()
			status := harness.JSONValues(t, swath("status", "checked", "--json").Out)[0].(map[string]any)
			baseline, _ := status["answer"].(map[string]any)["baseline"].(map[string]any)
			if gain, _ := baseline["gain"].(float64); math.Abs(gain-want) > 1e-9 {
				t.Errorf("the baseline is %v, want a gain of %g", baseline, want)
			}
		}
		swath("rerun", "checked/0", "--yes")
		wantGain(0.825 - 0.34)
		swath("extend", "checked", "--best", "1", "--seeds", "7")
		wantGain(0.835 - 0.335)
	})
}

// An objective that the coordinator chose still ranks new attempts after an upgrade, and all models stay.
func TestReleasedHomeKeepsAChosenObjective(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "chosen", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		swath("rerun", "chosen/2", "--yes")
		swath("status", "chosen", "--json").WantStdout(t, `"state":"finished"`, `"objective":"val_loss"`)
		swath("results", "chosen", "--columns", "index,val_loss", "--format", "csv").WantStdout(t, "2,0.6\n1,0.7\n0,0.8\n")
		for index := range 3 {
			out := filepath.Join(t.TempDir(), "model")
			swath("checkpoints", "get", fmt.Sprintf("chosen/%d", index), "--out", out)
			want := fmt.Sprintf("model of x %d\n", index+1)
			if got, err := os.ReadFile(filepath.Join(out, "state")); string(got) != want {
				t.Errorf("the model is %q, want %q; error %v", got, want, err)
			}
		}
	})
}

// A sweep that has paused for repeated failures gets no trial from an upgraded coordinator until it is resumed, and then runs to its end.
func TestReleasedHomeKeepsPausesForFailures(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "outage", func(t *testing.T, dir, home string) {
		for _, name := range []string{"interrupted", "resting"} { // a coordinator would continue them
			harness.RunInProcess(t, "pause", name, "--home", home).Want(t, 0)
		}
		_, addr := harness.StartCoordinator(t, home)
		harness.StartWorker(t, addr, "--slots", "2", "--gpus", "none")
		swath := swathWith(t, "--coordinator", addr)
		swath("rerun", "chosen/0", "--yes") // its end shows that the worker gets trials
		swath("watch", "chosen")

		type pause struct {
			name, reason string
			finished     int
		}
		pauses := []pause{{"broken", "its first 10 trials all failed with the same error", 0}}
		switch filepath.Base(dir) { // in later homes, outage has ended
		case "583e855c": // it paused without waiting
			pauses = append(pauses, pause{"outage", "its last 10 trials all failed with the same error", 2})
		case "a32d2f38":
			pauses = append(pauses, pause{"outage", "no trial finished while it waited for 1m0s after repeated crashes", 2})
		}
		for _, sweep := range pauses {
			swath("status", sweep.name, "--json").
				WantStdout(t, `"state":"paused"`, sweep.reason, `"running":0,`, fmt.Sprintf(`"finished":%d,"failed":10,`, sweep.finished))
			swath("resume", sweep.name)
			swath("rerun", sweep.name, "--failed")
			swath("watch", sweep.name)
			swath("status", sweep.name, "--json").WantStdout(t, `"state":"finished"`, fmt.Sprintf(`"finished":%d,"failed":0,`, sweep.finished+12))
		}
	})
}

// wantNoWarnings checks what the comparison with answers.txt cannot, because that allows additional keys.
func wantNoWarnings(t *testing.T, home, sweep string) {
	t.Helper()
	status := harness.RunInProcess(t, "status", sweep, "--json", "--home", home).Want(t, 0)
	if warnings := harness.JSONValues(t, status.Out)[0].(map[string]any)["warnings"]; warnings != nil {
		t.Errorf("%s has the warnings %v, want none", sweep, warnings)
	}
}

// What a program reads and what a trainer is given is as the newest release had it: the keys of JSON and
// CSV, the trials and command lines that a sweep file means, the variables and the report.
func TestReleasedPrograms(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr)
	for command, answer := range harness.ReleasedOutputs(t, filepath.Join(newestRelease(t), "programs.txt")) {
		args := strings.Fields(command)
		for i, arg := range args {
			if strings.HasSuffix(arg, ".yaml") {
				args[i] = filepath.Join(harness.ReleasedDir, "sweeps", arg)
			}
		}
		if args[0] == "workers" {
			args = append(args, "--coordinator", addr)
		}
		// In a process of its own, as bench starts this program again.
		o := harness.Start(t, append(args, "--home", home)...).Wait()
		switch args[0] {
		case "run", "watch", "rm", "bench", "workers":
			// Other numbers, and as many events as there is time for: the keys count.
			now := keys(harness.JSONValues(t, o.Out))
			for _, key := range keys(harness.JSONValues(t, answer)) {
				dependsOnCPU := strings.HasPrefix(key, ".labels.bf16 ")
				if !slices.Contains(now, key) && !dependsOnCPU {
					t.Errorf("swath %s has no key %s in\n%s", command, key, o.Out)
				}
			}
		default:
			harness.WantCompatibleOutput(t, command, answer, o, []string{"duration_s", "worker"})
		}
	}
}

// newestRelease returns the directory of the newest release, which is the only one with a programs.txt.
func newestRelease(t *testing.T) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(harness.ReleasedDir, "*", "programs.txt"))
	if err != nil || len(files) != 1 {
		t.Fatalf("the releases have %v, want one programs.txt; error %v", files, err)
	}
	return filepath.Dir(files[0])
}

// keys lists the paths of all that values of JSON hold, with the kind of each.
func keys(value any) (list []string) {
	switch value := value.(type) {
	case map[string]any:
		for key, v := range value {
			for _, path := range keys(v) {
				list = append(list, "."+key+path)
			}
		}
	case []any:
		for _, v := range value {
			list = append(list, keys(v)...)
		}
	default:
		list = []string{fmt.Sprintf(" (%T)", value)}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
