package sweepfile

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// fileWithSnapshot returns a grid with more keys, after listing the files of its project that it would send.
func fileWithSnapshot(t *testing.T, dir, keys string) *File {
	t.Helper()
	f := &File{WorkDir: dir}
	var err error
	if f.Spec, f.Plan, err = spec.Read([]byte("method: grid\nmetric: {name: loss}\n"+keys), "s.yaml"); err != nil {
		t.Fatal(err)
	}
	if f.uploadedTree, err = f.snapshotTree(t.Context()); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestCredentialsAreSentOnlyIfNamed(t *testing.T) {
	const program, grid = "program: train.py\n", "parameters: {lr: {values: [1]}}\n"
	for _, c := range []struct{ name, keys, source, git, want string }{
		{"unnamed", program + grid, "", "", ""},
		{"opened", program + grid, `open("prod.env"); os.listdir("keys")`, "", ""},
		{"imported", program + grid, "import api_keys", "", "api_keys.py"},
		{"imported by a value", program + "parameters: {model: {values: [other.py]}}", "", "", "api_keys.py"},
		{"argument", "command: [python, train.py, id_rsa, --auth=./keys/kaggle.json]\n" + grid, "", "", "id_rsa keys/kaggle.json"},
		{"namesake elsewhere", "command: [python, train.py, /id_rsa, keys]\n" + grid, "", "", ""},
		{"constant", program + "parameters: {auth: {value: keys/kaggle.json}, lr: {values: [1]}}", "", "", "keys/kaggle.json"},
		{"setup and env", program + grid + "setup: . prod.env\nenv: {IDENTITY: id_rsa}", "", "", "id_rsa prod.env"},
		{"tracked", program + grid, "", "git init -q && git add id_rsa", "id_rsa"},
		{"ignored", program + grid + "setup: . prod.env", "", "git init -q && echo prod.env >.gitignore", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := writeProject(t, map[string]string{
				"train.py": c.source, "other.py": "import api_keys", "tokenizer.json": "{}",
				"api_keys.py": "KEY=1", "id_rsa": "KEY=1", "keys/kaggle.json": "KEY=1", "prod.env": "KEY=1",
			})
			if c.git != "" {
				git := exec.CommandContext(t.Context(), "sh", "-c", c.git)
				git.Dir = dir
				if err := git.Run(); err != nil {
					t.Skip("the test needs sh and git:", err)
				}
			}
			f := fileWithSnapshot(t, dir, c.keys)
			want := append(strings.Fields(c.want), "other.py", "tokenizer.json", "train.py")
			slices.Sort(want)
			if !slices.Equal(f.uploadedTree.Files, want) {
				t.Errorf("the snapshot has %q, want %q", f.uploadedTree.Files, want)
			}
			for _, name := range f.uploadedTree.Credentials {
				if slices.Contains(want, name) {
					t.Errorf("%s is sent, but the note names it", name)
				}
			}
			if slices.Contains(f.unsentInputs(), "keys") {
				t.Error("a directory of credentials is proposed as data")
			}
		})
	}
}

func TestStoredCredentialsOfEarlierReleasesAreHidden(t *testing.T) {
	stored := sweeps.SourceText{ID: "1", Files: []sweeps.SourceFile{{Path: "api_keys.py", Text: "KEY = 1"}, {Path: "config.yaml", Text: "lr: 1"}}}
	want := []sweeps.SourceFile{{Path: "api_keys.py", Omitted: true}, stored.Files[1]}
	if got := WithoutSecrets(stored, t.TempDir()).Files; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
