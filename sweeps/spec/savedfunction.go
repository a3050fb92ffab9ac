package spec

import (
	"bytes"
	"maps"
	"path"
	"strings"

	"swath/sweeps"
)

// This file has what is special about the sweep files that the Python module writes for a function.

// runsFunction reports whether the program is a saved Python function. It reads its parameters from SWATH_PARAMS, and not from the
// command line.
func (s *Spec) runsFunction() bool {
	name := path.Base(strings.ReplaceAll(s.Program, `\`, "/")) // it may have been submitted from Windows
	return name == "trial.py" && len(s.Command) == 2 && s.isPythonCall()
}

// isPythonCall reports whether the Python package wrote the file.
func (s *Spec) isPythonCall() bool { return bytes.HasPrefix(s.source, []byte(`{"name": `)) }

// IsOptunaStudy reports whether swath.optimize wrote the file. Its warm_start has the earlier trials of an Optuna study. They are
// results of that study, whatever ran them, and repeating one would add it to the study twice.
func (s *Spec) IsOptunaStudy() bool { return s.Env["SWATH_OPTIMIZE"] != "" && s.runsFunction() }

// exactParameter tells an Optuna objective not to fit its values to the ranges that it suggests; see python/swath/_optuna.py.
const exactParameter = "swath:exact"

// StartParams returns the parameters that an attempt receives. The values of a trial that extends or repeats another one are not
// proposals, so an objective must use them even if they are outside its ranges.
func (s *Spec) StartParams(t *sweeps.Trial) sweeps.Params {
	if t.Origin.Kind == "" || !s.DefineByRun || !s.runsFunction() {
		return t.Params
	}
	params := sweeps.Params{exactParameter: true}
	maps.Copy(params, t.Params)
	return params
}
