package worker

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

// PyTorch's cache of compiled models lies beside the temporary directories of the attempts, so it outlives each of them.
func TestAttemptsShareTheCompileCacheUnlessTheUserSetsOne(t *testing.T) {
	if userName() == "" {
		t.Skip("the cache is named after the user, who has no name here")
	}
	const variable = "TORCHINDUCTOR_CACHE_DIR"
	parent := t.TempDir()
	for _, c := range []struct {
		name, ofWorker string
		ofSweep        map[string]string
		want           []string
	}{
		{name: "not set", want: []string{variable + "=" + filepath.Join(parent, "torchinductor_"+userName())}},
		{name: "set for the worker", ofWorker: "/cache"},
		{name: "set in the sweep file", ofSweep: map[string]string{variable: "/cache"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := &Agent{home: &home{root: t.TempDir()}}
			at := &attempt{agent: a, task: &sweeps.Task{Env: c.ofSweep}, tempDir: a.tempDirIn(parent, a.home.root), log: slog.New(slog.DiscardHandler)}
			t.Cleanup(func() {
				if err := removeTempDir(at.tempDir); err != nil {
					t.Error(err)
				}
			})
			t.Setenv("TMPDIR", "") // no staged files
			if t.Setenv(variable, c.ofWorker); c.ofWorker == "" {
				if err := os.Unsetenv(variable); err != nil {
					t.Fatal(err)
				}
			}
			env := at.makeTempDir(parent)
			if len(env) == 0 || !strings.HasPrefix(env[0], "TMPDIR=") || !slices.Equal(env[1:], c.want) {
				t.Errorf("the script gets %q, want TMPDIR and %q", env, c.want)
			}
		})
	}
}
