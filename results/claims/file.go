package claims

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/results"
	"swath/sweeps/spec"
)

var topLevelKey = lazyregexp.New(`(?m)^["']?(\w+)["']? *:`)

// Parse reads a file of claims about a sweep, and returns the sweep file that they belong to. That is the file itself, unless claims is
// its only key. Then it is the sweep's own file, with these claims.
func Parse(source []byte, name string, sweep *spec.Spec, rows []results.Row) (*spec.Spec, error) {
	keys := topLevelKey().FindAllSubmatch(source, 2)
	alone := len(keys) == 1 && string(keys[0][1]) == "claims"
	var names, derived []string
	for _, p := range sweep.Space.Parameters() {
		names = append(names, p.Name)
		if p.Distribution == spec.Derived {
			derived = append(derived, p.Name)
		}
	}
	if sweep.DefineByRun {
		names = results.ParamsOf(rows)
	}
	if alone { // Claims need only the names of the parameters. The added keys come last, so that errors have the user's line numbers.
		declared := make([]string, len(names))
		for i, name := range names {
			declared[i] = fmt.Sprintf("%q: {value: 0}", name)
		}
		source = fmt.Appendf(slices.Clone(source), "\nmethod: grid\ncommand: [none]\nparameters: {%s}\n", strings.Join(declared, ", "))
	}
	file, err := spec.Parse(source, name)
	switch {
	case err != nil:
		return nil, err
	case len(file.SubmitErrors) > 0:
		return nil, file.SubmitErrors
	case !alone:
		return file, nil
	}
	own := *sweep
	own.Claims = file.Claims
	for i := range own.Claims {
		own.Claims[i].DerivedParams = derived
	}
	return &own, nil
}
