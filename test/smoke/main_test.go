// Package smoke_test has the black-box tests that `go test ./...` runs. They are fast, and need no privileges.
package smoke_test

import (
	"testing"

	"swath/test/harness"
)

const defaultAddress = "127.0.0.1:27420"

func TestMain(m *testing.M) { harness.Main(m, defaultAddress) }
