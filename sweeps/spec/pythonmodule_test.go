package spec

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/sweeps"
)

func TestPythonModuleIsNoProgramFile(t *testing.T) {
	for _, module := range []string{"${program}", "pkg"} {
		task := sweeps.Task{Program: "pkg", Command: []string{"python", "-m", module}}
		inlinePythonModule(&task)
		if task.Program != "" {
			t.Errorf("-m %s: got the program %q, want none", module, task.Program)
		}
		if diff := cmp.Diff([]string{"python", "-m", "pkg"}, task.Command); diff != "" {
			t.Errorf("-m %s (-want +got):\n%s", module, diff)
		}
	}
}
