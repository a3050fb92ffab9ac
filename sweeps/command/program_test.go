package command

import (
	"strings"
	"testing"

	"swath/sweeps"
)

// Each program takes ${args} in the way that its source says.
func TestProgramsTakeTheirParameters(t *testing.T) {
	const argparse = "import argparse\nparser = argparse.ArgumentParser()\n"
	for _, c := range []struct {
		name, file, source string
		params             sweeps.Params
		want               string // the words, with | between them
	}{
		{"nothing known", "t.py", "print(1)", sweeps.Params{"batch_size": int64(32), "amp": true}, "--amp=True|--batch_size=32"},
		{"dashes", "t.py", argparse + `parser.add_argument('--batch-size', '-b', type=int, help="it's (only) a number")`, sweeps.Params{"batch_size": int64(32)}, "--batch-size=32"},
		{"ConfigArgParse", "t.py", "seen.add('x')\ngroup = parser.add_argument_group('Model')\ngroup.add('--layers', '-layers', type=int)\ngroup.add('--share', '-share', action='store_true')", sweeps.Params{"layers": int64(2), "share": true}, "--layers=2|--share"},
		{"as declared", "t.py", argparse + `parser.add_argument("--batch_size")` + "\n# add_argument('--batch-size')\n", sweeps.Params{"batch_size": int64(32)}, "--batch_size=32"},
		{"one dash", "t.py", argparse + `parser.add_argument('-lr', type=float)`, sweeps.Params{"lr": 0.1}, "-lr=0.1"},
		{"flags", "t.py", argparse + "parser.add_argument('--tied', action='store_true')\nparser.add_argument('--no-bias', dest='bias', action='store_false')\nparser.add_argument('--amp', action=argparse.BooleanOptionalAction)",
			sweeps.Params{"tied": true, "bias": false, "amp": false}, "--no-amp|--no-bias|--tied"},
		{"flags left out", "t.py", argparse + "parser.add_argument('--tied', action='store_true')\nparser.add_argument('--no-bias', dest='bias', action='store_false')",
			sweeps.Params{"tied": false, "bias": true}, ""},
		{"a flag that is on by default", "t.py", argparse + "parser.add_argument('--use_gpu', action='store_true', default=True)\nparser.add_argument('--no_use_gpu', dest='use_gpu', action='store_false')",
			sweeps.Params{"use_gpu": false}, "--no_use_gpu"},
		{"a flag by its own name", "t.py", argparse + "parser.add_argument('--no-bias', dest='bias', action='store_false')", sweeps.Params{"no_bias": true}, "--no-bias"},
		{"a flag that unsets what it is named for", "t.py", argparse + "parser.add_argument('--cuda', action='store_false')\nparser.add_argument('--distil', action='store_false')",
			sweeps.Params{"cuda": false, "distil": true}, "--cuda"},
		{"Python's bool reads False as true", "t.py", argparse + "parser.add_argument('--amp', type=bool)", sweeps.Params{"amp": false}, "--amp="},
		{"whole numbers", "t.py", argparse + "parser.add_argument('n', type=int)\nparser.add_argument('--batch', type=int)\nparser.add_argument('--lr', type=float)", sweeps.Params{"batch": 984.0, "lr": 1.0, "n": 3.0}, "3|--batch=984|--lr=1.0"},
		{"a value that may be left out", "t.py", argparse + "parser.add_argument('--shuffle', type=str2bool, nargs='?', const=True, default=True)", sweeps.Params{"shuffle": false}, "--shuffle=False"},
		{"several values", "t.py", argparse + "parser.add_argument('--dims', type=int, nargs='+')\nparser.add_argument('--tag', action='append')", sweeps.Params{"dims": []any{int64(64), int64(32)}, "tag": []any{"a", "b"}}, "--dims|64|32|--tag=a|--tag=b"},
		{"by position", "t.py", argparse + "parser.add_argument('alpha')\nparser.add_argument('beta')\nparser.add_argument('--lr')", sweeps.Params{"beta": 2.0, "lr": 0.1, "alpha": 1.5}, "1.5|2.0|--lr=0.1"},
		{"sys.argv", "t.py", "import sys\nalpha = float(sys.argv[1]) if len(sys.argv) > 1 else 0.5\nratio = float(sys.argv[2])", sweeps.Params{"alpha": 0.1, "ratio": 0.7}, "0.1|0.7"},
		{"several by position", "t.py", argparse + "parser.add_argument('files', nargs='+')\nparser.add_argument('--lr')", sweeps.Params{"files": []any{"a", "b"}, "lr": 0.1}, "a|b|--lr=0.1"},
		{"a rest by position", "t.py", argparse + "parser.add_argument('script')\nparser.add_argument('args', nargs=argparse.REMAINDER)\nparser.add_argument('--lr')", sweeps.Params{"script": "a", "lr": 0.1}, "--lr=0.1|a"},
		{"click", "t.py", "@click.command()\n@click.option('--max-depth', type=int)\n@click.option('--shuffle/--no-shuffle')\n@click.option('--quiet', is_flag=True)\ndef f(): pass",
			sweeps.Params{"max_depth": int64(3), "shuffle": false, "quiet": true}, "--max-depth=3|--quiet|--no-shuffle"},
		{"a subcommand of click", "t.py", "@click.group()\ndef cli(): pass\n\n@cli.command('fit')\n@click.option('--lr')\ndef train(lr): pass\n\n@cli.command()\n@click.option('--port')\ndef serve_all(port): pass",
			sweeps.Params{"lr": 0.1}, "fit|--lr=0.1"},
		{"absl", "t.py", "flags.DEFINE_float('lr', 0.1, '')\nflags.DEFINE_list('dims', [], '')", sweeps.Params{"lr": 0.1, "dims": []any{int64(1), int64(2)}}, "--dims=1,2|--lr=0.1"},
		{"typer", "t.py", "import typer\ndef main(batch_size: int = 3): pass\ntyper.run(main)", sweeps.Params{"batch_size": int64(3), "amp": false}, "--no-amp|--batch-size=3"},
		{"Hydra", "t.py", "@hydra.main(config_path='conf')\ndef main(cfg): pass", sweeps.Params{"model": "mlp", "optimizer": map[string]any{"lr": 0.1}}, "model=mlp|optimizer.lr=0.1"},
		{"yacs", "t.py", argparse + "parser.add_argument('--config-file')\nparser.add_argument('opts', nargs=argparse.REMAINDER)\ncfg.merge_from_list(args.opts)",
			sweeps.Params{"SOLVER": map[string]any{"BASE_LR": 0.1}, "config_file": "a.yml"}, "--config-file=a.yml|SOLVER.BASE_LR|0.1"},
		{"Lightning", "t.py", "cli = LightningCLI(Model)", sweeps.Params{"model": map[string]any{"lr": 0.1}}, "--model.lr=0.1"},
		{"tyro", "t.py", "args = tyro.cli(Args)", sweeps.Params{"amp": true, "opt": map[string]any{"lr": 0.1, "nesterov": false}}, "--amp|--opt.lr=0.1|--opt.no-nesterov"},
		{"subcommands of argparse", "t.py", argparse + "parser.add_argument('--seed')\nsubs = parser.add_subparsers()\nfit = subs.add_parser('fit')\nfit.add_argument('--lr')\nfit.add_argument('--data')\ntest = subs.add_parser('test')\ntest.add_argument('--data')",
			sweeps.Params{"lr": 0.1, "data": "d", "seed": int64(1)}, "--seed=1|fit|--data=d|--lr=0.1"},
		{"docopt", "t.py", "\"\"\"Trains.\n\nUsage:\n    t.py fit --src=<file> [options]\n    t.py test [options] MODEL\n\nOptions:\n    -n N, --hidden-size N  width [default: 3]\n    --input-feed           feed  --fast\n\"\"\"\nargs = docopt(__doc__)",
			sweeps.Params{"src": "a", "hidden_size": int64(3), "input_feed": true}, "--hidden-size=3|--input-feed|fit|--src=a"},
		{"docopt's arguments", "t.R", "doc <- 'Usage: t.R <depth> [--lr=<x>] [--fast]'\ndocopt(doc)", sweeps.Params{"depth": int64(2), "lr": 0.1, "fast": true}, "2|--fast|--lr=0.1"},
		{"sacred", "t.py", "from sacred import Experiment", sweeps.Params{"C": 1.0, "opt": map[string]any{"name": "a b"}}, "with|C=1.0|opt.name=a b"},
		{"Metaflow", "t.py", "class Train(FlowSpec):\n    lr = Parameter('lr')", sweeps.Params{"lr": 0.1}, "run|--lr=0.1"},
		{"an option for all others", "t.py", argparse + "parser.add_argument('--cfg-options', nargs='+', action=DictAction)\nparser.add_argument('config')",
			sweeps.Params{"config": "c.py", "optim": map[string]any{"lr": 0.1, "type": "SGD"}}, "c.py|--cfg-options|optim.lr=0.1|optim.type=SGD"},
		{"gin", "t.py", "flags.DEFINE_multi_string('gin_bindings', [], '')", sweeps.Params{"train.lr": 0.1, "train.model": "@MLP()", "train.name": "a"}, "--gin_bindings=train.lr=0.1|--gin_bindings=train.model=@MLP()|--gin_bindings=train.name='a'"},
		{"yacs behind an option", "t.py", argparse + "parser.add_argument('--opts', nargs='+')\ncfg.merge_from_list(args.opts)", sweeps.Params{"TRAIN.LR": 0.1}, "--opts|TRAIN.LR|0.1"},
		{"a Makefile", "Makefile", "LR = 1\ntrain:\n\ttrain --lr $(LR)", sweeps.Params{"lr": 0.1}, "LR=0.1"},
		{"a notebook", "t.ipynb", `{"cells": [{"cell_type": "code", "source": ["lr = 1\n"]}]}`, sweeps.Params{"lr": 0.1, "n": int64(3)}, "-p|lr|0.1|-p|n|3"},
		{"options that a function adds", "t.py", "def common(parser):\n    parser.add_argument('--lr')\ndef main():\n    parser = argparse.ArgumentParser()\n    parser.add_argument('--seed')\n    subs = parser.add_subparsers()\n    fit = subs.add_parser('fit')\n    common(fit)\n    fit.add_argument('--width')\n",
			sweeps.Params{"lr": 0.1, "seed": int64(1), "width": int64(8)}, "--seed=1|fit|--lr=0.1|--width=8"},
		{"typer with subcommands", "t.py", "app = typer.Typer()\n@app.command()\ndef train_all(lr: float = 0.1, batch_size: int = 3):\n    pass\n@app.command()\ndef evaluate(model: str): pass", sweeps.Params{"lr": 0.1, "batch_size": int64(3)}, "train-all|--batch-size=3|--lr=0.1"},
		{"typer with one command", "t.py", "app = typer.Typer()\n@app.command()\ndef train(lr: float = typer.Option(..., '-rate')): pass", sweeps.Params{"rate": 0.1}, "-rate=0.1"},
		{"fire with a class", "t.py", "import fire\nclass Trainer:\n    def __init__(self): pass\n    def fit(self, lr=0.1, n: int = 3): pass\n    def test(self, path): pass\nfire.Fire(Trainer)", sweeps.Params{"lr": 0.1}, "fit|--lr=0.1"},
		{"fire with a function", "t.py", "import fire\ndef fit(lr=0.1): pass\nfire.Fire(fit)", sweeps.Params{"lr": 0.1}, "--lr=0.1"},
		{"R's arguments", "t.R", "n = as.integer(commandArgs(TRUE)[1])\nargs <- commandArgs()\nm <- args[2]", sweeps.Params{"m": int64(2), "n": int64(1)}, "1|2"},
		{"names among the arguments", "t.R", "args <- commandArgs(trailingOnly=TRUE)\nn <- args[which(args==\"--n-tree\")+1]", sweeps.Params{"n_tree": int64(2)}, "--n-tree|2"},
		{"getopts", "train.sh", "while getopts \"l:v\" o; do :; done", sweeps.Params{"l": 0.1, "v": true}, "-l|0.1|-v"},
		{"a case", "train.sh", "case \"$1\" in\n  -l|--lr) lr=\"$2\"; shift 2;;\n  --fast) fast=1; shift;;\n  --width=*) width=\"${1#*=}\";;\nesac", sweeps.Params{"lr": 0.1, "fast": true, "width": int64(3)}, "--fast|--lr|0.1|--width=3"},
		{"a shell's arguments", "train.sh", "lr=${1:-0.1}\nwidth=$2\n", sweeps.Params{"lr": 0.1, "width": int64(3)}, "0.1|3"},
		{"a shell's arguments for another program", "train.sh", "awk '{print $3}' data\npython t.py --lr $1 --batch-size=\"${2:-8}\" n=$3\n", sweeps.Params{"lr": 0.1, "batch_size": int64(3), "n": int64(1)}, "0.1|3|1"},
		{"a shell's argument with its name", "train.sh", "lr=${1#--lr=}\n", sweeps.Params{"lr": 0.1}, "--lr=0.1"},
		{"sys.argv without the program", "t.py", "args = sys.argv[1:]\nalpha = float(args[0])\nratio = float(args[1])", sweeps.Params{"alpha": 0.1, "ratio": 0.7}, "0.1|0.7"},
		{"a function with these", "t.py", "def main(argv):\n  alpha = float(argv[0])\n  if len(argv) > 1:\n    ratio = float(argv[1])\nmain(sys.argv[1:])", sweeps.Params{"alpha": 0.1, "ratio": 0.7}, "0.1|0.7"},
		{"sys.argv with its name", "t.py", "lr = float(sys.argv[1].split('=')[1])", sweeps.Params{"lr": 0.1}, "--lr=0.1"},
		{"R", "train.R", "make_option(c(\"-d\", \"--max-depth\"), type = \"integer\")\nmake_option(\"--fast\", action = \"store_true\")", sweeps.Params{"max_depth": int64(3), "fast": true}, "--fast|--max-depth=3"},
		{"values outside Python", "train.jl", "", sweeps.Params{"fast": true}, "--fast=true"},
		{"a binary", "nn", "\x7fELF", sweeps.Params{"l": 0.1, "epochs": int64(3)}, "--epochs=3|-l|0.1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			task := sweeps.Task{Program: c.file, Command: []string{"x", "${args}"}}
			line, err := Line(&task, c.params, Values{Program: ReadProgram([]Source{{c.file, []byte(c.source)}})})
			if got := strings.Join(line[1:], "|"); err != nil || got != c.want {
				t.Errorf("%s, %v; want %s", got, err, c.want)
			}
		})
	}
}

