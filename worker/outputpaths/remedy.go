package outputpaths

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
)

const checkpointDirRemedy = "make the script save it in `$SWATH_CHECKPOINT_DIR`, which is separate for each trial"

// Remedy returns the fix that gives each trial its own copy of some files that trials have written.
func (p Project) Remedy(files ...string) string {
	var inside []string
	var options []command.PathSetting
	for _, file := range files {
		option, isMovable := p.optionOf(file)
		switch {
		case fileio.Contains(p.Root, file) && !(isMovable && p.lacksView()):
			inside = append(inside, file)
		case isMovable:
			options = append(options, option)
		default:
			return checkpointDirRemedy
		}
	}
	entries := p.Entries(inside...)
	if len(entries) > 0 && p.HidesFromSearch != nil && p.HidesFromSearch(entries) {
		return checkpointDirRemedy
	}
	return p.describeRemedy(entries, options)
}

// RemedyForOptions is like [Project.Remedy] for output options, before any trial has run.
func (p Project) RemedyForOptions(shared []command.PathSetting) string {
	var entries sweeps.Outputs
	var options []command.PathSetting
	for _, s := range shared {
		own := p.optionEntries(s)
		if model := p.newestModel(p.absolutePath(s.Path)); model != "" {
			own = append(own, p.Entries(model)...)
		}
		if own == nil || p.isOutside(s) || p.lacksView() || strings.Contains(s.Path, "$") {
			options = append(options, s)
		} else {
			entries = append(entries, own...)
		}
	}
	return p.describeRemedy(entries, options)
}

// lacksView reports whether the sweep cannot use outputs, or would lose its preloaded imports.
func (p Project) lacksView() bool {
	return p.task.Warm || p.task.SavedFunctionDir() != "" || command.RunsContainerEngine(p.task.Command)
}

// optionOf returns the setting with the longest path that has a file, and whether there is one.
func (p Project) optionOf(file string) (option command.PathSetting, found bool) {
	for _, s := range p.settings {
		place := p.absolutePath(s.Path)
		hasFile := fileio.Contains(place, file) && !fileio.Contains(place, p.Dir) && s.Name != ""
		if hasFile && (!found || len(place) > len(p.absolutePath(option.Path))) {
			option, found = s, true
		}
	}
	return option, found
}

// describeRemedy returns the fix that adds entries to outputs, and gives options a private path.
func (p Project) describeRemedy(entries sweeps.Outputs, options []command.PathSetting) string {
	var fixes, parameters []string
	if len(entries) > 0 {
		fixes = append(fixes, p.OutputsHint(slices.Concat(p.Outputs, slices.Sorted(slices.Values(entries)))))
	}
	for _, s := range options {
		if s.Source == "command" || s.Source == "env" {
			fixes = append(fixes, fmt.Sprintf("replace %s in `%s` with %s", s.Path, s.Source, PrivatePath(s)))
		} else {
			parameters = append(parameters, fmt.Sprintf("%s: {value: %q}", s.Name, PrivatePath(s)))
		}
	}
	if parameters != nil {
		fixes = append(fixes, sweeps.EntryHint("add to `parameters` in the sweep file", slices.Compact(slices.Sorted(slices.Values(parameters)))...))
	}
	return "to give each trial its own copy, " + strings.Join(slices.Compact(fixes), "; hint: and ")
}

// OutputsHint tells the user to write a complete line with these entries.
func (p Project) OutputsHint(entries sweeps.Outputs) string {
	instruction := "add to the sweep file"
	if len(p.Outputs) > 0 {
		instruction = "change the sweep file to"
	}
	return sweeps.EntryHint(instruction, entries.Line())
}

// RemedyForInput returns the fix that lets trials see an input which outputs hides, and keeps the other files private.
func (p Project) RemedyForInput(input string, files []string) string {
	entries := p.entriesWithout(input, files)
	mayMissOthers := func(file string) bool {
		i := slices.IndexFunc(entries, func(entry string) bool { return sweeps.Outputs{entry}.Covers(p.name(file)) })
		return i >= 0 && p.Outputs.Covers(p.name(file)) && !p.coversOtherTrials(entries[i], file)
	}
	if slices.ContainsFunc(files, mayMissOthers) {
		return "move it to a path that `outputs` does not cover, and let the script read it there"
	}
	return p.OutputsHint(entries)
}

// coversOtherTrials reports whether an entry that was made from one trial's file surely covers what other trials write in its place.
func (p Project) coversOtherTrials(entry, file string) bool {
	names := strings.Split(p.name(file), "/")
	for i, part := range strings.Split(entry, "/") {
		wasListed := slices.ContainsFunc(p.Outputs, func(old string) bool { return slices.Contains(strings.Split(old, "/"), part) })
		coversAllNumbers := part == NumberWildcardPattern(names[i])
		if part != "*" && !wasListed && !p.hasName(names[i]) && !(coversAllNumbers && p.hasFixedName(names[i])) {
			return false
		}
	}
	return true
}

// entriesWithout returns the sweep's entries, changed so that they leave an input visible. They still cover the other files.
func (p Project) entriesWithout(input string, files []string) sweeps.Outputs {
	p.Inputs = append(slices.Clip(p.Inputs), input)
	entries := slices.DeleteFunc(slices.Clone(p.Outputs), func(entry string) bool {
		return sweeps.Outputs{entry}.Covers(p.name(input)) || sweeps.Outputs{sweeps.LiteralPattern(p.name(input))}.Covers(entry)
	})
	files = slices.DeleteFunc(slices.Clone(files), func(file string) bool { return fileio.Contains(input, file) || entries.Covers(p.name(file)) })
	return append(entries, p.Entries(files...)...)
}

// PrivatePath returns the value that moves an output option into the trial's checkpoint directory.
func PrivatePath(s command.PathSetting) string {
	ext := filepath.Ext(s.Path)
	switch {
	case strings.HasSuffix(s.Path, "/"): // the script may append a name to it
		return "${checkpoints}/"
	case len(ext) > 1 && !number().MatchString(ext[:2]) && !s.NamesDirectory() && !fileio.IsDir(s.Path): // model.pt is a file, and lr0.01 a directory
		return "${checkpoints}/" + filepath.Base(s.Path)
	}
	return "${checkpoints}"
}
