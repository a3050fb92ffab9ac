//go:build unix

package setup

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func project(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestOnlyPackageListsSurviveAnEdit(t *testing.T) {
	files := map[string]string{
		"a.txt": "-r b.txt # see .\ntorch==2.1", "b.txt": "numpy", "own.txt": "-e .", "pyproject.toml": "[project]",
		"lists.sh": "#!/bin/sh\nset -e\npip install -r a.txt # all\n", "build.sh": "make",
	}
	before, edited := project(t, files), project(t, files)
	files["b.txt"] = "scipy"
	otherList := project(t, files)
	for commands, want := range map[string][]bool{
		"pip install -r a.txt": {true},
		"sh lists.sh":          {true},
		"uv sync":              {true},
		`module load x; export A="$(pwd)/a;b" && python3 -m pip install -r a.txt`: {true},
		`conda env create --prefix "$VIRTUAL_ENV" --file a.txt`:                   {true},
		"pip install -r a.txt && pip install .":                                   {true, false},
		"pip install -r own.txt":                                                  {false},
		"pip install '.[dev]'":                                                    {false},
		"pip install --target lib six":                                            {false},
		"source build.sh; pip install six":                                        {false},
	} {
		stages := func(dir string) []Stage { return Read(dir, []string{commands}).Stages("project", dir) }
		var kept []bool
		for i, stage := range stages(before) {
			kept = append(kept, stage == stages(edited)[i])
		}
		if !slices.Equal(kept, want) {
			t.Errorf("%s: the stages that are kept are %v, want %v", commands, kept, want)
		}
		if commands != "uv sync" && stages(before)[0] == stages(otherList)[0] {
			t.Errorf("%s does not run again after a change to a nested list", commands)
		}
	}
}

func TestAReplayOnlySetsVariables(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("no bash")
	}
	for commands, fails := range map[string]bool{
		"./tool && export A=secret":                                         false,
		"source env.sh":                                                     false,
		"set -euo pipefail; B='a b' ./tool; source env.sh":                  false,
		`B="$(pwd)" ./tool "$(pwd)"; export A=secret`:                       false,
		`B=$(pwd) ./tool $(pwd); export A=secret`:                           false,
		"set -a; A=secret":                                                  false,
		"if sh -c false; then export A=no; else export A=secret; fi":        false,
		`f() { ./tool; eval "$(sh -c 'echo export A=secret')"; }; f`:        false,
		"(./tool install) | cat; (./tool); ./tool | cat; export A=secret":   false,
		"export A=secret; echo x >kept; { echo x; } >>kept; (./tool) >kept": false,
		"./tool; . made/bin/activate; export A=secret SWATH_INDEX=9":        false,
		"env() { return 1; }; ./tool; env activate; export A=secret":        false,
		"source broken.sh":                                                  true,
		"source missing.sh; export A=secret":                                true,
	} {
		dir := project(t, map[string]string{
			"tool": "#!/bin/sh\necho changed >kept", "kept": "kept", "broken.sh": ". missing.sh\nexport A=secret",
			"env.sh": "./tool\nexport A=secret",
		})
		plan, out := Read(dir, []string{commands}), t.TempDir()
		argv, err := plan.Command(plan.ReplayStage(), "", out)
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(argv[0], argv[1:]...)
		cmd.Dir, cmd.Env = dir, []string{"PATH=/usr/bin:/bin"}
		log, err := cmd.CombinedOutput()
		if err != nil || strings.Contains(string(log), "secret") {
			t.Errorf("%s: %v: %s", commands, err, log)
		}
		got, err := ReadResult(out)
		if err != nil || !plan.SetsVariables() || !slices.Equal(got.Variables, []string{"A=secret"}) || fails != (got.FailedCommand != "") {
			t.Errorf("%s: the result is %+v, %v: %s", commands, got, err, log)
		}
		if kept, _ := os.ReadFile(filepath.Join(dir, "kept")); string(kept) != "kept" {
			t.Errorf("%s changed a file to %q", commands, kept)
		}
	}
}
