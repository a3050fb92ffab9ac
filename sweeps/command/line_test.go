package command

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestLine(t *testing.T) {
	params := sweeps.Params{"lr": 0.1, "amp": false}
	lookup := func(name string) (string, bool) { return "/home/" + name, name == "SET" }
	names := NamesOf("abc", 7, "s")
	for _, c := range []struct {
		name string
		task sweeps.Task
		with Values
		want []string
		err  string
	}{
		{"default", sweeps.Task{Program: "a.py", Command: TaskCommand(nil, none)}, Values{}, []string{"/usr/bin/env", "python", "a.py", "--amp=False", "--lr=0.1"}, ""},
		{"windows", sweeps.Task{Program: `b\a b.py`, Command: TaskCommand(nil, none)}, Values{Windows: true}, []string{"python", `b\a b.py`, "--amp=False", "--lr=0.1"}, ""},
		{"trainer", sweeps.Task{Trainer: "vit"}, Values{}, nil, ""},
		{"variables", sweeps.Task{Command: []string{"x", "${envvar:SET}/${envvar:UNSET}", "${envvar:SET}"}}, Values{LookupEnv: lookup}, []string{"x", "/home/SET/UNSET", "/home/SET"}, ""},
		{"names", sweeps.Task{Command: []string{"x", "runs/${sweep}-${index}", "${trial}", "${envvar:SWATH_TRIAL}/a", "${slot}"}}, Values{Names: names},
			[]string{"x", "runs/s-7", "abc", "abc/a", "${slot}"}, ""},
		{"folders", sweeps.Task{Command: []string{"x", "--out=${artifacts}/a", "${checkpoints}", "${envvar:SWATH_ARTIFACT_DIR}"}}, Values{Names: Names{"artifacts": "/t/art", "checkpoints": "/t/ck"}},
			[]string{"x", "--out=/t/art/a", "/t/ck", "/t/art"}, ""},
		{"unknown folders", sweeps.Task{Command: []string{"x", "--out=${artifacts}/a", "${checkpoints}"}}, Values{Names: names}, []string{"x", "--out=${artifacts}/a", "${checkpoints}"}, ""},
		{"escaped names", sweeps.Task{Command: []string{"x", "a/$${trial}", "$${trial}", "$${PATH}", "$${a.b}/c", "a=${now:%Y}/${a}", "${sweep}/${index}"}}, Values{Names: names},
			[]string{"x", "a/${trial}", "${trial}", "${PATH}", "$${a.b}/c", "a=${now:%Y}/${a}", "s/7"}, ""},
		{"a shell's own", sweeps.Task{Command: []string{"/bin/bash", "-ec", "for index in 1 2; do echo ${index}; done", "${index}"}}, Values{Names: names},
			[]string{"/bin/bash", "-ec", "for index in 1 2; do echo ${index}; done", "7"}, ""},
		{"a program's -c", sweeps.Task{Command: []string{"train", "-c", "${sweep}.yaml"}}, Values{Names: names}, []string{"train", "-c", "s.yaml"}, ""},
		{"params file", sweeps.Task{Command: []string{"x", "${args_json_file}"}}, Values{ParamsFile: "p.json"}, []string{"x", "p.json"}, ""},
		{"no params file", sweeps.Task{Sweep: "s", Command: []string{"x", "${args_json_file}"}}, Values{}, nil, "is not available"},
		{"nothing left", sweeps.Task{Sweep: "s", Command: []string{"${env}"}}, Values{Windows: true}, nil, "it is empty"},
		{"the parameters that are not named", sweeps.Task{Command: []string{"x", "-l", "${lr}", "${args_rest}"}}, Values{}, []string{"x", "-l", "0.1", "--amp=False"}, ""},
		{"a newer macro", sweeps.Task{Sweep: "s", Command: []string{"x", "${oops}"}}, Values{}, nil, "has no macro ${oops}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := Line(&c.task, params, c.with)
			if c.err != "" {
				if err == nil || !errors.Is(err, sweeps.ErrInvalid) || !strings.Contains(err.Error(), c.err) {
					t.Fatalf("error %v, want one with %q", err, c.err)
				}
				return
			}
			if err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %q (%v), want %q", got, err, c.want)
			}
		})
	}
}

