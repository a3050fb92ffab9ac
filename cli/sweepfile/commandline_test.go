package sweepfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/spec"
)

const parserWithLR = "import argparse\np = argparse.ArgumentParser()\np.add_argument('--lr')\np.add_argument('--seed')\n"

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
	"conf.yaml": "ROOT: a\nseed: 0\noptim:\n  lr: 0.5\n",
	"rest.py":   parserWithLR + "p.add_argument('opts', nargs=argparse.REMAINDER)\np.parse_args()\n",
	"yacs.py":   parserWithLR + "p.add_argument('cfg')\np.add_argument('opts', nargs=argparse.REMAINDER)\ncfg.merge_from_list(p.parse_args().opts)\n",
	"opts.py":   parserWithLR + "p.add_argument('-o', '--cfg-options', nargs='+')\np.parse_args()\n",
	"f.py":      "import fire\ndef main(lr, depth=1, seed=0): pass\nfire.Fire(main)\n",
	"fs.py":     "import fire\ndef fit(lr, depth=1): pass\ndef test(path): pass\nfire.Fire({'fit': fit, 'test': test})\n",
	"dist.sh":   "CONFIG=$1\npython -m torch.distributed.launch \\\n  --nproc_per_node=$2 $(dirname \"$0\")/opts.py \\\n  $CONFIG ${@:3}\n",
	"either.sh": "if [ $1 = fit ]; then\n python rest.py \"${@:2}\"\nelse\n python t.py \"${@:2}\"\nfi\n",
	"parsed.sh": "lr=${1#*=}; shift\npython opts.py \"$@\" --lr $lr\n",
	"last.sh":   "RATE=0.9\npython opts.py \"$@\" --lr $RATE\n",
	"agent.py":  parserWithLR + "p.add_argument('opts', nargs=argparse.REMAINDER)\np.parse_args()\nimport wandb\nwandb.config.a\n",
	"own.sh":    "python opts.py -o x=3 \"$@\"\n",
	"swin.py":   "import merge\n" + parserWithLR + "p.add_argument('--opts', nargs='+')\np.parse_args()\n",
	"merge.py":  "def update(args): cfg.merge_from_list(args.opts)\n",
	"keys.py": "import argparse\np = argparse.ArgumentParser()\np.add_argument('--lr')\np.add_argument('cfg')\n" +
		"p.add_argument('opts', nargs=argparse.REMAINDER)\ncfg.merge_from_list(p.parse_args().opts)\n",
	"date.sh":  "python rest.py --seed `date +%s` \"$@\"\n",
	"pairs.py": "import argparse\np = argparse.ArgumentParser()\np.add_argument('--lr')\np.add_argument('--opts', nargs='+')\ncfg.merge_from_list(p.parse_args().opts)\n",
	"env.sh":   "echo loss=${LR:-0.5}\n",
}

