package logmetrics_test

import (
	"testing"

	"swath/internal/testutil"
)

func TestMain(m *testing.M) { testutil.Main(m) }
