package command

import (
	"strings"
	"testing"

	"swath/sweeps"
)

const declared = `import argparse
parser = argparse.ArgumentParser()
parser.add_argument('--lr', type=float)
parser.add_argument('--batch-size', type=int)
parser.add_argument('--num-layers', type=int)
parser.add_argument('--opt', choices=["adam", "sgd"])
parser.add_argument('--fast', action='store_true')
parser.add_argument('--dims', type=int, nargs='+')
`

func TestOptionsThatAProgramLacks(t *testing.T) {
	for _, c := range []struct{ source, name, want string }{
		{declared, "learning_rate", "write lr"},
		{declared, "--lr", "write lr"},
		{declared, "batchsize", "write batch_size"},
		{declared, "n_layers", "write num_layers"},
		{declared, "momentum", "it has lr, batch_size, num_layers, opt, fast, dims"},
		{declared, "batch", ""}, // Python's parsers take the beginning of a name
		{declared, "batch-size", ""},
		{declared, "seed", ""}, // swath leaves it out
		{declared + "args, rest = parser.parse_known_args()", "momentum", ""},
		{"print(1)", "momentum", ""},
		{"import typer\ndef main(lr: float = 0.1): pass\ntyper.run(main)", "learning_rate", "write lr"},
	} {
		program, got := ReadProgram([]Source{{"t.py", []byte(c.source)}}), ""
		for _, name := range program.ParamsWithoutOption([]string{c.name}) {
			got = program.UnknownOptionHint(name)
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestOptionsThatAProgramNeeds(t *testing.T) {
	const argparse = declared + "parser.add_argument('--data', '-d', required=True)\nsubs = parser.add_subparsers()\ntest = subs.add_parser('test')\ntest.add_argument('--model', required=True)\nparser.parse_args()"
	const click = "@click.command()\n@click.option('--lr')\n@click.option('--data', '-d', required=True)\ndef main(): pass"
	for _, c := range []struct{ source, command, names, want string }{
		{argparse, "", "lr", "data"},
		{argparse, "python t.py -d /data ${args}", "lr", ""},
		{argparse, "python t.py --data=/data test ${args}", "lr", "model"},
		{argparse, "", "lr data", ""},
		{click, "", "lr", "data"},
		{click, "python t.py --data /data ${args}", "lr", ""},
	} {
		got := strings.Join(ReadProgram([]Source{{"t.py", []byte(c.source)}}).Parse(strings.Fields(c.command)).MissingRequiredOptions(strings.Fields(c.names)), " ")
		if got != c.want {
			t.Errorf("%s with %s: %q, want %q", c.command, c.names, got, c.want)
		}
	}
}

func TestValuesThatAProgramRefuses(t *testing.T) {
	program := ReadProgram([]Source{{"t.py", []byte(declared)}})
	for _, c := range []struct {
		name  string
		value any
		want  string
	}{
		{"batch_size", 984.0, ""}, {"batch_size", 984.5, "integers"}, {"batch_size", "large", "integers"}, {"batch_size", true, "integers"},
		{"lr", int64(1), ""}, {"lr", "0.1; 0.2", "numbers"}, {"opt", "adam", ""}, {"opt", "Adam", "adam, sgd"},
		{"fast", true, ""}, {"dims", []any{int64(1), 2.5}, "integers"}, {"unknown", "x", ""},
	} {
		if got := program.ExpectedIfInvalid(c.name, c.value); got != c.want {
			t.Errorf("%s = %v: %q, want %q", c.name, c.value, got, c.want)
		}
	}
}

// The words of a program's options are typed in whatever form the command passes them.
func TestIntegersInEachForm(t *testing.T) {
	values := Values{Program: ReadProgram([]Source{{"t.py", []byte(declared)}})}
	for _, c := range []struct{ item, want string }{{"${args}", "--batch-size=984"}, {"${args_no_equals}", "--batch_size 984"}, {"-b${batch_size}", "-b984"}} {
		line, err := Line(&sweeps.Task{Command: []string{"x", c.item}}, sweeps.Params{"batch_size": 984.0}, values)
		if got := strings.Join(line, " "); err != nil || got != "x "+c.want {
			t.Errorf("%s: %q, %v; want %s", c.item, got, err, c.want)
		}
	}
}
