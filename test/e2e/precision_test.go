//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// TestRunRefusesAPrecision that this machine does not compute in, before a trial begins.
func TestRunRefusesAPrecision(t *testing.T) {
	for precision, want := range map[string]string{
		"bf16":    "its trials require a CPU with AMX, for precision: bf16, which this machine does not satisfy\nhint: train with precision: float32, or submit",
		"tf32":    "precision: tf32 needs a GPU (in the sweep's only trial)",
		"float16": `precision: "float16"`,
	} {
		file := harness.WriteTempFile(t, "a.yaml", "{method: grid, trainer: vit, parameters: {dataset: {value: shapes}, precision: {value: "+precision+"}}}")
		o := harness.RunInProcess(t, "run", file, "--home", t.TempDir(), "--label", "bf16=") // as if there were no AMX
		if o.Code != 2 || !strings.Contains(o.Err, want) {
			t.Errorf("%s: exit code %d, %s", precision, o.Code, o.Err)
		}
	}
}
