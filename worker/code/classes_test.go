package code

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/command"
)

// The fields of a class of an installed package are options, and so are those of the classes that it inherits from.
func TestOptionsThatAnInstalledPackageDeclares(t *testing.T) {
	dir, env := t.TempDir(), t.TempDir()
	packages := filepath.Join(env, "lib", "python3.12", "site-packages")
	for name, text := range map[string]string{
		filepath.Join(dir, "train.py"): `from dataclasses import dataclass, field
from transformers import HfArgumentParser
from tuning import (
    Config, Trainer)
@dataclass
class Data:
    max_length: int = field(default=128, metadata={"help": "a, b"})
    model: str = field(metadata={"help": "needed"})
    hidden: int = field(init=False, default=3)
data, config = HfArgumentParser((Data, Config)).parse_args_into_dataclasses()
`,
		filepath.Join(env, "bin", "python"):                            "#!/bin/sh\n",
		filepath.Join(packages, "tuning", "__init__.py"):               "from .trainer.config import Config\n",
		filepath.Join(packages, "tuning", "trainer", "config.py"):      "from transformers import Arguments\nclass Config(Arguments):\n    packing: bool = False\n    learning_rate: float = field(default=2e-5)\n    parser.add_argument('--other')\n",
		filepath.Join(packages, "transformers", "training_args.py"):    "from .base import Base\nclass Arguments(Base):\n    learning_rate: float = field(default=5e-5)\n    eval_batch_size: int = 8\n    do_train: bool = False\n",
		filepath.Join(packages, "transformers", "utils", "base.py"):    "class Base:\n    output_dir: str | None = field(default=None)\n    seed: int = 42\n",
		filepath.Join(packages, "transformers", "unrelated", "own.py"): "class Data:\n    wrong: int = 1\n",
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", filepath.Join(env, "bin"))
	task := &sweeps.Task{Program: "train.py", Command: strings.Fields("${interpreter} ${program} ${args}")}
	program := MacroValues(dir, task).Program
	var got []string
	for _, o := range program.Declarations() {
		text := o.Parameter + "=" + o.Default
		for _, mark := range []struct {
			is   bool
			text string
		}{{o.TuningRank() >= 0, "varies"}, {o.EnablesTraining(), "begins"}, {!o.IsWorthListing(), "unlisted"}, {o.DefaultOutputPath() != "", "writes " + o.DefaultOutputPath()}, {o.Required, "required"}} {
			if mark.is {
				text += " " + mark.text
			}
		}
		got = append(got, text)
	}
	slices.Sort(got)
	want := "do_train=False begins unlisted, eval_batch_size=8, learning_rate=2e-5 varies, max_length=128, model= required, output_dir=None unlisted writes ., packing=False unlisted, seed=42 unlisted"
	if got := strings.Join(got, ", "); got != want || len(program.ImportedClasses()) > 0 {
		t.Errorf("the options are %s, and the unknown classes %q; want %s", got, program.ImportedClasses(), want)
	}
	if lacks := program.ParamsWithoutOption([]string{"learning_rte", "seed", "packing"}); !slices.Equal(lacks, []string{"learning_rte"}) {
		t.Errorf("the program lacks options for %q", lacks)
	}
	line, err := command.Line(task, sweeps.Params{"learning_rate": 0.1, "seed": int64(1)}, MacroValues(dir, task))
	if got := strings.Join(line, " "); err != nil || got != "python train.py --learning_rate=0.1 --seed=1" {
		t.Errorf("the command is %s, %v", got, err)
	}
}

func TestEditablePackagesAreFound(t *testing.T) {
	env, src := t.TempDir(), t.TempDir()
	site := filepath.Join(env, "lib", "python3.12", "site-packages")
	for name, text := range map[string]string{
		filepath.Join(env, "bin", "python"):             "#!/bin/sh\n",
		filepath.Join(site, "a.pth"):                    "import os\n" + src + "\n",
		filepath.Join(site, "__editable___b_finder.py"): "MAPPING: dict[str, str] = {'b': '" + filepath.Join(src, "other") + "'}\n",
		filepath.Join(src, "a", "__init__.py"):          "",
		filepath.Join(src, "other", "__init__.py"):      "",
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", filepath.Join(env, "bin"))
	for name, dir := range map[string]string{"a": "a", "b": "other"} {
		if got := packageRoots(name); !slices.Equal(got, []string{filepath.Join(src, dir)}) {
			t.Errorf("package %s is in %q", name, got)
		}
	}
}
