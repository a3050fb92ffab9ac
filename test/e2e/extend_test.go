//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// extended is a sweep whose script counts epochs. It resumes from its checkpoint, and reports each epoch once.
const extended = `name: e
method: grid
metric: {name: loss}
checkpoints: {keep_best: 2}
parameters:
  x: {values: [3, 1, 2]}
  epochs: {value: 2}
  steps: {expr: epochs * 10}
command:
  - sh
  - -c
  - |
    cd "$SWATH_CHECKPOINT_DIR"
    n=$(cat state 2>/dev/null || echo 0)
    echo "begins after epoch $n for $steps steps"
    while [ $n -lt $epochs ]; do
      n=$((n + 1)); echo $n > state
      printf '{"step": %d, "loss": %d}\n{"checkpoint": "state", "step": %d}\n' $n $((x * 10 - n)) $n >> "$SWATH_REPORT"
    done
`

// TestExtend trains the best trials of a sweep on, from their checkpoints.
func TestExtend(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	do("run", harness.WriteTempFile(t, "e.yaml", extended)).Want(t, 0)
	do("extend", "e", "--best", "2", "epochs=4", "--resume").Want(t, 0).WantStdout(t,
		"3: it extends trial 1 with epochs=4, from the checkpoint of step 2",
		"4: it extends trial 2 with epochs=4, from the checkpoint of step 2",
		"5 trials: 5 finished")
	want := "index,x,epochs,steps,loss\n0,3,2,20,28\n1,1,2,20,8\n2,2,2,20,18\n3,1,4,40,6\n4,2,4,40,16\n"
	if got := do("results", "e", "--sort", "index", "--columns", "index,x,epochs,steps,loss", "--format", "csv").Want(t, 0).Out; got != want {
		t.Errorf("the results are\n%swant\n%s", got, want)
	}
	do("logs", "e/3").Want(t, 0).WantStdout(t, "begins after epoch 2 for 40 steps")
	if got := do("series", "e/3", "--metric", "loss", "--format", "csv").Want(t, 0).Out; strings.Count(got, "\n") != 5 {
		t.Errorf("the curve must have each of the four epochs once:\n%s", got)
	}
	do("explain", "e/3").Want(t, 0).WantStdout(t, "it extends trial 1 with")

	// No checkpoint is kept of the worst trial.
	do("extend", "e/0", "epochs=3", "--resume").Want(t, 0).
		WantStdout(t, "5: it extends trial 0 with epochs=3, from the beginning, because none of its checkpoints was kept", "6 trials: 6 finished")

	for _, c := range []struct{ args, says string }{
		{"e --best 1", "exactly one of"},
		{"e epochs=9", "select trials with --best N"},
		{"e/1 --best 1 epochs=9", "select trials with --best N"},
		{"e/1 epochs=2", "it already had these values"},
		{"e/1 epoch=9", `there is no parameter "epoch"; did you mean "epochs"?`},
		{"e/1 steps=9", "steps is computed from other parameters"},
		{"e/9 epochs=9", "the trials of sweep"},
	} {
		if o := do(append([]string{"extend"}, strings.Fields(c.args)...)...); o.Code == 0 || !strings.Contains(o.Err, c.says) {
			t.Errorf("extend %s: exit code %d, %s", c.args, o.Code, o.Err)
		}
	}
	do("status", "e").Want(t, 0).WantStdout(t, "6/6 ended: 6 finished")
}

// TestExtendWithoutTraining: no trial is ranked with the result of the trial that it continues.
func TestExtendWithoutTraining(t *testing.T) {
	t.Parallel()
	evaluates := extended + `    echo "{\"loss\": $((x * 10 - n))}" >> "$SWATH_REPORT"` + "\n"
	for name, file := range map[string]string{"silent": extended, "evaluates again": evaluates} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
			changed := strings.NewReplacer("keep_best: 2", "keep_last: 1", "steps: {expr: epochs * 10}", "steps: {value: 5}")
			do("run", harness.WriteTempFile(t, "e.yaml", changed.Replace(file))).Want(t, 0)
			do("extend", "e", "--best", "1", "epochs=1", "--resume").Want(t, 0).WantStdout(t, "3: it extends trial 1 with epochs=1, from the beginning, because epochs is lower")
			do("extend", "e/1", "steps=7", "--resume").Want(t, 1).WantStdout(t, "reported no new result after the checkpoint of trial 1 (step 2)")
			do("extend", "e", "--best", "1", "epochs=3", "--resume").WantStdout(t, "5: it extends trial 1 with epochs=3, from the checkpoint of step 2")
			got := do("results", "e", "--where", "index > 2", "--sort", "index", "--columns", "x,epochs,state,loss", "--format", "csv").Want(t, 0).Out
			if want := "x,epochs,state,loss\n1,1,finished,9\n1,2,failed,8\n1,3,finished,7\n"; got != want {
				t.Errorf("the results are\n%swant\n%s", got, want)
			}
		})
	}
}

