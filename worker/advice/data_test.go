package advice_test

import (
	"path/filepath"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestAdviceAboutCopiedData(t *testing.T) {
	const missing = "FileNotFoundError: [Errno 2] No such file or directory: "
	for _, c := range []struct{ message, want string }{
		{missing + "'data/ml-100k/u.data'", "data: [faces, data]"},
		{missing + "'COPY/data/u.data'", "data: [faces, data]"},
		{missing + "'../corpus/a.txt'", "../corpus"},
		{"FileNotFoundError: ratings.csv not found.", "data: [faces, ratings.csv]"},
		{"FileNotFoundError: ratings.npz not found.", "omits .npz files unless git tracks them"},
		{"cat: data/u.data: No such file or directory", "data: [faces, data]"},
		{missing + "'keys/kaggle.json'", "hint: put credentials on the workers"},
		{missing + "'loss_per_token.txt'", "data: [faces, loss_per_token.txt]"},
		{"ModuleNotFoundError: No module named 'api_keys'", "lib/api_keys.py is not in the code snapshot"},
		{"ImportError: cannot import name 'api_keys' from 'lib'", "lib/api_keys.py is not in the code snapshot"},
		{"ImportError: cannot import name 'credentials' from 'google.auth'", ""},
		{missing + "'/mnt/u.data'", ""},
		{missing + "'faces/typo.png'", ""},
		{"KeyError: 'data'", ""},
		{"PermissionError: [Errno 13] Permission denied: './faces/index'", "read-only"},
		{"PermissionError: [Errno 13] Permission denied: 'other/index'", ""},
	} {
		trial, snapshot := printing(t, ""), t.TempDir()
		trial.Task.WorkDir, trial.Task.Data = filepath.Join(trial.Dir, "away"), []sweeps.Data{{Path: "faces"}}
		trial.Task.Sources = &sweeps.SourceText{Files: []sweeps.SourceFile{{Path: "lib/api_keys.py"}}}
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, Message: "exit code 1: " + strings.ReplaceAll(c.message, "COPY", snapshot)}
		if got := first(trial).Text; got != "" {
			t.Errorf("%s: got %q in the user's own directory", c.message, got)
		}
		trial.SnapshotDir = snapshot
		if got := first(trial).Text; !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", c.message, got, c.want)
		}
	}
}
