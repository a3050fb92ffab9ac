//go:build e2e

// Package e2e_test has the black-box tests that need no privileges, but are too slow for every `go test ./...`.
package e2e_test

import (
	"testing"

	"swath/test/harness"
)

const defaultAddress = "127.0.0.1:27421"

func TestMain(m *testing.M) {
	harness.Inputs = []string{"../../examples/optuna", "../../examples/python", "../../examples/shell", "../../testdata/released"}
	harness.Main(m, defaultAddress)
}
