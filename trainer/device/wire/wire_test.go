package wire

import (
	"testing"

	"swath/internal/testutil"
)

// The helper program is committed as a binary, and gob drops a renamed field without an error. If the golden file changes, rebuild
// the helper with trainer/device/build.sh.
func TestGobFields(t *testing.T) {
	testutil.Golden(t, "testdata/gob-fields.txt", testutil.GobFields("command", Command{})+testutil.GobFields("answer", Answer{}))
}
