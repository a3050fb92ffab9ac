package sweepfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// This file has the findings of lint.go that the script's source proves. Like [spec.Spec.Mistakes], they keep a new sweep from starting.

// Mistakes returns all mistakes of the file. A command that accepts them, because the sweep exists, shows them as warnings.
func (f *File) Mistakes() spec.FileErrors { return slices.Concat(f.Spec.Mistakes, f.scriptMistakes) }

// recordScriptMistake keeps a finding for [File.CheckNewSweep].
func (f *File) recordScriptMistake(w lintWarning) {
	mistake := w.withHint()
	mistake.Message += "\nhint: if the script works as it is, pass --no-check"
	f.scriptMistakes = append(f.scriptMistakes, mistake)
}

// cannotReceive reports whether the script's source shows that it does not get a parameter as an argument, nor in a config file.
func (f *File) cannotReceive(name string) bool {
	program := f.script()
	invocation := program.Parse(f.Spec.Task().Command)
	delivery, _ := f.planDelivery(sweeps.Params{name: int64(0)}) // CheckRun reports the error
	if !program.IsFullyKnown() || len(delivery.NotInFiles) == 0 || invocation.Mentions(name) {
		return false
	}
	names := []string{name}
	unread, _ := invocation.UnreadParams(names)
	return len(program.ParamsWithoutOption(names)) > 0 || (unread != nil && !invocation.MayForwardByNumber(names))
}

// mustReachScript reports whether the sweep compares the values of a parameter, and only the script can use them. If the source does not
// even have its name, it may be a counter of repetitions, or a script without a parser may leave its arguments to an installed package.
func (f *File) mustReachScript(name string) bool {
	word := regexp.MustCompile(`(?i)\b` + strings.NewReplacer("-", "[-_]", "_", "[-_]").Replace(regexp.QuoteMeta(name)) + `\b`)
	mayHaveOtherUse := f.Spec.MayBeCounter(name) || f.script().ReadsNoArguments()
	return f.variesAny([]string{name}) && f.Spec.MustReachScript(name) && (!mayHaveOtherUse || word.MatchString(f.Program().Text()))
}

// isVariedInVain reports whether the values of a parameter surely make no difference.
func (f *File) isVariedInVain(name string) bool {
	return f.mustReachScript(name) && f.cannotReceive(name)
}

// lintUnitRanges finds the ranges that give a float only the values 0 and 1.
func (f *File) lintUnitRanges() (all []lintWarning) {
	for _, p := range f.Spec.Space.Parameters() {
		if p.MayMeanFraction && f.Spec.Trainer == "" && f.script().TakesFloat(p.Name) {
			all = append(all, lintWarning{
				FileError: f.Spec.ErrorAt(p.Name, "%s gets only the values 0 and 1, because its bounds are integers, but the script takes a float", p.Name),
				isSevere:  true, isMistake: true,
				hint: fmt.Sprintf("write `%s: {min: 0.0, max: 1.0}`, or `%[1]s: {values: [0, 1]}` for these two", p.Name),
			})
		}
	}
	return all
}
