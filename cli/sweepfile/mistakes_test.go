package sweepfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestOnlyAProofInTheScriptRefusesASweep(t *testing.T) {
	t.Parallel()
	const parser = "import argparse\np = argparse.ArgumentParser()\np.add_argument('--dropout', type=float)\n"
	const parse, program = "p.parse_args()\n", "program: train.py\n"
	const onlyDropout = "command: [python, train.py, --dropout, '${dropout}']\n"
	for _, c := range []struct{ script, start, parameters, want string }{
		{"LR = 0.01\n", program, "lr: {values: [0.1, 0.2]}", "not to read lr"},
		{"LAYERS = 1\n", program, "layers: {values: [1, 2]}", "not to read layers"},
		{parser + parse, program, "lr: {values: [0.1, 0.2]}", "no option for lr"},
		{parser + parse, "command: [python, train.py]\n", "dropout: {values: [0.1, 0.2]}", "passes dropout to no program"},
		{parser + parse, program, "dropout: {min: 0, max: 1}", "min: 0.0, max: 1.0"},

		{parser + parse, program, "dropout: {min: 0, max: 1, distribution: int_uniform}", ""},
		{parser + parse, program, "dropout: {min: 0, max: 2}", ""},
		{parser + parse, onlyDropout, "dropout: {values: [0.1, 0.2]}, attempt: {values: [1, 2, 3]}", ""},
		{parser + "from lab import add_options\nadd_options(p)\n" + parse, program, "lr: {values: [0.1, 0.2]}", ""},
		{"from lab import train\ntrain()\n", program, "lr: {values: [0.1, 0.2]}", ""},
		{"import wandb\nwandb.init()\nprint(wandb.config.lr)\n", program, "lr: {values: [0.1, 0.2]}", ""},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "train.py"), []byte(c.script), 0o644); err != nil {
			t.Fatal(err)
		}
		source := c.start + "method: grid\nparameters: {" + c.parameters + "}\n"
		_, _, err := PrepareRequest(&sweeps.Submission{File: "s.yaml", Source: []byte(source), WorkDir: dir}, true, func() ([]sweeps.WorkerStatus, error) { return nil, nil })
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
