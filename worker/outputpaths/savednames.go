package outputpaths

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
)

var (
	savingCall  = lazyregexp.New(`(?:save|(?:pickle|joblib)\.dump|write_|makedirs|mkdir|os\.replace|rename)\w*\(|,\s*(?:mode\s*=\s*)?["'][wx]b?["']`)
	loadingCall = lazyregexp.New(`(?i)(?:load|read|open|from_)\w*\(`)
	// notAPath matches a dictionary that a call saves, and the declaration of an option, whose default the settings have unless it is overridden.
	notAPath = lazyregexp.New(`\{["'][^{}\n]*\}|.*\bdefault\s*=.*`)
	// pathAssignment matches a line that builds a path, with its variable.
	pathAssignment = lazyregexp.New(`^\s*(?:\w+\.)*(\w+)(?:: *\w+)?\s*=\s*(?:f?["']|[\w.]*(?:Path|join|str)\(|[\w.]+\s*(?:[/+]|$))`)
	// identifier matches a variable, or a key by which a config is read.
	identifier  = lazyregexp.New(`\w+`)
	plainString = lazyregexp.New(`[^f\[]["'][^"'\n]*["']`)
	// varyingPart matches a field of a format string.
	varyingPart = lazyregexp.New(`\$?\{[^{}]*\}|%[\d.]*[sdfg]|\$\w+`)
	// librarySave matches a call that saves to a directory, and libraryModelName the names that the library then chooses.
	librarySave      = lazyregexp.New(`save_pretrained|save_model|model\.save\(|Trainer|output_dir=`)
	libraryModelName = lazyregexp.New(`^(?:pytorch_|adapter_)?model[-.]`)
)

// pathUses says what a script does with the paths in its source and settings.
type pathUses struct {
	savedVariables, loadedVariables map[string]bool // those that lead to such a call; options count as variables
	saved, read                     []string        // the names of files and directories, with * for what varies
	hasLibrarySave                  bool
}

func (p Project) findPathUses() (u pathUses) {
	const maxLineLength = 1000 // a longer line is data, which would take long to search
	var lines []string
	for line := range strings.SplitSeq(p.source, "\n") {
		if len(line) <= maxLineLength {
			lines = append(lines, notAPath().ReplaceAllString(comment().ReplaceAllString(line, ""), ""))
		}
	}
	for _, s := range p.settings {
		lines = append(lines, fmt.Sprintf("%s = %q", variableOf(s.Name), s.Path))
	}
	isLoading := func(line string) bool { return loadingCall().MatchString(line) && !savingCall().MatchString(line) }
	u.savedVariables, u.loadedVariables = variablesLeadingTo(lines, savingCall().MatchString), variablesLeadingTo(lines, isLoading)
	u.hasLibrarySave = slices.ContainsFunc(lines, librarySave().MatchString)

	for _, line := range lines {
		variable := assignedVariable(line)
		for _, m := range stringLiteral().FindAllStringSubmatch(line, -1) {
			text := m[2] + m[3]
			names := strings.Split(varyingPart().ReplaceAllString(text, "*"), "/")
			if strings.IndexAny(text, "._-") == 0 { // the script appends it to a name
				names[0] = "*" + names[0]
			}
			switch {
			case u.savedVariables[variable] || savingCall().MatchString(line):
				u.saved = append(u.saved, names...)
			case variable == "" && !hasModelExtension(text):
				// It is not known to be a path.
			case u.loadedVariables[variable] || isLoading(line) || fileio.Exists(p.absolutePath(text)):
				u.read = append(u.read, names...)
			default: // the script may join it to its output directory, and pass that to a function that saves
				u.saved = append(u.saved, names...)
			}
		}
	}
	return u
}

// variableOf returns the name under which a script has an option, or the key of a config.
func variableOf(option string) string {
	return strings.ReplaceAll(strings.TrimLeft(option[strings.LastIndexByte(option, '.')+1:], "-"), "-", "_")
}

// assignedVariable returns the variable to which a line assigns a path; empty for none.
func assignedVariable(line string) string {
	if m := pathAssignment().FindStringSubmatch(line); m != nil {
		return m[1]
	}
	return ""
}

// variablesLeadingTo returns the variables in the lines with a call, and those from which their paths are built.
func variablesLeadingTo(lines []string, hasCall func(line string) bool) map[string]bool {
	var pending []string
	assignments := map[string][]string{}
	for _, line := range lines {
		if hasCall(line) {
			pending = append(pending, line)
		} else if variable := assignedVariable(line); variable != "" {
			assignments[variable] = append(assignments[variable], line)
		}
	}
	variables := map[string]bool{}
	for i := 0; i < len(pending); i++ {
		for _, name := range identifier().FindAllString(plainString().ReplaceAllString(pending[i], " "), -1) {
			if !variables[name] {
				variables[name] = true
				pending = append(pending, assignments[name]...)
			}
		}
	}
	return variables
}

func hasModelExtension(name string) bool {
	return modelFormat().MatchString(name) || anyFormat().MatchString(name)
}

// savesName reports whether the script seems to give the name of a file or directory to something that it saves.
func (p Project) savesName(file string) bool {
	u, name := p.uses(), filepath.Base(file)
	if slices.Contains(u.saved, name) || (u.hasLibrarySave && libraryModelName().MatchString(name)) {
		return true
	}
	matches := func(pattern string) bool {
		isMatch, _ := path.Match(pattern, name) // a malformed pattern has none
		return isMatch && pattern != "*"
	}
	isTime := !nameWord().MatchString(strings.ToLower(name))
	return !isTime && !slices.Contains(u.read, name) && slices.ContainsFunc(u.saved, matches) && p.hasWordsOf(file)
}
