package spec

import (
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// decodeOutputs decodes the paths that are private to each trial, and whether they are restored. It needs the keys budget and continue.
func (d *decoder) decodeOutputs(s *Spec, given keyLookup) {
	list, ok := given("outputs")
	if !ok {
		return
	}
	if s.Trainer != "" {
		d.warnf(list, "outputs has no effect with a built-in trainer, whose files are always separate for each trial")
		return
	}
	for _, item := range itemsOf(list) {
		if pattern, ok := d.decodeOutputPath(item); ok && !slices.Contains(s.Outputs, pattern) {
			s.Outputs = append(s.Outputs, pattern)
		}
	}
	if len(s.Outputs) == 0 {
		s.sharesOutputs = true
		return
	}
	if n, _ := given("warm"); s.Warm {
		d.warnf(n, "warm has no effect with outputs, because each trial imports its own copy of the source files")
		s.Warm = false
	}
	continues := s.RequestsContinuation()
	s.ResumeDisabled = !continues
	if n, ok := given("resume"); ok {
		s.ResumeDisabled = !d.decodeBool(n, "resume")
		if s.ResumeDisabled && continues {
			d.errorf(n, "resume is false, but the trials of this sweep continue each other; hint: remove the key")
		}
	}
}

// ReviewsModels reports whether swath keeps trials from loading each other's model.
func (s *Spec) ReviewsModels() bool { return s.RunsScript() && !s.sharesOutputs }

// onlyAddsOutputsTo reports whether the file has all entries of outputs that the user has written in an earlier version, and more.
func (s *Spec) onlyAddsOutputsTo(before *Spec, sw *sweeps.Sweep) bool {
	isRemoved := func(entry string) bool {
		return !slices.Contains(s.Outputs, entry) && !slices.Contains(sw.AddedOutputs, entry)
	}
	return len(s.Outputs) > 0 && !before.sharesOutputs && !slices.ContainsFunc(before.Outputs, isRemoved)
}

// addOutputs applies the entries that swath has added. A script that uses its checkpoint directory resumes as it did without them.
func (s *Spec) addOutputs(sw *sweeps.Sweep) {
	if len(s.Outputs) == 0 && len(sw.AddedOutputs) > 0 {
		s.ResumeDisabled = !sw.ResumesAddedOutputs && !s.ContinuesTrials()
	}
	for _, entry := range sw.AddedOutputs {
		if !slices.Contains(s.Outputs, entry) {
			s.Outputs = append(slices.Clip(s.Outputs), entry)
		}
	}
}

// outputsGuess returns the model from which the file's outputs were guessed; empty if the user has written them.
func (s *Spec) outputsGuess() string {
	if len(s.Outputs) == 0 {
		return ""
	}
	return s.marks.outputsGuess
}

var absolutePath = lazyregexp.New(`^(/|~|[A-Za-z]:/)`)

// decodeOutputPath decodes an item of outputs, and returns it as a clean pattern with slashes.
func (d *decoder) decodeOutputPath(n *yaml.Node) (string, bool) {
	text, ok := d.decodeNonEmptyString(n, "a path of outputs")
	if !ok {
		return "", false
	}
	pattern := path.Clean(strings.ReplaceAll(text, `\`, "/"))
	_, malformed := path.Match(pattern, "")
	switch name := path.Base(pattern); {
	case absolutePath().MatchString(pattern):
		d.errorf(n, "outputs: the absolute path %q cannot be made private; hint: list a path that is relative to the working directory, or pass ${checkpoints} to the script instead", shorten(text))
	case name == "." || name == "..":
		d.errorf(n, "outputs: %q would hide the script's inputs; hint: list the files or directories that the script writes", shorten(text))
	case strings.Contains(pattern, ", "):
		d.errorf(n, "outputs: %q is read as one path; hint: write a list, as in outputs: [%[1]s]", shorten(text))
	case strings.Contains(pattern, "${"):
		d.errorf(n, "outputs: macros are not replaced in %q; hint: write * for the part that varies", shorten(text))
	case strings.Contains(pattern, "**"):
		d.errorf(n, "outputs: ** is not supported in %q; hint: list the directory, which includes everything below it", shorten(text))
	case malformed != nil:
		d.errorf(n, "outputs: %q is not a valid glob pattern; hint: write [[] for a literal [", shorten(text))
	default:
		return pattern, true
	}
	return "", false
}
