package advice_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/scrape"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/advice"
	"swath/worker/code"
	"swath/worker/exec"
)

// printing returns a trial that has ended well and printed a text.
func printing(t *testing.T, text string) advice.Trial {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "stdout"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return advice.Trial{Dir: dir, Task: &sweeps.Task{Command: []string{"x"}, WorkDir: dir}, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}}
}

// A trial without a value of the objective says so, and what it reported in its place.
func TestTrialsWithoutAValue(t *testing.T) {
	for _, c := range []struct{ printed, reported, want string }{
		{"accuracy: 0.9\n", "", ""},
		{"nothing\n", "", "it ended without a value of the objective accuracy: no number with exactly this name is in its output or in a file that it wrote; " +
			"hint: the last line of trial 0 is \"nothing\"; if the script found an earlier run and skipped its training, list the files of that run under `outputs`, which hides them; " +
			"hint: compare the name with the output: `swath logs s/0`; hint: " + sweeps.ReportFileHint("accuracy")},
		{`{"a": {"accuracy": 0.9}, "b": {"accuracy": 0.7}}`, "", `the metric "accuracy" matches several values in the output, and a.accuracy is recorded; ` +
			"hint: in the sweep file, use a full name: a.accuracy, b.accuracy; hint: " + sweeps.ReportFileHint("accuracy")},
		{"accuracy: [0.9, 0.7]\n", "", "it ended without a value of the objective accuracy, because " +
			"the script prints a list, which may have a value for each epoch, fold or class; hint: also print the last value or the mean"},
		{"accuracy: 1,234\n", "", `it ended without a value of the objective accuracy: an ambiguous number was skipped on the line "accuracy: 1,234"; hint: print numbers with a decimal point and without thousands separators, ` + "or select the line with `read` under `metrics`"},
		{"", `{"loss": 1, "test_accuracy": 2}` + "\n", "it ended without a value of the objective accuracy, but reported test_accuracy, loss; hint: write one of these names in the sweep file, or make the script report accuracy"},
	} {
		trial := printing(t, c.printed)
		trial.Task.Sweep, trial.Task.Objective, trial.Task.Metrics = "s", "accuracy", []sweeps.MetricRule{{Name: "accuracy"}}
		if err := os.WriteFile(exec.ReportFile(trial.Dir), []byte(c.reported), 0o600); err != nil {
			t.Fatal(err)
		}
		readOutput(t, &trial)
		if got := first(trial); got.Text != c.want {
			t.Errorf("%q:\n got %s\nwant %s", c.printed, got.Text, c.want)
		}
	}
}

// readOutput reads all points of a trial, as its worker does.
func readOutput(t *testing.T, trial *advice.Trial) {
	t.Helper()
	tail, err := exec.Follow(trial.Dir, trial.Task.Metrics).Tail(exec.Position{})
	if err != nil {
		t.Fatal(err)
	}
	tail.Finish()
	read, err := tail.Read(100)
	if err != nil || tail.Close() != nil {
		t.Fatal(err)
	}
	trial.ReadPosition = read.Next
}

