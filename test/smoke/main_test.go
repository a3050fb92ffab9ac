// Package smoke_test has the black-box tests that `go test ./...` runs. They are fast, and need no privileges.
package smoke_test

import (
	"testing"

	"swath/test/harness"
)

const defaultAddress = "127.0.0.1:27420"

// Dashboards get a free port, so that they do not take the default one from the user.
func TestMain(m *testing.M) { harness.Main(m, defaultAddress, "SWATH_HTTP=127.0.0.1:0") }
