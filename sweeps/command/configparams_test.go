package command

import (
	"strings"
	"testing"

	"swath/sweeps"
)

// A parameter that is no option is set in the file of settings that the program reads.
func TestParametersAreSetInAFileOfSettings(t *testing.T) {
	const parser = "parser = ArgumentParser()\nparser.add_argument('--config', '-c', dest='filename', default='conf/vae.yaml')\nparser.add_argument('--seed')\n"
	const file = "# small\noptimizer:\n  lr: 1e-3 # rate\n  betas: [0.9, 0.99]\nscheduler: {lr: 0.1}\ndepth: 3\nname: vae\n"
	for _, c := range []struct {
		name, source string
		params       sweeps.Params
		want         string // the changed file; what the error says; or empty
		rest         string
	}{
		{"a key", parser, sweeps.Params{"depth": int64(5), "seed": int64(1)}, strings.Replace(file, "depth: 3", "depth: 5", 1), `{"seed":1}`},
		{"a path and values that YAML could mistake", parser, sweeps.Params{"optimizer.lr": 1e-05, "name": "yes"},
			strings.NewReplacer("1e-3 #", "1.0e-05 #", "name: vae", `name: "yes"`).Replace(file), `{}`},
		{"a group", parser, sweeps.Params{"optimizer": map[string]any{"lr": 0.5, "betas": []any{0.5, 0.9}}}, strings.NewReplacer("1e-3 #", "0.5 #", "[0.9, 0.99]", "[0.5, 0.9]").Replace(file), `{}`},
		{"two keys of this name", parser, sweeps.Params{"lr": 0.5}, "parameter lr matches several keys (optimizer.lr, scheduler.lr) in conf/vae.yaml", ""},
		{"no key", parser, sweeps.Params{"width": int64(5)}, "", `{"width":5}`},
		{"a program that accepts any option", parser + "parser.parse_known_args()", sweeps.Params{"depth": int64(5)}, "", ""},
		{"a library's parser", strings.Replace(parser, "ArgumentParser", "lib.parser", 1), sweeps.Params{"depth": int64(5)}, "", ""},
		{"an option in another form", parser + "Option(['--depth'])", sweeps.Params{"depth": int64(5)}, "", ""},
	} {
		files := Values{Program: ReadProgram([]Source{{"t.py", []byte(c.source)}})}.ConfigFiles(nil, c.params)
		if len(files) == 0 {
			if c.want+c.rest != "" {
				t.Errorf("%s: no file", c.name)
			}
			continue
		}
		got, rest, err := files[0].ApplyParams([]byte(file), c.params)
		if err != nil {
			if c.rest != "" || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %v", c.name, err)
			}
			continue
		}
		if string(got) != c.want || string(rest.JSON()) != c.rest {
			t.Errorf("%s: rest %s, file\n%s\nwant %s\n%s", c.name, rest.JSON(), got, c.rest, c.want)
		}
	}
}

func TestConfigOptionsComeFirst(t *testing.T) {
	const text = "p = argparse.ArgumentParser()\np.add_argument('--classes', default='a.json')\np.add_argument('--config', default='b.yaml')\np.parse_args()\n"
	if got := ReadProgram([]Source{{Name: "t.py", Text: []byte(text)}}).defaultConfigFile(); got != "b.yaml" {
		t.Errorf("the default config is %q, want b.yaml", got)
	}
}
