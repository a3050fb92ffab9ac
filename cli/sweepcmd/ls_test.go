package sweepcmd

import (
	"path/filepath"
	"slices"
	"testing"

	"swath/sweeps"
)

// Users who share a coordinator see who owns each sweep.
func TestSweepTableNamesOthers(t *testing.T) {
	sweep := func(by string) *sweeps.SweepStatus {
		return &sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s", By: by}}
	}
	heads, rows := sweepTable([]*sweeps.SweepStatus{sweep("anna"), sweep("ben"), sweep("")}, "anna")
	if heads[len(heads)-1] != "BY" || rows[0][8] != "anna" || rows[1][8] != "ben" || rows[2][8] != "-" {
		t.Errorf("the table is %q\n%q", heads, rows)
	}
	if heads, rows = sweepTable([]*sweeps.SweepStatus{sweep("anna"), sweep("")}, "anna"); slices.Contains(heads, "BY") || len(rows[0]) != len(heads) {
		t.Errorf("all sweeps are the user's own, and the table is %q\n%q", heads, rows)
	}
}

func TestProjects(t *testing.T) {
	root := t.TempDir()
	var list []*sweeps.SweepStatus
	for _, dir := range []string{"a/vit", "b/vit", "b/gan", "b/gan", "b/gan2"} {
		list = append(list, &sweeps.SweepStatus{Sweep: &sweeps.Sweep{WorkDir: filepath.Join(root, dir)}})
	}
	t.Chdir(root)
	for project, want := range map[string][]string{
		"vit": {"a/vit", "b/vit"}, "b/gan": {"gan", "gan"}, "b": {"b/vit", "gan", "gan", "gan2"}, filepath.Join(root, "a"): {"a/vit"}, "it": nil,
	} {
		var got []string
		for _, st := range list {
			if (sweepFilter{project: project}).matches(st) {
				got = append(got, filepath.ToSlash(projectName(st.WorkDir, list)))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("--project %s lists %q, want %q", project, got, want)
		}
	}
}
