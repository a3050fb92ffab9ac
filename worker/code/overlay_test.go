package code

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runWithOverlay runs train.py of a project, and returns its output and its record without directories.
func runWithOverlay(t *testing.T, files map[string]string, hasRecordDir bool) (output, record string) {
	t.Helper()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("python3 is not installed")
	}
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	hooks, overlay := t.TempDir(), Overlay{Dir: t.TempDir(), RecordsFreshReads: strings.Contains(files["train.py"], "fresh")}
	if !hasRecordDir {
		overlay.Dir = filepath.Join(overlay.Dir, "missing")
	}
	variable, err := overlay.Create(nil, []string{dir})
	if err != nil || InstallHooks(hooks) != nil {
		t.Fatal("cannot create the overlay", err)
	}
	cmd := exec.CommandContext(t.Context(), python, "train.py")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), variable, "PYTHONDONTWRITEBYTECODE=1", "CUDA_VISIBLE_DEVICES=", "PYTHONPATH="+hooks+string(os.PathListSeparator)+dir)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	opens, _ := overlay.ReadOpens(0)
	var entries []string
	for _, f := range opens {
		entries = append(entries, strings.TrimSpace(fmt.Sprint(f.Operation, " ", strings.TrimPrefix(f.Path, dir+string(filepath.Separator)))))
	}
	return strings.TrimSpace(string(out)), strings.Join(entries, ", ")
}

func TestPythonRecordsWhatItOpens(t *testing.T) {
	t.Parallel()
	_, record := runWithOverlay(t, map[string]string{"net.py": "", "a.csv": "1", "b.csv": "2", "train.py": `
import json, os, pathlib, shutil, net
for _ in range(2): pathlib.Path("a.csv").read_text()
shutil.copyfile("b.csv", "c.tmp")
os.replace("c.tmp", "c.csv")
open(os.__file__).close()
`}, true)
	if want := "read train.py, start, read net.py, read a.csv, copy b.csv, write c.tmp, write c.csv"; record != want {
		t.Errorf("the record is %q, want %q", record, want)
	}
}

func TestPythonRecordsFreshReadsAndItsChoiceOfGPUs(t *testing.T) {
	t.Parallel()
	outside := filepath.Join(t.TempDir(), "best.pt")
	_, record := runWithOverlay(t, map[string]string{"train.py": fmt.Sprintf(`
import os, time
os.environ["CUDA_VISIBLE_DEVICES"] = "1"
fresh = %q
with open(fresh, "w") as file: file.write("1")
os.utime(fresh, (time.time(), time.time()))  # the kernel's clock for files may lag
for path in fresh, os.__file__, os.devnull: open(path).close()
`, outside)}, true)
	if want := "read train.py, start, gpus 1, fresh " + outside; record != want {
		t.Errorf("the record is %q, want %q", record, want)
	}
}

func TestARecordKeepsModelsAfterManyFiles(t *testing.T) {
	t.Parallel()
	files := map[string]string{"last.pt": "1", "train.py": "for i in range(2100): open(f'{i}.jpg').close()\nopen('last.pt').close()\n"}
	for i := range 2100 {
		files[fmt.Sprint(i, ".jpg")] = ""
	}
	if _, record := runWithOverlay(t, files, true); strings.Count(record, ".jpg") != 1999 || !strings.HasSuffix(record, "read last.pt") {
		t.Errorf("the record has %d images, and ends with %q", strings.Count(record, ".jpg"), record[len(record)-30:])
	}
}

func TestAScriptDoesNotNoticeTheHooks(t *testing.T) {
	t.Parallel()
	for _, canRecord := range []bool{true, false} {
		output, _ := runWithOverlay(t, map[string]string{"sitecustomize.py": "print('own')", "train.py": `
import copy, inspect, io, os, pickle, sys, traceback
class Holder: opener = open
assert Holder().opener is open is io.open is pickle.loads(pickle.dumps(open)) is copy.deepcopy(open)
assert inspect.isbuiltin(open) and repr(open) == "<built-in function open>" and "buffering" in inspect.signature(open).parameters
assert (os.open in os.supports_dir_fd) == (os.stat in os.supports_dir_fd) and sys.dont_write_bytecode
open(file=os.open("train.py", os.O_RDONLY), mode="rb").close()
try: open("missing")
except FileNotFoundError: assert sys.version_info < (3, 11) or "swath_hooks" not in traceback.format_exc()
print("done")
`}, canRecord)
		if strings.Join(strings.Fields(output), " ") != "own done" {
			t.Errorf("the script prints %q", output)
		}
	}
}