// The modules that a program imports declare options, too. Of two options by one name, the first counts.
func TestModulesDeclareOptions(t *testing.T) {
	const parser, parse = "import argparse\nparser = argparse.ArgumentParser()\n", "opt = parser.parse_args()\n"
	for _, c := range []struct {
		name    string
		sources []string // the program and its modules
		want    string
	}{
		{"none in the program itself", []string{"from options import parse", "p.add_argument('--batch-size')", "p.add_argument('--batch_size')\np.add_argument('--fast', action='store_true')"}, "--batch-size=1|--fast"},
		{"a class that extends another", []string{
			"from options.train import TrainOptions\nopt = TrainOptions().parse()",
			"class TrainOptions(BaseOptions):\n    def initialize(self, parser):\n        parser = BaseOptions.initialize(self, parser)\n        parser.add_argument('--fast', action='store_true')",
			"class BaseOptions:\n    def initialize(self, parser):\n        parser.add_argument('--batch-size')\n    def parse(self):\n        return self.initialize(argparse.ArgumentParser()).parse_args()",
		}, "--batch-size=1|--fast"},
		{"a function that adds to the parser", []string{parser + "parser.add_argument('--batch-size')\nmodel.add_options(parser)\n" + parse, "def add_options(p):\n    p.add_argument('--fast', action='store_true')\n"}, "--batch-size=1|--fast"},
		{"options beside an argument by position", []string{parser + "parser.add_argument('batch_size')\nmodel.add_options(parser)\n" + parse, "def add_options(p):\n    p.add_argument('--fast', action='store_true')\n"}, "1|--fast"},
		{"a subcommand of a group elsewhere", []string{"@click.group()\ndef cli(): pass\ncli.add_command(fit)\n", "@click.command()\n@click.argument('batch_size')\n@click.option('--fast/--slow')\ndef fit(): pass\n"}, "fit|1|--fast"},
		{"another program that is only used", []string{parser + "parser.add_argument('--lr')\n" + parse, parser + "parser.add_argument('--fast', action='store_true')\n" + parse}, "--batch_size=1|--fast=True"},
		{"what a module does when it is started", []string{parser + "parser.add_argument('--lr')\n" + parse, "def f(): pass\n\nif __name__ == '__main__':\n    parser.add_argument('--batch-size')\n"}, "--batch_size=1|--fast=True"},
		{"absl", []string{"flags.DEFINE_float('lr', 0.1, '')", "flags.DEFINE_multi_string('fast', [], '')"}, "--batch_size=1|--fast=True"},
		{"fields of a class elsewhere", []string{"from config import Args\nargs = tyro.cli(Args)", "@dataclass\nclass Args(Base):\n    fast: bool = False", "class Base:\n    batch_size: tyro.conf.Positional[int]"}, "1|--fast"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var files []Source
			for _, text := range c.sources {
				files = append(files, Source{"t.py", []byte(text)})
			}
			got := ReadProgram(files).expandArgs(nil, sweeps.Params{"batch_size": int64(1), "fast": true}, []string{"batch_size", "fast"})
			if strings.Join(got, "|") != c.want {
				t.Errorf("got %q, want %s", got, c.want)
			}
		})
	}
}

