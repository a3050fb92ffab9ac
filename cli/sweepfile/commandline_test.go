package sweepfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/shell"
	"swath/sweeps/spec"
)

var commandLineProject = map[string]string{
	"t.py": `import argparse
p = argparse.ArgumentParser()
p.add_argument("files", nargs="*")
p.add_argument("-l", "--learning-rate", type=float, dest="lr")
p.add_argument("--betas", nargs=2, type=float)
p.add_argument("--dims", nargs="+", type=int)
p.add_argument("--amp", action=argparse.BooleanOptionalAction)
p.add_argument("--name")
p.add_argument("--nnodes")
p.add_argument("--seed", type=int)
p.parse_args()
`,
	"sub.py": `import argparse
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float)
commands = p.add_subparsers()
fit = commands.add_parser("fit")
p.parse_args()
`,
	"h.py":      "import hydra\n@hydra.main(config_path='.', config_name='conf')\ndef main(cfg): pass\n",
	"conf.yaml": "seed: 0\noptim:\n  lr: 0.5\n",
	"env.sh":    "echo loss=${LR:-0.5}\n",
}

// rewriteLine returns the file with a line as its command, after the rewrite, and the warnings.
func rewriteLine(t *testing.T, line, keys string) (*File, spec.FileErrors, error) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range commandLineProject {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	source, warnings, err := withCommandList(fmt.Appendf(nil, "method: grid\ncommand: %s\n%s\n", line, keys), "s.yaml", Options{workDir: dir})
	f := &File{WorkDir: dir}
	if err == nil {
		f.Spec, f.Plan, err = spec.Read(source, "s.yaml")
	}
	return f, warnings, err
}

func TestParametersReplaceTheValuesOfALine(t *testing.T) {
	t.Parallel()
	const lr = "parameters: {lr: {values: [0.1, 0.2]}}"
	for _, c := range []struct{ line, keys, want string }{
		{`python t.py --name "a b"`, lr, "python t.py --name 'a b' --learning-rate=0.1"},
		{"python t.py -l 1 --learning-rate=2 --learn -3 -l4 data", lr, "python t.py data --learning-rate=0.1"},
		{"python t.py --name lr=1", lr, "python t.py --name lr=1 --learning-rate=0.1"},
		{"python t.py --betas 1 2 data --dims 3 4 --no-amp more", "parameters: {betas: {value: [5, 6]}, dims: {value: [7]}, amp: {value: true}}",
			"python t.py data more --amp --betas 5 6 --dims 7"},
		{"python t.py -l 1 -- data", lr, "python t.py --learning-rate=0.1 -- data"},
		{"torchrun --nnodes 1 t.py --nnodes 2", "parameters: {nnodes: {value: 3}}", "torchrun --nnodes 1 t.py --nnodes=3"},
		{"uv run python -m t --lr 1", lr, "uv run python -m t --learning-rate=0.1"},
		{"python t.py -l ${lr} --seed 3", lr + "\nrepeat: 2", "python t.py -l 0.1 --seed=0"},
		{"python t.py --lr 3 --name run-${lr}", lr, "python t.py --lr 0.1 --name run-0.1"},
		{"python t.py --lr 3 --name run-${lr} ${args_rest}", lr, "python t.py --lr 0.1 --name run-0.1"},
		{"python t.py --name run-${lr}", lr, "python t.py --name run-0.1 --learning-rate=0.1"},
		{"python t.py --name folds/${fold}", "parameters: {fold: {value: 1}, lr: {value: 2}}", "python t.py --name folds/1 --learning-rate=2"},
		{"python t.py --dims 3", "parameters: {dim: {value: 1}}", "python t.py --dims 3 --dim=1"},
		{"python sub.py --lr 1 fit", lr, "python sub.py --lr 0.1 fit"},
		{"python h.py lr=1 epochs=3", lr, "python h.py epochs=3 lr=0.1"},
		{"python h.py +lr=1", lr, "python h.py +lr=0.1"},
		{"python h.py optim.lr=1 epochs=3", lr + "\nsettings: conf.yaml", "python h.py epochs=3"},
		{"python h.py seed=3", lr + "\nsettings: conf.yaml", "python h.py"}, // the seed is a parameter now
		{"unknown train --batch-size 8 lr=1", "parameters: {batch_size: {value: 4}, lr: {value: 2}}", "unknown train --batch-size 4 lr=2"},
		{"unknown -r ${lr} data", lr, "unknown -r 0.1 data"},
		{"sh -c 'echo $lr'", lr, "sh -c 'echo $lr'"},
	} {
		f, _, err := rewriteLine(t, c.line, c.keys)
		if err != nil {
			t.Errorf("%s: %v", c.line, err)
			continue
		}
		first, _ := f.firstTrial()
		if argv, err := f.Argv(first); shell.Quote(argv...) != c.want || f.Spec.SubmitErrors != nil {
			t.Errorf("%s\n runs %s (%v)\n want %s", c.line, shell.Quote(argv...), err, c.want)
		}
	}
}

func TestOptionOfUnknownExtentIsRefused(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"unknown --size 224 224":               "--size ${size}",
		"unknown --fast data":                  "${fast:+--fast}",
		"python t.py --amp --name ${amp:+amp}": "${amp:+--amp}",
		"unknown --no-fast":                    "${fast?:--no-fast}",
	} {
		if _, _, err := rewriteLine(t, line, "parameters: {size: {value: 1}, fast: {value: true}, amp: {value: true}}"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want one that shows %s", line, err, want)
		}
	}
}

func TestVariablesOfALine(t *testing.T) {
	t.Parallel()
	f, warnings, err := rewriteLine(t, "CUDA_VISIBLE_DEVICES=1 LR=3 A=$PWD/x sh env.sh ~/data $NO_SUCH_NAME", "env: {A: old, B: kept}\nparameters: {lr: {value: 1}}")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(f.Spec.Env, f.Spec.Command), "map[A:./x B:kept CUDA_VISIBLE_DEVICES:1] [sh env.sh ${envvar:HOME}/data ${envvar:NO_SUCH_NAME} ${args}]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if text := warnings.Error(); !strings.Contains(text, "NO_SUCH_NAME is not set") || !strings.Contains(text, "all trials share these GPUs") {
		t.Errorf("the warnings are %s", text)
	}
}
