package spec

import (
	"strings"
	"testing"

	"swath/sweeps/command"
)

func TestAProgramGetsAFirstSweep(t *testing.T) {
	const head = "import argparse\nparser = argparse.ArgumentParser()\n"
	for _, c := range []struct {
		name, source string
		given        []string
		points       string // of the sweep
		missing      string
		settings     string // in the program's file
	}{
		{"the likeliest option varies", head + `parser.add_argument('--epochs', type=int, default=10)
parser.add_argument('--batch-size', type=int, default=32)
parser.add_argument('--learning-rate', '-l', type=float, default=3e-4)
parser.add_argument('--dropout', type=float, default=0.5)
parser.add_argument('--device', default=(
    "cuda" if torch.cuda.is_available() else "cpu"))`, nil, "learning_rate (3e-5, 0.0003, 0.003)", "", ""},
		{"options about the same", head + "parser.add_argument('--min_lr', type=float, default=1e-5)\nparser.add_argument('--learning_rate', type=float, default=1e-3)\nparser.add_argument('--test_batch', type=int, default=64)\nparser.add_argument('--momentum', type=float, default=0.9)", nil, "learning_rate (0.0001, 0.001, 0.01)", "", ""},
		{"chosen values stay", head + "parser.add_argument('--lr', type=float, default=0.1)\nparser.add_argument('--width', type=int, default=8)", []string{"lr=0.5", "more=x"}, "lr (0.5) more (x)", "", ""},
		{"chosen texts", head + "parser.add_argument('--lr', type=float, default=0.1)\nparser.add_argument('--out')", []string{"out=${artifacts}/a, b"}, "lr (0.01, 0.1, 1.0) out (${artifacts}/a, b)", "", ""},
		{"options with unusual names", head + "parser.add_argument('--C', type=float, default=1.0)\nparser.add_argument('--seed', type=int, default=3)\nparser.add_argument('--kernel', choices=['rbf', 'linear'])", nil, "C (0.1, 1.0, 10.0)", "", ""},
		{"details of a schedule", head + `parser.add_argument('--lr', type=float, default=None)
parser.add_argument('--lr-noise-pct', type=float, default=0.67)
parser.add_argument('--lr-base', type=float, default=0.1)
parser.add_argument('--warmup-lr', type=float, default=1e-5)
parser.add_argument('--decay-rate', type=float, default=0.1)
parser.add_argument('--lr-decay', type=float, default=0.5)
parser.add_argument('--mixup-rate', type=float, default=0.5)
parser.add_argument('--model-ema-decay', type=float, default=0.9998)`, nil, "lr_base (0.01, 0.1, 1.0)", "", ""},
		{"one of few choices", head + "parser.add_argument('--kernel', choices=['rbf', 'linear'])\nparser.add_argument('--norm', choices=['l1', 'l2'])", nil, "kernel (rbf, linear)", "", ""},
		{"classes in a variable", "class Model:\n    width: int = 8\nclass Run:\n    lr: float = 0.1\ndef main():\n    first = (Model,)\n    classes: list = list(first)\n    classes.append(Run)\n    TrlParser(classes, prog=prog)", nil, "lr (0.01, 0.1, 1.0)", "", ""},
		{"a subclass of a parser", "class MyParser(HfArgumentParser): pass\nclass RunConfig:\n    lr: float = 0.1\nclass OtherConfig:\n    width: int = 8\nkinds = [RunConfig]\nMyParser(kinds)\nOutputParser(schema=OtherConfig)", nil, "lr (0.01, 0.1, 1.0)", "", ""},
		{"choices", head + "parser.add_argument('--optimizer', choices=['adam', 'sgd'], default='adam')", nil, "optimizer (adam, sgd)", "", ""},
		{"a required option", head + "parser.add_argument('data')\nparser.add_argument('--lr', type=float, default=0.1)", []string{"data=faces"}, "data (faces) lr (0.01, 0.1, 1.0)", "", ""},
		{"a required option without a value", head + "parser.add_argument('--data', required=True)\nparser.add_argument('--lr', type=float, default=0.1)", nil, "data (null) lr (0.01, 0.1, 1.0)", "data", ""},
		{"one trial", head + "parser.add_argument('--batch-size', type=int, default=8)\nparser.add_argument('--lr', type=float, default=0.1)", []string{"lr=0.7"}, "lr (0.7)", "", ""},
		{"typer", "import typer\ndef main(data: str, lr: float = 0.1): pass\ntyper.run(main)", nil, "data (null) lr (0.01, 0.1, 1.0)", "data", ""},
		{"fields with comments", "from tap import Tap\nclass Args(Tap):\n    lr: float = 0.1  # rate, of the optimizer\n    width: int = 8\nArgs().parse_args()", nil, "lr (0.01, 0.1, 1.0)", "", ""},
		{"arguments with comments", head + "parser.add_argument('--lr',  # rate\n    type=float, default=0.1,  # tuned\n)", nil, "lr (0.01, 0.1, 1.0)", "", ""},
		{"Lightning", "class Net(LightningModule):\n    def __init__(self, width: int = 8, learning_rate=0.1):\n        self.depth: int = 3\nclass Data(LightningDataModule):\n    def __init__(self, batch_size: int = 32): pass\ncli = LightningCLI(Net, Data, seed_everything_default=1)", nil, "model.learning_rate (0.01, 0.1, 1.0)", "", ""},
		{"constants", "import torch\ninput_size = 784\nhidden_size = 500\nlearning_rate = 0.001\nprint(1)", nil, "learning_rate (0.0001, 0.001, 0.01)", "", ""},
		{"a constant beside an option", head + "parser.add_argument('--steps', type=int, default=15)\nargs = parser.parse_args()\nlr = 0.8\nfit(depth=2)\nfit(depth=3)", nil, "lr (0.4, 0.8, 0.9)", "", ""},
		{"variables", "import os\nwidth = int(os.environ.get('WIDTH', 64))\nlr = float(os.getenv(\"LR\", 0.1))\nepochs = 3", nil, "lr (0.01, 0.1, 1.0)", "", ""},
		{"variables of a shell", "#!/bin/bash\nWIDTH=${WIDTH:-64}\nfit --lr ${LR:-0.1} $WIDTH", nil, "lr (0.01, 0.1, 1.0)", "", ""},
		{"arguments of a shell", "#!/bin/bash\nfit --lr ${1:-0.1}", nil, "lr (0.01, 0.1, 1.0)", "", ""},
		{"a switch that turns something off", head + "parser.add_argument('--lr', type=float, default=0.1)\nparser.add_argument('--cuda', action='store_false')", []string{"cuda=false"}, "cuda (false) lr (0.01, 0.1, 1.0)", "", ""},
		{"a file of settings", head + "parser.add_argument('--config', default='c.yaml')\nparser.parse_args()", nil, "opt.lr (0.01, 0.1, 1.0)", "",
			"opt: {lr: 0.1, kind: sgd}  # the optimizer\nother: {lr: text}\nmax_depth: 4\nlist: [1, 2]\n"},
		{"a file with a fixed name", "import json\nc = json.load(open('c.json'))", nil, "lr (0.01, 0.1, 1.0)", "", `{"opt": {"lr": 0.1, "fast": true}, "steps": 3}`},
	} {
		name := "t.py"
		if strings.HasPrefix(c.source, "#!") {
			name = "t.sh"
		}
		program := command.ReadProgram([]command.Source{{Name: name, Text: []byte(c.source)}})
		options, config := program.TunableOptions([]string{"c.json"}, func(string) ([]byte, error) { return []byte(c.settings), nil })
		file, missing := Draft{Program: "t.py", Options: options, Config: config, Assignments: c.given, Result: program.UnnamedMetric()}.SweepFile()
		s, err := Parse(file, "t.yaml")
		if err != nil {
			t.Errorf("%s: %v\n%s", c.name, err, file)
			continue
		}
		var points []string
		for _, p := range s.Space.Parameters() {
			points = append(points, p.Name+" ("+p.Text+")")
		}
		if got := strings.Join(points, " "); got != c.points || strings.Join(missing, ", ") != c.missing || s.Program != "t.py" {
			t.Errorf("%s: %s, missing %q; want %s, %q\n%s", c.name, got, missing, c.points, c.missing, file)
		}
	}
}

func TestAProposalInventsNoOption(t *testing.T) {
	file, missing := Draft{Program: "t.py"}.SweepFile()
	if text := string(file); strings.Contains(text, "lr") || !strings.Contains(text, "found no options") || len(missing) != 1 || missing[0] != NothingToVary {
		t.Errorf("%q is missing in:\n%s", missing, file)
	}
}

func TestAProposalGuessesNoChoiceAmongManyOptions(t *testing.T) {
	source := "import argparse\nparser = argparse.ArgumentParser()\n"
	for _, name := range strings.Fields("vec sampler pruner storage study tracker project entity runner") {
		source += "parser.add_argument('--" + name + "', choices=['a', 'b'], default='a')\n"
	}
	options := command.ReadProgram([]command.Source{{Name: "t.py", Text: []byte(source)}}).Declarations()
	if file, missing := (Draft{Program: "t.py", Options: options}).SweepFile(); len(options) != 9 || len(missing) != 1 || missing[0] != NothingToVary {
		t.Errorf("%q is missing in:\n%s", missing, file)
	}
}