func TestProgramsRunWithoutAnInterpreter(t *testing.T) {
	for _, c := range []struct {
		file, text string
		want       string
	}{
		{"train.py", "#!/usr/bin/env bash\n", "python train.py"},
		{"train", "#!/usr/bin/env python3\n", "python train"},
		{"train.sh", "#!/bin/bash -e\n", "/bin/bash -e train.sh"},
		{"train.sh", "echo\n", "sh train.sh"},
		{"fit.R", "x <- 1\n", "Rscript fit.R"},
		{"nn", "\x7fELF\x02", "./nn"},
		{"bin/nn", "\x7fELF\x02", "bin/nn"},
	} {
		task := sweeps.Task{Program: c.file, Command: TaskCommand(nil, none)}
		line, err := Line(&task, nil, Values{Windows: true, Program: ReadProgram([]Source{{c.file, []byte(c.text)}})})
		if got := strings.Join(line, " "); err != nil || got != c.want {
			t.Errorf("%s: %s, %v; want %s", c.file, got, err, c.want)
		}
	}
	task := sweeps.Task{Program: "svm-train", Command: TaskCommand(nil, none)}
	if line, err := Line(&task, sweeps.Params{"c": int64(1)}, Values{Windows: true, Program: ReadProgram(nil)}); err != nil || strings.Join(line, " ") != "svm-train -c 1" {
		t.Errorf("an installed program: %q, %v", line, err)
	}
}

