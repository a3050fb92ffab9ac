package sweepfile

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/pyformat"
	"swath/sweeps/spec"
	"swath/worker/code"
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
	mayPassOn := invocation.MayForwardByNumber(names) || program.MayHandOverArguments()
	return len(program.ParamsWithoutOption(names)) > 0 || (unread != nil && !mayPassOn)
}

// mustReachScript reports whether the sweep compares the values of a parameter, and only the script can use them. If the source does not
// even have its name, it may be a counter of repetitions, or belong to a program that a script without a parser starts.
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

// lintUnquotedStrings finds values such as no, which the script expects as written, but gets as YAML has read them.
func (f *File) lintUnquotedStrings() (all []lintWarning) {
	for _, p := range f.Spec.Space.Parameters() {
		for _, u := range p.Unquoted {
			if f.Spec.Trainer == "" && f.expectsAsWritten(p.Name, u) {
				all = append(all, lintWarning{
					FileError: f.Spec.ErrorAt(p.Name, "the script expects %q for %s, but gets %q", u.Written, p.Name, pyformat.Str(u.Value)),
					isSevere:  true, isMistake: true,
					hint: fmt.Sprintf("write %q with the quotes", u.Written),
				})
			}
		}
	}
	return all
}

// expectsAsWritten reports whether a string option has a value among its choices, or is compared with it, only as the file spells it.
// The type alone proves nothing, because many scripts convert such a string themselves.
func (f *File) expectsAsWritten(name string, u spec.UnquotedValue) bool {
	program := f.script()
	if kind := program.ValueKind(name, nil); kind != command.DeclaredString && kind != command.UntypedString {
		return false
	}
	if program.ExpectedIfInvalid(name, u.Value) != "" {
		return program.ExpectedIfInvalid(name, u.Written) == ""
	}
	attribute := regexp.QuoteMeta(strings.ReplaceAll(name, "-", "_"))
	comparison := regexp.MustCompile(`(?m)^[^#\n]*\b` + attribute + ` *[=!]= *` + quotedPattern(u.Written))
	received := regexp.MustCompile(`(?i)` + quotedPattern(pyformat.Str(u.Value)))
	source := f.Program().Text()
	return comparison.MatchString(source) && !received.MatchString(source)
}

// readsOnlyOriginal reports whether the script has no other way to a config file than its absolute path, which misses a trial's copy.
func (f *File) readsOnlyOriginal(file string) bool {
	literal := regexp.MustCompile(`(?m)^[^#\n]*` + quotedPattern(filepath.Join(f.WorkDir, file)))
	source := f.Program().Text()
	mentions := strings.Count(fmt.Sprint(source, f.Spec.Task().Command, f.Spec.Env, f.firstParams()), path.Base(file))
	return f.script().IsFullyKnown() && !command.MayAskForParameters(source) && mentions > 0 && len(literal.FindAllString(source, -1)) == mentions
}

// variesOnlyIn reports whether a config file is the only way in which one of the varied parameters reaches the script.
func (f *File) variesOnlyIn(file string) bool {
	all := f.parameterDestinations()
	invocation := f.script().Parse(f.Spec.Task().Command)
	return slices.ContainsFunc(all, func(d code.Destination) bool {
		goesElsewhere := slices.ContainsFunc(all, func(other code.Destination) bool { return other.Parameter == d.Parameter && other.File != file })
		return !goesElsewhere && !invocation.Mentions(d.Parameter) && f.mustReachScript(d.Parameter)
	})
}

// quotedPattern returns a regular expression for a string literal with this text.
func quotedPattern(text string) string {
	return `["']` + regexp.QuoteMeta(strings.ToValidUTF8(text, "")) + `["']`
}
