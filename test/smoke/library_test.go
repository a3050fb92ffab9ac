package smoke_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// The sweeps of the library are inside the program: no file is needed.
func TestLibrary(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.RunInProcess(t, "library").Want(t, 0).WantStdout(t, "quickstart", "12", "half a minute on two cores", "shapes", "How many attention heads?")
	file := harness.RunInProcess(t, "library", "show", "vit-heads").Want(t, 0).Out
	if !strings.HasPrefix(file, "# How many attention heads?\n") || !strings.Contains(file, "\nname: vit-heads\n") {
		t.Errorf("show printed\n%s", file)
	}
	harness.RunInProcess(t, "plan", "@quickstart", "--home", home).Want(t, 0).WantStderr(t, "quickstart: 12 trials")
	harness.RunInProcess(t, "plan", "@quikstart", "--home", home).Want(t, 2).WantStderr(t, "did you mean quickstart?", "swath library")
	harness.RunInProcess(t, "plan", "quickstart", "--home", home).Want(t, 2).WantStderr(t, "@quickstart")
	harness.RunInProcess(t, "library", "show", "nothing-like-it").Want(t, 2).WantStderr(t, "swath library")
	if offered := harness.RunInProcess(t, "__complete", "run", "@vit-h").Want(t, 0).Out; !strings.Contains(offered, "@vit-heads\n") {
		t.Errorf("offered is %q", offered)
	}

	// A file of such a name is one.
	t.Run("file", func(t *testing.T) {
		t.Parallel()
		mine := harness.WriteTempFile(t, "@quickstart", "program: x\nmethod: grid\nparameters: {a: {values: [1, 2, 3]}}\n")
		harness.RunInProcess(t, "plan", mine, "--home", home).Want(t, 0).WantStderr(t, "3 trials")
	})
}
