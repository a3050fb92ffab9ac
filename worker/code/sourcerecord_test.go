package code

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"swath/sweeps"
)

func putFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSourceFiles(t *testing.T) {
	dir := t.TempDir()
	putFiles(t, dir, map[string]string{
		"train.py": "import big\nimport model\n", "model.py": "width = 1\n", "big.py": strings.Repeat("#", sweeps.MaxSourceText), "unused.py": "x = 1\n",
		"small.yaml": "a: 1\n", "keys.env": "TOKEN=1\n", "data.csv": "1,2\n", "service.json": "{}", "next.yaml": "method: grid\nparameters: {x: {values: [1]}}\n",
		"runs/1/args.json": "{}", "faces/get.py": "#", "made/a.py": "#", "lib/out/__init__.py": "#",
	})
	got, task := "", &sweeps.Task{Outputs: sweeps.Outputs{"made"}, Data: []sweeps.Data{{Path: "faces"}}}
	for _, f := range Open(dir, []string{"python", "train.py", "data.csv", "keys.env"}).Record(RecordOptions{Task: task, Values: []any{"small.yaml", "model.py", 3}}).Files {
		got += fmt.Sprintf("%s:%d:%t ", f.Path, len(f.Text), f.Omitted)
	}
	want := "train.py:24:false keys.env:0:true big.py:0:true model.py:10:false small.yaml:5:false service.json:0:true unused.py:6:false lib/out/__init__.py:1:false "
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSecretsHaveOnlyADigest(t *testing.T) {
	dir := t.TempDir()
	putFiles(t, dir, map[string]string{"train.py": "import keys, mine", "keys.py": "SECRET", "mine.py": "SECRET", ".s.toml": "SECRET", ".gitignore": "keys.py"})
	if !OpenProject(dir, nil).MayBeSecret("keys.py") {
		t.Error(".gitignore must count in a copy without the repository")
	}
	exec.Command("git", "init", "-q", dir).Run()
	secrets := []string{".s.toml", "keys.py"}
	if os.Chmod(filepath.Join(dir, "mine.py"), 0o600); runtime.GOOS != "windows" {
		secrets = append(secrets, "mine.py")
	}
	files := map[string]sweeps.SourceFile{}
	for _, f := range Open(dir, []string{"python", "train.py", ".s.toml"}).Record(RecordOptions{Task: &sweeps.Task{}}).Files {
		files[f.Path] = f
	}
	today := OpenProject(dir, nil)
	for _, name := range secrets {
		if f := files[name]; f.Digest == "" || f.Text != "" || today.MayShow(name) {
			t.Errorf("%s is recorded as %+v, or shown", name, f)
		}
	}
	if files["train.py"].Text == "" || !today.MayShow("deleted.py") || today.MayShow("deleted.yaml") {
		t.Error("scripts must be stored and shown, but no config that is gone")
	}
}

func TestCredentialsHaveOnlyADigest(t *testing.T) {
	dir := t.TempDir()
	putFiles(t, dir, map[string]string{"train.py": "import api_keys", "api_keys.py": "KEY = 'made up'", "secrets.yaml": "key: made up"})
	files := Open(dir, []string{"python", "train.py", "secrets.yaml"}).Record(RecordOptions{Task: &sweeps.Task{}}).Files
	if len(files) != 3 {
		t.Fatalf("the record has %+v", files)
	}
	for _, f := range files {
		if f.Digest == "" || !f.InVersion() || (f.Text != "") != (f.Path == "train.py") {
			t.Errorf("%s is recorded as %+v", f.Path, f)
		}
	}
}

func TestARecordSaysThatItWasCut(t *testing.T) {
	dir, files := t.TempDir(), map[string]string{"train.py": "#", "z.py": "#"}
	for i := range sweeps.MaxSourceFiles {
		files[fmt.Sprintf("labels/%d.json", i)] = "{}"
	}
	putFiles(t, dir, files)
	text := Open(dir, []string{"train.py"}).Record(RecordOptions{Task: &sweeps.Task{}})
	if !text.Partial || len(text.Files) != sweeps.MaxSourceFiles || text.Files[1].Path != "z.py" {
		t.Errorf("partial is %t with %d files, which begin with %v", text.Partial, len(text.Files), text.Files[:2])
	}
}

func TestOnlyTheSubmittersDirectoryMayDiffer(t *testing.T) {
	files := map[string]string{"train.py": "#", "models/vit.py": "old", "prompt.txt": "old"}
	own := t.TempDir()
	putFiles(t, own, files)
	sent, _ := FindTree(own, nil, nil, 1<<20)
	task := &sweeps.Task{}
	task.Sources = new(Open(own, []string{"train.py"}).Record(RecordOptions{Task: task, Snapshot: sent}))
	mismatch := func(dir string) string {
		return NewCheckout(dir, task, nil, func() sweeps.SourceText { return sweeps.SourceText{} }).Mismatch()
	}
	for edited, want := range map[string]string{"notes.md": "", "models/vit.py": "differs in models/vit.py", "prompt.txt": "differs in prompt.txt"} {
		clone := t.TempDir()
		putFiles(t, clone, files)
		putFiles(t, clone, map[string]string{edited: "new"})
		putFiles(t, own, map[string]string{edited: "new"})
		if got := mismatch(clone); got != want || mismatch(own) != "" {
			t.Errorf("after an edit of %s, the clone %q, want %q; the submitter's directory %q", edited, got, want, mismatch(own))
		}
	}
}
