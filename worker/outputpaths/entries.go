package outputpaths

import (
	"bytes"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// maxListed bounds the entries that are read of one directory.
const maxListed = 20_000

// Entries returns the entries that make some written files private, and those that other trials write in their place.
//
// An entry is a file's directory, which the script may expect to exist, and its highest parent that has nothing else, except siblings that differ
// only in digits. In a directory with an input, it is the file itself.
func (p Project) Entries(files ...string) (entries sweeps.Outputs) {
	for _, file := range files {
		dir := filepath.Dir(file)
		switch {
		case entries.Covers(p.name(file)):
		case p.hasInput(dir):
			for _, own := range append(p.modelsBeside(file), file) {
				entries = append(entries, p.pattern(own))
			}
		default:
			entries = append(entries, p.dirEntries(file)...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(entries)))
}

// dirEntries returns the entries for a file whose directory has no inputs.
func (p Project) dirEntries(file string) sweeps.Outputs {
	dir := filepath.Dir(file)
	highest := dir
	for isAloneInParent(highest) && !p.hasInput(filepath.Dir(highest)) {
		highest = filepath.Dir(highest)
	}
	if pattern := p.patternForAllRuns(highest, file); pattern != "" {
		return sweeps.Outputs{pattern}
	}
	entries := sweeps.Outputs{p.pattern(highest)}
	if p.IsNewDir == nil || !p.IsNewDir(dir) {
		entries = append(entries, sweeps.LiteralPattern(p.name(dir))) // a view creates a directory that is listed by name
	}
	return entries
}

// patternForAllRuns returns an entry such as runs/*/net.pt, if a trial has created the directory run, and the entry of that directory would miss
// those of other trials. It is empty otherwise, and if it would hide an input.
func (p Project) patternForAllRuns(run, file string) string {
	if p.IsNewDir == nil || !p.IsNewDir(run) {
		return ""
	}
	inRun := strings.TrimPrefix(file, run)
	pattern := path.Join(sweeps.LiteralPattern(p.name(filepath.Dir(run))), "*", NumberWildcardPattern(filepath.ToSlash(inRun)))
	own := p.pattern(run)
	missesRuns := own != NumberWildcardPattern(p.name(run)) // it has kept this trial's numbers
	for _, match := range p.glob(pattern) {
		if slices.ContainsFunc(p.Inputs, func(input string) bool { return fileio.Contains(input, match) }) {
			return ""
		}
		isOfTrial := p.IsNewDir(filepath.Dir(match))
		missesRuns = missesRuns || (isOfTrial && !sweeps.Outputs{own}.Covers(p.name(match)))
	}
	if !missesRuns {
		return ""
	}
	return pattern
}

// isAloneInParent reports whether a directory's siblings differ from it only in digits. Placeholders such as .gitkeep do not count.
func isAloneInParent(dir string) bool {
	siblings, complete, _ := code.ListDir(filepath.Dir(dir), maxListed) // after an error, the list is incomplete
	return complete && !slices.ContainsFunc(siblings, func(e os.DirEntry) bool {
		return !strings.HasPrefix(e.Name(), ".") && !differOnlyInDigits(e.Name(), filepath.Base(dir))
	})
}

// hasInput reports whether listing a whole directory might hide an input.
func (p Project) hasInput(dir string) bool {
	if fileio.Contains(dir, p.Dir) || fileio.Contains(dir, p.Root) || command.IsDataName(filepath.Base(dir)) {
		return true
	}
	return len(p.inputsBelow(dir, func(string) bool { return true })) > 0
}

// inputsBelow returns those inputs of a directory that are wanted: named paths, pretrained models, and files of git that are not text.
func (p Project) inputsBelow(dir string, isWanted func(file string) bool) (inputs []string) {
	const enough = 1000
	inputs = slices.DeleteFunc(slices.Clone(p.Inputs), func(input string) bool { return !fileio.Contains(dir, input) || !isWanted(input) })
	inputs = append(inputs, filesIn(dir, func(file string) bool {
		return strings.Contains(strings.ToLower(filepath.Base(file)), "pretrained") && !code.IsScript(file)
	})...)
	for file := range code.UneditedFiles(dir) {
		if len(inputs) < enough && isWanted(file) && isBinary(file) {
			inputs = append(inputs, file)
		}
	}
	return inputs
}

// modelsBeside returns the other models that the run which wrote a model may have written in its directory: those that are newer than the inputs
// there. Only binary inputs count, because users edit scripts and configs after a run.
func (p Project) modelsBeside(model string) []string {
	if !IsModel(model) {
		return nil
	}
	dir := filepath.Dir(model)
	inputs := p.inputsBelow(dir, func(file string) bool { return filepath.Dir(file) == dir })
	var since time.Time
	for _, input := range inputs {
		if at := modTime(input); at.After(since) && at.Before(modTime(model)) && (IsModel(input) || isBinary(input)) {
			since = at
		}
	}
	return slices.DeleteFunc(filesIn(dir, p.isOwnModel), func(other string) bool { return slices.Contains(inputs, other) || !modTime(other).After(since) })
}

// filesIn returns the wanted paths that are directly in a directory.
func filesIn(dir string, isWanted func(file string) bool) (files []string) {
	entries, _, _ := code.ListDir(dir, maxListed) // it may be a file, or not exist yet
	for _, e := range entries {
		if file := filepath.Join(dir, e.Name()); isWanted(file) {
			files = append(files, file)
		}
	}
	return files
}

// isBinary reports whether a file is not text, by git's rule.
func isBinary(file string) bool { return bytes.IndexByte(readHead(file, 8000), 0) >= 0 }

// readHead returns the first bytes of a file; nil if it cannot be read.
func readHead(file string, size int64) []byte {
	f, err := os.Open(file)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // opened for reading
	info, err := f.Stat()
	head, _ := io.ReadAll(io.LimitReader(f, size)) // a directory has none
	// The check for shared files takes a new access time for a trial's read, so an unread file must stay so.
	if err == nil && fileio.AccessTime(info).Before(info.ModTime()) {
		_ = os.Chtimes(file, fileio.AccessTime(info), time.Time{}) // if that is not permitted, the check does not follow the file
	}
	return head
}

// pattern returns the entry of a path with any numbers in place of its own, because other trials put their values, epochs and times there. It
// keeps the numbers if that would also hide an input, or a path that differs in more than digits.
func (p Project) pattern(file string) string {
	name := p.name(file)
	pattern := NumberWildcardPattern(name)
	for _, match := range p.glob(pattern) {
		hasInput := slices.ContainsFunc(p.Inputs, func(input string) bool { return fileio.Contains(match, input) })
		if hasInput || !differOnlyInDigits(p.name(match), name) {
			return sweeps.LiteralPattern(name)
		}
	}
	return pattern
}

// NumberWildcardPattern returns the pattern of a path with any numbers in place of its own: run3/net.h5 gives run[0-9]*/net.h5.
func NumberWildcardPattern(name string) string {
	extension := extensionOf(name)
	return number().ReplaceAllString(sweeps.LiteralPattern(strings.TrimSuffix(name, extension)), "[0-9]*") + sweeps.LiteralPattern(extension)
}

// extensionOf is [path.Ext], except that the .1 of lr0.1 is none.
func extensionOf(name string) string {
	if extension := path.Ext(name); strings.IndexFunc(extension, unicode.IsLetter) == 1 {
		return extension
	}
	return ""
}
