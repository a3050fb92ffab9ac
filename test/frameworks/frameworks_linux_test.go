//go:build e2e

// Package frameworks_test runs the examples for the Hugging Face Trainer and for Lightning with the real frameworks, and a script for Stable-Baselines3.
// It is separate from test/e2e because it needs PyTorch, which only `.ci/run frameworks` installs.
package frameworks_test

import (
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/cli/modelstate"
	"swath/internal/testutil"
	"swath/test/harness"
)

// python has PyTorch, transformers, accelerate, Lightning and TensorBoard. It is read before TestMain clears swath's variables.
var python = os.Getenv("SWATH_FRAMEWORKS")

func TestMain(m *testing.M) {
	harness.Inputs = []string{"testdata", "../../examples", "../../docs/findings/dcgan-learning-rate.jpg", releasedCheckpoints}
	harness.Main(m, "127.0.0.1:27429",
		"HF_HUB_OFFLINE=1", "HF_HUB_DISABLE_TELEMETRY=1", "DO_NOT_TRACK=1",
		"CUDA_VISIBLE_DEVICES=", "OMP_NUM_THREADS=1", "MKL_NUM_THREADS=1", // for identical results
		"PYTHONDONTWRITEBYTECODE=1")
}

// Both examples have three trials of six epochs.
const (
	winner = 1 // it is interrupted twice
	loser  = 2 // it is stopped early, after its third epoch
)

// A framework describes an example, and the files that it saves.
type framework struct {
	name      string // of the example's directory and of its sweep
	objective string
	// first and last return the first and the last path that are written in the save after an epoch. Epochs count from 1.
	first, last func(epoch int) string
	// moves is set if the trial resumes on another worker. Lightning forgets its best score if the path of its output changes.
	moves bool
	// load is Python code that loads `model` from the directory `out`.
	load string
	// rate and length name parameters. resumable has the other parameters of a training that can be continued.
	rate, length string
	resumable    []string
}

var frameworks = []framework{{
	name:      "huggingface",
	objective: "eval_loss",
	first:     func(epoch int) string { return fmt.Sprintf("checkpoint-%d", 32*epoch) },
	last:      func(epoch int) string { return fmt.Sprintf("checkpoint-%d/trainer_state.json", 32*epoch) },
	moves:     true,
	load:      "model = train.BertForSequenceClassification.from_pretrained(out)",
	rate:      "learning_rate",
	length:    "num_train_epochs",
	resumable: []string{
		"lr_scheduler_type: {value: constant}", "per_device_train_batch_size: {value: 16}", "logging_strategy: {value: epoch}",
		"eval_strategy: {value: epoch}", "save_strategy: {value: epoch}", "resume_from_checkpoint: {value: '${resume:checkpoint-*}'}",
	},
}, {
	name:      "lightning",
	objective: "val_loss",
	first:     func(epoch int) string { return fmt.Sprintf("best-epoch=%d*.ckpt", epoch-1) },
	last:      func(int) string { return "last.ckpt" },
	load:      "model = train.Classifier.load_from_checkpoint(max(out.glob('best-*.ckpt')))",
	rate:      "lr",
	length:    "max_epochs",
	resumable: []string{"ckpt_path: {value: '${resume:last.ckpt}'}"},
}}

// A sweep that is interrupted with SIGTERM, and then loses its machine during a save, has the same curves, the same winner and the same
// model as a sweep that is not interrupted.
func TestInterruptionsDoNotChangeTheResult(t *testing.T) {
	if python == "" {
		t.Skip("no Python with PyTorch, transformers and Lightning: set SWATH_FRAMEWORKS to one")
	}
	for _, f := range frameworks {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			want := newJob(t, f).runUninterrupted()
			got := newJob(t, f).runInterrupted()
			if !slices.Equal(got.curves, want.curves) {
				t.Errorf("the interruptions changed the curves\n got: %q\nwant: %q", got.curves, want.curves)
			}
			f.compareModels(t, got.model, want.model)
		})
	}
}

// A job is one run of an example's sweep.
type job struct {
	framework
	t      *testing.T
	python string
	file   string
	pauses string // the directory that testdata/sitecustomize.py watches
}

