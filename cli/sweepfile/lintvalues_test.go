package sweepfile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/sweeps/spec"
)

func TestWarningsAboutValuesThatDoNotArrive(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"t.py": "import argparse\np = argparse.ArgumentParser()\np.add_argument('--epochs', type=int)\np.add_argument('--full', action='store_true')\n" +
			"p.add_argument('--plain', type=bool)\np.add_argument('--parsed', type=str2bool)\np.add_argument('--config')\np.parse_args()\n",
		"h.py":   "import hydra\n@hydra.main(config_path='.', config_name='c')\ndef main(cfg): pass\n",
		"c.yaml": "flip: true\nmode: auto\n", "c.json": `{"flip": true}`, "c.ini": "[a]\nflip = true\n",
	} {
		os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)
	}
	const all = "t.py, '${args}'"
	for _, c := range []struct{ command, more, set, want string }{
		{all, "", "epochs=5", ""},
		{"t.py", "", "epochs=5", "passes epochs to no program, so --set"},
		{"t.py", "", "seed=5", "passes seed to no program"},
		{all + ", --epochs, 2", "", "epochs=5", "`--epochs 2` in the command overrides"},
		{all + ", --epochs, '${epochs}'", "", "epochs=5", ""},
		{"t.py, --epochs, 2, '${args}'", "", "epochs=5", ""},
		{"t.py, --full, '${args}'", "", "full=false", "`--full` in the command overrides"},
		{"t.py, '${full?--full:}'", "", "full=true", ""},
		{"h.py, '${args}', mode=a", "", "mode=b", "`mode=a` in the command overrides"},
		{all + ", --epochs, '1e1'", "", "epochs=10", ""},
		{"t.py, --epochs, '${epochs}'", "parameters: {epochs: {values: [1, 9]}}\nconstraints: [epochs < limit]", "limit=5", ""},
		{all, "parameters: {full: {value: false}, epochs: {value: 1, when: full}}", "epochs=5", "--set epochs has no effect"},
		{all, "baseline: {epochs: 300}", "epochs=5", "epochs in the baseline"},
		{all, "baseline: {epochs: 5}", "epochs=5", ""},

		{all, "", "plain='False'", "--plain needs a boolean"},
		{all, "", "plain=false", ""},
		{all, "", "full='false'", "--full needs a boolean"},
		{all, "", "full='False'", ""},
		{all, "", "parsed='false'", ""},
		{"t.py, '${x:+--full}'", "", "x='false'", "${x:+--full} needs a boolean"},
		{all + ", --config, c.yaml", "", "flip='false'", "flip in c.yaml needs a boolean"},
		{all + ", --config, c.yaml", "", "mode='false'", ""},
		{"t.py", "settings: [c.json]", "flip='false'", "flip in c.json needs a boolean"},
		{"t.py", "settings: [c.ini]", "flip='false'", ""},
		{"h.py, '${args}'", "", "flip='false'", "needs a boolean"},
		{"h.py, '${args_no_hyphens}'", "", "flip='false'", ""},
	} {
		source, err := spec.WithParameterValue([]byte("method: grid\ncommand: [python, "+c.command+"]\n"+c.more), c.set)
		if err != nil {
			t.Fatal(err)
		}
		s, plan, err := spec.Read(source, "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		f, got := &File{Spec: s, Plan: plan, WorkDir: dir}, ""
		assigned := f.assignedNames([]string{c.set})
		for _, w := range slices.Concat(f.lintParameters(assigned...), f.lintOverriddenValues(assigned), f.lintOverriddenParameters(assigned), f.lintQuotedFalse()) {
			got += w.Message + "\n"
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("[%s] with %q and --set %s: got %q, want %q", c.command, c.more, c.set, got, c.want)
		}
	}
}
