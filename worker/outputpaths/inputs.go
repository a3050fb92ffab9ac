package outputpaths

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps/command"
	"swath/worker/code"
)

var (
	comment = lazyregexp.New(`(?m)(?:^|\s)#.*$`)
	// stringLiteral matches the name that a string is assigned to, if any, the string, and the sign that makes it a key of a mapping.
	stringLiteral = lazyregexp.New(`(?:(\w+)\s*=\s*(?:[\w.]*(?:Path|join)\()?f?)?(?:"([^"\n]*)"|'([^'\n]*)')([\]:]?)`)
	// writingLine matches a line that may write to the paths in it.
	writingLine = lazyregexp.New(`.*(?:(?:(?:save|dump|write)\w*|makedirs|mkdir|\.to_\w+|Writer|Logger|FileHandler)\(|,\s*(?:mode\s*=\s*)?["'][wax][bt+]*["']).*`)
	// readingLine matches a line that may read the paths in it, or that assigns one to a variable. Other calls may save without saying so.
	readingLine = lazyregexp.New(`(?m)^.*(?i:load|read|open|listdir|glob|walk|ImageFolder|dataset|from_)\w*\(.*|` +
		`^(?:[\w.]+|[ \t]*[\w.]+(?::[^=\n]+| +))= *(?:f?["'\[(]|[\w.]*(?:Path|join)\().*[^,\s][ \t\r]*$`)
	logName = lazyregexp.New(`(?i)(?:^|[_.-])log(?:s|ging)?(?:$|[_.-]|dir|file|path)`)
)

// NamedInputs returns the existing paths that the command, its config or the script names, and that the script does not seem to write. Those
// that are not named absolutely are relative to the working directory, with slashes.
func (p Project) NamedInputs() (names []string) {
	source := comment().ReplaceAllString(p.source, "")
	writes := strings.Join(writingLine().FindAllString(source, -1), "\n")
	reads := strings.Join(readingLine().FindAllString(source, -1), "\n")
	// isOutput reports whether an option or a variable has a path that the script writes. prefix is what precedes its name in the source.
	isOutput := func(prefix, name, path string) bool {
		name = strings.ReplaceAll(strings.TrimLeft(name, "-"), "-", "_")
		if name == "" {
			return false
		}
		use := regexp.MustCompile(prefix + regexp.QuoteMeta(strings.ToValidUTF8(name, "")) + `\b`)
		return command.NamesOutput(name, path+"/") || logName().MatchString(name) || use.MatchString(writes)
	}

	var paths, written []string
	for _, s := range p.settings {
		if s.IsOutput || s.IsSaved || isOutput(`[."']`, s.Name, s.Path) {
			written = append(written, p.absolutePath(fixedPart(s.Path)))
		} else {
			paths = append(paths, s.Path)
		}
	}
	for _, saved := range command.SavedPaths(p.source) {
		written = append(written, p.absolutePath(saved.Pattern))
	}
	declarations := p.program.Declarations()
	for _, m := range stringLiteral().FindAllStringSubmatch(source, -1) {
		variable, text := m[1], m[2]+m[3]
		isKey := m[4] != "" && !strings.ContainsAny(text, "./")
		// The settings have the defaults that nothing overrides.
		isDeclared := slices.ContainsFunc(declarations, func(d command.Declaration) bool {
			return text == strings.Trim(d.Default, `"'`) || text == d.Parameter
		})
		switch {
		case isKey || isDeclared:
		case strings.Contains(writes, m[0]) || isOutput(`\b`, variable, text):
			written = append(written, p.absolutePath(fixedPart(text)))
		case strings.Contains(reads, m[0]) || command.IsDataName(variable) || p.isDataFile(text):
			paths = append(paths, text)
			if beside := filepath.Join(filepath.Dir(code.ScriptPath(p.task)), text); fileio.IsFile(p.absolutePath(beside)) {
				paths = append(paths, beside)
			}
		}
	}

	for _, text := range paths {
		path := p.absolutePath(fixedPart(text))
		isRelative := !filepath.IsAbs(text) && !strings.HasPrefix(text, "~")
		isOwnModel := HasModelName(text) && slices.ContainsFunc(written, func(dir string) bool { return dir != p.Dir && fileio.Contains(dir, path) })
		isWritten := isOwnModel || slices.Contains(written, path) || p.Outputs.Covers(p.name(path))
		switch {
		case isWritten || !fileio.Exists(path) || fileio.Contains(path, p.Dir):
		case isRelative:
			names = append(names, p.name(path))
		default:
			names = append(names, path)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// isDataFile reports whether a path is a file that no trial is likely to write.
func (p Project) isDataFile(name string) bool {
	path, stem := p.absolutePath(name), strings.TrimSuffix(name, filepath.Ext(name))
	return fileio.IsFile(path) && !IsModel(path) && !logName().MatchString(name) && !command.NamesOutput(stem, name)
}

// fixedPart returns a path, or the directory before its first wildcard or placeholder.
func fixedPart(path string) string {
	if i := strings.IndexAny(path, "*{%$"); i >= 0 {
		path, _ = filepath.Split(path[:i])
	}
	return path
}