type result struct {
	curves []string // the values of the objective
	model  string   // the directory with the winner's output
}

func newJob(t *testing.T, f framework) *job {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(f.example())); err != nil {
		t.Fatal(err)
	}
	j := &job{framework: f, t: t, python: python, file: filepath.Join(dir, "sweep.yaml"), pauses: t.TempDir()}
	// An epoch is so short that the trial would otherwise train on, for a varying time, until the signal to stop arrives.
	j.pauseAt(loser, "before", f.first(3))
	return j
}

func (f framework) example() string { return filepath.Join("..", "..", "examples", f.name) }

func (j *job) runUninterrupted() result {
	home := harness.WorkerHome(j.t)
	o := j.start("run", j.file, "--home", home, "--slots", "1").Wait().Want(j.t, 0)
	if strings.Contains(o.Err, "warning:") {
		j.t.Errorf("the example causes a warning:\n%s", o.Transcript())
	}
	return j.result(o, "--home", home)
}

func (j *job) runInterrupted() result {
	t := j.t
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--lease", "5s", "--http", "off")
	home := harness.WorkerHome(t)
	startWorker := func() *harness.Process {
		return j.start("worker", "--coordinator", addr, "--home", home, "--slots", "1", "--checkpoint-every", "10ms")
	}
	// The trial has reported its third epoch, but has saved only the second. So the next attempt may repeat a value.
	j.pauseAt(winner, "before", j.first(3))
	worker := startWorker()
	j.start("submit", j.file, "--coordinator", addr).Wait().Want(t, 0)
	j.awaitPause(winner, addr)
	worker.Stop().Want(t, 0)

	j.pauseAt(winner, "before", j.first(5))
	startWorker()
	j.awaitPause(winner, addr)
	if j.moves {
		j.awaitUpload(winner, j.last(4), addr)
	}
	j.pauseAt(winner, "during", j.last(5))
	j.release(winner, "before")
	j.awaitPause(winner, addr)
	harness.KillMachine(t, home)
	j.release(winner, "during")
	// The order of the trials is fixed only if the lost trial is waiting when the next worker arrives.
	testutil.WaitUntil(t, "the lease to expire", func() bool {
		rows := harness.ParseRows(t, harness.RunInProcess(t, "results", j.name, "--coordinator", addr, "--format", "jsonl").Want(t, 0))
		return slices.ContainsFunc(rows, func(r harness.Row) bool { return r.Index == winner && r.State == "pending" })
	})

	if j.moves {
		if err := os.RemoveAll(home); err != nil {
			t.Fatal(err)
		}
		home = harness.WorkerHome(t)
	}
	worker = startWorker()
	o := harness.RunInProcess(t, "watch", j.name, "--coordinator", addr).Want(t, 0)
	worker.Stop().Want(t, 0)

	// A trial that starts over would have the right curve, too.
	saved := j.first(2)
	if j.moves {
		saved = j.last(4)
	}
	if n := j.timesWritten(winner, saved); n != 1 {
		t.Errorf("%s was written %d times, so the trial did not resume from its last checkpoint\n%s", saved, n, j.describe(winner, addr))
	}
	return j.result(o, "--coordinator", addr)
}

// result checks the end of a sweep, and fetches its curves and its best model.
func (j *job) result(end harness.Outcome, where ...string) result {
	t := j.t
	t.Helper()
	end.WantStdout(t, "3 finished", "best trial:")
	swath := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, where...)...).Want(t, 0)
	}
	r := result{model: filepath.Join(t.TempDir(), "model")}
	swath("checkpoints", "get", j.name+"/best", "--out", r.model)

	rows, err := csv.NewReader(strings.NewReader(swath("series", j.name, "--metric", j.objective, "--format", "csv").Out)).ReadAll()
	if err != nil || len(rows) == 0 {
		t.Fatalf("the series have %d rows: %v", len(rows), err)
	}
	values := map[string]int{}
	for _, row := range rows[1:] {
		cell := func(name string) string { return row[slices.Index(rows[0], name)] }
		values[cell("index")]++
		r.curves = append(r.curves, fmt.Sprintf("trial %s step %s: %s", cell("index"), cell("step"), cell("value")))
	}
	if scores := modelstate.Scores(r.model, j.objective); len(scores) == 0 || scores[0].Metric != j.objective {
		t.Errorf("the state of the winner's model has the scores %v", scores)
	}
	if got := []int{values["0"], values["1"], values["2"]}; !slices.Equal(got, []int{6, 6, 3}) {
		t.Errorf("the trials have %v values, want one for each epoch, and the last trial stopped after three: %q", got, r.curves)
	}
	if best := harness.ParseRows(t, swath("results", j.name, "--sort", j.objective, "--format", "jsonl"))[0]; best.Index != winner {
		t.Errorf("trial %d won, want trial %d", best.Index, winner)
	}
	return r
}

