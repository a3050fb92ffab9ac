package harness

import (
	"errors"
	"flag"
	"os"
	"path/filepath"

	"swath/internal/fileio"
)

// Inputs lists the files and directories of the checkout that a package's tests read, relative to the package. A TestMain sets it.
var Inputs []string

// PackageDir is the tested package's directory in the checkout.
var PackageDir, _ = os.Getwd()

// InCheckout returns the absolute path of a file of the checkout, for tests that compile or read swath's own source.
func InCheckout(path string) string { return filepath.Join(PackageDir, "../..", path) }

// leaveCheckout changes to a directory that has only copies of [Inputs]. The working directory is the project of most sweeps, so in the
// checkout, each of them would record and scan swath's own source.
func leaveCheckout() error {
	if flag.Lookup("update").Value.String() == "true" { // golden files are rewritten in the checkout
		return nil
	}
	dir := filepath.Join(scratchDir, "test", filepath.Base(PackageDir))
	err := os.MkdirAll(dir, 0o755)
	for _, input := range Inputs {
		to := filepath.Join(dir, input)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755), fileio.CopyDurably(input, to))
	}
	return errors.Join(err, os.Chdir(dir))
}
