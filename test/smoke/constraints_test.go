//go:build unix

package smoke_test

import (
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// A constraint that a built-in trainer suggests can be pasted, and leaves exactly the trials that can run.
func TestSuggestedConstraintsWork(t *testing.T) {
	t.Parallel()
	suggestion := regexp.MustCompile(`add the constraint ('[^']*')`)
	for parameters, want := range map[string]int{
		"patch_size: {values: [2, 4, 8, 16]}, heads: {values: [4, 6, 8, 10, 12, 16]}": 22,
		"heads: {values: [4, 7]}":                                              1,
		"embed_dim: {values: [24, 32]}":                                        1,
		"embed_dim: {values: [0, 14]}, heads: {values: [4, 7]}":                2,
		"patch_size: {values: [4, 5, 6]}":                                      1,
		"image_size: {values: [28, 30, 32]}":                                   2,
		"image_size: {values: [30, 32]}, patch_size: {values: [4, 6]}":         2,
		"dataset: {values: [fashion-mnist, cifar10]}, heads: {values: [4, 6]}": 3,
	} {
		t.Run(parameters, func(t *testing.T) {
			plan := func(more string) harness.Outcome {
				file := harness.WriteTempFile(t, "vit.yaml", "trainer: vit\nmethod: grid\nparameters: {"+parameters+"}\n"+more)
				return harness.RunInProcess(t, "plan", file, "--json", "--home", t.TempDir())
			}
			var constraints []string
			for _, match := range suggestion.FindAllStringSubmatch(plan("").Want(t, 2).Err, -1) {
				constraints = append(constraints, match[1])
			}
			out := plan("constraints: ["+strings.Join(constraints, ", ")+"]\n").Want(t, 0).Out
			if got := strings.Count(out, `"params":`); got != want {
				t.Errorf("%s leaves %d trials, want %d:\n%s", constraints, got, want, out)
			}
		})
	}
}

func TestNoConstraintIsSuggestedThatCannotWork(t *testing.T) {
	t.Parallel()
	for _, parameters := range []string{"heads: {value: 7}", "epochs: {values: [1, 2]}, heads: {values: [4, 7], when: epochs == 1}"} {
		file := harness.WriteTempFile(t, "vit.yaml", "trainer: vit\nmethod: grid\nparameters: {"+parameters+"}\n")
		o := harness.RunInProcess(t, "plan", file, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "7 does not divide")
		if strings.Contains(o.Err, "add the constraint") {
			t.Errorf("%s: want no constraint, got %s", parameters, o.Err)
		}
	}
}