func writeProject(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// rewriteLine returns the file with a line as its command, after the rewrite, and the warnings.
func rewriteLine(t *testing.T, line, keys string) (*File, spec.FileErrors, error) {
	t.Helper()
	return rewriteFile(writeProject(t, commandLineProject), fmt.Appendf(nil, "method: grid\ncommand: %s\n%s\n", line, keys))
}

func rewriteFile(dir string, source []byte) (*File, spec.FileErrors, error) {
	source, warnings, err := withCommandList(source, "s.yaml", Options{workDir: dir})
	f := &File{WorkDir: dir, Source: source, sourceWithLine: source}
	if err == nil {
		f.Spec, f.Plan, err = spec.Read(source, "s.yaml")
	}
	return f, warnings, err
}

func TestParametersReplaceTheValuesOfALine(t *testing.T) {
	t.Parallel()
	const lr = "parameters: {lr: {values: [0.1, 0.2]}}"
	const lrAndKey = "parameters: {lr: {value: 1}, a.b: {value: 2}}"
	for _, c := range []struct{ line, keys, want string }{
		{"python rest.py x=3", lrAndKey + "\nrepeat: 2", "python rest.py --lr=1 --seed=0 x=3 a.b=2"},
		{"python rest.py inner --x 3", "parameters: {y: {value: 1}}", "python rest.py inner --x 3 --y=1"},
		{"python yacs.py c X 3", lrAndKey, "python yacs.py --lr=1 c X 3 a.b 2"},
		{"python yacs.py c S [3] X 3", "parameters: {lr: {value: 1}, S: {value: [4, 5]}}", "python yacs.py --lr=1 c X 3 S '[4, 5]'"},
		{"python -m cProfile yacs.py c", lr, "python -m cProfile yacs.py --lr=0.1 c"},
		{"python opts.py -o x=3 --lr 5", lrAndKey, "python opts.py -o x=3 a.b=2 --lr=1"},
		{"python t.py --lr ${LR:-1}", lr, "python t.py --learning-rate=0.1"},
		{"python swin.py", lrAndKey, "python swin.py --lr=1 --opts a.b 2"},
		{"python f.py -l 0.3 5", lr, "python f.py 5 --lr=0.1"},
		{"python rest.py inner --seed 3 --x", "repeat: 2\nparameters: {y: {value: 1}}", "python rest.py inner --seed 0 --x --y=1"},
		{"python opts.py --cfg-options=x=3", "parameters: {a: {parameters: {b: {value: 2}}}}", "python opts.py --cfg-options a.b=2 x=3"},
		{"python opts.py -o X 3", lrAndKey, "python opts.py -o X 3 a.b 2 --lr=1"},
		{"bash dist.sh c 2", lrAndKey, "bash dist.sh c 2 --lr=1 --cfg-options a.b=2"},
		{"bash dist.sh c 2 -o x=3 --lr 5", lrAndKey, "bash dist.sh c 2 -o x=3 a.b=2 --lr 1"},
		{"bash either.sh fit", lr, "bash either.sh fit --lr=0.1"},
		{"python agent.py x=3", "parameters: {a: {parameters: {b: {value: 2}}}}", "python agent.py x=3 " + shell.Quote("--a={'b': 2}")},
		{"python f.py 0.3 5", lr, "python f.py 5 --lr=0.1"},
		{"python f.py 5 --lr 3", "parameters: {depth: {value: 2}}", "python f.py --lr 3 --depth=2"},
		{"python fs.py fit 0.3", lr, "python fs.py fit --lr=0.1"},
		{"python h.py epochs=3 --config-name conf", lr, "python h.py epochs=3 lr=0.1 --config-name conf"},
		{"python h.py --config-name conf", lr, "python h.py --config-name conf lr=0.1"},
		{"deepspeed --module --nnodes 1 t -l 3", "parameters: {lr: {value: 1}, nnodes: {value: 2}}", "deepspeed --module --nnodes 1 t --learning-rate=1 --nnodes=2"},
		{"python sub.py fit", lr, "python sub.py --lr=0.1 fit"},
		{"python t.py ${half?--name=a:--name=b}", "parameters: {half: {value: true}}", "python t.py --name=a"},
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
		"python t.py --amp --name ${amp:+amp}": "${amp?--amp:--no-amp}",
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

func TestBracedVariablesOfALine(t *testing.T) {
	t.Setenv("ROOT", "/r")
	t.Setenv("DATA", "/d")
	for line, want := range map[string]string{
		`A=${DATA}/hf run "${DATA}" -r ${LR}`:            "map[A:${envvar:DATA}/hf] [run ${envvar:DATA} -r ${LR}]",
		`run '${DATA}' '${DATA}/x'`:                      "map[] [run $${DATA} ${DATA}/x ${args}]",
		`sh -c "run ${DATA}"`:                            "map[] [sh -c run ${DATA}]",
		`python h.py a=${ROOT} b=${DATA} c=${UNSET_KEY}`: "map[] [python h.py a=${ROOT} b=${envvar:DATA} c=${UNSET_KEY} ${args}]",
		`UNSET_PATH=src:$UNSET_PATH run`:                 "map[UNSET_PATH:src:${envvar:UNSET_PATH}] [run ${args}]",
	} {
		f, warnings, err := rewriteLine(t, line, "parameters: {LR: {value: 1}}")
		if err != nil || warnings != nil {
			t.Fatalf("%s: %v, %v", line, err, warnings)
		}
		if got := fmt.Sprint(f.Spec.Env, f.Spec.Command); got != want {
			t.Errorf("%s\n got %s\nwant %s", line, got, want)
		}
	}
}

func TestALineKeepsTheListOfItsSweepIfTheArgumentsAreEqual(t *testing.T) {
	t.Parallel()
	const lr = "parameters: {lr: {values: [1, 2]}}"
	for _, c := range []struct {
		line, stored string
		isKept       bool
	}{
		{"unknown --lr 3", `[unknown, --lr, "${lr}"]`, true},
		{"torchrun --module opts", `[torchrun, --module, opts, "${args}"]`, true},
		{"python rest.py x=3", `[python, rest.py, x=3, "${args}"]`, false},
	} {
		f, _, _ := rewriteLine(t, c.line, lr)
		before, _, _ := rewriteLine(t, c.stored, lr)
		if spec.Differences(before.Source, f.Source) == nil {
			t.Errorf("%s still has the list %s", c.line, c.stored)
		}
		if differences := spec.Differences(before.Source, f.AsVersionOf(&sweeps.Sweep{}, before.Spec).Source); (differences == nil) != c.isKept {
			t.Errorf("%s differs from %s in %v", c.line, c.stored, differences)
		}
	}
}

func TestListsKeepTheirOrderAndGetAWarning(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ list, name, want string }{
		{`[python, rest.py, x=3, "${args}"]`, "lr", "opts takes all remaining arguments"},
		{`[python, rest.py, "${args}", x=3]`, "lr", ""},
		{`[python, opts.py, -o, x=3, "${args}"]`, "a.b", "keeps only the last one"},
		{`[python, opts.py, --cfg-options, "${args}"]`, "a.b", ""},
		{`[python, f.py, "0.3", "${args}"]`, "lr", ""},
		{`[python, t.py, "${args}", -l, "0.9", cfg.py]`, "lr", `"-l 0.9" in the command overrides`},
		{`bash own.sh`, "a.b", "keeps only the last one"},
		{`bash own.sh`, "lr", ""},
		{`bash parsed.sh`, "lr", ""},
		{`bash last.sh`, "lr", `"--lr $RATE" in last.sh overrides`},
		{`bash date.sh`, "lr", ""},
		{`[sh, env.sh, "${args}"]`, "depth", `add "$@"`},
	} {
		f, _, _ := rewriteLine(t, c.list, "parameters: {"+c.name+": {values: [1, 2]}}")
		got := ""
		for _, w := range append(f.lintParameters(), f.lintOverriddenParameters(nil)...) {
			got += w.Message
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s has the warnings %q, want %q", c.list, got, c.want)
		}
	}
}

func TestALaterSeedOverridesThatOfTheLine(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"python pairs.py --opts seed 3 W w": "python pairs.py --lr=1 --opts a.b 2 seed 7 W w",
		"python keys.py c seed 3":           "python keys.py --lr=1 c seed 3 a.b 2 seed 7",
		"python opts.py -o x=3 --seed 3":    "python opts.py -o x=3 a.b=2 --seed 3 --lr=1 --seed=7",
		"python f.py 0.3 5 3":               "python f.py 5 --a.b=2 --lr=1 --seed=7",
		"python yacs.py --seed 3 c":         "python yacs.py --seed 3 --lr=1 --seed=7 c a.b 2",
	} {
		f, _, _ := rewriteLine(t, line, "parameters: {lr: {value: 1}, a.b: {value: 2}}")
		trial, _ := f.firstTrial()
		trial.Params["seed"] = int64(7)
		if argv, err := f.Argv(trial); shell.Quote(argv...) != want || f.DescribeMisplacedParam("seed") != "" {
			t.Errorf("%s\n runs %s (%v)\n want %s", line, shell.Quote(argv...), err, want)
		}
	}
}

func TestAWrapperMayForwardNumberedArguments(t *testing.T) {
	t.Parallel()
	dir := writeProject(t, map[string]string{"t.py": parserWithLR, "w.sh": "python t.py $1 $2\n"})
	for line, isRefused := range map[string]bool{"sh w.sh": false, "sh w.sh a b": true} {
		source := "method: grid\nparameters: {lr: {values: [1, 2]}}\ncommand: " + line
		if _, err := checkVariedNames([]byte(source), "s.yaml", "w.sh", []string{"lr"}, Options{workDir: dir}); (err != nil) != isRefused {
			t.Errorf("%s has the error %v", line, err)
		}
	}
}
