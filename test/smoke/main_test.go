// Package smoke_test has the black-box tests that `go test ./...` runs. They are fast, and need no privileges.
package smoke_test

import (
	"io/fs"
	"path/filepath"
	"testing"

	"swath/cli/home"
	"swath/test/harness"
)

const defaultAddress = "127.0.0.1:27420"

// Dashboards get a free port, so that they do not take the default one from the user.
func TestMain(m *testing.M) {
	home.FixedUserName = "root" // the owner of the sweeps in the released homes
	harness.Inputs = []string{"testdata", "../../testdata", "../../docs/findings", "../../docs/findings.md", "../../examples/python"}
	harness.Main(m, defaultAddress, "SWATH_HTTP=127.0.0.1:0")
}

// go test reuses a result until a file changes that a test has opened or listed, but it does not see what TestMain copies.
func TestInputsExist(t *testing.T) {
	for _, input := range harness.Inputs {
		err := filepath.WalkDir(filepath.Join(harness.PackageDir, input), func(_ string, _ fs.DirEntry, err error) error { return err })
		if err != nil {
			t.Error(err)
		}
	}
}
