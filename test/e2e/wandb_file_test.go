//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"swath/test/harness"
)

// The caret stands under the mistake, whatever is before it, in whatever encoding the file is.
func TestMistakesAreShown(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, line, quote string }{
		{"plain", "  b: {vlaues: [1, 2]}", "    4 |   b: {vlaues: [1, 2]}\n      |       ^\n"},
		{"wide characters", "  学习率: {vlaues: [1, 2]}", "    4 |   学习率: {vlaues: [1, 2]}\n      |            ^\n"},
		{"a tab", "  b:\t{vlaues: [1, 2]}", "    4 |   b:    {vlaues: [1, 2]}\n      |          ^\n"},
		{"a long line", "  b: {values: [" + strings.Repeat("1, ", 40) + "2], vlaues: 3}", "    4 | …" + strings.Repeat(", 1", 18) + ", 2], vlaues: 3}\n      | " + strings.Repeat(" ", 61) + "^\n"},
	} {
		text := "method: grid\nprogram: a.py\nparameters:\n" + c.line + "\n"
		wide := []byte{0xff, 0xfe}
		for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(text, "\n", "\r\n"))) {
			wide = append(wide, byte(unit), byte(unit>>8))
		}
		for _, source := range []string{text, "\ufeff" + text, string(wide)} {
			o := harness.RunInProcess(t, "plan", harness.WriteTempFile(t, "sweep.yaml", source)).Want(t, 2)
			if !strings.Contains(o.Err, c.quote) {
				t.Errorf("%s:\n%s\nwant\n%s", c.name, o.Err, c.quote)
			}
		}
	}
}

func TestStrict(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "sweep.yaml", "method: grid\nprogram: a.py\nparameters: {b: {values: [1, 2]}}\ntags: [x]\n")
	harness.RunInProcess(t, "plan", file).Want(t, 0).WantStderr(t, `sweep.yaml:4:1: warning: unknown key "tags"`)
	for _, command := range []string{"plan", "run", "submit"} {
		harness.RunInProcess(t, command, file, "--strict", "--home", t.TempDir()).Want(t, 2).WantStderr(t, `sweep.yaml:4:1: error: unknown key "tags"`)
	}
}

// A bound for a sweep without end need not be in the file: W&B's agent takes it on the command line.
func TestRunCapFromOutside(t *testing.T) {
	t.Parallel()
	const file = "method: random\ncommand: [echo, '${args}']\nparameters: {b: {min: 0.0, max: 1.0}}\n"
	harness.RunInProcess(t, "plan", harness.WriteTempFile(t, "a.yaml", file), "--run-cap", "3").Want(t, 0).WantStderr(t, "3 trials")
	harness.RunInProcess(t, "plan", harness.WriteTempFile(t, "a.json", `{"method": "random", "program": "a.py", "parameters": {"b": {"min": 0.5, "max": 1.5}}}`), "--run-cap", "3").
		Want(t, 0).WantStderr(t, "3 trials")
	harness.RunInProcess(t, "plan", harness.WriteTempFile(t, "a.yaml", file+"run_cap: 7\n"), "--run-cap", "3", "--strict").Want(t, 0).WantStderr(t, "3 trials")
}

// A sweep of W&B Launch runs the file that its job is named after, if it is here.
func TestLaunchJob(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for _, name := range []string{"jobs/big_ones/train_it.py", "it.py"} {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const file = "method: grid\nparameters: {b: {values: [1]}}\njob: "
	harness.RunInProcess(t, "plan", "--json", harness.WriteTempFile(t, "a.yaml", file+"team/pro/job-source-pro-jobs_big_ones_train_it.py:v3")).Want(t, 0).
		WantStdout(t, `"jobs/big_ones/train_it.py","--b=1"`)
	harness.RunInProcess(t, "plan", "--strict", harness.WriteTempFile(t, "a.yaml", file+"it.py")).Want(t, 0) // the job has an effect
	elsewhere := harness.WriteTempFile(t, "b.yaml", file+"team/pro/job-elsewhere:latest")
	harness.RunInProcess(t, "plan", elsewhere).Want(t, 0).WantStderr(t, "nothing to run", "the script of the job")
	harness.RunInProcess(t, "submit", elsewhere, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "nothing to run", "--program FILE")
}
