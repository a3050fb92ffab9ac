//go:build e2e

package e2e_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// stopTrainer stops the one trainer of a worker's home as soon as it has made a checkpoint: however fast it is, its machine
// is lost in the middle of the training.
func stopTrainer(t *testing.T, home string) {
	t.Helper()
	testutil.WaitUntil(t, "the trainer to make a checkpoint", func() bool {
		reports, _ := filepath.Glob(filepath.Join(home, "worker", "*", "attempts", "*", "report.jsonl")) // the pattern is a good one
		for _, file := range reports {
			if b, _ := os.ReadFile(file); bytes.Contains(b, []byte(`"checkpoint"`)) { // it may be gone
				return true
			}
		}
		return false
	})
	for _, pid := range harness.ProcessesOf(t, home) {
		if args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); bytes.Contains(args, []byte("\x00trainer\x00")) {
			_ = syscall.Kill(pid, syscall.SIGSTOP) // it lives, or the results tell
		}
	}
}

// keptSteps are the steps of the checkpoints that are kept of a sweep.
func keptSteps(t *testing.T, sweep, addr string) []int64 {
	t.Helper()
	o := harness.RunInProcess(t, "checkpoints", sweep, "--coordinator", addr, "--json").Want(t, 0)
	var steps []int64
	for line := range strings.Lines(o.Out) {
		var k struct{ Step int64 }
		if err := json.Unmarshal([]byte(line), &k); err != nil {
			t.Fatalf("%v in %q", err, line)
		}
		steps = append(steps, k.Step)
	}
	return steps
}

// points are the recorded points of a sweep, as "index metric step value", but for how fast
// it was.
func points(t *testing.T, sweep string, where ...string) []string {
	t.Helper()
	o := harness.RunInProcess(t, append([]string{"series", sweep, "--format", "csv"}, where...)...).Want(t, 0)
	rows, err := csv.NewReader(strings.NewReader(o.Out)).ReadAll()
	if err != nil || len(rows) == 0 {
		t.Fatalf("series of %s: %v\n%s", sweep, err, o.Out)
	}
	column := map[string]int{}
	for i, name := range rows[0] {
		column[name] = i
	}
	var list []string
	for _, r := range rows[1:] {
		if metric := r[column["metric"]]; metric != "images_per_second" {
			list = append(list, fmt.Sprintf("%s %s %s %s", r[column["index"]], metric, r[column["step"]], r[column["value"]]))
		}
	}
	return list
}

// A user's training script resumes elsewhere when the machine that runs it is lost.
func TestLostMachineIsTakenUpFromTheCheckpoint(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script := fmt.Sprintf(`set -eu
dir='%s'
n=0
if [ -e "$SWATH_CHECKPOINT_DIR/state/n" ]; then n=$(cat "$SWATH_CHECKPOINT_DIR/state/n"); fi
echo "$SWATH_ATTEMPT $n" >> "$dir/began"
while [ $n -lt 20 ]; do
	n=$((n + 1))
	echo "{\"step\": $n, \"metrics\": {\"loss\": $n}}" >> "$SWATH_REPORT"
	if [ $((n %% 5)) = 0 ]; then
		mkdir -p "$SWATH_CHECKPOINT_DIR/state"
		echo $n > "$SWATH_CHECKPOINT_DIR/state/n"
		echo "{\"checkpoint\": \"state\", \"step\": $n}" >> "$SWATH_REPORT"
	fi
	if [ $n = 12 ] && [ $SWATH_ATTEMPT = 1 ]; then
		while [ ! -e "$dir/go" ]; do sleep 0.05; done
	fi
done
`, dir)
	file := harness.WriteTempFile(t, "sweep.yaml", fmt.Sprintf("name: lost\nmethod: grid\nmetric: {name: loss}\nprogram: %s\ncommand: [sh, \"${program}\"]\nparameters: {x: {values: [1]}}\n",
		harness.WriteTempFile(t, "trial.sh", script)))
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--lease", "2s")
	home := harness.WorkerHome(t)
	harness.Start(t, "worker", "--coordinator", addr, "--home", home, "--checkpoint-every", "50ms").AwaitStdout("ready")
	harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 0)
	testutil.WaitUntil(t, "the checkpoint of step 10", func() bool { return slices.Equal(keptSteps(t, "lost", addr), []int64{10}) })
	harness.RunInProcess(t, "explain", "lost/0", "--coordinator", addr).Want(t, 0).WantStdout(t, "its last checkpoint is the checkpoint of step 10 of attempt 1")
	out := filepath.Join(t.TempDir(), "model")
	harness.RunInProcess(t, "checkpoints", "get", "lost/0", "--out", out, "--coordinator", addr).Want(t, 0).WantStderr(t, "checkpoint of step 10")
	if b, err := os.ReadFile(filepath.Join(out, "state", "n")); err != nil || string(b) != "10\n" {
		t.Errorf("the checkpoint that was fetched holds %q, %v", b, err)
	}
	harness.KillMachine(t, home)
	harness.StartWorker(t, addr)
	harness.RunInProcess(t, "watch", "lost", "--coordinator", addr).Want(t, 0).WantStdout(t, "1 trial: 1 finished")

	if b, err := os.ReadFile(filepath.Join(dir, "began")); err != nil || string(b) != "1 0\n2 10\n" {
		t.Errorf("attempts began at %q (%v), want the second where the first had its checkpoint", b, err)
	}
	var want []string
	for n := 1; n <= 20; n++ {
		want = append(want, fmt.Sprintf("0 loss %d %d", n, n))
	}
	if got := points(t, "lost", "--coordinator", addr); !slices.Equal(got, want) {
		t.Errorf("points %q, want every step once", got)
	}
	if steps := keptSteps(t, "lost", addr); !slices.Equal(steps, []int64{20, 10}) {
		t.Errorf("the checkpoints of steps %v are kept, want only the last one and the best uploaded one", steps)
	}
}

