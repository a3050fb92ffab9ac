package command

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/configfile"
)

// PathSetting is a value of a trial's command that may be a path.
type PathSetting struct {
	Name, Path string
	// Source is where the path is set: "parameters", "command", "env", the name of a config file, or "" for the script's default.
	Source string
	// IsOutput says that its name is that of an output, and MayBeInput that scripts also use this name for a directory that they only read.
	IsOutput, MayBeInput bool
	IsSaved              bool // the source passes the option to a call that saves; see [SavedOptions]
	varies               bool // between the trials
}

// IsSureOutput reports whether the script writes to the path.
func (s PathSetting) IsSureOutput() bool { return (s.IsOutput && !s.MayBeInput) || s.IsSaved }

// IsInput reports whether the script reads the path, if it exists. A default counts only if its name says so.
func (s PathSetting) IsInput() bool {
	words := nameWords(s.Name)
	isForLogs := slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, "log") })
	return !s.IsOutput && !s.IsSaved && !isForLogs && (s.Source != "" || isInputName(s.Name))
}

// NamesDirectory reports whether the setting's name says that it is a directory.
func (s PathSetting) NamesDirectory() bool { return directoryName().MatchString(s.Name) }

// IsFixed reports whether the path has no macro or placeholder that may differ between trials.
func (s PathSetting) IsFixed() bool {
	return !strings.ContainsAny(constantMacro().ReplaceAllString(s.Path, ""), "${%")
}

// PathSettings returns the values in the parameters of some trials, the command, the environment, the config files that these name, and the
// script's defaults. It leaves out a value that an earlier one of these overrides. read reads a config file.
func PathSettings(task *sweeps.Task, program *Program, trials []sweeps.Params, read func(file string) ([]byte, error)) (settings []PathSetting) {
	var configFiles []string
	sources := map[string]string{} // of the first setting of each name
	seenConfigs := map[string]bool{}
	seenSettings := map[PathSetting]bool{}

	add := func(source, name, value string) {
		words := nameWords(name)
		key := strings.Join(words, "")
		s := PathSetting{Name: name, Path: value, Source: source}
		s.IsOutput, s.MayBeInput = isOutputPathName(words, value)
		if !s.IsOutput && configfile.IsConfigFile(value) && !seenConfigs[value] {
			seenConfigs[value] = true
			configFiles = append(configFiles, value)
		}
		if source == "parameters" {
			s.varies = slices.ContainsFunc(trials, func(p sweeps.Params) bool { other, _ := p.Get(name); text, _ := other.(string); return text != value })
		}
		if _, isSet := sources[key]; !isSet {
			sources[key] = source
		}
		if (sources[key] == source || key == "") && mayBePath(value) && !seenSettings[s] {
			seenSettings[s] = true
			settings = append(settings, s)
		}
	}

	for _, params := range trials {
		for _, leaf := range params.Leaves() {
			value, _ := leaf.Value.(string)
			add("parameters", leaf.Path, value)
		}
	}
	pairs := map[string]string{} // only the script's own parser shows that a word belongs to the key before it
	for _, a := range program.Parse(task.Command).arguments {
		if a.key != "" && a.to > a.from+1 {
			add("command", a.key, a.values[0])
			pairs[a.key] = a.values[0]
		}
	}
	c := program.parseAllWords(task.Command)
	isValueOfPair := func(i int) bool { return i > 0 && c.words[i] != "" && pairs[c.words[i-1]] == c.words[i] }
	for _, a := range c.arguments {
		if a.flag == "" && a.key == "" && !a.mayBeValue && !isValueOfPair(a.from) {
			add("command", "", c.text(a))
		}
		name := cmp.Or(a.key, program.LongName(a.flag))
		for i, value := range a.values {
			if !isValueOfPair(a.to - len(a.values) + i) {
				add("command", name, value)
			}
			name = "" // a later word may be an argument of its own
		}
	}
	for _, name := range slices.Sorted(maps.Keys(task.Env)) {
		add("env", name, task.Env[name])
	}
	for _, file := range append(slices.Concat(task.Settings, configFiles), CopiedConfig(task.Command, nil).Path, program.defaultConfigFile()) {
		if !configfile.IsConfigFile(file) {
			continue
		}
		text, err := read(file)
		if err != nil {
			continue // the script reports a missing file
		}
		add("command", "", file)
		for _, d := range configDeclarations(file, text) {
			add(file, d.Parameter, strings.Trim(d.Default, `"'`))
		}
	}
	for _, d := range program.Declarations() {
		if m := quotedDefault().FindStringSubmatch(d.Default); m != nil {
			add("", d.Parameter, m[1])
		}
	}
	return settings
}

