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
	harness.Swath(t, "library").Want(t, 0).Stdout(t, "quickstart", "12", "half a minute on two cores", "shapes", "How many attention heads?")
	file := harness.Swath(t, "library", "show", "vit-heads").Want(t, 0).Out
	if !strings.HasPrefix(file, "# How many attention heads?\n") || !strings.Contains(file, "\nname: vit-heads\n") {
		t.Errorf("show printed\n%s", file)
	}
	harness.Swath(t, "plan", "@quickstart", "--home", home).Want(t, 0).Stderr(t, "quickstart: 12 trials")
	harness.Swath(t, "plan", "@quikstart", "--home", home).Want(t, 2).Stderr(t, "did you mean quickstart?", "swath library")
	harness.Swath(t, "plan", "quickstart", "--home", home).Want(t, 2).Stderr(t, "@quickstart")
	harness.Swath(t, "library", "show", "nothing-like-it").Want(t, 2).Stderr(t, "swath library")
	if offered := harness.Swath(t, "__complete", "run", "@vit-h").Want(t, 0).Out; !strings.Contains(offered, "@vit-heads\n") {
		t.Errorf("offered is %q", offered)
	}

	// A file of such a name is one.
	t.Run("file", func(t *testing.T) {
		t.Parallel()
		mine := harness.Write(t, "@quickstart", "program: x\nmethod: grid\nparameters: {a: {values: [1, 2, 3]}}\n")
		harness.Swath(t, "plan", mine, "--home", home).Want(t, 0).Stderr(t, "3 trials")
	})
}
