package exec

import (
	"os"
	"runtime"
	"strings"
	"testing"
)

func TestThreadsFollowTheShareOfCores(t *testing.T) {
	if runtime.NumCPU() < 2 {
		t.Skip("there is one core, which is all")
	}
	for _, name := range threadVars {
		t.Setenv(name, "") // so that it is as it was afterwards
		_ = os.Unsetenv(name)
	}
	all := func(env []string) string { return strings.Join(env, " ") }
	if got := all(threadEnv(1, []string{"A=b"})); !strings.HasPrefix(got, "OMP_NUM_THREADS=1 MKL_NUM_THREADS=1 OPENBLAS_NUM_THREADS=1 ") {
		t.Errorf("a trial with one core: %q", got)
	}
	if got := threadEnv(runtime.NumCPU(), nil); len(got) > 0 {
		t.Errorf("a trial with all cores: %q", got)
	}
	if got := threadEnv(1, []string{"OMP_NUM_THREADS=4"}); len(got) > 0 {
		t.Errorf("the file says it, and the others follow that: %q", got)
	}
	if got := all(threadEnv(1, []string{"MKL_NUM_THREADS=4"})); !strings.Contains(got, "OMP_NUM_THREADS=1") || strings.Contains(got, "MKL") {
		t.Errorf("the file says it of one library: %q", got)
	}
	t.Setenv("OMP_NUM_THREADS", "8")
	if got := threadEnv(1, nil); len(got) > 0 {
		t.Errorf("the worker's environment says it: %q", got)
	}
}
