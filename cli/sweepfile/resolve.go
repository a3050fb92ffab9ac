package sweepfile

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"swath/cli/app"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// resolution is a sweep file with what its reader should be told. After an error, it has what was known until then.
type resolution struct {
	File
	warnings   spec.FileErrors
	quoted     app.SweepSource // the lines that messages quote
	isParsed   bool            // the file could be decoded, although it may have errors
	jobProgram string          // the program that was taken from a W&B job
}

// resolve turns the text that the user wrote into the file that a sweep stores, which has everything: included values, flags, and what the
// script implies. It prints nothing. It serves the command line and HTTP, so that a file means the same for both.
func resolve(file string, written []byte, opt Options) (r resolution, err error) {
	r.File = File{Path: file, Call: opt.call, Source: written, Written: spec.DigestKeys(written), seed: opt.seed}
	r.quoted = app.SweepSource{Lines: spec.Lines(written), Call: opt.call}
	var includeWarnings spec.FileErrors
	isRequest := opt.workDir != ""
	if !isRequest { // globs and tables would read the server's files
		if r.Source, includeWarnings, err = spec.InlineExternalValues(written, file, includeResolver(file).list, includeResolver(file).read); err != nil {
			return r, err
		}
	}
	if err := r.applyFlags(opt); err != nil {
		return r, err
	}
	r.sourceWithLine = sourceIfHasLine(r.Source)
	listed, lineWarnings, err := withCommandList(r.Source, file, opt)
	if err != nil {
		return r, err
	}
	r.warnings = append(includeWarnings, lineWarnings...)
	withoutGoal := withInferredDefaults(listed, file, r.sourceWithLine != nil, opt)
	r.Source = spec.WithInferredGoal(withoutGoal)
	if err := r.parse(isRequest); err != nil {
		return r, err
	}
	if !bytes.Equal(r.Source, withoutGoal) && r.Spec.Objective.Goal == sweeps.Maximize {
		r.sourceWithoutGoal = withoutGoal
	}
	if err := r.setWorkDir(opt); err != nil || opt.hidesFiles {
		return r, err
	}
	if quoted := r.withQuotedVersions(); !bytes.Equal(quoted, r.Source) {
		r.Source, r.warnings = quoted, slices.Concat(includeWarnings, lineWarnings)
		return r, r.parse(isRequest)
	}
	return r, nil
}

// withQuotedVersions returns the file in which a string option gets 1.10 as it is written, as it does from --vary. A value stays a number if
// the script converts it, or if the file names the parameter again, as in an expression or under exclude.
func (f *File) withQuotedVersions() []byte {
	source := f.Source
	if f.Spec.Trainer != "" || !mayHaveVersion().Match(source) {
		return source
	}
	for _, p := range f.Spec.Space.Parameters() {
		if kind := f.script().ValueKind(p.Name, nil); kind != command.DeclaredString && kind != command.UntypedString {
			continue
		}
		conversion := regexp.MustCompile(`(float|eval)\([^()\n]*\b` + regexp.QuoteMeta(strings.ReplaceAll(p.Name, "-", "_")) + `\b`)
		mentions := regexp.MustCompile(`(?m)(^|[^-{\w]|[^$]\{)`+regexp.QuoteMeta(p.Name)+`\b`).FindAll(f.Source, 2) // without options and macros
		if len(mentions) == 1 && !conversion.MatchString(f.Program().Text()) {
			source = spec.WithQuotedVersions(source, p.Name)
		}
	}
	return source
}

var mayHaveVersion = lazyregexp.New(`\.\d+0\b`)

// applyFlags writes the values of the flags into Source.
func (r *resolution) applyFlags(opt Options) (err error) {
	if opt.sourceTrial != nil {
		if r.Source, err = spec.FinalModelFile(r.Source, r.Path, opt.sourceTrial.Params, opt.set); err != nil {
			return err
		}
		r.Call = r.Path + " --from"
		r.quoted = app.SweepSource{Call: r.Call} // the user's line numbers no longer apply
	}
	if !opt.isProposed {
		before := spec.Lines(r.Source)
		if r.Source, err = applySetFlags(r.Source, r.Path, opt); err != nil {
			return err
		}
		r.quoted.MarkRewrittenLines(before, spec.Lines(r.Source), "--set "+strings.Join(opt.set, " --set "))
	}
	r.Source = spec.WithObjectives(r.Source, opt.objectives)
	if opt.program != "" {
		r.Source = spec.WithProgram(r.Source, opt.program)
	}
	if opt.runCap != 0 {
		r.Source = spec.WithRunCap(r.Source, opt.runCap)
	} else if opt.timeLimit != "" {
		r.Source = spec.WithoutSuggestedRunCap(r.Source)
	}
	if opt.timeLimit != "" {
		r.Source, err = spec.WithTimeLimit(r.Source, opt.timeLimit)
	}
	return err
}

// parse sets Spec and Plan, and adds their warnings. On the command line, it takes a missing program from the file's W&B job.
func (r *resolution) parse(isRequest bool) error {
	s, plan, err := spec.Read(r.Source, r.Path)
	if err == nil && len(s.SubmitErrors) > 0 && !isRequest {
		r.jobProgram = wandbJobProgram(s.Job)
		if r.jobProgram != "" {
			r.Source = spec.WithProgram(r.Source, r.jobProgram)
			originalWarnings := s.Warnings // warnings about the file as the user wrote it, before the program was added
			if s, plan, err = spec.Read(r.Source, r.Path); s != nil {
				s.Warnings = originalWarnings
			}
		}
	}
	r.isParsed = s != nil
	if r.isParsed {
		for _, w := range s.Warnings {
			if w.Line <= len(r.quoted.Lines) { // lines beyond the file's own come from flags
				r.warnings = append(r.warnings, &w)
			}
		}
	}
	if err != nil {
		return err
	}
	r.warnings = append(r.warnings, plan.Warnings()...)
	r.Spec, r.Plan, r.Count = s, plan, plan.Count()
	return nil
}
