package code

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
)

// This file guesses which config files a program reads. Only hints and proposals depend on it.

// How likely a program reads a config file, the likeliest first.
const (
	inCommand = iota
	pathInSource
	nameInSource
	formatInSource
	notMentioned
)

var configPath = lazyregexp.New(`(?i)conf|cfg|param|setting|option|hyp`)

// ConfigCandidates returns the project's config files that a task may read, the likeliest first. Unless all is set, something must name them.
func ConfigCandidates(dir string, task *sweeps.Task, params sweeps.Params, all bool) []string {
	const maxCandidates, maxSize = 50, 256 << 10
	given := strings.Join(task.Command, " ") + string(params.JSON())
	source := Open(dir, CommandWords(dir, task)).Text()
	ranks := map[string]int{}
	Search{Roots: []string{dir, RepositoryOf(dir)}, Since: time.Now(), OnlyNew: true}.Run(func(l Listing) {
		for _, e := range l.Files {
			name, err := filepath.Rel(dir, filepath.Join(l.Dir, e.Name()))
			if err != nil || !configfile.IsConfigFile(name) || strings.Contains(name, "wandb") || task.Outputs.Covers(filepath.ToSlash(name)) {
				continue
			}
			if !all && !strings.Contains(given, e.Name()) && !strings.Contains(source, e.Name()) {
				continue // nothing names it, and ranking would search the source many times
			}
			name = filepath.ToSlash(name)
			if rank := rankConfig(name, given, source); rank < formatInSource || (all && rank < notMentioned) {
				ranks[name] = rank
			}
		}
	})
	// A wrapper often takes the name of a config without its extension.
	stemIndex := func(name string) int {
		return slices.Index(task.Command, strings.TrimSuffix(path.Base(name), path.Ext(name)))
	}
	files := slices.SortedFunc(maps.Keys(ranks), func(a, b string) int {
		return cmp.Or(cmp.Compare(ranks[a], ranks[b]), cmp.Compare(stemIndex(b), stemIndex(a)), cmp.Compare(strings.Count(a, "/"), strings.Count(b, "/")), cmp.Compare(a, b))
	})
	return slices.DeleteFunc(files[:min(len(files), maxCandidates)], func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err != nil || !info.Mode().IsRegular() || info.Size() > maxSize
	})
}

// rankConfig returns how likely a program reads a config file, given the text of its command and parameters, and its source.
func rankConfig(name, commandText, source string) int {
	mentions := func(text, file string) bool {
		return slices.ContainsFunc([]string{`"`, `'`, "/", " ", "="}, func(before string) bool { return strings.Contains(text, before+file) })
	}
	base := path.Base(name)
	namesDirectory := base != name && mentions(commandText+source, path.Dir(name)) // a library may read the files there
	format := strings.Replace(path.Ext(name)[1:], "yml", "yaml", 1)
	switch {
	case mentions(commandText, name):
		return inCommand
	case command.OnlyWrites(source, base):
		return notMentioned
	case mentions(source, name), mentions(source, base) && mentions(commandText+source, path.Dir(name)):
		return pathInSource
	case mentions(commandText+source, base):
		return nameInSource
	case configPath().MatchString(name) && (strings.Contains(source, format) || namesDirectory):
		return formatInSource
	}
	return notMentioned
}

// ConfigsWithKeys returns the unlisted config files that have some of the names as keys, the likeliest first, and those names.
func ConfigsWithKeys(dir string, task *sweeps.Task, params sweeps.Params, names []string) (files, keys []string) {
	for _, file := range ConfigCandidates(dir, task, params, true) {
		text, _ := FileReaderIn(dir)(file) // an unreadable file has no keys
		found := configfile.File{Path: file, Keys: names}.MatchingKeys(text)
		if len(found) > 0 && !slices.Contains(task.Settings, file) {
			files, keys = append(files, file), append(keys, slices.Sorted(maps.Keys(found))...)
			names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return found[name] != nil })
		}
	}
	return files, keys
}

// SettingsHint returns the line for the sweep file that sets some parameters in the config files that have them; empty if none has.
func SettingsHint(dir string, task *sweeps.Task, params sweeps.Params, names []string) string {
	files, keys := ConfigsWithKeys(dir, task, params, names)
	if files == nil {
		return ""
	}
	return fmt.Sprintf("if the script reads %s from %s, %s", strings.Join(keys, ", "), strings.Join(files, " and "), SettingsLine(task, files...))
}

// SettingsLine tells the user to add files to the key settings.
func SettingsLine(task *sweeps.Task, files ...string) string {
	instruction := "add to the sweep file"
	if len(task.Settings) > 0 {
		instruction = "change the sweep file to"
	}
	var quoted []string
	for _, file := range slices.Concat(task.Settings, files) {
		quoted = append(quoted, fmt.Sprintf("%q", file))
	}
	return sweeps.EntryHint(instruction, "settings: ["+strings.Join(quoted, ", ")+"]")
}
