package worker

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"swath/sweeps"
)

// A model that another trial has written at the same time is named.
func TestTrialsThatWriteTheSameModel(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	began := time.Now().Add(-time.Minute)
	write := func(name string) {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte("weights"), 0o644); err != nil {
			t.Fatal(err)
		}
		later := time.Now().Add(time.Minute) // clocks of file systems are coarse
		if err := os.Chtimes(path, later, later); err != nil {
			t.Fatal(err)
		}
	}
	p := sweeps.Params{"lr": 0.25}
	for _, c := range []struct{ name, want string }{
		{"train.py", ""},                              // not a model
		{"model-lr0.25.pt", ""},                       // of this trial
		{"model-20261222-101500.pt", ""},              // named by the clock
		{"mammals.pth.3", "mammals.pth.3"},            // a model
		{"model-20261222-101501.pt", "mammals.pth.3"}, // it is still there
	} {
		write(c.name)
		var s sharedFiles
		source := "save(model, 'mammals.pth.%d'); save('model-%s.pt')"
		look := func(began time.Time) shared {
			return s.look(dir, began, time.Now(), p, func() string { return source })
		}
		if got := look(began); got.file != "" {
			t.Errorf("%s, after the first trial: %+v", c.name, got)
		}
		if got, want := look(began), (shared{file: c.want, together: c.want != ""}); got != want {
			t.Errorf("%s: %+v, want %+v", c.name, got, want)
		}
		if got, want := look(time.Now()), (shared{file: c.want}); got != want {
			t.Errorf("%s, after a trial that ran alone: %+v, want %+v", c.name, got, want)
		}
		source = "no file"
		if got := look(began); got.file != "" {
			t.Errorf("%s, which the program does not name: %+v", c.name, got)
		}
	}
}

// A library chooses the names of the files that it writes into a directory.
func TestTrialsWithTheSameFolderOfResults(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "runs", "a"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"weights.safetensors", "results.json"} {
		if err := os.WriteFile(filepath.Join(dir, "runs", "a", name), []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	began := time.Now().Add(-time.Minute)
	for _, c := range []struct {
		params sweeps.Params
		want   shared
	}{
		{sweeps.Params{"lr": 0.25, "output_dir": "./runs/a"}, shared{file: filepath.Join("runs", "a", "weights.safetensors"), together: true, param: "output_dir"}},
		{sweeps.Params{"lr": 0.25, "output_dir": "./runs/b"}, shared{}},
	} {
		var s sharedFiles
		look := func() shared { return s.look(dir, began, time.Now(), c.params, func() string { return "" }) }
		if first, second := look(), look(); first != (shared{}) || second != c.want {
			t.Errorf("%v: %+v, then %+v; want %+v", c.params, first, second, c.want)
		}
	}
}

// A program may be a binary of many megabytes, and its directory may have thousands of files.
func TestAProgramIsReadOnlyIfTrialsHaveWrittenFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "model.pt")
	if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	old := time.Now().Add(-time.Hour)
	if err := os.Chtimes(path, old, old); err != nil {
		t.Fatal(err)
	}
	var s sharedFiles
	read := 0
	source := func() string { read++; return "save('model.pt')" }
	s.look(dir, old.Add(time.Minute), time.Now(), nil, source)
	if read > 0 {
		t.Error("the program was read for a file that no trial wrote")
	}
	s.look(dir, old.Add(-time.Minute), time.Now(), nil, source)
	if read == 0 {
		t.Error("the program was not read for a file that the trial wrote")
	}
}

// Files in a swath home inside the project are neither shared by trials nor a trial's result.
func TestFilesInAHomeAreIgnored(t *testing.T) {
	t.Parallel()
	for _, home := range []string{"runs", "."} {
		dir := t.TempDir()
		for _, name := range []string{"worker/0/attempts/spare/checkpoint/model.pt", "artifacts/model.pt"} {
			path := filepath.Join(dir, home, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte("loss=1"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		began, ended := time.Now().Add(-time.Minute), time.Now().Add(time.Minute)
		var s sharedFiles
		for range 2 {
			if got := s.look(dir, began, ended, nil, func() string { return "save('model.pt')" }); got.file != "" {
				t.Errorf("home %s: %s counts as shared", home, got.file)
			}
		}
		results := resultFolder{files: map[string]seenFile{}}
		if file, _, _ := results.find(dir, began, ended, nil, nil, func(string) bool { return true }); file != "" {
			t.Errorf("home %s: %s counts as a result", home, file)
		}
	}
}
