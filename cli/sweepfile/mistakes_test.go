package sweepfile

import (
	"cmp"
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
	norm := func(declaration, condition string) string {
		return parser + "p.add_argument('--norm', " + declaration + ")\na = " + parse + "if " + cmp.Or(condition, "a.norm") + ": pass\n"
	}
	for _, c := range []struct{ script, start, parameters, want string }{
		{"LR = 0.01\n", program, "lr: {values: [0.1, 0.2]}", "not to read lr"},
		{"LAYERS = 1\n", program, "layers: {values: [1, 2]}", "not to read layers"},
		{"import os, torch.nn as nn\nfrom numpy import array\n# import argh\nLR = 0.01\n", program, "lr: {values: [0.1, 0.2]}", "not to read lr"},
		{"import argh\n" + parser + parse, program, "lr: {values: [0.1, 0.2]}", "no option for lr"},
		{parser + parse, program, "lr: {values: [0.1, 0.2]}", "no option for lr"},
		{parser + parse, "command: [python, train.py]\n", "dropout: {values: [0.1, 0.2]}", "passes dropout to no program"},
		{parser + parse, program, "dropout: {min: 0, max: 1}", "min: 0.0, max: 1.0"},
		{norm("choices=['no', 'batch']", ""), program, "norm: {values: [no, batch]}", `expects "no" for norm, but gets "False"`},
		{norm("type=str", "a.norm == 'no'"), program, "norm: {value: no}", `write "no" with the quotes`},

		{norm("type=str", "a.norm == 'no'"), program, "norm: {values: ['no', batch]}", ""},
		{norm("type=str", "a.norm == 'no' or a.norm == 'False'"), program, "norm: {values: [no, batch]}", ""},
		{norm("type=str", "True: pass  # a.norm == 'no'"), program, "norm: {values: [no, batch]}", ""},
		{norm("default='no'", "strtobool(a.norm)"), program, "norm: {values: [yes, no]}", ""},
		{norm("type=to_bool", "a.norm == 'no'"), program, "norm: {values: [yes, no]}", ""},

		{parser + parse, program, "dropout: {min: 0, max: 1, distribution: int_uniform}", ""},
		{parser + parse, program, "dropout: {min: 0, max: 2}", ""},
		{parser + parse, onlyDropout, "dropout: {values: [0.1, 0.2]}, attempt: {values: [1, 2, 3]}", ""},
		{parser + "from lab import add_options\nadd_options(p)\n" + parse, program, "lr: {values: [0.1, 0.2]}", ""},
		{"import os, argh\ndef main(lr=0.5): pass\nargh.dispatch_command(main)\n", program, "lr: {values: [0.1, 0.2]}", ""},
		{"from lab.tools import read\nprint(read().lr)\n", program, "lr: {values: [0.1, 0.2]}", ""},
		{"import lab\n" + parser + "a, _ = p.parse_known_args()\nprint(lab.read().lr)\n", program, "lr: {values: [0.1, 0.2]}", ""},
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

func TestAConfigThatIsOnlyOpenedByItsAbsolutePathRefusesASweep(t *testing.T) {
	t.Parallel()
	const load = "import json\nprint(json.load(open('ORIGINAL'))['lr'])\n"
	const parser = "import argparse, json\np = argparse.ArgumentParser()\np.add_argument('--config', default='ORIGINAL')\n"
	const parse, program = "json.load(open(p.parse_args().config))\n", "program: train.py\n"
	const varied = "lr: {values: [0.1, 0.2]}"
	for _, c := range []struct {
		script, start, parameters string
		isRefused                 bool
	}{
		{load, program, varied, true},
		{parser + parse, program, varied, true},

		{load, program, "lr: {value: 0.1}", false},
		{load + "json.load(open('c.json'))\n", program, varied, false},
		{"import json\n# open('ORIGINAL')\njson.load(open('c' + '.json'))['lr']\n", program, varied, false},
		{load + "import swath\nswath.params()\n", program, varied, false},
		{parser + parse, "command: [python, train.py, --config, c.json]\n", varied, false},
		{parser + parse, program, varied + ", config: {value: c.json}", false},
		{parser + "p.add_argument('--lr')\n" + parse, "command: [python, train.py, --lr, '${lr}']\n", varied, false},
	} {
		dir := t.TempDir()
		config := filepath.Join(dir, "c.json")
		for path, text := range map[string]string{config: `{"lr": 1}`, filepath.Join(dir, "train.py"): strings.ReplaceAll(c.script, "ORIGINAL", config)} {
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		source := c.start + "method: grid\nsettings: [c.json]\nparameters: {" + c.parameters + "}\n"
		_, _, err := PrepareRequest(&sweeps.Submission{File: "s.yaml", Source: []byte(source), WorkDir: dir}, true, func() ([]sweeps.WorkerStatus, error) { return nil, nil })
		if (err != nil) != c.isRefused || (err != nil && !strings.Contains(err.Error(), "by an absolute path")) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
