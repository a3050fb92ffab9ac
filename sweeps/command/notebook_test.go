package command

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestNotebookParametersAreSetBeforeTheirFirstUse(t *testing.T) {
	t.Parallel()
	task := &sweeps.Task{Program: "nb/t.ipynb", Command: TaskCommand(nil, nil)}
	params := sweeps.Params{"lr": 0.5, "size": []any{"a"}}
	for _, c := range []struct{ tag, cell, want, passed string }{
		{"parameters", "lr = 1 # the lr\nsize = 2", "", "lr size"},
		{"parameters", "lr = 1\nsize: int = 2  # c\nf(size)", "lr = 1\nsize: int = 2; size = ['a']  # c\nf(size)", "lr"},
		{"", "f(\nlr=3)\nLR, size = (1,\n 2)\n", "f(\nlr=3)\nLR, size = (1,\n 2); size = ['a']; LR = 0.5\n", ""},
	} {
		text, err := json.Marshal(map[string]any{"cells": []any{
			map[string]any{"cell_type": "markdown", "source": "lr = 9"},
			map[string]any{"cell_type": "code", "source": c.cell, "metadata": map[string]any{"tags": []string{c.tag}}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		p := ReadProgram([]Source{{"t.ipynb", text}})
		name, text, rest, err := p.NotebookCopy(task, params)
		got := ""
		if name != "" {
			got = parseNotebook(text).cells[1].text
			line, _ := Line(task, rest, Values{Program: p, Notebook: name, Names: Names{"artifacts": "/a"}})
			if !strings.Contains(strings.Join(line, " "), "papermill /a/t.input.ipynb /a/t.ipynb") {
				t.Errorf("%q runs as %q", c.cell, line)
			}
		}
		if passed := strings.Join(slices.Sorted(maps.Keys(rest)), " "); err != nil || got != c.want || passed != c.passed {
			t.Errorf("%q became %q, and %q are passed (%v); want %q and %q", c.cell, got, passed, err, c.want, c.passed)
		}
	}
}
