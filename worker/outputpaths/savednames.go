package outputpaths

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/worker/code"
)

var (
	// savingCall matches the name of a function that may save to any of its arguments, and savesToSecond one whose first is what it saves.
	savingCall    = lazyregexp.New(`(?:save|Checkpoint|Saver|Stopping|rename)\w*$`)
	savesToSecond = lazyregexp.New(`(?:torch\.save|joblib\.dump|save_file|os\.replace|os\.rename|shutil\.(?:copy\w*|move)|copyfile)$`)
	writeMode     = lazyregexp.New(`^\s*["'][wx]b?["']`)
	loadingCall   = lazyregexp.New(`(?i)(?:^|_)(?:(?:down|re)?load|read|open|from_|restore)`)
	constructor   = lazyregexp.New(`(?:^|\.)[A-Z]\w*$`)
	// harmlessCall matches the name of a function that only shows or records a path.
	harmlessCall = lazyregexp.New(`(?:print|log\w*|info|debug|warn\w*|error|write|dump|append|update|exit|add_\w+)$`)
	// modelObject matches a variable that has the model itself, although an option with its name may have a path.
	modelObject = lazyregexp.New(`^\s*(?:self\.)?(?:model|net|weights)\s*$|^\s*(?:\{|dict\()`)
	// notAPath matches a name that is derived from a path, and an option's default, which the settings have unless it is overridden.
	notAPath = lazyregexp.New(`Path\([\w.]+\)\.(?:stem|name)|basename\([\w.]+\)|\bdefault\s*=\s*(?:[\w.]*\([^()]*\)|"[^"]*"|'[^']*')`)
	// scriptDirectory matches the ways in which Python names the directory of its file.
	scriptDirectory = lazyregexp.New(`[\w.]*Path\(__file__\)(?:\.\w+\(\))?\.parent\b|os\.path\.dirname\((?:__file__|os\.path\.\w+\(__file__\))\)`)
	// varyingPart matches a field of a format string, and uniqueField one that no earlier run had.
	varyingPart = lazyregexp.New(`\$?\{[^{}]*\}|%[\d.]*[sdfg]|\$\w+`)
	uniqueField = lazyregexp.New(`\{[^{}]*(?:time\b|time_?st(?:amp|r)|now|uuid)[^{}]*\}`)
	// librarySave matches a call that saves to a directory, and libraryModelName the names that the library then chooses.
	librarySave      = lazyregexp.New(`save_pretrained|save_model|model\.save\(|Trainer|output_dir=`)
	libraryModelName = lazyregexp.New(`^(?:pytorch_|adapter_)?model[-.]`)
)

// pathUses says what a script does with the paths in its source and settings.
type pathUses struct {
	targets, deleted []string // the paths that begin those of its save calls, and the directories that it deletes
	saved, read      []string // the names of files and directories, with * for what varies
	hasLibrarySave   bool
}

// pathArguments are the arguments of a source's calls, by what the calls do with them.
type pathArguments struct{ saved, deleted, loaded, unknown []expression }

func (u *pathArguments) add(f pathFlow, c call) {
	var values []expression
	for _, a := range c.arguments {
		if a.keyword == "output_dir" || a.keyword == "dirpath" {
			u.saved = append(u.saved, a.value)
		}
		values = append(values, a.value)
	}
	if values == nil {
		return
	}
	line := f.lineBefore(c.at)
	isMode := func(e expression) bool { return writeMode().MatchString(e.text) }
	switch method := variableOf(c.name); {
	case method == "write_bytes" || method == "write_text" || (method == "open" && isMode(values[0])):
		u.saved = append(u.saved, expression{line.text + strings.TrimSuffix(c.name, "."+method), line.at})
	case slices.ContainsFunc(values[1:], isMode):
		u.saved = append(u.saved, values[0])
	case savesToSecond().MatchString(c.name):
		u.saved = append(u.saved, values[1:]...)
	case method == "rmtree":
		u.deleted = append(u.deleted, values[0])
	case f.functions[c.name] != nil: // the flow follows the path further, whatever the function's name suggests
	case loadingCall().MatchString(method):
		u.loaded = append(u.loaded, values...)
	case savingCall().MatchString(method):
		u.saved = append(u.saved, slices.DeleteFunc(values, func(e expression) bool { return modelObject().MatchString(e.text) })...)
	case f.functions[method] != nil || method == "Path": // the flow follows the path further
	case constructor().MatchString(method):
		u.loaded = append(u.loaded, values[0])
	case strings.TrimSpace(line.text) == "" && !harmlessCall().MatchString(method) && method != "join": // it is called for its effect
		u.unknown = append(u.unknown, values...)
	}
}

