package progress

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestWarmIsNotSuggestedForLaunchers(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"${env} ${interpreter} ${program} ${args}": true,
		"python3 -u t.py":                          true,
		"${env} torchrun ${program}":               false,
		"accelerate launch t.py":                   false,
		"python -m torch.distributed.run t.py":     false,
	} {
		if got := runsPythonScript(&sweeps.Task{Program: "t.py", Command: strings.Fields(line)}); got != want {
			t.Errorf("%s: got %v", line, got)
		}
	}
}