// A script that passes its arguments on takes them as the program does.
func TestScriptsThatWrapAProgram(t *testing.T) {
	program := ReadProgram([]Source{
		{"run.sh", []byte("#!/bin/bash -e\nexport X=1\npython src/t.py --epochs 3 \"$@\"\n")},
		{"own.py", []byte("parser.add_argument('--fast')")},
		{"t.py", []byte("import argparse\np = argparse.ArgumentParser()\np.add_argument('--batch-size')\np.add_argument('--fast', action='store_true')")},
	})
	task := sweeps.Task{Program: "run.sh", Command: TaskCommand(nil, none)}
	line, err := Line(&task, sweeps.Params{"batch_size": int64(1), "fast": true}, Values{Windows: true, Program: program})
	if got := strings.Join(line, " "); err != nil || got != "/bin/bash -e run.sh --batch-size=1 --fast" {
		t.Errorf("%s (%v)", got, err)
	}
}

func TestParametersAreNamedInACommand(t *testing.T) {
	p := sweeps.Params{"lr": 0.1, "dims": []any{int64(1), int64(2)}, "fast": true, "slow": false, "model": map[string]any{"depth": int64(3)}, "program": "p"}
	for _, c := range []struct{ command, want string }{
		{"x -l ${lr} data", "x -l 0.1 data"},
		{"x --lr=${lr} --out=runs/${lr}-${model.depth}", "x --lr=0.1 --out=runs/0.1-3"},
		{"x --dims ${dims}", "x --dims 1 2"},
		{"x --dims=${dims}", "x --dims=[1, 2]"},
		{"x ${fast:+--fast} ${slow:+--slow} ${none:+-n}", "x --fast"},
		{"x a=${now:%Y}/${other} $${lr}", "x a=${now:%Y}/${other} ${lr}"},
		{"sh -c echo:${lr} ${lr}", "sh -c echo:${lr} 0.1"},
		{"x dir=a/${lr} ${args_override_hydra}", "x dir=a/${lr} ++dims=[1, 2] ++fast=True ++lr=0.1 ++model.depth=3 ++program=p ++slow=False"},
	} {
		line, err := Line(&sweeps.Task{Command: strings.Fields(c.command)}, p, Values{})
		if got := strings.Join(line, " "); err != nil || got != c.want {
			t.Errorf("%s: %s, %v; want %s", c.command, got, err, c.want)
		}
	}
}