func TestTheCorrectionOfAnObjectiveDoesNotDependOnListedMetrics(t *testing.T) {
	const curves = "accuracy: 0.1\nepoch=1 score=0.1 reward=0.3\nepoch=2 score=0.2 reward=0.4\n"
	for _, c := range []struct{ objective, printed, want string }{
		{"val_ac", "epoch=1 val_acc=0.1\nepoch=2 val_acc=0.2\n", "but reported val_acc; hint: if you mean val_acc"},
		{"auc", curves, "but reported reward, score, accuracy; hint: write one"},
		{"kapa", "kappa: 0.5\n", "but reported kappa; hint: if you mean kappa"},
		{"auc", "workers: 4\nfound model.pt\n", "skipped its training"},
	} {
		for _, listed := range [][]sweeps.MetricRule{nil, {{Name: scrape.Everything}}, {{Name: "val_acc"}, {Name: "score"}}} {
			trial := printing(t, c.printed)
			if err := os.WriteFile(filepath.Join(trial.Dir, "stderr"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			trial.Task.Objective, trial.Task.Metrics = c.objective, append([]sweeps.MetricRule{{Name: c.objective}}, listed...)
			readOutput(t, &trial)
			if got := first(trial).Text; !strings.Contains(got, c.want) {
				t.Errorf("%q with the rules %v:\n got %s\nwant %s", c.printed, listed, got, c.want)
			}
		}
	}
}

// A program that refuses its arguments mostly says how it wants them. The advice names the one that was refused, and never the call that has
// just failed.
func TestRefusedArgumentsAreGivenAnotherForm(t *testing.T) {
	p := sweeps.Params{"batch_size": int64(3), "l": 0.1, "cuts": true}
	const noOption = "arguments; hint: it has no option l: add it to the script, or remove the parameter from the sweep file"
	for _, c := range []struct{ printed, want string }{
		{"unknown option", `[x, "${args_no_equals}", data]`},
		{"usage: x [-batchSize N] [--l L]", `[x, -batchSize, "${batch_size}", "${args_rest}", data]`},
		{"No such option --batch_size (Possible options: --batch-size)", `[x, --batch-size, "${batch_size}", "${args_rest}", data]`},
		{"No such option: --batch_size\nUsage: x [OPTIONS] BATCH_SIZE", `[x, "${batch_size}", "${args_rest}", data]`},
		{"x: option '--cuts' doesn't allow an argument\nUsage: x\n  -l <int>\n  --cuts   with cuts\nCommand: x --cuts=True",
			`[x, -l, "${l}", "${cuts:+--cuts}", "${args_rest}", data]`},
		{"usage: x [-h] [--batch-size N] [-l L] [-cuts CUTS]\nx: error: unrecognized arguments: --batch_size --cuts --l",
			`[x, --batch-size, "${batch_size}", -cuts, "${cuts}", -l, "${l}", data]`},
		{"usage: x [-h] l batch_size\nx: error: the following arguments are required: l, batch_size", `[x, "${l}", "${batch_size}", "${args_rest}", data]`},
		{"ValueError: Some keys are not used by the HfArgumentParser: ['--batch_size', '--l']", `[x, "${args_no_hyphens}", data]`},
		{"usage: x [--help] [--hydra-help]\n  [overrides ...]\nx: error: unrecognized arguments: --l", `[x, "${args_no_hyphens}", data]`},
		{"ValueError: Some specified arguments are not used by the HfArgumentParser: ['--l=0.1']", noOption},
		{"usage: x [-h] [--set KEY=VALUE [KEY=VALUE ...]]\nx: error: unrecognized arguments: --l", noOption},
		{"FATAL Flags parsing error: Unknown command line flag 'cuts'", strings.Replace(noOption, "option l", "option cuts", 1)},
		{"Error: Option '-l' does not take a value.", `[x, "${l:+-l}", "${args_rest}", data]`},
		{"usage: t.py [-h] [--lr LR]\n            l\nt.py: error: the following arguments are required: l", `[x, "${l}", "${args_rest}", data]`},
		{"usage: t.py [-h] source\nt.py: error: the following arguments are required: source", "it requires source, so add that to `parameters` in the sweep file"},
		{"Usage: t.py [OPTIONS] SOURCE\n\nError: Missing argument 'SOURCE'.", "it requires SOURCE, so add that to `parameters` in the sweep file"},
		{"unknown option batch_size\n  -batch-size = <int32>  [ 0 .. 9 ]", `[x, "-batch-size=${batch_size}", "${args_rest}", data]`},
		{"usage: t.py [-h] {fit,test} ...\nt.py: error: unrecognized arguments: --l=0.1", `[x, SUBCOMMAND, "${args}", data]; hint: the subcommands are fit, test`},
		{"Error: unknown flag: --l\nUsage:\n  t [flags]\n  t [command]\n\nAvailable Commands:\n  fit     Fit a model\n  help    Help about any command\n  test-all  Test\n\nFlags:\n  -h, --help   help\n",
			`[x, SUBCOMMAND, "${args}", data]; hint: the subcommands are fit, test-all`},
		{"ERROR: Cannot find key: --l=0.1\nUsage: t.py <command>\n  available commands:    net | pipeline\n\nFor detailed information on this command, run:\n  t.py --help", `[x, SUBCOMMAND, "${args}", data]; hint: the subcommands are net, pipeline`},
		{"Usage: t.py [OPTIONS] COMMAND [ARGS]...\nTry 't.py --help' for help.\n\nError: No such option: --l", `[x, SUBCOMMAND, "${args}", data]`},
		{"usage: t.py [-h] [--data_dir DATA_DIR]\n             [--batch-size N]\nt.py: error: unrecognized arguments: --l=0.1 --cuts=True", "no option cuts, l: add it to the script, or remove the parameter from the sweep file"},
	} {
		trial := printing(t, c.printed)
		trial.Task.Command, trial.Params = []string{"x", "${args}", "data"}, p
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 2, Message: "exit code 2: " + refusedOn(c.printed)}
		got := first(trial).Text
		if !strings.HasSuffix(got, c.want) {
			t.Errorf("%s:\n%s\nwant %s", c.printed, got, c.want)
		}
	}
}

// An option may belong to the parser of the program, or to that of a subcommand.
func TestOptionsOnTheOtherSideOfTheSubcommand(t *testing.T) {
	const source = "def common(p): p.add_argument('--lr')\nparser = argparse.ArgumentParser()\nparser.add_argument('--seed')\nsubs = parser.add_subparsers()\nfit = subs.add_parser('fit')\nfit.add_argument('--width')\ncommon(fit)\n"
	for _, c := range []struct{ command, refused, want string }{
		{"python t.py fit ${args}", "--seed=1", `[python, t.py, "--seed=${seed}", fit, "${args_rest}"]`},
		{"python t.py ${args}", "--lr=0.1", `[python, t.py, fit, "${args}"]`},
	} {
		printed := "usage: t.py [-h] [--seed SEED] {fit} ...\nt.py: error: unrecognized arguments: " + c.refused
		trial := printing(t, printed)
		if err := os.WriteFile(filepath.Join(trial.Dir, "t.py"), []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		trial.Task.Command, trial.Params = strings.Fields(c.command), sweeps.Params{"lr": 0.1, "seed": int64(1), "width": int64(8)}
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 2, Message: "exit code 2: " + refusedOn(printed)}
		if got := first(trial).Text; !strings.HasSuffix(got, c.want) {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}

// The advice after a failure repeats the suggestion that plan gives, unless the sweep already sets that option.
func TestMisnamedOption(t *testing.T) {
	const printed = "usage: t.py [-h] [--lr LR]\nt.py: error: unrecognized arguments: --learning_rate=0.1"
	for want, params := range map[string]sweeps.Params{
		"it has no option learning_rate: write lr in the sweep file instead": {"learning_rate": 0.1},
		"or remove the parameter from the sweep file":                        {"learning_rate": 0.1, "lr": 0.1},
	} {
		trial := printing(t, printed)
		if err := os.WriteFile(filepath.Join(trial.Dir, "t.py"), []byte("p = argparse.ArgumentParser()\np.add_argument('--lr')\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		trial.Task.Command, trial.Params = strings.Fields("python t.py ${args}"), params
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 2, Message: "exit code 2: " + refusedOn(printed)}
		if got := first(trial).Text; !strings.HasSuffix(got, want) {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
}

// A program may expect to run in its own directory, or above the directory of the sweep file.
func TestFilesInAnotherDirectory(t *testing.T) {
	for _, c := range []struct{ program, file, want string }{
		{"src/t.py", "src/conf/a.txt", `[sh, -c, "cd src && python t.py ${args}"]`},
		{"../src/t.py", "../conf/a.txt", `[sh, -c, "cd .. && python src/t.py ${args}"]`},
		{"t.py", "other/conf/a.txt", ""},
	} {
		trial := printing(t, "")
		trial.Task.WorkDir = filepath.Join(trial.Dir, "sweeps")
		for _, path := range []string{c.program, c.file} {
			path = filepath.Join(trial.Task.WorkDir, path)
			if err := errors.Join(os.MkdirAll(trial.Task.WorkDir, 0o755), os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte("import sys; sys.argv"), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		trial.Task.Program, trial.Task.Command = c.program, command.TaskCommand(nil, nil)
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: "exit code 1: FileNotFoundError: [Errno 2] No such file or directory: 'conf/a.txt'"}
		if got := first(trial).Text; !strings.HasSuffix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: %s\nwant %s", c.program, got, c.want)
		}
	}
}

const (
	sttyComplaint = "stty: 'standard input': Inappropriate ioctl for device\n"
	traceback     = "Traceback (most recent call last):\n  File \"main.py\", line 3, in <module>\n"
	sttyTraceback = traceback + "    _, width = os.popen('stty size', 'r').read().split()\nValueError: not enough values to unpack (expected 2, got 0)\n"
)

func TestHarmlessErrorOutputGetsNoAdvice(t *testing.T) {
	const otherTraceback = traceback + "    x, y = zip(*rows)\nValueError: not enough values to unpack (expected 2, got 0)\n"
	for name, c := range map[string]struct {
		class  sweeps.Class
		stderr string
	}{
		"only the complaint":       {sweeps.ClassExit, sttyComplaint},
		"another error":            {sweeps.ClassExit, sttyComplaint + otherTraceback},
		"a handled error, another": {sweeps.ClassExit, sttyComplaint + sttyTraceback + otherTraceback},
		"pruned":                   {sweeps.ClassStopped, sttyComplaint + sttyTraceback},
		"cancelled":                {sweeps.ClassCancelled, sttyComplaint + sttyTraceback},
	} {
		trial := printing(t, "")
		if err := os.WriteFile(filepath.Join(trial.Dir, "stderr"), []byte(c.stderr), 0o600); err != nil {
			t.Fatal(err)
		}
		trial.Task.Command, trial.Outcome = []string{"python", "main.py"}, sweeps.Outcome{Class: c.class}
		if got := first(trial).Text; got != "" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// A program can be given a terminal, or an answer, by a command that runs it in a shell.
func TestProgramsThatExpectSomebody(t *testing.T) {
	const source = "parser = argparse.ArgumentParser()\nparser.add_argument('--lr')\nparser.add_argument('--cuda', action='store_true')"
	for _, c := range []struct{ message, stdout, stderr, want string }{
		{"exit code 1: ValueError: not enough values", "", sttyComplaint + sttyTraceback, `[script, -qec, "stty cols 120; python main.py --cuda --lr=${lr}", /dev/null]`},
		{"exit code 1: EOFError: EOF when reading a line", "loading\nOverwrite the folder? ", "", `the script waits for input at the prompt "Overwrite the folder?"; hint: to supply an answer, add to the sweep file: command: [sh, -c, "echo ANSWER | python main.py --cuda --lr=${lr}"]`},
	} {
		trial := printing(t, c.stdout)
		for name, text := range map[string]string{"stderr": c.stderr, "main.py": source} {
			if err := os.WriteFile(filepath.Join(trial.Dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		trial.Task.Program, trial.Task.Command, trial.Params = "main.py", command.TaskCommand(nil, nil), sweeps.Params{"lr": 0.1, "cuda": true}
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: c.message}
		if got := first(trial); !strings.HasSuffix(got.Text, c.want) {
			t.Errorf("%s\nwant %s", got.Text, c.want)
		}
	}
}

// Whatever a program complains of, the command that is advised can be pasted into the sweep file, and passes something else than the call that
// has just failed.
func TestAdviceDiffersFromTheCallThatFailed(t *testing.T) {
	complaints := []string{
		"No such option: %s", "Error: Option '%s' does not take a value.", "Option '%s' doesn't allow an argument", "error: unrecognized arguments: %s", "unknown option %s", "unknown option",
		"invalid argument %s\nUsage: x -%[2]s <value>", "unknown flag: %s\nusage: x [--%[2]s=VALUE]", "No such option: %s\nUsage: x [OPTIONS] %[3]s", "invalid option: %s\n  %[2]s=<x>   a key",
		"usage: x [-h] %[2]s\nx: error: the following arguments are required: %[2]s",
	}
	const source = "import argparse\np = argparse.ArgumentParser()\np.add_argument('-l')\np.add_argument('--cuts', action='store_true')\n"
	sorted := func(words []string) []string { slices.Sort(words); return words }
	for _, p := range []sweeps.Params{{"l": 0.1}, {"cuts": true}, {"cuts": false, "l": int64(3)}, {"batch_size": int64(3), "opt.lr": 0.1, "l": "a b"}} {
		for name := range p {
			for _, complaint := range complaints {
				printed := fmt.Sprintf(complaint+"%.0[1]s%.0[2]s%.0[3]s", "--"+name, name, strings.ToUpper(name))
				trial := printing(t, printed)
				if err := os.WriteFile(filepath.Join(trial.Dir, "t.py"), []byte(source), 0o600); err != nil {
					t.Fatal(err)
				}
				trial.Task.Program, trial.Task.Command, trial.Params = "t.py", command.TaskCommand(nil, nil), p
				trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 2, Message: "exit code 2: " + refusedOn(printed)}
				_, list, advised := strings.Cut(first(trial).Text, "command: ")
				if !advised {
					continue // the complaint supports no other form
				}
				if strings.Contains(list, "${args_no_hyphens}") || strings.Contains(list, `"`+name+"=") {
					t.Errorf("%q: the program may ignore %s", printed, list)
				}
				file, err := spec.Parse([]byte("method: grid\nprogram: t.py\nparameters: {"+name+": {value: 1}}\ncommand: "+list), "a.yaml")
				if err != nil {
					t.Fatalf("%s: %v", list, err)
				}
				values := code.MacroValues(trial.Dir, trial.Task)
				failed, err := command.Line(trial.Task, p, values)
				if err != nil {
					t.Fatal(err)
				}
				other, err := command.Line(&sweeps.Task{Program: "t.py", Command: file.Command}, p, values)
				if err != nil || slices.Equal(sorted(failed), sorted(other)) {
					t.Errorf("%v %q: %s passes the same: %q, %v", p, printed, list, other, err)
				}
			}
		}
	}
}

// refusedOn returns the line that says why a program failed.
func refusedOn(printed string) string {
	for line := range strings.Lines(printed) {
		if exec.IsArgumentError(line) {
			return strings.TrimSpace(line)
		}
	}
	line, _, _ := strings.Cut(printed, "\n")
	return line
}

// Some programs complain about an option and continue without it.
func TestIgnoredParametersAreFound(t *testing.T) {
	p := sweeps.Params{"cuts": "on", "learning_rate": 0.1, "k": int64(3)}
	for printed, want := range map[string]bool{
		"No match for -cuts - ? for list of commands":         true,
		"[Warning] Unknown parameter: learning_rate":          true,
		`Parameters: { "cuts" } are not used.`:                true,
		"warning: ignoring unknown option '-k'":               true,
		"'solver=auto' found, ignoring 'learning_rate=0.1'":   true,
		"./ranger: option '--cuts' doesn't allow an argument": true,
		"error: option '--cuts' takes no value":               true,
		"No match for -gap":                                   false,
		"Unknown option: learning_rate_decay":                 false,
		"ignoring 5 words of k":                               false,
		"cuts on, learning_rate=0.1":                          false,
		"the optimizer's options are ignored for k-means++":   false,
	} {
		trial := printing(t, "loading\n"+printed+"\nloss=1\n")
		trial.Params = p
		if got := first(trial); strings.Contains(got.Text, strconv.Quote(printed)) != want || !want && got.Text != "" {
			t.Errorf("%s: %q", printed, got.Text)
		}
	}
}

// A program in a directory may import a package beside that directory, because users start it with python -m.
func TestAModuleOfTheDirectoryIsFound(t *testing.T) {
	trial := printing(t, "")
	trial.Task.WorkDir = t.TempDir()
	trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: "exit code 1: ModuleNotFoundError: No module named 'gcn.models'"}
	if got := first(trial); got.Text != "" {
		t.Errorf("the package is nowhere: %s", got.Text)
	}
	moduleDir := filepath.Join(trial.Task.WorkDir, "src", "gcn")
	if err := errors.Join(os.MkdirAll(moduleDir, 0o700), os.WriteFile(filepath.Join(moduleDir, "__init__.py"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if got := first(trial); !strings.HasSuffix(got.Text, "env: {PYTHONPATH: src}") {
		t.Errorf("the advice is %q", got.Text)
	}
}

// An environment that a worker lacks is named, because its packages are what the program misses.
func TestAnEnvironmentOnOtherMachinesIsNamed(t *testing.T) {
	trial := printing(t, "")
	trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: "exit code 1: ModuleNotFoundError: No module named 'torch'"}
	trial.Task.Code.Env = filepath.Join(t.TempDir(), "venv")
	if got := first(trial); !strings.Contains(got.Text, trial.Task.Code.Env+", which this worker does not have") {
		t.Errorf("the advice is %q", got.Text)
	}
	bin := filepath.Join(trial.Task.Code.Env, "bin")
	if err := errors.Join(os.MkdirAll(bin, 0o700), os.WriteFile(filepath.Join(bin, "python"), nil, 0o700)); err != nil {
		t.Fatal(err)
	}
	if got := first(trial); got.Text != "" {
		t.Errorf("the environment is there: %s", got.Text)
	}
}

// absl names only the first flag that it does not know, but all keys of ml_collections need the prefix.
func TestKeysOfMLCollectionsGetTheirPrefix(t *testing.T) {
	const source = "flags.DEFINE_string('workdir', '.', '')\nconfig_flags.DEFINE_config_file('cfg', 'default.py')\n"
	trial := printing(t, "")
	if err := os.WriteFile(filepath.Join(trial.Dir, "t.py"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	trial.Task.Command = []string{"python", "t.py", "${args}"}
	trial.Params = sweeps.Params{"batch": int64(8), "optim": map[string]any{"lr": 0.1}, "workdir": "w"}
	trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: "exit code 1: FATAL Flags parsing error: Unknown command line flag 'batch'"}
	const want = `[python, t.py, "--cfg.batch=${batch}", "--cfg.optim.lr=${optim.lr}", "--workdir=${workdir}"]`
	if got := first(trial).Text; !strings.HasSuffix(got, want) {
		t.Errorf("%s\nwant %s", got, want)
	}
}

// first returns the most useful advice about a trial.
func first(trial advice.Trial) sweeps.Hint { return cmp.Or(advice.Hints(trial)...) }

func TestHintsForAnInstalledCommand(t *testing.T) {
	for complaint, want := range map[string]string{
		"x: error: unrecognized arguments: --max_lr=0.1":                         "write max-lr in the sweep file instead",
		"x: error: argument --layers: invalid int value: '[0, 1]'":               `[x, fit, "${args_rest}", --layers, "${layers}"]`,
		"FileExistsError: [Errno 17] File exists: 'samples'":                     "outputs: [out, samples]",
		"FileExistsError: [Errno 17] File exists: '/h/worker/views/1/p/samples'": "outputs: [out, samples]",
		"FileExistsError: [Errno 17] File exists: '/other/samples'":              "",
	} {
		trial := printing(t, "usage: x [-h] {fit,test} ...\n")
		if err := errors.Join(os.Mkdir(filepath.Join(trial.Dir, "samples"), 0o700), os.WriteFile(filepath.Join(trial.Dir, "stderr"), []byte(complaint), 0o600)); err != nil {
			t.Fatal(err)
		}
		trial.Task.Command, trial.Task.Outputs = []string{"x", "fit", "${args}"}, sweeps.Outputs{"out"}
		trial.Params = sweeps.Params{"max_lr": 0.1, "layers": []any{int64(0), int64(1)}}
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 2, Message: "exit code 2: " + complaint}
		if got := first(trial).Text; !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: hint %q, want %q", complaint, got, want)
		}
	}
}
