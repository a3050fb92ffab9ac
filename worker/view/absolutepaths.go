package view

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
)

// AbsoluteOutput is an absolute path in a text that leads to the user's own files at the outputs.
type AbsoluteOutput struct {
	Path string // as it is written
	// MayBeInput says that the path exists and lies under an entry of the outputs. It is not redirected, because the view lacks it.
	MayBeInput bool

	offset int    // of Path in the text
	name   string // relative to the working directory
}

// PathFinder finds the absolute paths of outputs in arguments and config files.
type PathFinder struct {
	Outputs sweeps.Outputs // with an entry for each written path
	dirs    []string
	pattern *regexp.Regexp
}

// NewPathFinder returns a finder for a working directory that has several locations, such as the user's and that of a snapshot.
// written are absolute paths that are known to be no inputs. Below an entry of outputs, they count as entries themselves.
func NewPathFinder(outputs sweeps.Outputs, written []string, dirs ...string) *PathFinder {
	f := &PathFinder{Outputs: slices.Clip(outputs)}
	starts := []string{"~?/"} // a space ends a path, except in these known beginnings
	for _, dir := range slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return dir == "" }) {
		resolved, _ := resolve(dir) // it may be on another machine
		resolved = cmp.Or(resolved, dir)
		f.dirs = append(f.dirs, resolved)
		for _, file := range written {
			if name := f.outputName(file); name != "" && !f.isEntry(name) && fileio.Exists(file) {
				f.Outputs = append(f.Outputs, sweeps.LiteralPattern(name))
			}
		}
		for _, name := range append([]string{"."}, f.Outputs...) {
			starts = append(starts, regexp.QuoteMeta(filepath.Join(dir, name)), regexp.QuoteMeta(filepath.Join(resolved, name)))
		}
	}
	f.pattern = regexp.MustCompile(`(?:^|[\s="'\[(,>])((?:` + strings.Join(starts, "|") + `)[^\s"',;&|)\]}]*)`)
	f.pattern.Longest()
	return f
}

// Find returns the absolute paths of outputs in a text.
func (f *PathFinder) Find(text string) (found []AbsoluteOutput) {
	for _, match := range f.pattern.FindAllStringSubmatchIndex(text, -1) {
		written := text[match[2]:match[3]]
		file := filepath.Clean(written)
		if rest, isInHome := strings.CutPrefix(written, "~/"); isInHome {
			home, _ := os.UserHomeDir() // without one, the path names no output
			file = filepath.Join(home, rest)
		}
		name := f.outputName(file)
		if name == "" {
			continue
		}
		found = append(found, AbsoluteOutput{Path: written, MayBeInput: !f.isEntry(name) && namesExistingFile(file), offset: match[2], name: name})
	}
	return found
}

// isEntry reports whether outputs lists a path itself. A file that only matches a wildcard, such as a pretrained model under *.pt, is no entry.
func (f *PathFinder) isEntry(name string) bool {
	return slices.Contains(f.Outputs, name) || slices.Contains(f.Outputs, sweeps.LiteralPattern(name))
}

// namesExistingFile reports whether a path exists, is a pattern with matches, or is the part of an existing path before a space.
func namesExistingFile(file string) bool {
	_, err := os.Lstat(file)
	matches, _ := fileio.Glob(file) // a malformed pattern has none
	longer, _ := fileio.Glob(file + " *")
	return err == nil || len(matches)+len(longer) > 0
}

// outputName returns a path relative to the working directory; empty if the outputs do not cover it. It follows as few links as
// possible, because an output may itself be a link out of the project.
func (f *PathFinder) outputName(file string) string {
	spellings := []string{file}
	for parent := filepath.Dir(file); parent != filepath.Dir(parent); parent = filepath.Dir(parent) {
		if resolved, err := resolve(parent); err == nil {
			spellings = slices.Insert(spellings, 1, filepath.Join(resolved, relativeName(parent, file)))
		}
	}
	for _, spelling := range spellings {
		for _, dir := range f.dirs {
			if name := relativeName(dir, spelling); f.Outputs.Covers(name) {
				return name
			}
		}
	}
	return ""
}

// Redirect returns a text whose paths lead to the outputs of another working directory, except those that may be inputs. quote, which may
// be nil, is applied to a path that follows no quotation mark.
func (f *PathFinder) Redirect(text, dir string, quote func(...string) string) string {
	for _, o := range slices.Backward(f.Find(text)) {
		if o.MayBeInput {
			continue
		}
		before, after := text[:o.offset], text[o.offset+len(o.Path):]
		target := filepath.ToSlash(dir)
		isQuoted := strings.HasSuffix(before, `"`) || strings.HasSuffix(before, "'")
		if quote != nil && !isQuoted {
			target = quote(target)
		}
		target += "/" + o.name
		if strings.HasSuffix(o.Path, "/") { // scripts append file names to it
			target += "/"
		}
		text = before + target + after
	}
	return text
}
