package smoke

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestFinalModelKeepsItsSeedAndItsModel(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"train.sh": `full=false
for a; do eval "${a#--}"; done
echo "$lr $seed $full" >"$SWATH_CHECKPOINT_DIR/model"
[ "$full" != false ] || echo "val_loss=$lr$seed"`,
		"s.yaml": `program: train.sh
command: [sh, "${program}", "${args}"]
method: grid
metric: {name: val_loss, goal: minimize}
metrics: [{name: twice, expr: val_loss * 2}]
checkpoints: {keep_best: 0}
repeat: 2
seed: 5
reuse: true
parameters: {lr: {values: [0.2, 0.1]}}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	swath := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--home", filepath.Join(dir, "home"))...)
	}
	file := filepath.Join(dir, "s.yaml")
	swath("run", file).Want(t, 0)
	swath("run", file, "--from", "").Want(t, 2).WantStderr(t, "needs a trial")
	final := swath("run", file, "--from", file+"/best", "--set", "full=true", "--strict").Want(t, 0)
	if strings.Contains(final.Err, "warning") {
		t.Error(final.Transcript())
	}
	swath("run", file, "--from", "s/1", "--name", "other").Want(t, 0)
	swath("extend", "other/0", "seed=9").Want(t, 0)
	swath("best", file).Want(t, 0).WantStdout(t, "# s/2:")
	for trial, want := range map[string]string{"s-final/best": "0.1 5 true\n", "other/0": "0.2 6 false\n", "other/1": "0.2 9 false\n"} {
		out := filepath.Join(t.TempDir(), "out")
		swath("checkpoints", "get", trial, "--out", out).Want(t, 0)
		if got, err := os.ReadFile(filepath.Join(out, "model")); string(got) != want {
			t.Errorf("the model of %s is %q, want %q; error: %v", trial, got, want, err)
		}
	}
}

func TestFinalModelSummaryShowsScoresInsteadOfConstants(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "s.yaml")
	const search = `command: [sh, -c, 'echo batch_size=64; for e in 1 2 3; do echo epoch=$e 16_l2=0.37$e; done; echo took 7; echo test_acc=0.9169', sh, "${args}"]
method: grid
metric: {name: 16_l2, goal: minimize}
metrics: [{name: latency, read: 'took {}'}]
parameters: {dropout: {value: 0.1}}`
	if err := os.WriteFile(file, []byte(search), 0o600); err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(dir, "home")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	final := harness.RunInProcess(t, "run", file, "--home", home, "--from", "s/best", "--set", "full=true").Want(t, 0)
	for text, want := range map[string]bool{"0.373": true, "0.9169": true, "full=true": true, "dropout": false, "batch_size": false} {
		if strings.Contains(final.Out, text) != want {
			t.Errorf("want %q in the summary: %t\n%s", text, want, final.Transcript())
		}
	}
}
