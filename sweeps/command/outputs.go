package command

import (
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// SharedOutput is an output path that is the same in all trials.
type SharedOutput struct {
	Name, Path string
	// Source is where the path is set: "parameters", "command", "env", the name of a config file, or "" for the script's default.
	Source string
	// MayBeInput says that scripts also use this name for a directory that they only read.
	MayBeInput bool
}

// SharedOutputs returns the output paths that the given trials have in common. It recognizes them by names such as output_dir, in the
// parameters, the command, the environment, the config files that these name, and the script's defaults. read reads a config file.
func SharedOutputs(task *sweeps.Task, program *Program, trials []sweeps.Params, read func(file string) ([]byte, error)) (shared []SharedOutput) {
	if len(trials) < 2 {
		return nil
	}
	var configFiles []string
	decided := map[string]bool{} // an earlier source overrides the later ones

	// Each setting may be a shared output, or may name a config file with further settings.
	checkSetting := func(source, name, value string) {
		words := nameWords(name)
		key := strings.Join(words, "")
		output, mayBeInput := isOutputPathName(words, value)
		if output && !decided[key] && isFixedPath(value) {
			shared = append(shared, SharedOutput{name, value, source, mayBeInput})
		}
		if !output && IsConfigFile(value) && !slices.Contains(configFiles, value) {
			configFiles = append(configFiles, value)
		}
		decided[key] = true
	}

	for _, leaf := range trials[0].Leaves() {
		value, _ := leaf.Value.(string)
		if slices.ContainsFunc(trials[1:], func(p sweeps.Params) bool { v, _ := p.Get(leaf.Path); s, _ := v.(string); return s != value }) {
			value = "" // it varies, so it is not shared, but it still overrides later sources
		}
		checkSetting("parameters", leaf.Path, value)
	}
	words := Words(task.Command)
	for i, word := range words {
		name, value, assigns := strings.Cut(word, "=")
		switch {
		case assigns:
			checkSetting("command", name, value)
		case strings.HasPrefix(word, "-") && i+1 < len(words) && !strings.HasPrefix(words[i+1], "-"):
			checkSetting("command", word, words[i+1])
		case i == 0 || !strings.HasPrefix(words[i-1], "-"):
			checkSetting("command", "", word)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(task.Env)) {
		checkSetting("env", name, task.Env[name])
	}
	for _, file := range append(slices.Concat(task.Settings, configFiles), CopiedConfig(task.Command, nil).Path, program.defaultConfigFile()) {
		if !IsConfigFile(file) {
			continue
		}
		text, err := read(file)
		if err != nil {
			continue // the script reports a missing file
		}
		for _, d := range configDeclarations(file, text) {
			checkSetting(file, d.Parameter, strings.Trim(d.Default, `"'`))
		}
	}
	// Many scripts have a default that they use only on request. Within the project, the worker sees what is really written.
	for _, d := range program.Declarations() {
		if value := strings.Trim(d.Default, `"'`); value != d.Default && (path.IsAbs(value) || strings.HasPrefix(value, "../") || strings.HasPrefix(value, "~/")) {
			checkSetting("", d.Parameter, value)
		}
	}
	return shared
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

// isFixedPath reports whether a value is a path without a macro or placeholder that may differ between trials.
func isFixedPath(value string) bool {
	none := slices.Contains([]string{"", "-", "none", "null", "true", "false", "???"}, strings.ToLower(value))
	return !none && !strings.HasPrefix(value, "/dev/std") && value != "/dev/null" && !strings.ContainsAny(constantMacro().ReplaceAllString(value, ""), "${%")
}
