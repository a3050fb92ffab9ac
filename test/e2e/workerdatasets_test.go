//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
	"swath/trainer/datatest"
)

func TestAWorkerLooksForImagesInTheTrialsDirectory(t *testing.T) {
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr)
	t.Setenv("SWATH_COORDINATOR", addr)
	file := harness.WriteTempFile(t, "a.yaml", strings.Replace(oneStepViT, "shapes", "folder:pets", 1))

	t.Chdir(t.TempDir())
	datatest.WritePictures(t, "pets/cat", 50)
	datatest.WritePictures(t, "pets/dog", 50)
	harness.RunInProcess(t, "submit", file).Want(t, 0)
	harness.RunInProcess(t, "watch", "tiny").Want(t, 0)

	empty := t.TempDir()
	t.Chdir(empty)
	twoDatasets := strings.Replace(oneStepViT, "{value: shapes}", "{values: ['folder:pets', shapes]}, heads: {values: [2, 4]}", 1)
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "b.yaml", twoDatasets), "--name", "missing").Want(t, 0)
	harness.RunInProcess(t, "watch", "missing").Want(t, 1).WantStdout(t, "for dataset=folder:pets, no trial reported")
	host, _ := os.Hostname()
	results := harness.RunInProcess(t, "results", "missing", "--format", "csv", "--columns", "error").
		WantStdout(t, "dataset folder:pets is missing", "on host "+host, filepath.Join(empty, "pets"), "add `data: ")
	if text := results.Out + harness.RunInProcess(t, "explain", "missing/0").Out; strings.Contains(text, "lost") {
		t.Errorf("the error blames a lost worker: %s", text)
	}
}
