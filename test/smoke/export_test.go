package smoke_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestExport(t *testing.T) {
	t.Parallel()
	home, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "tried", "method: grid\nparameters: {lr: {values: [1, 2]}}"), "--home", home).Want(t, 0)
	for format, file := range map[string]string{"parquet": "trials.parquet", "csv": "series.csv", "tensorboard": filepath.Join("0", "events.out.tfevents.swath")} {
		harness.RunInProcess(t, "export", "tried", "--format", format, "-o", out, "--home", home).Want(t, 0).WantStdout(t, out).WantStderr(t, "tried: ")
		if _, err := os.Stat(filepath.Join(out, file)); err != nil {
			t.Errorf("%s: %v", format, err)
		}
	}
	one := filepath.Join(t.TempDir(), "one.csv")
	harness.RunInProcess(t, "export", "tried", "-o", one, "--home", home).Want(t, 0)
	if b, err := os.ReadFile(one); err != nil || !strings.HasPrefix(string(b), "trial,index,state,") {
		t.Errorf("%q, %v", b, err)
	}
	harness.RunInProcess(t, "export", "tried", "--format", "xlsx", "--home", home).Want(t, 2).WantStderr(t, "parquet, csv, tensorboard, mlflow")
	harness.RunInProcess(t, "export", "tried", "--format", "mlflow", "-o", "runs", "--home", home).Want(t, 2).WantStderr(t, "http://127.0.0.1:5000")
	harness.RunInProcess(t, "export", "tired", "--home", home).Want(t, 2).WantStderr(t, "tried")
}
