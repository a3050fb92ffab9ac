//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A coordinator that is killed while trials are promoted resumes the same search: real training runs resume from their checkpoints, and
// the trials match those of an uninterrupted run.
func TestPromotionsOfAKilledCoordinator(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "promoted.yaml", `method: asha
seed: 3
metric: {name: test_accuracy, goal: maximize}
trainer: vit
budget: {parameter: epochs, resume: true}
run_cap: 9
parameters:
  epochs: {min: 1, max: 9}
  learning_rate: {min: 1e-4, max: 1e-2, distribution: log_uniform_values}
  dataset: {value: shapes}
  train_images: {value: 200}
  test_images: {value: 100}
  image_size: {value: 8}
  patch_size: {value: 4}
  embed_dim: {value: 8}
  heads: {value: 2}
  encoder_layers: {value: 1}
  mlp_dim: {value: 8}
  batch_size: {value: 20}
`)
	trials := func(home string) (list []string) {
		o := harness.RunInProcess(t, "results", "promoted", "--home", home, "--format", "jsonl", "--sort", "index").Want(t, 0)
		for _, r := range harness.ParseRows(t, o) {
			list = append(list, fmt.Sprintf("%s: %v epochs, %v", r.Trial, r.Params["epochs"], r.Metrics["test_accuracy"]))
		}
		return list
	}
	calm, home := t.TempDir(), t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", calm, "--slots", "1").Want(t, 0).WantStdout(t, "9 trials: 9 finished")

	c, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr, "--slots", "1")
	harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 0)
	for ended := range 4 {
		testutil.WaitUntil(t, "another trial to end", func() bool {
			list := harness.RunInProcess(t, "results", "promoted", "--home", home, "--format", "jsonl", "--where", `state == "finished"`).Out
			return strings.Count(list, "\n") > ended
		})
		c.Kill()
		c = harness.Start(t, "coordinator", "--home", home, "--listen", addr)
		c.AwaitStdout("coordinator ready")
	}
	harness.RunInProcess(t, "watch", "promoted", "--home", home).Want(t, 0).WantStdout(t, "9 trials: 9 finished")
	if got, want := trials(home), trials(calm); !slices.Equal(got, want) {
		t.Errorf("the trials are\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	promoted := slices.IndexFunc(trials(home), func(s string) bool { return strings.Contains(s, ": 3 epochs") })
	harness.RunInProcess(t, "explain", "promoted/"+strconv.Itoa(promoted), "--home", home).Want(t, 0).
		WantStdout(t, "with epochs 1, was rank 1 of ", "it resumes from the checkpoint of step 10")
}

// When PBT explores, a built-in trainer resumes from a checkpoint that was saved with a different learning rate.
func TestPopulationOfRealTrainingRuns(t *testing.T) {
	t.Parallel()
	const file = `method: pbt
metric: {name: test_accuracy, goal: maximize}
trainer: vit
budget: {parameter: epochs, population: 4}
parameters:
  epochs: {min: 1, max: 3}
  learning_rate: {min: 1e-4, max: 1e-2, distribution: log_uniform_values}
  mlp_dim: {%s}
  dataset: {value: shapes}
  train_images: {value: 100}
  test_images: {value: 100}
  image_size: {value: 8}
  patch_size: {value: 4}
  embed_dim: {value: 8}
  heads: {value: 2}
  encoder_layers: {value: 1}
  batch_size: {value: 20}
`
	home := t.TempDir()
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "bad.yaml", fmt.Sprintf(file, "values: [8, 16]")), "--home", home).Want(t, 2).
		WantStderr(t, "changes mlp_dim during a training run, but trainer vit can change only dropout, learning_rate, weight_decay")
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "population.yaml", fmt.Sprintf(file, "value: 8")), "--home", home, "--slots", "1").Want(t, 0).
		WantStdout(t, "12 trials: 12 finished")
	explored := 0
	for i := range 12 {
		if o := harness.RunInProcess(t, "explain", "population/"+strconv.Itoa(i), "--home", home); strings.Contains(o.Out, "takes its place, with learning_rate") {
			o.WantStdout(t, "it resumes from the checkpoint of step")
			explored++
		}
	}
	if explored == 0 {
		t.Error("no trial explores")
	}
}
