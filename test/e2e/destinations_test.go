//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// seedProject creates a sweep whose script records its options and its config in each run. seen returns and clears those lines.
func seedProject(t *testing.T, options, config, keys string) (file string, seen func() string) {
	t.Helper()
	record := filepath.Join(t.TempDir(), "seen")
	script := "import argparse, json, random\np = argparse.ArgumentParser()\np.add_argument('--lr', type=float)\n" + options +
		"\na = vars(p.parse_args())\nlr = a.pop('lr')\nvalues = [*a.values(), *json.load(open('c.json'))['train'].values()]\n" +
		"print(*values, file=open('" + record + "', 'a'))\nprint('loss', lr + random.Random(str(values)).random() / 1000)\n"
	file = sweepIn(t, map[string]string{"t.py": script, "c.json": `{"lr": 1, "train": {` + config + "}}", "s.yaml": lossOfTwo + "program: t.py\nsettings: c.json\n" + keys})
	return file, func() string {
		text, _ := os.ReadFile(record) // no trial has run
		_ = os.Remove(record)
		return strings.Join(slices.Compact(slices.Sorted(strings.Lines(string(text)))), "")
	}
}

func TestAddedSeedsReachTheScriptsSeed(t *testing.T) {
	t.Parallel()
	const option = "p.add_argument('--random_seed', type=int, default=1)"
	for name, c := range map[string]struct{ options, config, choice, note, want string }{
		"an option":                 {option, "", "", "seed sets random_seed", "0\n2\n"},
		"a key":                     {"", `"manual_seed": 1`, "", "seed sets train.manual_seed", "0\n2\n"},
		"a nested seed and another": {option, `"seed": 1`, "random-seed", "seed sets random_seed", "0 1\n2 1\n"},
		"a key named seed":          {"", `"seed": 1`, "", "seed sets train.seed", "0\n2\n"},
		"several":                   {option, `"manual_seed": 1`, "train.manual_seed", "seed sets train.manual_seed", "1 0\n1 2\n"},
		"none":                      {"", `"use_seed": true`, "", "exact copies", "True\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file, seen := seedProject(t, c.options, c.config, "")
			home := t.TempDir()
			harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
			seen()
			extend := []string{"extend", "s", "--best", "1", "--seeds", "3", "--home", home}
			if c.choice != "" {
				harness.RunInProcess(t, extend...).Want(t, 2).WantStderr(t, "several seeds: random_seed, train.", "--seed-name")
				extend = append(extend, "--seed-name", c.choice)
			}
			harness.RunInProcess(t, extend...).Want(t, 0).WantStderr(t, c.note)
			if got := seen(); got != c.want {
				t.Errorf("the added trials had %q, want %q", got, c.want)
			}
		})
	}
}

func TestRepeatSetsOneSeed(t *testing.T) {
	t.Parallel()
	for option, note := range map[string]string{"seed": "", "random_seed": "seed sets --random_seed"} {
		config := map[string]string{"seed": `"seed": 7`, "random_seed": `"size": 7`}[option]
		file, seen := seedProject(t, "p.add_argument('--"+option+"')", config, "repeat: 2\n")
		harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 0).WantStderr(t, note)
		if got := seen(); got != "0 7\n1 7\n" {
			t.Errorf("with --%s, the trials had %q", option, got)
		}
	}
}

func TestARenamedSeedStaysInTheEnvironment(t *testing.T) {
	t.Parallel()
	const options = "p.add_argument('--random_seed')\nimport os\np.add_argument('--other', default=os.environ['SWATH_' + 'SEED'])"
	file, seen := seedProject(t, options, "", "repeat: 2\n")
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	if got := seen(); got != "0 0\n1 1\n" {
		t.Errorf("the trials had %q", got)
	}
	harness.RunInProcess(t, "explain", "s/1", "--home", home).WantStdout(t, "--random_seed=1")
}

func TestAGroupWithAMissingKeyStartsNoTrial(t *testing.T) {
	t.Parallel()
	file := sweepIn(t, map[string]string{
		"t.py": "import json\nprint('loss', json.load(open('c.json'))['opt']['lr'])\n", "c.json": `{"opt": {"lr": 1}}`,
		"s.yaml": "program: t.py\nsettings: c.json\nmethod: grid\nparameters: {opt: {values: [{lr: 2}, {lr: 3, decay: 1}, {lr: 4}]}}\n",
	})
	harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "opt.decay, but c.json has no such key")
}

func TestTheHintForALinkedDirectory(t *testing.T) {
	t.Parallel()
	file := sweepIn(t, map[string]string{
		"t.py": "import json, shutil\nshutil.rmtree('logs')\nprint('loss', json.load(open('c.json'))['lr'])\n", "c.json": `{"lr": 1}`, "logs/old.txt": "",
		"s.yaml": lossOfTwo + "program: t.py\nsettings: c.json\n",
	})
	harness.RunInProcess(t, "run", file, "--home", t.TempDir()).WantStderr(t, "outputs: [logs]")
}
