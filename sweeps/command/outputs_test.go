package command

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestSharedOutputs(t *testing.T) {
	t.Parallel()
	read := func(file string) ([]byte, error) {
		if file != "base.yaml" {
			return nil, fs.ErrNotExist
		}
		return []byte("lr: 1\ndata_dir: /data\ntrain:\n  output_dir: /scratch/out\n"), nil
	}
	for _, test := range []struct {
		name, command string
		first, second sweeps.Params // second is nil if it equals first
		source, want  string
	}{
		{name: "parameter", first: sweeps.Params{"output_dir": "out"}, want: "parameters output_dir out"},
		{name: "file", first: sweeps.Params{"save": "best.pt"}, want: "parameters save best.pt"},
		{name: "camel case", first: sweeps.Params{"saveDir": "/s/${sweep}"}, want: "parameters saveDir /s/${sweep}"},
		{name: "varies", first: sweeps.Params{"output_dir": "a"}, second: sweeps.Params{"output_dir": "b"}},
		{name: "macros", first: sweeps.Params{"output_dir": "${checkpoints}", "save_path": "/s/${trial}/m.pt", "out": "runs/{time}"}},
		{name: "no paths", first: sweeps.Params{"save_strategy": "epoch", "output": "json", "output_dim": 3, "out_file": "/dev/null"}},
		{name: "inputs", first: sweeps.Params{"data_dir": "/d", "model_name_or_path": "a/b", "ckpt_path": "c.pt", "load_output_dir": "o", "holdout_file": "h"}},
		{name: "option", command: "--output_dir /s/o --out=r.json", want: "command --output_dir /s/o, command --out r.json"},
		{name: "copied config file", command: "${settings:base.yaml}", want: "base.yaml output_dir /scratch/out"},
		{name: "named config file", command: "--config base.yaml", want: "base.yaml output_dir /scratch/out"},
		{name: "overridden key", command: "${settings:base.yaml}", first: sweeps.Params{"train.output_dir": "${artifacts}"}},
		{name: "default outside", source: `p.add_argument("--output_dir", default="/s/o")`, want: " output_dir /s/o"},
		{name: "default inside", source: `p.add_argument("--output_dir", default="out")`},
	} {
		if test.second == nil {
			test.second = test.first
		}
		program := ReadProgram([]Source{{Name: "t.py", Text: []byte("import argparse\np = argparse.ArgumentParser()\n" + test.source + "\np.parse_args()\n")}})
		task := &sweeps.Task{Command: strings.Fields("python t.py " + test.command)}
		var got []string
		for _, o := range SharedOutputs(task, program, []sweeps.Params{test.first, test.second}, read) {
			got = append(got, fmt.Sprint(o.Source, " ", o.Name, " ", o.Path))
		}
		if strings.Join(got, ", ") != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
		if alone := SharedOutputs(task, program, []sweeps.Params{test.first}, read); alone != nil {
			t.Errorf("%s: a single trial shares %v", test.name, alone)
		}
	}
}
