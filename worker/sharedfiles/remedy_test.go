package sharedfiles

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"swath/sweeps"
)

func TestAWarningHasThePathsOfTheLostModelsThatItNames(t *testing.T) {
	for _, models := range [][]string{{"a.pt"}, {"a.pt", "b.pt", "out/c.pt"}, {"a.pt", "b.pt", "c.pt", "d.pt"}} {
		p := newProject(t)
		for _, name := range models {
			p.oldModels[filepath.Join(p.Dir, name)] = time.Unix(0, 0)
		}
		if err := os.WriteFile(filepath.Join(p.Dir, "a.pt"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		list := (&Trial{watcher: p.Watcher}).ReplacedModelWarning()
		if len(list) != 1 {
			t.Fatalf("%v: got %v", models, list)
		}
		named := sweeps.Warning{Kind: sweeps.WarnReplacedModel, Problem: list[0].Problem}.WithFactsFromText()
		if !reflect.DeepEqual(list[0], named) || named.Paths[0] != "a.pt" || named.HasMorePaths != (len(models) > 3) {
			t.Errorf("%v: got %#v, but the text says %#v", models, list[0], named)
		}
	}
}
