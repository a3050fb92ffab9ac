package code

import (
	"regexp"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/command"
)

func TestWhichConfigFilesCount(t *testing.T) {
	const parser = "import argparse\np = argparse.ArgumentParser()\n"
	const hydra = "import hydra\n@hydra.main(config_path='conf', config_name='config')\ndef main(cfg): pass\n"
	option := func(name, file string) string {
		return parser + "p.add_argument('--" + name + "', default='" + file + "')\np.parse_args()\n"
	}
	for _, c := range []struct{ name, script, words, parameter, want string }{
		{"a default", option("config", "a.yaml"), "", "", "a.yaml"},
		{"a default with another name", option("hyp", "a.yaml"), "", "", "a.yaml"},
		{"a default in JSON", option("model_config", "r.json"), "", "", "r.json"},
		{"data in JSON", option("train_file", "r.json"), "", "", ""},
		{"an output", option("save_config", "a.yaml"), "", "", ""},
		{"a possible output", option("stats", "a.yaml"), "", "", ""},
		{"an output with a similar name", option("confusion_file", "r.json"), "", "", ""},
		{"a default that the command replaces", option("config", "a.yaml"), "--config=b.yaml", "", "b.yaml"},
		{"a default that a parameter replaces", option("config", "a.yaml"), "", "config", ""},
		{"a copy", option("config", "a.yaml"), "--config ${settings:b.yaml}", "", "b.yaml"},
		{"a fixed name", option("lr", "1") + "yaml.safe_load(open('a.yaml'))", "", "", "a.yaml"},
		{"a file that the script writes", option("lr", "1") + "yaml.dump(1, open('a.yaml', 'w'))", "", "", ""},
		{"a name beside the script", "open(os.path.join(os.path.dirname(__file__), 'a.yaml')); load(Path(__file__).parent / 'b.yaml')", "", "", "a.yaml b.yaml"},
		{"an output beside the script", "open(os.path.join(os.path.dirname(__file__), 'a.yaml'), 'w')", "", "", ""},
		{"Hydra", hydra, "", "model", "conf/config.yaml conf/model/small.yaml conf/model/large.yaml"},
	} {
		f := testProject{t, t.TempDir()}
		f.write("train.py", c.script)
		f.write("conf/config.yaml", "defaults: [{model: small}]\n")
		for _, name := range []string{"a.yaml", "b.yaml", "r.json", "conf/model/small.yaml", "conf/model/large.yaml", "conf/model/unused.yaml"} {
			f.write(name, "{}")
		}
		task := &sweeps.Task{Command: strings.Fields("python train.py " + c.words)}
		version := NamedFilesVersion(f.dir, WithConfigFiles(f.dir, task, []string{c.parameter}, []any{"large"}), "")
		if got := strings.TrimSpace(regexp.MustCompile(`:\w+`).ReplaceAllString(version, "")); got != c.want {
			t.Errorf("%s: the version covers %q, want %q", c.name, got, c.want)
		}
	}
}

func TestHydraGetsNoInputThatItsConfigLacks(t *testing.T) {
	for defaults, want := range map[string]string{
		"[{model: small}]":               "depth=2 lr=1 model=small noise=True",
		"[schema_in_code, model: small]": "depth=2 lr=1 model=small noise=True variant=full",
	} {
		f := testProject{t, t.TempDir()}
		f.write("train.py", "import hydra\n@hydra.main(config_path='conf', config_name='config')\ndef main(cfg): pass\n")
		f.write("conf/config.yaml", "defaults: "+defaults+"\nlr: ${other}\nnoise: true\n")
		f.write("conf/model/small.yaml", "# @package _global_\ndepth: 1\n")
		task := &sweeps.Task{Command: []string{"python", "train.py", "${args}"}, Inputs: []string{"depth", "lr", "model", "variant"}}
		params := sweeps.Params{"variant": "full", "lr": int64(1), "depth": int64(2), "model": "small", "noise": true}
		values := MacroValues(f.dir, task)
		values.RejectedParams = InputsHydraRejects(f.dir, task, values.Program, params)
		line, err := command.Line(task, params, values)
		if err != nil || !strings.EqualFold(strings.Join(line[2:], " "), want) {
			t.Errorf("with the defaults %s, the command is %q, %v", defaults, line, err)
		}
	}
}
