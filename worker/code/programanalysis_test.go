package code

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/command"
)

// The options of a binary count only if the binary itself gets the arguments.
func TestArgumentsAreForTheProgramThatTheCommandRuns(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"solve": "\x7fELF\x00-n\x00", "launch": "\x7fELF\x00-n\x00", "python3.11": "\x7fELF\x00-n\x00", "train.sh": "echo\n", "data": "1 2 3\n",
		"train.py": "add_argument('--batch-size')",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ items, want string }{
		{"./solve ${args} data", "./solve --batch_size=3 -n 1 data"},
		{"./launch ./solve ${args}", "./launch ./solve --batch_size=3 --n=1"},
		{"./launch train.sh ${args}", "./launch train.sh --batch_size=3 --n=1"},
		{"./python3.11 -m package ${args}", "./python3.11 -m package --batch_size=3 --n=1"},
		{"./python3.11 -m train ${args}", "./python3.11 -m train --batch-size=3 --n=1"},
		{"./solve -m data ${args}", "./solve -m data --batch_size=3 -n 1"},
		{"./launch train.py ${args}", "./launch train.py --batch-size=3 --n=1"},
		{"./none ${args}", "./none --batch_size=3 --n=1"},
	} {
		task := sweeps.Task{Command: strings.Fields(c.items)}
		line, err := command.Line(&task, sweeps.Params{"n": int64(1), "batch_size": int64(3)}, MacroValues(dir, &task))
		if got := strings.Join(line, " "); err != nil || got != c.want {
			t.Errorf("%s: %s, %v; want %s", c.items, got, err, c.want)
		}
	}
}

// Programs of other languages write true in their own way, unless they pass their arguments on to Python.
func TestBooleansAreWrittenInTheLanguageOfTheProgram(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"train.sh": "echo $1\n", "wrap.sh": "python train.py \"$@\"\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for items, want := range map[string]string{"sh train.sh ${args}": "sh train.sh --amp=true", "sh wrap.sh ${args}": "sh wrap.sh --amp=True", "node ${args}": "node --amp=True"} {
		task := sweeps.Task{Command: strings.Fields(items)}
		line, err := command.Line(&task, sweeps.Params{"amp": true}, MacroValues(dir, &task))
		if got := strings.Join(line, " "); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", items, got, err, want)
		}
	}
}

func TestSourcesOmitOnlyDatasets(t *testing.T) {
	dir := t.TempDir()
	large := strings.Repeat("\n", 1<<20+1)
	files := map[string]string{"train.R": large, "conf.json": "{}", "labels.json": large, "table.csv": large}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var names []string
	for _, source := range Open(dir, []string{"Rscript", "train.R", "conf.json", "labels.json", "table.csv"}).Sources() {
		names = append(names, source.Name)
	}
	if got, want := strings.Join(names, " "), "train.R conf.json"; got != want {
		t.Errorf("the sources are %s, want %s", got, want)
	}
}
