package command

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
)

// hydra is a program that composes a configuration of each line of overrides, and prints it as JSON.
const hydra = `
import json, sys, tempfile
from hydra import initialize_config_dir, compose
from omegaconf import OmegaConf
d = tempfile.mkdtemp()
open(d + "/c.yaml", "w").write("{}")
with initialize_config_dir(d, version_base=None):
    for line in sys.stdin:
        c = compose("c", overrides=json.loads(line))
        print(json.dumps(OmegaConf.to_container(c, resolve=True)))
`

// Hydra reads the parameters that swath writes: the real one, where Python has it. SWATH_HYDRA is a Python that
// does; .ci/run makes one.
func TestHydraReadsTheParameters(t *testing.T) {
	testutil.E2E(t)
	python := os.Getenv("SWATH_HYDRA")
	if python == "" {
		python = "python3"
	}
	if exec.Command(python, "-c", "import hydra").Run() != nil {
		t.Skip("no Python with hydra-core: set SWATH_HYDRA to one")
	}
	points := []sweeps.Params{
		{"model": map[string]any{"lr": 0.1, "depth": int64(3), "optimizer": map[string]any{"name": "adam", "betas": []any{0.9, 0.999}}}},
		{"none": nil, "yes": true, "no": false, "whole": 4.0, "small": 1e-5, "large": 1e16, "minus": int64(-3)},
		{"empty": map[string]any{}, "list": []any{}, "mixed": []any{nil, "a b", "1", true, map[string]any{"k": "v,w"}}},
	}
	texts := sweeps.Params{}
	for i, text := range []string{
		"", "adam", "a b", " a ", "a,b", "a=b", "1", "1e5", "08", "1234e56", "true", "NULL", "nan", ".5", "null", "-x", "--x=1", "~/data", "/data/x-1.pt", "./a_b",
		"it's", `"q"`, `back\slash`, `end\`, `\'`, `\\'\\`, "[a]", "{a: b}", "a:b", "$HOME", "100%", "(x)", "choice(a,b)", "学习率", "größe", "tab\tx", "line\nbreak", "x # y", "a@b",
	} {
		texts[fmt.Sprintf("t%02d", i)] = text
	}
	points = append(points, texts)
	for _, macro := range []string{"${args_append_hydra}", "${args_override_hydra}"} {
		var lines strings.Builder
		for _, p := range points {
			argv, err := Line(&sweeps.Task{Command: []string{"x", macro}}, p, Values{})
			if err != nil {
				t.Fatal(err)
			}
			if err := json.NewEncoder(&lines).Encode(argv[1:]); err != nil {
				t.Fatal(err)
			}
		}
		cmd := exec.Command(python, "-c", hydra)
		cmd.Stdin = strings.NewReader(lines.String())
		var complaints strings.Builder
		cmd.Stderr = &complaints
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %s\n%s", err, complaints.String(), lines.String())
		}
		for i, line := range strings.Split(strings.TrimSpace(string(out)), "\n") {
			got, err := sweeps.ParamsFromJSON([]byte(line))
			if err != nil {
				t.Fatal(err)
			}
			if want := points[i]; string(got.JSON()) != string(want.JSON()) {
				for k, v := range want {
					if g := sweeps.AppendJSON(nil, got[k]); string(g) != string(sweeps.AppendJSON(nil, v)) {
						t.Errorf("%s %s: Hydra reads %s, want %s", macro, k, g, sweeps.AppendJSON(nil, v))
					}
				}
			}
		}
	}
}

// The forms that no Hydra is needed to judge.
func TestNestedGroupsAreDotted(t *testing.T) {
	p := sweeps.Params{"model": map[string]any{"lr": 0.1, "name": "a,b"}, "x": nil}
	for macro, want := range map[string]string{
		"${args_no_hyphens}":     "model={'lr': 0.1, 'name': 'a,b'} x=None",
		"${args_append_hydra}":   "+model.lr=0.1 +model.name='a,b' +x=null",
		"${args_override_hydra}": "++model.lr=0.1 ++model.name='a,b' ++x=null",
		"${args}":                "--model={'lr': 0.1, 'name': 'a,b'} --x=None",
	} {
		argv, err := Line(&sweeps.Task{Command: []string{"x", macro}}, p, Values{})
		if got := strings.Join(argv[1:], " "); err != nil || got != want {
			t.Errorf("%s gives %s, %v; want %s", macro, got, err, want)
		}
	}
}