// TestExtendNoneThatDiverged: a trial that diverged after a good value is not among the best, as in the results.
func TestExtendNoneThatDiverged(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	do("run", harness.WriteTempFile(t, "d.yaml", `name: d
method: grid
metric: {name: loss}
parameters: {x: {values: [1, 2]}, epochs: {value: 1}}
command: [sh, -c, 'echo "epoch=1 loss=$x"; test $x = 2 || echo "epoch=2 loss=nan"; : $epochs']
`)).Want(t, 0)
	do("extend", "d", "--best", "1", "epochs=2").Want(t, 0).WantStdout(t, "2: it extends trial 1 with epochs=2")
}

// TestExtendAHaltedGrid: further trials never take the place of points that have not begun.
func TestExtendAHaltedGrid(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	file := harness.WriteTempFile(t, "e.yaml", extended+"run_cap: 2\n")
	do("run", file).Want(t, 0)
	if o := do("extend", "e/0", "epochs=4"); o.Code == 0 || !strings.Contains(o.Err, "trials that have not started") {
		t.Errorf("exit code %d, %s", o.Code, o.Err)
	}
	do("edit", "e", harness.WriteTempFile(t, "e.yaml", extended), "--yes").Want(t, 0)
	do("resume", "e").Want(t, 0)
	do("extend", "e/0", "epochs=4").Want(t, 0).WantStdout(t, "4 trials: 4 finished")
}

// TestSeeds repeats the best settings of a sweep whose file has no seed. The program's own seed is 0, so the repetitions have others.
func TestSeeds(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	put := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	rows := func(columns, sort string) string {
		return do("results", "s", "--format", "csv", "--columns", columns, "--sort", sort).Want(t, 0).Out
	}
	const program = `import argparse
p = argparse.ArgumentParser()
p.add_argument("--x", type=float)
p.add_argument("--epochs", type=int, default=1)
OPTION
a = p.parse_args()
print(f"loss={a.x + getattr(a, 'seed', 0) / 100 - a.epochs / 1000:g}")
`
	put("seeded.py", strings.Replace(program, "OPTION", `p.add_argument("--seed", type=int, default=0)`, 1))
	put("seedless.py", strings.Replace(program, "OPTION", "", 1))
	file := put("s.yaml", "name: s\nprogram: seeded.py\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\n")
	do("run", file).Want(t, 0)
	do("extend", "s", "--best", "2", "--seeds", "2").Want(t, 0).
		WantStdout(t, "new trials s/3 to 4: they repeat the selected configurations")
	do("extend", "s", "--best", "2", "--seeds", "2").Want(t, 2).WantStderr(t, "2 seeds already")
	do("extend", "s/2", "--seeds", "2").Want(t, 0).WantStdout(t, "it repeats trial 2 with seed=1")
	do("extend", "s", "--best", "1", "epochs=101").Want(t, 0).WantStdout(t, "it extends trial 0 with epochs=101")
	do("extend", "s/0", "epoch=9").Want(t, 2).WantStderr(t, `no parameter "epoch"`)
	if got, want := rows("x,seed,epochs,loss", "index"), "x,seed,epochs,loss\n1,,,0.999\n2,,,1.999\n3,,,2.999\n1,1,,1.009\n2,1,,2.009\n3,1,,3.009\n1,,101,0.899\n1,1,101,0.909\n"; got != want {
		t.Errorf("the results are\n%swant\n%s", got, want)
	}

	// A program without a seed begins each time with another one. Its file gets a higher repeat: the trials that ran count.
	home = t.TempDir()
	put("s.yaml", "name: s\nprogram: seedless.py\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2]}}\n")
	do("run", file).Want(t, 0)
	put("s.yaml", "name: s\nprogram: seedless.py\nrepeat: 2\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2]}}\n")
	do("run", file).Want(t, 0).WantStdout(t, "4 finished").WantStderr(t, "s continues with 2 additional trials")
	if got, want := rows("x,seed", "index"), "x,seed\n1,\n2,\n1,1\n2,1\n"; got != want {
		t.Errorf("the results are\n%swant\n%s", got, want)
	}

	// No repetition has the program's own seed again.
	home = t.TempDir()
	put("one.py", strings.Replace(program, "OPTION", `p.add_argument("--seed", type=int, default=1)`, 1))
	put("s.yaml", "name: s\nprogram: one.py\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1]}}\n")
	do("run", file).Want(t, 0)
	put("s.yaml", "name: s\nprogram: one.py\nrepeat: 3\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1]}}\n")
	do("run", file).Want(t, 0).WantStderr(t, "s continues with 2 additional trials")
	if got, want := rows("seed,loss", "index"), "seed,loss\n,1.009\n0,0.999\n2,1.019\n"; got != want {
		t.Errorf("the results are\n%swant\n%s", got, want)
	}

	// If the default seed cannot be read from the source, added seeds avoid 0, as those of repeat do.
	home = t.TempDir()
	put("hidden.py", "import sys\ngiven = dict(arg.split('=') for arg in sys.argv[1:])\nprint('loss=' + str(1 + int(given.get('--seed', 0))))\n")
	put("s.yaml", "name: s\nprogram: hidden.py\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1]}}\n")
	do("run", file).Want(t, 0)
	do("extend", "s/0", "--seeds", "3").Want(t, 0)
	if got, want := rows("seed,loss", "index"), "seed,loss\n,1\n1,2\n2,3\n"; got != want {
		t.Errorf("the results are\n%swant\n%s", got, want)
	}
}