func (p Project) findPathUses() (u pathUses) {
	const maxLineLength = 1000 // a longer line is data, which would take long to search
	var b strings.Builder
	scriptDir := strconv.Quote(filepath.ToSlash(filepath.Dir(code.ScriptPath(p.task))))
	for line := range strings.Lines(p.source) {
		if len(line) <= maxLineLength {
			line = notAPath().ReplaceAllString(comment().ReplaceAllString(strings.TrimRight(line, "\r\n"), ""), "_")
			b.WriteString(scriptDirectory().ReplaceAllLiteralString(line, scriptDir) + "\n")
		}
	}
	settingsStart := b.Len()
	for _, s := range p.settings {
		fmt.Fprintf(&b, "args.%s = %q\n", cmp.Or(variableOf(s.Name), "_"), s.Path)
	}
	f := newPathFlow(b.String())
	u.hasLibrarySave = librarySave().MatchString(f.source[:settingsStart])

	offSwitches := map[string]bool{}
	for _, d := range p.program.Declarations() {
		offSwitches[d.Parameter] = slices.Contains([]string{"", "False", "None", "0"}, d.Default)
	}
	isOff := func(option string) bool { return offSwitches[option] && f.bindings[option] == nil && !p.isSet(option) }
	var all, enabled pathArguments
	for _, calls := range f.calls {
		for _, c := range calls {
			all.add(f, c)
			if !slices.ContainsFunc(f.switchesAt(c.at), isOff) {
				enabled.add(f, c)
			}
		}
	}
	u.targets, u.deleted = f.beginnings(enabled.saved, false), f.beginnings(enabled.deleted, true)

	isSaved, isLoaded, isPassedOn := f.reach(all.saved), f.reach(all.loaded), f.reach(all.unknown)
	for _, m := range stringLiteral().FindAllStringSubmatchIndex(f.source, -1) {
		at := max(m[4], m[6])
		text := f.source[at:max(m[5], m[7])]
		names := strings.Split(wildcardPattern(text), "/")
		if strings.IndexAny(text, "._-") == 0 { // the script appends it to a name
			names[0] = "*" + names[0]
		}
		isSetting := at >= settingsStart
		mayBePath := isLoaded[at] || hasModelExtension(text) || pathAssignment().MatchString(f.lineBefore(at).text)
		switch {
		case isSaved[at]:
			u.saved = append(u.saved, names...)
		case !mayBePath:
		case (isSetting || !isPassedOn[at]) && fileio.Exists(p.absolutePath(text)), isLoaded[at] && !isPassedOn[at]:
			u.read = append(u.read, names...)
		default: // the script may join it to its output directory, and pass that to a function that saves
			u.saved = append(u.saved, names...)
		}
	}
	return u
}

// wildcardPattern returns a pattern for the existing paths that a format string may give.
func wildcardPattern(text string) string {
	return varyingPart().ReplaceAllString(uniqueField().ReplaceAllString(text, "UNIQUE"), "*")
}

// variableOf returns the name under which a script has an option, or the key of a config.
func variableOf(option string) string {
	return strings.ReplaceAll(strings.TrimLeft(option[strings.LastIndexByte(option, '.')+1:], "-"), "-", "_")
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
	isOnlyRead := slices.Contains(u.read, name) && !slices.Contains(u.saved, strings.TrimSuffix(name, filepath.Ext(name)))
	return !isTime && !isOnlyRead && slices.ContainsFunc(u.saved, matches) && p.hasWordsOf(file)
}
