//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

const lossOfTwo = "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {lr: {values: [0.1, 0.2]}}\n"

// sweepIn creates files, in which PROJECT stands for their directory. It returns the path of s.yaml.
func sweepIn(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "project")
	for name, text := range files {
		file := filepath.Join(dir, name)
		if os.MkdirAll(filepath.Dir(file), 0o755) != nil || os.WriteFile(file, []byte(strings.ReplaceAll(text, "PROJECT", dir)), 0o644) != nil {
			t.Fatal("cannot write", file)
		}
	}
	return filepath.Join(dir, "s.yaml")
}

func TestTheOfferedLineRepairsAFirstSweep(t *testing.T) {
	t.Parallel()
	const head = "import argparse, json, os\np = argparse.ArgumentParser()\n"
	for name, c := range map[string]struct{ script, keys string }{
		"a neighbor of the config": {head + "p.add_argument('--config')\nc = p.parse_args().config\nopen(os.path.dirname(c) + '/base.json')\n" +
			"print('loss', json.load(open(c))['lr'])\n", "command: [python3, t.py, --config=PROJECT/conf/a.json, '${args}']\n"},
		"a directory that must be new": {head + "p.add_argument('--lr')\nos.makedirs('run')\nopen('run/m', 'w').write('1')\nprint('loss', p.parse_args().lr)\n", "program: t.py\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := sweepIn(t, map[string]string{"t.py": c.script, "s.yaml": lossOfTwo + c.keys, "conf/a.json": `{"lr": 1}`, "conf/base.json": "{}"})
			first := harness.RunInProcess(t, "run", file, "--home", t.TempDir())
			line := regexp.MustCompile(`(settings|outputs): \[.*\]`).FindString(harness.JoinWrappedLines(first.Err))
			text, _ := os.ReadFile(file)
			if line == "" || os.WriteFile(file, append(text, line...), 0o644) != nil {
				t.Fatalf("no line can be added:\n%s", first.Transcript())
			}
			second := harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 0).WantStdout(t, "2 finished", "best trial: 0 (loss 0.1 ")
			if strings.Contains(second.Err, "warning") {
				t.Errorf("a warning remains:\n%s", second.Transcript())
			}
		})
	}
}

func TestPlanChecksSettingsAndOutputs(t *testing.T) {
	t.Parallel()
	file := sweepIn(t, map[string]string{
		"t.py": "import json\nc = json.load(open('PROJECT/c.json'))\nc |= json.load(open('d.json'))\n", "d.json": `{"lr": 1}`, "c.json": `{"lr": 1, "width": 2}`,
		"s.yaml": "program: t.py\nmethod: grid\nparameters: {lr: {values: [2, 3]}, widht: {value: 3}}\nsettings: c.json\noutputs: [out/model.pt]\n",
	})
	if err := os.Symlink(t.TempDir(), filepath.Join(filepath.Dir(file), "out")); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "plan", file, "--home", t.TempDir()).Want(t, 0).WantStderr(t, "widht is neither a key of c.json nor an option", "did you mean width?",
		"may take lr from d.json", "by an absolute path", "trial 0 runs: python t.py --widht=3", "its copy of c.json sets lr", "out is a link to", "stored in the swath home")
}

func TestASnapshotShowsWhatIsAroundItsCode(t *testing.T) {
	t.Parallel()
	file := sweepIn(t, map[string]string{
		"t.sh": "test ! -L t.sh && test -f .git/mark && echo loss=$(cat ../data/n)", "../data/n": "7", ".git/mark": "",
		"s.yaml": lossOfTwo + "command: [sh, t.sh, '${lr}']\ncode: snapshot\n",
	})
	harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 0).WantStdout(t, "2 finished", "7 at step")
}

var hydraPython = os.Getenv("SWATH_HYDRA")

func TestHydrasMultirun(t *testing.T) {
	t.Parallel()
	if hydraPython == "" {
		t.Skip("set SWATH_HYDRA to a Python with Hydra")
	}
	file := sweepIn(t, map[string]string{
		"t.py":   "import hydra\n@hydra.main(config_path='.', config_name='c', version_base=None)\ndef main(c):\n    print('loss', c.lr + c.wd)\nmain()\n",
		"c.yaml": "lr: 1\nwd: 5\nhydra:\n  mode: MULTIRUN\n  sweeper:\n    params:\n      wd: 1,2\n",
		"s.yaml": lossOfTwo + "command: [" + hydraPython + ", t.py, '${args}']\n",
	})
	home := t.TempDir()
	harness.RunInProcess(t, "plan", file, "--home", home).WantStderr(t, "MULTIRUN", "hydra.mode: {value: RUN}")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	harness.RunInProcess(t, "best", "s", "--home", home).WantStderr(t, "MULTIRUN")
	if run := harness.RunInProcess(t, "run", file, "--home", t.TempDir(), "--set", "hydra.mode=RUN").WantStdout(t, "loss 5.1"); strings.Contains(run.Err, "warning") {
		t.Errorf("a warning remains:\n%s", run.Transcript())
	}
}