const tinyEpochs = 50 // 750 steps: the first checkpoint is seen long before the last

const tinyViT = `name: %s
method: grid
metric: {name: test_accuracy, goal: maximize}
trainer: vit
parameters:
  dataset: {value: shapes}
  train_images: {value: 300}
  test_images: {value: 60}
  image_size: {value: 16}
  patch_size: {value: 8}
  embed_dim: {value: 24}
  heads: {value: 2}
  encoder_layers: {value: 1}
  mlp_dim: {value: 32}
  epochs: {value: %d}
  batch_size: {value: 20}
  report_every: {value: 20}
  threads: {value: 1}
  augment: {value: flip}
checkpoints: {keep_last: 1, keep_best: 1}
`

// The same with a built-in trainer: what comes out is, bit for bit, what comes out of a
// training that was not interrupted.
func TestLostMachineLeavesNoTraceInTheResults(t *testing.T) {
	t.Parallel()
	keeping := t.TempDir()
	_, addr := harness.StartCoordinator(t, keeping, "--lease", "2s")
	home := harness.WorkerHome(t)
	harness.Start(t, "worker", "--coordinator", addr, "--home", home, "--checkpoint-every", "50ms").AwaitStdout("ready")
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "sweep.yaml", fmt.Sprintf(tinyViT, "interrupted", tinyEpochs)), "--coordinator", addr).Want(t, 0)
	stopTrainer(t, home)
	testutil.WaitUntil(t, "the checkpoint to be kept", func() bool {
		kept, _ := filepath.Glob(filepath.Join(keeping, "checkpoints", strings.Repeat("?", 64)))
		return len(kept) > 0
	})
	harness.KillMachine(t, home)
	harness.StartWorker(t, addr)
	harness.RunInProcess(t, "watch", "interrupted", "--coordinator", addr).Want(t, 0).WantStdout(t, "1 trial: 1 finished")
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "interrupted", "--coordinator", addr, "--format", "jsonl").Want(t, 0))
	if len(rows) != 1 || rows[0].Attempts != 2 {
		t.Fatalf("results %+v, want two attempts: was the machine killed too late?", rows)
	}
	harness.RunInProcess(t, "logs", "interrupted/0", "--coordinator", addr).Want(t, 0).WantStderr(t, "resuming from a checkpoint")
	if got := keptSteps(t, "interrupted", addr); !slices.Contains(got, tinyEpochs*15) {
		t.Errorf("kept are the checkpoints of steps %v, want the last", got)
	}

	whole := t.TempDir()
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "sweep.yaml", fmt.Sprintf(tinyViT, "whole", tinyEpochs)), "--home", whole, "--slots", "1").Want(t, 0)
	want, got := points(t, "whole", "--home", whole), points(t, "interrupted", "--coordinator", addr)
	if len(want) < 4*tinyEpochs || !slices.Equal(got, want) {
		t.Errorf("%d points differ from the %d of an uninterrupted training", len(got), len(want))
	}
}

const tinyDCGAN = `name: %s
method: grid
metric: {name: swd, goal: minimize}
trainer: dcgan
%s
parameters:
  epochs: {values: [1, 2, 4]}
  learning_rate: {values: [2e-4, 1e-3]}
  dataset: {value: shapes}
  train_images: {value: 64}
  image_size: {value: 16}
  latent_dim: {value: 8}
  generator_features: {value: 4}
  discriminator_features: {value: 4}
  batch_size: {value: 16}
  swd_images: {value: 32}
  report_every: {value: 2}
  threads: {value: 1}
`

