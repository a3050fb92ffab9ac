package command

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
)

// Parsers get the parameters that swath passes: the real ones, where Python has them. SWATH_TYPER is a Python that has typer and click;
// .ci/run makes one.
func TestParsersReadTheParameters(t *testing.T) {
	python := cmp.Or(os.Getenv("SWATH_TYPER"), "python3")
	list := []any{int64(3), int64(4)}
	for _, c := range []struct {
		name, source string
		params       sweeps.Params
		want         string // the words, with | between them
		printed      string
	}{
		{"typer", `import typer
from typing import List, Tuple
def main(data: str, shift: float, lr: float = 0.1, dims: List[int] = [1], pair: Tuple[int, int] = (1, 2), amp: bool = False, batch_size: int = 3):
    print(data, shift, lr, dims, pair, amp, batch_size)
typer.run(main)`,
			sweeps.Params{"data": "faces", "shift": -1e-5, "lr": 0.2, "dims": list, "pair": list, "amp": true, "batch_size": int64(5)},
			"--amp|--batch-size=5|--dims=3|--dims=4|--lr=0.2|--pair|3|4|--|faces|-1e-05", "faces -1e-05 0.2 [3, 4] (3, 4) True 5"},
		{"typer's own declarations", `import typer
from typing_extensions import Annotated
app = typer.Typer()
@app.command()
def main(data: Annotated[str, typer.Argument(help="a")] = "x", lr: Annotated[float, typer.Option("--rate", "-r")] = 0.1, steps: Annotated[int, typer.Option()] = 1,
         verbose: Annotated[int, typer.Option("-v", count=True)] = 0, gpu: Annotated[bool, typer.Option("--gpu/--cpu")] = True, force: bool = typer.Option(False, "--force")):
    print(data, lr, steps, verbose, gpu, force)
app()`,
			sweeps.Params{"data": "faces", "lr": 0.2, "steps": int64(2), "verbose": int64(2), "gpu": false, "force": true},
			"faces|--force|--cpu|--rate=0.2|--steps=2|-v|-v", "faces 0.2 2 2 False True"},
		{"a subcommand of typer with an argument", `import typer
app = typer.Typer()
@app.command()
def train_all(data: str, lr: float = 0.1):
    print(data, lr)
@app.command()
def test(model: str): pass
app()`, sweeps.Params{"data": "faces", "lr": 0.2}, "train-all|faces|--lr=0.2", "faces 0.2"},
		{"click", `import click
@click.command()
@click.argument("data")
@click.option("--gpu/--cpu", default=True)
@click.option("-v", "--verbose", count=True)
@click.option("-l", type=float)
@click.option("--dims", multiple=True, type=int)
@click.option("--pair", nargs=2, type=int)
@click.option("--kind", type=(str, int))
@click.option("-s", "steps", type=int)
@click.option("--upper", "case", flag_value="upper")
@click.option("--lower", "case", flag_value="lower")
def f(data, gpu, verbose, l, dims, pair, kind, steps, case): print(data, gpu, verbose, l, dims, pair, kind, steps, case)
f()`, sweeps.Params{"data": "-x", "gpu": false, "verbose": int64(3), "l": -0.5, "dims": list, "pair": list, "kind": list, "steps": int64(7), "case": "lower"},
			"--lower|--dims=3|--dims=4|--cpu|--kind|3|4|-l|-0.5|--pair|3|4|-s|7|--verbose|--verbose|--verbose|--|-x", "-x False 3 -0.5 (3, 4) (3, 4) ('3', 4) 7 lower"},
		{"the off name of a switch", "import click\n@click.command()\n@click.option('--gpu/--cpu', default=True)\ndef f(gpu): print(gpu)\nf()", sweeps.Params{"cpu": true}, "--cpu", "False"},
		{"argparse", `import argparse
p = argparse.ArgumentParser()
p.add_argument("data")
p.add_argument("-v", action="count", default=0)
p.add_argument("-l", type=float)
p.add_argument("--dims", nargs="+", type=int)
p.add_argument("--amp", action=argparse.BooleanOptionalAction)
p.add_argument("--adam", dest="opt", action="store_const", const="adam")
p.add_argument("--sgd", dest="opt", action="store_const", const="sgd")
print(*vars(p.parse_args()).values())`, sweeps.Params{"data": "-x", "v": int64(2), "l": -0.5, "dims": list, "amp": false, "opt": "sgd"},
			"--no-amp|--dims|3|4|-l=-0.5|--sgd|-v|-v|--|-x", "-x 2 -0.5 [3, 4] False sgd"},
		{"optparse", `from optparse import OptionParser
p = OptionParser()
p.add_option("-l", type="float")
p.add_option("-q", "--quiet", action="store_false", dest="verbose", default=True)
p.add_option("--pair", nargs=2, type="int")
o, _ = p.parse_args()
print(o.l, o.verbose, o.pair)`, sweeps.Params{"l": -0.2, "verbose": false, "pair": list}, "-l|-0.2|--pair|3|4|--quiet", "-0.2 False (3, 4)"},
		{"getopt", "import getopt, sys\nopts, rest = getopt.getopt(sys.argv[1:], 'l:v', ['rate=', 'fast'])\nprint(opts)", sweeps.Params{"l": int64(1), "v": true, "rate": 0.5, "fast": true},
			"--fast|-l|1|--rate=0.5|-v", "[('--fast', ''), ('-l', '1'), ('--rate', '0.5'), ('-v', '')]"},
		{"tyro", `import dataclasses, tyro
@dataclasses.dataclass
class Optimizer:
    lr: float = 0.1
    nesterov: bool = True
@dataclasses.dataclass
class Args:
    """What to train: the data."""
    data: tyro.conf.Positional[str]
    amp: bool
    dims: tuple[int, int] = (1, 2)  # of the layers
    names: list[str] = dataclasses.field(
        default_factory=list)
    optimizer: Optimizer = dataclasses.field(default_factory=Optimizer)
a = tyro.cli(Args)
print(a.data, a.amp, a.dims, a.names, a.optimizer.lr, a.optimizer.nesterov)`,
			sweeps.Params{"data": "faces", "amp": false, "dims": list, "names": []any{"a", "b"}, "optimizer": map[string]any{"lr": 0.5, "nesterov": false}},
			"faces|--amp=False|--dims|3|4|--names|a|b|--optimizer.lr=0.5|--optimizer.no-nesterov", "faces False (3, 4) ['a', 'b'] 0.5 False"},
		{"jsonargparse", "from jsonargparse import CLI\nfrom typing import List\ndef main(data: str, lr: float = 0.1, dims: List[int] = [1], amp: bool = False): print(data, lr, dims, amp)\nCLI(main)",
			sweeps.Params{"data": "faces", "lr": 0.2, "dims": list, "amp": true}, "faces|--amp=True|--dims=[3, 4]|--lr=0.2", "faces 0.2 [3, 4] True"},
		{"Tap", `from tap import Tap
from typing import List
class Args(Tap):
    data: str
    batch_size: int = 3
    dims: List[int] = [1]
    amp: bool = False
    shuffle: bool = True
a = Args().parse_args()
print(a.data, a.batch_size, a.dims, a.amp, a.shuffle)`, sweeps.Params{"data": "faces", "batch_size": int64(4), "dims": list, "amp": true, "shuffle": false},
			"--amp|--batch_size=4|--data=faces|--dims|3|4|--shuffle", "faces 4 [3, 4] True False"},
		{"simple_parsing", `from dataclasses import dataclass, field
from typing import List
from simple_parsing import ArgumentParser
@dataclass
class Args:
    data: str
    dims: List[int] = field(default_factory=list)
    amp: bool = False
p = ArgumentParser()
p.add_arguments(Args, dest="a")
print(*vars(p.parse_args().a).values())`, sweeps.Params{"data": "faces", "dims": list, "amp": true}, "--amp=True|--data=faces|--dims|3|4", "faces [3, 4] True"},
		{"fire", "import fire\nclass T:\n    def __init__(self, seed=0): self.seed = seed\n    def fit(self, data, lr=0.1): print(self.seed, data, lr)\n    def test(self, path): pass\nfire.Fire(T)",
			sweeps.Params{"seed": int64(3), "data": "faces", "lr": 0.2}, "--seed=3|fit|--data=faces|--lr=0.2", "3 faces 0.2"},
		{"fire with the functions of a file", "import fire\ndef fit(data, lr=0.1): print(data, lr)\ndef test(path): pass\nfire.Fire()", sweeps.Params{"data": "faces", "lr": 0.2}, "fit|--data=faces|--lr=0.2", "faces 0.2"},
		{"absl", `from absl import app, flags
F = flags.FLAGS
flags.DEFINE_float("lr", 0.1, "the rate")
flags.DEFINE_list("dims", [], "")
flags.DEFINE_spaceseplist("words", [], "")
flags.DEFINE_boolean("amp", True, "")
flags.DEFINE_multi_integer("many", [], "")
app.run(lambda _: print(F.lr, F.dims, F.words, F.amp, F.many))`, sweeps.Params{"lr": 0.2, "dims": list, "words": list, "amp": false, "many": list},
			"--amp=False|--dims=3,4|--lr=0.2|--many=3|--many=4|--words=3 4", "0.2 ['3', '4'] ['3', '4'] False [3, 4]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			line, err := Line(&sweeps.Task{Command: []string{"x", "${args}"}}, c.params, Values{Program: ReadProgram([]Source{{"t.py", []byte(c.source)}})})
			if got := strings.Join(line[1:], "|"); err != nil || got != c.want {
				t.Errorf("%s, %v; want %s", got, err, c.want)
			}
			testutil.E2E(t) // the rest needs the real parser
			file := filepath.Join(t.TempDir(), "t.py")
			if err := os.WriteFile(file, []byte(c.source), 0o600); err != nil {
				t.Fatal(err)
			}
			out, err := exec.Command(python, append([]string{file}, line[1:]...)...).CombinedOutput()
			if strings.Contains(string(out), "ModuleNotFoundError") || errors.Is(err, exec.ErrNotFound) {
				t.Skip("Python does not have this parser")
			}
			if got := strings.TrimSpace(string(out)); err != nil || got != c.printed {
				t.Errorf("%v: the program got %s\nwant %s", err, got, c.printed)
			}
		})
	}
}