// A compiled program has the options that it compares its arguments with as text.
func TestBinariesNameTheirOptions(t *testing.T) {
	p := ReadBinary([]byte("\x7fELF\x00-eta\x00--cuts\x00--gap=\x00-x y\x00vector-size\x00"))
	got := p.expandArgs(nil, sweeps.Params{"cuts": true, "eta": 0.1, "gap": int64(1), "vector_size": int64(5), "x": true}, []string{"cuts", "eta", "gap", "vector_size", "x"})
	if want := "--cuts -eta 0.1 --gap=1 --vector_size=5 --x=True"; strings.Join(got, " ") != want {
		t.Errorf("%q, want %s", got, want)
	}
}

// The help in a compiled program can say how it takes other parameters.
func TestBinariesTakeKeysAndValues(t *testing.T) {
	p := ReadBinary([]byte("\x7fELF\x00    -a, --algorithm=NAME    training algorithm\n    -p, --set=NAME=VALUE    set a parameter\n\x00"))
	got := p.expandArgs(nil, sweeps.Params{"algorithm": "ap", "c2": 0.1}, []string{"algorithm", "c2"})
	if want := "--algorithm=ap --set=c2=0.1"; strings.Join(got, " ") != want {
		t.Errorf("%q, want %s", got, want)
	}
}

