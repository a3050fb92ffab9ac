package sweepfile

import "testing"

func TestUnsentInputs(t *testing.T) {
	const script = "program: train.py\nparameters: {lr: {values: [1]}}\n"
	const option = "import argparse\np = argparse.ArgumentParser()\np.add_argument('--table',\n  default='a.npz')\nargs = p.parse_args()\n"
	for _, c := range []struct{ name, keys, source, want string }{
		{"literal", script, `np.load("a.npz")`, "[a.npz]"},
		{"comment", script, `# np.load("a.npz")`, "[]"},
		{"default", script, option, "[a.npz]"},
		{"overridden default", "program: train.py\nparameters: {table: {values: [b.npz]}}", option, "[b.npz]"},
		{"option", "command: [python, train.py, --table=b.npz]\nparameters: {lr: {values: [1]}}", option, "[b.npz]"},
		{"written option", script, option + "np.savez(args.table)", "[]"},
		{"directory", script, `np.load(f"shards/{i}.npz")`, "[shards]"},
		{"file of a named directory", script, `os.listdir("shards"); np.load("shards/0.npz")`, "[shards]"},
		{"key", script, `config["shards"]`, "[]"},
		{"copied directory", script, `os.listdir("pets")`, "[]"},
		{"saved", script, "torch.save(m, 'm.pt')\ntorch.load('m.pt')", "[]"},
		{"saved through a variable", script, "PATH = 'a.npz'\nnp.savez(PATH)", "[]"},
		{"variable", script, "TABLE = 'a.npz'\nfit(TABLE)", "[a.npz]"},
		{"typed variable", script, "logits: str='a.npz'\r\nfit(logits)", "[a.npz]"},
		{"output variable", script, "OUT = 'shards'\nkeep(OUT)", "[]"},
		{"argument", script, "fit('a.npz', 'm.pt')", "[a.npz]"},
		{"pretrained model", script, "torch.load('m.pt')", "[m.pt]"},
		{"directory of checkpoints", script, "ckpt_dir = 'checkpoints'\npath = os.path.join(ckpt_dir, 'last.pt')\ntorch.save(m, path)", "[]"},
		{"resumed model", script, "load('checkpoints/last.pt')\nsave(m, os.path.join('checkpoints', 'last.pt'))", "[]"},
		{"callbacks", script, "stopper = EarlyStopping(\n  path='m.pt')\nargs = TrainingArguments('checkpoints', logging_dir='shards')", "[]"},
		{"output", script + "outputs: [m.pt]", "keep('m.pt')", "[]"},
		{"listed", script + "data: [./shards]", `np.load("shards/0.npz")`, "[]"},
		{"odd name", script, `np.load("x, y.npz")`, `["x, y.npz"]`},
		{"images", "trainer: vit\nparameters: {dataset: {values: [shapes, 'folder:./pets', 'folder:absent']}}", "", "[pets]"},
		{"listed images", "trainer: vit\ndata: pets\nparameters: {dataset: {values: ['folder:pets/cat']}}", "", "[]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := writeProject(t, map[string]string{
				"train.py": c.source, "a.npz": "", "b.npz": "", "x, y.npz": "", "m.pt": "", "checkpoints/last.pt": "", "shards/0.npz": "", "pets/cat/0.png": "",
			})
			if got := yamlList(fileWithSnapshot(t, dir, c.keys).unsentInputs()); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
