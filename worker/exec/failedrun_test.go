package exec

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestClassifyFailedRun(t *testing.T) {
	traceback := func(exception string) string {
		return tracebackHeader + "\n  File \"train.py\", line 3, in <module>\n    assert main()\n" + exception + "\n"
	}
	failure := func(reason string) sweeps.Outcome {
		return sweeps.Outcome{Class: sweeps.ClassExit, Message: "the W&B run failed" + reason}
	}
	ok := sweeps.Outcome{Class: sweeps.ClassOK}
	const group = "  + Exception Group Traceback (most recent call last):\n  |   File \"a.py\", line 1, in <module>\n  | ExceptionGroup: tasks (1 sub-exception)\n" +
		"  +-+---------------- 1 ----------------\n    | Traceback (most recent call last):\n    |   File \"a.py\", line 2, in f\n    | KeyError: 'lr'\n"
	for name, c := range map[string]struct {
		run, stderr string
		want        sweeps.Outcome
	}{
		"exception":           {run: traceback("KeyError: 'lr'"), want: failure(": KeyError: 'lr'")},
		"printed afterwards":  {run: "epoch 1\n", stderr: traceback("KeyError: 'lr'"), want: failure(": KeyError: 'lr'")},
		"with a prefix":       {stderr: "wandb: ERROR " + strings.ReplaceAll(traceback("KeyError: 'lr'"), "\n", "\nwandb: ERROR "), want: failure(": KeyError: 'lr'")},
		"exception group":     {run: group, want: failure(": KeyError: 'lr'")},
		"error message":       {run: "Error: loss is NaN\n", want: failure(": Error: loss is NaN")},
		"no reason":           {run: "epoch 1\n", stderr: "100%|####|\n", want: failure(", and printed no error; hint: if the script has recovered from one, end it with wandb.finish()")},
		"exit with 1":         {run: traceback("SystemExit: 1"), want: failure(": SystemExit: 1")},
		"after a pruned run":  {stderr: traceback("optuna.exceptions.TrialPruned") + traceback("KeyError: 'lr'"), want: failure(": KeyError: 'lr'")},
		"before a clean exit": {run: traceback("KeyError: 'lr'"), stderr: traceback("SystemExit: 0"), want: failure(": KeyError: 'lr'")},
		"out of memory": {
			run:  traceback("RuntimeError: CUDA out of memory."),
			want: sweeps.Outcome{Class: sweeps.ClassOOM, Device: true, Message: "the W&B run failed: RuntimeError: CUDA out of memory."},
		},
		"exit with 0":           {run: traceback("SystemExit: 0"), want: ok},
		"exit without a code":   {run: traceback("SystemExit"), want: ok},
		"exit with None":        {run: traceback("SystemExit: None"), want: ok},
		"exit of click":         {run: traceback("click.exceptions.Exit: 0"), want: ok},
		"closed generator":      {run: traceback("GeneratorExit"), want: ok},
		"pruned":                {run: traceback("optuna.exceptions.TrialPruned: at epoch 2"), want: ok},
		"behind a progress bar": {run: "\r 10%|#   |" + traceback("SystemExit: 0"), want: ok},
		"after a handled error": {run: traceback("OSError: retrying") + traceback("SystemExit: 0"), want: ok},
		"noise at the exit":     {stderr: traceback("SystemExit: 0") + "Exception ignored in: <f>\n" + traceback("OSError: closed") + "error: leak\n", want: ok},
	} {
		got := classifyFailedRun(c.run, c.stderr)
		if got.Class != c.want.Class || got.Message != c.want.Message || got.Device != c.want.Device {
			t.Errorf("%s: outcome is %+v, not %+v", name, got, c.want)
		}
	}
}