// A program that reads no arguments gets the parameters whose names it reads from its environment. The others are named.
func TestProgramsThatReadNoArguments(t *testing.T) {
	params := sweeps.Params{"lr": 0.1, "width": int64(3)}
	for _, c := range []struct{ name, file, source, unread, env string }{
		{"nothing", "t.py", "def f(): lr = 0.1\nprint(model.parameters(), x.argmax())", "lr width", ""},
		{"the environment", "t.py", "import os\nlr = float(os.environ.get('LR', 0.1))", "width", "LR=0.1"},
		{"arguments", "t.py", "import sys\nrun(sys.argv[1:])", "", ""},
		{"another program's main", "t.py", "from trainer.cli import main\nmain()", "", ""},
		{"the parameters' file", "t.py", "json.load(open(os.environ['SWATH_PARAMS']))", "", ""},
		{"a shell's variables", "t.sh", "width=4\nlr=${LR:-0.1}\n./train $lr $width", "width", "LR=0.1"},
		{"a shell's arguments", "t.sh", "./train \"$@\"", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := ReadProgram([]Source{{c.file, []byte(c.source)}})
			unread, _ := p.Parse(nil).UnreadParams([]string{"lr", "width"})
			if got := strings.Join(unread, " "); got != c.unread {
				t.Errorf("%q are unread, want %q", got, c.unread)
			}
			if got := strings.Join(Values{Program: p}.ParamEnvVars(nil, params), " "); got != c.env {
				t.Errorf("variables %q, want %q", got, c.env)
			}
		})
	}
}

