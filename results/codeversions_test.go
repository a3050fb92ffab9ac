package results

import (
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

// The version of the program is a column where it tells trials apart, and yields to a parameter
// of the same name.
func TestCodeTellsVersionsApart(t *testing.T) {
	trial := func(code string, params sweeps.Params) Row {
		return FromTrial(&sweeps.Trial{Params: params, Run: &sweeps.Provenance{Code: code}}, Objectives{}, time.Now())
	}
	has := func(rows ...Row) bool {
		return slices.ContainsFunc(DefaultColumns(FieldsOf(rows), sweeps.Objective{}), func(c Column) bool { return c.Name() == "code" })
	}
	a, b := trial("a", nil), trial("b", nil)
	if has(a, a, trial("", nil)) || !has(a, b) {
		t.Error("the column is not where versions differ, or where they do not")
	}
	if x := trial("a x.yaml:1", nil); has(x, trial("a y.yaml:1", nil)) || !has(x, trial("a x.yaml:2", nil)) {
		t.Error("the column is where trials have other files of settings, or not where such a file was edited")
	}
	for _, c := range []struct {
		rows []Row
		want bool
	}{
		{[]Row{a, b}, true},
		{[]Row{trial("a", sweeps.Params{"code": "x"}), trial("b", sweeps.Params{"code": "x"})}, false},
	} {
		f, err := Compile(`code == "b"`, FieldsOf(c.rows))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := f.Match(c.rows[1]); err != nil || got != c.want {
			t.Errorf("with parameters %v the filter says %t, %v", c.rows[1].Params, got, err)
		}
	}
}