// A sweep file's command without a macro that no version has is as W&B runs it.
func TestTaskCommand(t *testing.T) {
	for _, c := range []struct{ command, want []string }{
		{nil, []string{"${env}", "${interpreter}", "${program}", "${args}"}},
		{[]string{"x", "${oops}", "$${oops}", "a${oops}", "${args}"}, []string{"x", "$${oops}", "a${oops}", "${args}"}},
		{[]string{"${oops}"}, nil},
		{[]string{"x", "-l", "${lr}"}, []string{"x", "-l", "${lr}"}},
	} {
		if got := TaskCommand(c.command, func(name string) bool { return name == "lr" }); !slices.Equal(got, c.want) {
			t.Errorf("%q becomes %q, want %q", c.command, got, c.want)
		}
	}
}

func none(string) bool { return false }

// An option that takes several words gets them, whichever macro passes it.
func TestAListIsSeveralWords(t *testing.T) {
	program := ReadProgram([]Source{{"t.py", []byte("p.add_argument('--dims', nargs='+')")}})
	for macro, want := range map[string]string{"${args}": "x --dims 1 2 --lr=0.1", "${args_no_equals}": "x --dims 1 2 --lr 0.1"} {
		line, err := Line(&sweeps.Task{Command: []string{"x", macro}}, sweeps.Params{"dims": []any{int64(1), int64(2)}, "lr": 0.1}, Values{Program: program})
		if got := strings.Join(line, " "); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", macro, got, err, want)
		}
	}
}

// A command may name the subcommand itself, or what the parameters follow, as W&B needs it.
func TestCommandNamesTheSubcommand(t *testing.T) {
	const argparse = `
common = argparse.ArgumentParser(add_help=False)
common.add_argument("--seed", type=int)
subs = argparse.ArgumentParser().add_subparsers()
fit = subs.add_parser("fit", parents=[common])
fit.add_argument("width")
fit.add_argument("--lr", type=float)
subs.add_parser("check")
`
	const click = `
@cli.command()
@click.option("--lr")
def fit(lr): pass
@cli.command()
@click.option("--split")
def check(split): pass
`
	const sacred = "from sacred import Experiment\nex = Experiment('x')\n@ex.automain\ndef main(lr): pass\n"
	const config = "parser.add_argument('--cfg-options', nargs='+', action=DictAction)\n"
	for _, c := range []struct{ source, command, want string }{
		{argparse, "python t.py ${args}", "python t.py fit 8 --lr=0.1 --seed=1"},
		{argparse, "python t.py fit ${args}", "python t.py fit 8 --lr=0.1 --seed=1"},
		{argparse, "python t.py fit --lr ${lr} ${args_rest}", "python t.py fit --lr 0.1 8 --seed=1"},
		{argparse, "python t.py check ${args}", "python t.py check --lr=0.1 --seed=1 --width=8"},
		{click, "python t.py fit ${args}", "python t.py fit --lr=0.1 --width=8"},
		{click, "fit run t.py ${args}", "fit run t.py --width=8 fit --lr=0.1"},                     // a launcher's subcommand
		{click, "python t.py --name fit ${args}", "python t.py --name fit --width=8 fit --lr=0.1"}, // a value of an option
		{sacred, "python t.py with ${args}", "python t.py with lr=0.1 seed=1 width=8"},
		{sacred, "python t.py ${args}", "python t.py with lr=0.1 seed=1 width=8"},
		{config, "python t.py --cfg-options ${args}", "python t.py --cfg-options lr=0.1 seed=1 width=8"},
	} {
		program := ReadProgram([]Source{{"t.py", []byte("import argparse, click\n" + c.source)}})
		line, err := Line(&sweeps.Task{Command: strings.Fields(c.command)}, sweeps.Params{"lr": 0.1, "seed": int64(1), "width": int64(8)}, Values{Program: program})
		if got := strings.Join(line, " "); err != nil || got != c.want {
			t.Errorf("%s becomes %s (%v), want %s", c.command, got, err, c.want)
		}
	}
}