// The script behind sh -c has macros of the shell. Parameters that it names are its variables.
func TestScriptsInACommandGetTheirVariables(t *testing.T) {
	params := sweeps.Params{"lr": 0.5, "width": int64(4), "fast": true}
	for _, c := range []struct {
		items []string
		want  string
	}{
		{[]string{"sh", "-c", "train --rate=${lr} $fast $lr"}, "fast=true lr=0.5"},
		{[]string{"sh", "-c", "train $1 $other", "sh", "${lr}"}, ""},
		{[]string{"bash", "-c", "train $((2 * (width + 1))) lr; (( steps = width ))"}, "width=4"},
		{[]string{"train", "${lr}"}, ""},
	} {
		if got := strings.Join(Values{}.ParamEnvVars(c.items, params), " "); got != c.want {
			t.Errorf("%q: variables %q, want %q", c.items, got, c.want)
		}
	}
}

// What is unread is said with the change that lets the program read it.
func TestConstantsOfAProgramAreReplaced(t *testing.T) {
	notebook := func(tags string) string {
		return `{"cells": [{"cell_type": "code", "metadata": {"tags": [` + tags + `]}, "source": "lr = 1"}, {"cell_type": "code", "source": ["width = 3\n", "print(lr)"]}]}`
	}
	for _, c := range []struct{ name, file, source, unread, advice string }{
		{"a number", "t.py", "import torch\nlr = 1e-2 # rate\nwidth = [3]", "lr width", "replace line 2 with `import os; lr = float(os.environ.get(\"LR\", 1e-2))`"},
		{"whole numbers and texts", "t.py", "LR='a'\nwidth = 3\n", "lr width", "replace line 1 with `import os; LR = os.environ.get(\"LR\", 'a')`, and replace line 2 with `import os; width = int(os.environ.get(\"WIDTH\", 3))`"},
		{"a function", "t.py", "def main():\n    lr = 0.1\n    width = 3\n    fit(lr=lr)\ndef test():\n    width = 4\n", "lr width", "replace line 2 with `import os; lr = float(os.environ.get(\"LR\", 0.1))`"},
		{"arguments of calls", "t.py", "fit(model, lr=0.1, width=3)\ntest(width=3)\n", "lr width", "make it read its arguments, or the environment variables LR, WIDTH"},
		{"an entry of a dictionary", "t.py", "t = Trainer(net, optimizer_param={'lr': 0.001})\nnet.save_params('params.pkl')\n", "lr width", "write `'lr': float(os.environ.get(\"LR\", 0.001))` in line 1, and import os"},
		{"beside an argument by position", "t.py", "from transformers.training_args import TrainingArguments\nimport sys\nwidth = sys.argv[1] if len(sys.argv) > 1 else 8\nlr = 4\nargs = TrainingArguments(lr)\n", "lr",
			"replace line 4 with `import os; lr = int(os.environ.get(\"LR\", 4))`"},
		{"settings of another module", "t.py", "from config import cfg\nlr = 0.1\n", "", ""},
		{"after the replacement", "t.py", `import os; lr = float(os.environ.get("LR", 1e-2))`, "width", "make it read its arguments, or the environment variable WIDTH"},
		{"a config file", "t.py", "config = yaml.safe_load(open('config.yaml'))\nwandb.init(config=config)", "lr width",
			"make it read its arguments, or the environment variables LR, WIDTH"},
		{"settings in a file that a sweep can change", "t.py", "config = yaml.safe_load(open(os.environ.get(\"CONFIG\", 'config.yaml')))", "", ""},
		{"a shell's arguments without names", "t.sh", "fit $1 $2 --width $WIDTH\n", "lr", "it takes positional arguments, so list the parameters in their order, as in command: [\"${interpreter}\", \"${program}\", \"${lr}\"]"},
		{"a Makefile", "Makefile", "all:\n\ttrain --lr $(LR)", "width", "use $(width) in it"},
		{"a Makefile with conditions", "Makefile", "ifdef LR\nifndef WIDTH\n", "", ""},
		{"a Makefile with others", "Makefile", "-include $(PORT).mak\n", "", ""},
		{"a notebook", "t.ipynb", notebook(""), "", ""},
		{"a notebook that assigns twice", "t.ipynb", strings.Replace(notebook(""), "print(lr)", "lr = 2", 1), "lr", "remove the second assignment of lr, in cell 2"},
		{"a notebook in R", "t.ipynb", `{"metadata": {"kernelspec": {"language": "R"}}, "cells": [{"cell_type": "code", "source": "lr = 1; f(width)"}]}`, "lr",
			"assign lr in a cell that has the tag `parameters`, and use it only in later cells"},
		{"a notebook with parameters", "t.ipynb", notebook(`"parameters"`), "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			const module = "def fit(*args, **params):\n    return args\n" // the parameters of functions are not those of the program
			unread, advice := ReadProgram([]Source{{c.file, []byte(c.source)}, {c.file, []byte(module)}}).Parse(nil).UnreadParams([]string{"lr", "width"})
			if got := strings.Join(unread, " "); got != c.unread || advice != c.advice {
				t.Errorf("%q are unread: %s\nwant %q: %s", got, advice, c.unread, c.advice)
			}
		})
	}
}