// compareModels loads two fetched models with the framework, and compares their weights bit for bit.
func (f framework) compareModels(t *testing.T, got, want string) {
	t.Helper()
	cmd := exec.Command(python, "-c", `
import pathlib, sys, torch, train

def weights(out):
    `+f.load+`
    return model.state_dict()

got, want = (weights(pathlib.Path(out)) for out in sys.argv[1:])
torch.testing.assert_close(got, want, rtol=0, atol=0)
`, got, want)
	cmd.Dir = f.example()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("comparing the best models: %v\n%s", err, out)
	}
}

// start starts swath with the frameworks' Python first on its path.
func (j *job) start(args ...string) *harness.Process {
	j.t.Helper()
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		j.t.Fatal(err)
	}
	env := []string{"PATH=" + filepath.Dir(j.python) + ":" + os.Getenv("PATH"), "PYTHONPATH=" + testdata, "TEST_PAUSES=" + j.pauses}
	return harness.StartCommand(j.t, exec.Command("env", slices.Concat(env, []string{harness.TestBinary(j.t)}, args)...), args)
}

func (j *job) path(trial int, kind string) string {
	return filepath.Join(j.pauses, fmt.Sprintf("%d.%s", trial, kind))
}

// pauseAt makes a trial pause "before" or "during" the writing of a path.
func (j *job) pauseAt(trial int, when, glob string) {
	j.t.Helper()
	if err := os.WriteFile(j.path(trial, when), []byte(glob), 0o644); err != nil {
		j.t.Fatal(err)
	}
}

func (j *job) release(trial int, when string) {
	j.t.Helper()
	if err := os.Remove(j.path(trial, when)); err != nil {
		j.t.Fatal(err)
	}
}

func (j *job) awaitPause(trial int, addr string) {
	j.t.Helper()
	paused := false
	defer func() {
		if !paused {
			j.t.Log(j.describe(trial, addr))
		}
	}()
	testutil.WaitUntil(j.t, fmt.Sprintf("trial %d to pause", trial), func() bool { return os.Remove(j.path(trial, "paused")) == nil })
	paused = true
}

// awaitUpload waits until a trial's checkpoint on the coordinator has a file.
func (j *job) awaitUpload(trial int, name, addr string) {
	j.t.Helper()
	out := filepath.Join(j.t.TempDir(), "checkpoint")
	testutil.WaitUntil(j.t, "the upload of "+name, func() bool {
		defer os.RemoveAll(out)
		harness.RunInProcess(j.t, "checkpoints", "get", fmt.Sprintf("%s/%d", j.name, trial), "--out", out, "--coordinator", addr)
		_, err := os.Stat(filepath.Join(out, name))
		return err == nil
	})
}

func (j *job) timesWritten(trial int, glob string) (n int) {
	j.t.Helper()
	text, err := os.ReadFile(j.path(trial, "written"))
	if err != nil {
		j.t.Fatal(err)
	}
	for _, name := range strings.Fields(string(text)) {
		if ok, _ := filepath.Match(glob, name); ok {
			n++
		}
	}
	return n
}

// describe returns what swath knows about a trial, for the message of a failure.
func (j *job) describe(trial int, addr string) string {
	name := fmt.Sprintf("%s/%d", j.name, trial)
	return harness.RunInProcess(j.t, "explain", name, "--coordinator", addr).Transcript() + harness.RunInProcess(j.t, "logs", name, "--coordinator", addr).Transcript()
}