// The script of a shell gets all parameters as words.
func TestArgsInAScript(t *testing.T) {
	program := ReadProgram([]Source{{"t.py", []byte("import argparse\np.add_argument('--batch-size')\np.add_argument('--fast', action='store_true')")}})
	for _, c := range []struct{ script, want string }{
		{"cd x && python t.py ${args} | tee log", "cd x && python t.py --batch-size=3 --fast '--text=a b' | tee log"},
		{"python t.py --batch-size $batch_size", "python t.py --batch-size $batch_size"},
		{"args='-x'; python t.py ${args}", "args='-x'; python t.py ${args}"}, // the shell's own
	} {
		task := &sweeps.Task{Command: []string{"bash", "-ec", c.script}}
		line, err := Line(task, sweeps.Params{"batch_size": int64(3), "fast": true, "text": "a b"}, Values{Program: program})
		if err != nil || line[2] != c.want {
			t.Errorf("%s becomes %s (%v), want %s", c.script, line[2], err, c.want)
		}
		if passes := PassesAllParams(task); passes != (c.script != c.want) {
			t.Errorf("%s: it passes all parameters: %v", c.script, passes)
		}
	}
}

func TestWordsOfScripts(t *testing.T) {
	items := []string{"/bin/sh", "-c", `. env.sh; cd ../src; python "my prep.py" 2>err.txt && python t.py --lr=$lr ${args} >> out.txt | tee -a log.txt`, "c"}
	if got, want := strings.Join(Words(items), " "), "/bin/sh -c . env.sh python ../src/my prep.py python ../src/t.py --lr=$lr ../src/${args} c"; got != want {
		t.Errorf("the words are %s, want %s", got, want)
	}
	if got := ProgramReceivingArgs([]string{"sh", "-c", "cd x ${args}"}); len(got) != 0 {
		t.Errorf("cd is taken for the program: %s", got)
	}
	if got, want := strings.Join(ProgramReceivingArgs(items), " "), "python ../src/t.py --lr=$lr"; got != want {
		t.Errorf("the parameters go to %s, want %s", got, want)
	}
}

func TestSeveralMacrosInAWord(t *testing.T) {
	params := sweeps.Params{"model": "a", "seed": int64(0)}
	isParameter := func(name string) bool { _, has := params[name]; return has }
	for word, want := range map[string]string{
		"${model}-${seed}":          "a-0",
		"${model}${seed}":           "a0",
		"${model}/${trial}/${seed}": "a/abc/0",
		"${model}/{epoch}":          "a/{epoch}",
		"${model}-${other}":         "a-${other}",
	} {
		task := sweeps.Task{Command: TaskCommand([]string{"x", word, "--fast"}, isParameter)}
		got, err := Line(&task, params, Values{Names: NamesOf("abc", 7, "s")})
		if err != nil || !slices.Equal(got, []string{"x", want, "--fast"}) {
			t.Errorf("%s: got %q (%v), want the word %s", word, got, err, want)
		}
	}
}

func TestASearchPathMayExtendAnUnsetVariable(t *testing.T) {
	task := &sweeps.Task{Env: map[string]string{"A": "src:${envvar:A}", "B": "${envvar:B}:x:y", "C": "${envvar:C}", "D": "${envvar:D}/x:y", "E": "x:${envvar:A}"}}
	if got := strings.Join(Environ(task, nil, func(string) (string, bool) { return "", false }), " "); got != "A=src B=x:y" {
		t.Errorf("the variables are %s", got)
	}
}