// A number in the source of a program with other options can become one.
func TestHowToAddAnOption(t *testing.T) {
	const source = "import argparse\nwidth = 8\nparser = argparse.ArgumentParser()\nparser.add_argument('--data')\nargs = parser.parse_args()\n" +
		"config = {\"lr\": 3e-2, \"steps\": 3}\nfit(depth=2)\nfit(depth=3)\n"
	p := ReadProgram([]Source{{Name: "t.py", Text: []byte(source)}})
	for _, c := range []struct{ name, want string }{
		{"lr", "put `parser.add_argument(\"--lr\", type=float, default=3e-2)` before line 5, and write `args.lr` in place of 3e-2 in line 6"},
		{"steps", "put `parser.add_argument(\"--steps\", type=int, default=3)` before line 5, and write `args.steps` in place of 3 in line 6"},
		{"width", "add it to the script"}, // before the arguments are read
		{"depth", "add it to the script"}, // twice
		{"other", "add it to the script"},
	} {
		if got := p.HintToAddOptions([]string{c.name}); got != c.want {
			t.Errorf("%s: %s\nwant %s", c.name, got, c.want)
		}
	}
}

// Trials write where an option says, so that each can have a directory of its own.
func TestOptionsThatNameAnOutput(t *testing.T) {
	const source = "import argparse\nparser = argparse.ArgumentParser()\n"
	for _, c := range []struct{ option, want string }{
		{"'--save', default='model.pt'", "model.pt"}, {"'--work-dir', '-o', default='out'", "out"}, {"'--output_path', default=\"runs/a\"", "runs/a"},
		{"'--save-strategy', default='epoch'", ""}, {"'--output-format', default='.png'", ""}, {"'--save', default=''", ""}, {"'--save-path'", ""},
		{"'--checkpoints', default='./ckpt/'", "./ckpt/"}, {"'--ckpt_dir', default='c'", "c"}, {"'--checkpoint_dir'", ""}, {"'--checkpoint', default='base.pt'", ""},
		{"'--data-dir', default='data'", ""}, {"'--save', type=int, default=3", ""}, {"'--out-dim', default='a/b'", ""},
	} {
		p := ReadProgram([]Source{{Name: "t.py", Text: []byte(source + "parser.add_argument(" + c.option + ")\nargs = parser.parse_args()\n")}})
		if got := p.Declarations()[0].DefaultOutputPath(); got != c.want {
			t.Errorf("%s names the output %q, want %q", c.option, got, c.want)
		}
	}
}
