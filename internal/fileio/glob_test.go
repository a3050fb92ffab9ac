package fileio

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestLeasesAreFoundInADirectoryWithBrackets(t *testing.T) {
	for _, name := range []string{"run[1]", "run["} {
		dir := filepath.Join(t.TempDir(), name, "home")
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(leaseFile(dir, 3), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := leaseNumbers(dir); !slices.Equal(got, []int{3}) {
			t.Errorf("the leases in %s are %v, want 3", dir, got)
		}
	}
}
