package command

import (
	"io/fs"
	"path"
	"strings"
	"testing"
)

func TestOptionsInTheConfigFilesOfFrameworks(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"conf/train.yaml": "# @package _global_\ndefaults:\n  - _self_\n  - model: small\n  - paths@dirs: default\n  - logger: null\n  - hydra: default\n" +
			"ckpt_path: null\ndata: ???\n",
		"conf/model/small.yaml":   "defaults: [base]\n_target_: Net\noptimizer: {lr: 1e-3}\n",
		"conf/model/base.yaml":    "optimizer: {lr: 0.1}\nwidth: 8\n",
		"conf/model/big.yaml":     "# @package _global_\nwide: true\n",
		"conf/paths/default.yaml": "output_dir: ${hydra:runtime.output_dir}\nwork_dir: ${hydra:runtime.cwd}\n",
		"conf/hydra/default.yaml": "run: {dir: x}\n",
		"default.py": `def get_config():
    config = ml_collections.ConfigDict()
    config.optim = optim = ml_collections.ConfigDict()
    optim.learning_rate = 1e-3  # rate
    data = ml_collections.ConfigDict()
    data.name = "mnist"
    config.data = data
    config.arch = ml_collections.ConfigDict({"width": 8, "norm": dict(eps=0.1)})
    other.x = 3
    return config
`,
	}
	read := func(file string) ([]byte, error) {
		if text, has := files[path.Clean(file)]; has {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}
	const hydra = "@hydra.main(version_base=None, config_path='../conf', config_name='train')\ndef main(cfg): pass\n"
	const keys = `c.optim.learning_rate=1e-3 c.data.name="mnist" c.arch.width=8 c.arch.norm.eps=0.1`
	for _, c := range []struct{ source, given, want string }{
		{hydra, "", "ckpt_path=None(resumes) data= model.width=8 model.optimizer.lr=1e-3 dirs.output_dir=None(output)"},
		{hydra, "model=big", "ckpt_path=None(resumes) data= wide=True dirs.output_dir=None(output)"},
		{"config_flags.DEFINE_config_file('c', './default.py')", "", keys},
		{"config_flags.DEFINE_config_file('c', None)", "c=default.py:large", keys},
		{"config_flags.DEFINE_config_file('c', None)", "", ""},
		{"LightningCLI(Net)", "", "trainer.default_root_dir=None(output) ckpt_path=None(resumes)"},
	} {
		var got []string
		for _, d := range ReadProgram([]Source{{"t.py", []byte(c.source)}}).FrameworkOptions("src/t.py", []string{c.given}, read) {
			text := d.Parameter + "=" + d.Default
			if d.IsResumeOption() {
				text += "(resumes)"
			} else if d.DefaultOutputPath() != "" {
				text += "(output)"
			}
			got = append(got, text)
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%s with %q:\n got %s\nwant %s", c.source, c.given, got, c.want)
		}
	}
}