// Trials that continue from each other's checkpoints give the same results as independent trials.
func TestChainEqualsIndependentTrials(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	for name, more := range map[string]string{"chain": "continue: epochs", "apart": ""} {
		harness.RunInProcess(t, "run", harness.WriteTempFile(t, "sweep.yaml", fmt.Sprintf(tinyDCGAN, name, more)), "--home", home, "--slots", "2").Want(t, 0).
			WantStdout(t, name+": 6 trials: 6 finished")
	}
	chain, apart := points(t, "chain", "--home", home), points(t, "apart", "--home", home)
	if len(apart) < 6*5*2 || !slices.Equal(chain, apart) {
		t.Errorf("the %d points of a chain differ from the %d of independent trials", len(chain), len(apart))
	}
	// Indices count learning rates fastest. 4 steps an epoch.
	for index, step := range []int{0, 0, 4, 4, 8, 8} {
		o := harness.RunInProcess(t, "logs", fmt.Sprintf("chain/%d", index), "--home", home).Want(t, 0)
		if want := fmt.Sprintf("step=%d", step); step > 0 != strings.Contains(o.Out+o.Err, "resuming from a checkpoint") || step > 0 && !strings.Contains(o.Out+o.Err, want) {
			t.Errorf("trial %d, want it to go on from step %d:\n%s%s", index, step, o.Out, o.Err)
		}
	}
	if kept := harness.RunInProcess(t, "checkpoints", "chain", "--json", "--home", home).Want(t, 0).Out; strings.Count(kept, "\n") != 6 {
		t.Errorf("want only the outputs of the winner and five contenders, without the checkpoints that the chains passed on:\n%s", kept)
	}
}

// A program that knows nothing of swath leaves its model in the checkpoint directory. The model of the best trial can be fetched.
func TestTheModelOfTheBestTrial(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\nmetric: {name: loss, goal: minimize}\ncheckpoints: {keep_best: 1}\n"+
		"command: [sh, -c, 'mkdir $2/1; echo $1 >$2/1/model; echo x >$2/config; echo loss=$1', sh, '${x}', '${checkpoints}']\nparameters: {x: {values: [3, 1, 2]}}\n")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	harness.RunInProcess(t, "checkpoints", "get", "s/1", "--out", filepath.Join(dir, "out"), "--home", home).Want(t, 0)
	for name, want := range map[string]string{"1/model": "1\n", "config": "x\n"} {
		if got, err := os.ReadFile(filepath.Join(dir, "out", name)); err != nil || string(got) != want {
			t.Errorf("%s is %q, %v; want %q", name, got, err, want)
		}
	}
}

// x=7 loses at first, so its model is deleted. It wins when the others are discarded, and gets a second seed that is worse than the first.
func TestTheWinnersBestStoredSeedIsFetchedAndExtended(t *testing.T) {
	t.Parallel()
	home, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, goal: minimize}
checkpoints: {keep_last: 0}
command: [sh, -c, 'echo loss=$(($1 * 10 + $2 - $3)); echo $1 $2 $3 >>$SWATH_CHECKPOINT_DIR/model', sh, '${x}', '${seed}', '${epochs}']
parameters: {x: {values: [1, 2, 3, 4, 5, 6, 7]}, seed: {value: 0}, epochs: {value: 1}}
`)
	swath := func(args ...string) string {
		t.Helper()
		r := harness.RunInProcess(t, append(args, "--home", home)...)
		r.Want(t, 0)
		return r.Out
	}
	swath("run", file, "--http", "off")
	swath("discard", "s/0", "s/1", "s/2", "s/3", "s/4", "s/5")
	swath("extend", "s/6", "seed=3", "--http", "off")
	const warning = "the model of trial s/6 is not kept; using trial s/7 (loss 72)"
	got := swath("checkpoints", "get", "s/best", "--json", "--out", out)
	for _, want := range []string{`"index":7`, `"objective":72`, warning} {
		if !strings.Contains(got, want) {
			t.Errorf("get printed %s, without %s", got, want)
		}
	}
	harness.RunInProcess(t, "checkpoints", "get", "s/6", "--out", out+"6", "--home", home).Want(t, 2)
	swath("checkpoints", "get", "s/6", "--any-seed", "--out", out+"6")
	if got := swath("extend", "s/best", "epochs=20", "--resume", "--json", "--http", "off"); !strings.Contains(got, warning) {
		t.Errorf("extend printed %s, without %s", got, warning)
	}
	swath("checkpoints", "get", "s/best", "--out", out+"8")
	if got, err := os.ReadFile(filepath.Join(out+"8", "model")); err != nil || string(got) != "7 3 1\n7 3 20\n" {
		t.Errorf("the extended model is %q, %v", got, err)
	}
}
