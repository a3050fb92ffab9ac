//go:build e2e

package frameworks_test

import (
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

// datasetsPython has Hugging Face's datasets.
var datasetsPython = os.Getenv("SWATH_DATASETS")

// The library keys its cache by the absolute path of a local file, which in a view begins with the view's path.
func TestTrialsOfASlotPrepareADatasetOnce(t *testing.T) {
	if datasetsPython == "" {
		t.Skip("no Python with datasets: set SWATH_DATASETS to one")
	}
	t.Parallel()
	dir, cache := t.TempDir(), t.TempDir()
	for name, text := range map[string]string{
		"rows.csv": "x\n1\n2\n3\n",
		"train.py": "import sys, datasets\nrows = datasets.load_dataset('csv', data_files='rows.csv', cache_dir=sys.argv[2])['train']\n" +
			"open('model.txt', 'w').write('weights')\nprint('loss', len(rows) * int(sys.argv[1]))\n",
		"s.yaml": "command: [" + datasetsPython + ", train.py, '${x}', " + cache + "]\nmethod: grid\nmetric: {name: loss}\noutputs: [model.txt]\n" +
			"parameters: {x: {values: [1, 2, 3]}}\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	harness.Start(t, "run", filepath.Join(dir, "s.yaml"), "--home", t.TempDir(), "--slots", "1", "--http", "off").Wait().Want(t, 0).
		WantStdout(t, "3 finished", "best trial: 0 (loss 3")
	if prepared, _ := filepath.Glob(filepath.Join(cache, "csv", "*", "*", "*", "*.arrow")); len(prepared) != 1 {
		t.Errorf("three trials have stored the dataset as %v, want one file", prepared)
	}
}
