package code

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestSourceFiles(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"train.py": "import big\nimport model\n", "model.py": "width = 1\n", "big.py": strings.Repeat("#", sweeps.MaxSourceText), "unused.py": "x = 1\n",
		"small.yaml": "a: 1\n", "keys.env": "TOKEN=1\n", "data.csv": "1,2\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	got := ""
	for _, f := range Open(dir, []string{"python", "train.py", "data.csv", "keys.env"}).SourceFiles([]any{"small.yaml", "model.py", 3}) {
		got += fmt.Sprintf("%s:%d:%t ", f.Path, len(f.Text), f.Omitted)
	}
	if want := "train.py:24:false keys.env:0:true big.py:0:true model.py:10:false small.yaml:5:false "; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
