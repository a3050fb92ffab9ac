package spec

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/sweeps/pyformat"
)

// testdata/pyyaml.txt has scalars, and what PyYAML 6.0.3 makes of each: its type and its text.
func TestPlainScalarsArePyYAMLs(t *testing.T) {
	b, err := os.ReadFile(filepath.Join("testdata", "pyyaml.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(b)) {
		text, want, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		v, err := parsePlainScalar(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		kind := "NoneType"
		switch v.(type) {
		case bool:
			kind = "bool"
		case int64:
			kind = "int"
		case float64:
			kind = "float"
		case string:
			kind = "str"
		}
		if got := kind + " " + pyformat.Str(v); got != want {
			t.Errorf("%s is %s, to PyYAML %s", text, got, want)
		}
	}
}

// W&B's service reads an exponent without a point as a number; a commit's hash is none.
func TestExponents(t *testing.T) {
	for text, want := range map[string]any{
		"1e-5": 1e-5, "5e-05": 5e-5, "1E5": 1e5, "3e6": 3e6, "-1e3": -1e3, "1.5e5": 1.5e5, "1000000e-3": 1e3,
		"1234e56": "1234e56", "12345e6": "12345e6", "0123e45": "0123e45", "12e34567": "12e34567",
	} {
		if got, err := parsePlainScalar(text); got != want || err != nil {
			t.Errorf("%s is %v (%T), %v; want %v", text, got, got, err, want)
		}
	}
	for _, text := range []string{"1e999", "1.0e+999"} {
		if got, err := parsePlainScalar(text); err == nil {
			t.Errorf("%s is %v", text, got)
		}
	}
}
