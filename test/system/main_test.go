//go:build system

// Package system_test has the black-box tests that need root, mounts, namespaces, sshd or Slurm.
package system_test

import (
	"testing"

	"swath/test/harness"
)

const defaultAddress = "127.0.0.1:27422"

func TestMain(m *testing.M) {
	harness.Inputs = []string{"../smoke/testdata/bad/fine.yaml", "../../docs/guides"}
	harness.Main(m, defaultAddress)
}