// LongName returns the long form of a short option that the program declares, such as --output for -o, and any other word as it is.
func (p *Program) LongName(word string) string {
	if o := p.option(strings.TrimPrefix(word, "-")); o != nil && countLeadingDashes(word) == 1 {
		return o.Name
	}
	return word
}

// SharedOutputs returns the output paths that the given trials have in common. It recognizes them by names such as output_dir.
func SharedOutputs(task *sweeps.Task, program *Program, trials []sweeps.Params, read func(file string) ([]byte, error)) []PathSetting {
	if len(trials) < 2 {
		return nil
	}
	return slices.DeleteFunc(PathSettings(task, program, trials, read), func(s PathSetting) bool {
		// Many scripts have a default that they use only on request. Within the project, the worker sees what is really written.
		isOutside := path.IsAbs(s.Path) || strings.HasPrefix(s.Path, "../") || strings.HasPrefix(s.Path, "~/")
		return !s.IsOutput || s.varies || !s.IsFixed() || (s.Source == "" && !isOutside)
	})
}

// isInputName reports whether an option's name says that the script reads its path.
func isInputName(name string) bool {
	return slices.ContainsFunc(nameWords(name), inputWord().MatchString) || IsDataName(name)
}

// nameWords splits the last part of a dotted name into lowercase words.
func nameWords(name string) []string {
	var b strings.Builder
	before := ' '
	for _, r := range name[strings.LastIndexByte(name, '.')+1:] {
		if unicode.IsUpper(r) && unicode.IsLower(before) {
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
		before = r
	}
	return strings.FieldsFunc(b.String(), func(r rune) bool { return !unicode.IsLetter(r) })
}

var (
	outputWord        = lazyregexp.New(`^(?:out|outputs?|save|results?|export)$`)
	outputPathName    = lazyregexp.New(`(?:out|outputs?|save|results?|export|work|run|exp|experiment|defaultroot)(?:dir|directory|folder|path|file)$|^dirpath$`)
	checkpointDirName = lazyregexp.New(`^(?:checkpoints?|ckpts?|model)(?:dir|directory|folder)$`)
	inputWord         = lazyregexp.New(`^(?:load|resume|restore|init|pretrained|input|cache|from|teacher|held|layout|dropout|rollout|holdout)$`)
	directoryName     = lazyregexp.New(`(?i)(?:dir|directory|folder)$`)
	quotedDefault     = lazyregexp.New(`^(?:(?:pathlib\.)?Path\()?["']+(.*?)["']+\)?$`)
	pathLike          = lazyregexp.New(`/|\.[A-Za-z]\w*$`)
	constantMacro     = lazyregexp.New(`\$\{sweep\}|\$\{(?:envvar:|oc\.env:)?(?:HOME|USER|SCRATCH|WORK|PWD)\}|\$(?:HOME|USER|SCRATCH|WORK|PWD)\b`)
)

// isOutputPathName reports whether the words of a name say that its value is a path that the script writes to.
func isOutputPathName(words []string, value string) (output, mayBeInput bool) {
	joined := strings.Join(words, "")
	switch {
	case slices.ContainsFunc(words, inputWord().MatchString):
		return false, false
	case outputPathName().MatchString(joined), slices.ContainsFunc(words, outputWord().MatchString) && pathLike().MatchString(value):
		return true, false
	}
	return checkpointDirName().MatchString(joined), true
}

// NamesOutput reports whether the name of an option or a variable says that the script writes to its path.
func NamesOutput(name, path string) bool {
	isOutput, _ := isOutputPathName(nameWords(name), path)
	return isOutput
}

// mayBePath reports whether a value can name a file.
func mayBePath(value string) bool {
	none := slices.Contains([]string{"", "-", "none", "null", "true", "false", "???"}, strings.ToLower(value))
	return !none && !strings.HasPrefix(value, "/dev/std") && value != "/dev/null"
}
