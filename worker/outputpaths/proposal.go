package outputpaths

import (
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// Proposal says how a generated sweep file gives each trial its own outputs.
type Proposal struct {
	Entries sweeps.Outputs
	Guess   string // the model from which the entries are guessed, relative to the working directory; empty for none
	// OnRequest are the entries for what the script saves only with a switch that the command lacks.
	OnRequest []string
	// Outside are the output options that lead out of the project, so that they need a [PrivatePath].
	Outside []command.PathSetting
}

// Propose returns the outputs of a first sweep. The command has probably run before, so its newest model shows where it saves. The outputs
// under which an earlier sweep has stored models are surer, so they come first. earlier describes that sweep, and may be nil.
func (p Project) Propose(earlier *Project) (proposal Proposal) {
	var models []string
	var spare sweeps.Outputs // for the places without a model
	searchesProject := p.maySaveAnywhere
	for _, s := range p.outputOptions() {
		place := p.absolutePath(s.Path)
		model := p.newestModel(place)
		isOfLibrary := variableOf(s.Name) == "output_dir" && p.uses().hasLibrarySave && !isFilledDir(place) // its files may be inputs
		isUsed := s.Source != "" || s.IsSaved || isOfLibrary                                                // many scripts use a default only on request
		isForModels := isUsed && (s.NamesDirectory() || IsModel(place) || fileio.IsDir(place))
		switch {
		case !s.IsFixed(): // each trial has its own already
		case p.isOutside(s) && (isUsed || model != ""):
			proposal.Outside = append(proposal.Outside, s)
		case model != "":
			models = append(models, model)
			proposal.Entries = append(proposal.Entries, p.optionEntries(s)...)
		case isForModels:
			spare = append(spare, p.optionEntries(s)...)
		}
		if isForModels && s.Source != "" && !fileio.Exists(place) {
			searchesProject = searchesProject && s.IsFixed() && !p.isOutside(s) // then trials write nothing in the project
		}
		searchesProject = searchesProject && model == ""
	}
	for _, saved := range command.SavedPaths(p.source) {
		places := p.glob(saved.Pattern)
		if saved.Switch != "" && !p.isSet(saved.Switch) {
			proposal.OnRequest = append(proposal.OnRequest, saved.Pattern)
			p.Inputs = slices.Concat(p.Inputs, places) // this command does not write them
			continue
		}
		found := len(models)
		for _, place := range places {
			if model := p.newestModel(place); model != "" {
				models = append(models, model)
			}
		}
		mayBeDataset := saved.IsOnlyCreated && p.hasFiles(saved.Pattern)
		if len(models) == found && !mayBeDataset && !slices.ContainsFunc(places, p.hasInput) {
			spare = append(spare, saved.Pattern)
		}
	}
	if earlier != nil && p.mayKeepOutputsOf(earlier) {
		proposal.Entries = earlier.Outputs
		return proposal
	}

	if models == nil && searchesProject {
		if model := p.newestModel(p.Dir); model != "" {
			models = []string{model}
		} else {
			models = p.modelsBesideWorkDir()
		}
	}
	if models != nil {
		slices.SortStableFunc(models, func(a, b string) int { return modTime(b).Compare(modTime(a)) })
		proposal.Guess = p.name(models[0])
		spare = slices.DeleteFunc(spare, p.hasFiles) // the model is elsewhere, so these may be inputs
	}
	entries := slices.Concat(proposal.Entries, p.Entries(models...))
	for _, entry := range spare {
		if !entries.Covers(entry) {
			entries = append(entries, entry)
		}
	}
	proposal.Entries = slices.Compact(slices.Sorted(slices.Values(entries)))
	return proposal
}

// outputOptions returns the settings that surely name an output.
func (p Project) outputOptions() []command.PathSetting {
	return slices.DeleteFunc(slices.Clone(p.settings), func(s command.PathSetting) bool { return !s.IsSureOutput() })
}

// optionEntries returns the entries for the path of an output option itself; none if it has an input. If its models are only in subdirectories,
// the others may be earlier stages, so it has none either, unless it is absolute: only a listed path is redirected.
func (p Project) optionEntries(s command.PathSetting) sweeps.Outputs {
	place := p.absolutePath(s.Path)
	hasOnlySubdirectories := filesIn(place, IsModel) == nil && !IsModel(place) && p.newestModel(place) != ""
	if p.hasInput(place) || (hasOnlySubdirectories && !filepath.IsAbs(s.Path)) {
		return nil
	}
	return sweeps.Outputs{sweeps.LiteralPattern(p.name(place))}
}

// mayKeepOutputsOf reports whether the outputs of an earlier sweep fit this command: its output options are unchanged, and no input is hidden.
func (p Project) mayKeepOutputsOf(earlier *Project) bool {
	places := func(of Project) (paths []string) {
		for _, s := range of.outputOptions() {
			if s.IsFixed() && !of.isOutside(s) {
				paths = append(paths, of.absolutePath(s.Path))
			}
		}
		return slices.Sorted(slices.Values(paths))
	}
	isHidden := func(input string) bool {
		return earlier.Outputs.Covers(p.name(input)) && !slices.Contains(earlier.Inputs, input)
	}
	return slices.Equal(places(p), places(*earlier)) && !slices.ContainsFunc(p.Inputs, isHidden)
}

// isSet reports whether the command, the parameters or the script's default turns an option on.
func (p Project) isSet(option string) bool {
	words := strings.Fields(strings.NewReplacer("-", "_", "=", " ").Replace(strings.Join(p.task.Command, " ")))
	return slices.Contains(words, "__"+option) || slices.ContainsFunc(p.program.Declarations(), func(d command.Declaration) bool {
		return d.Parameter == option && d.Default == "True"
	})
}

// glob returns the existing paths that an entry matches.
func (p Project) glob(entry string) []string {
	matches, _ := fileio.Glob(p.Dir, entry) // a malformed pattern has none
	return matches
}

// hasFiles reports whether an entry would hide a directory that is not empty.
func (p Project) hasFiles(entry string) bool {
	return slices.ContainsFunc(p.glob(entry), isFilledDir)
}

// isFilledDir reports whether a directory has more than a placeholder such as .gitkeep.
func isFilledDir(dir string) bool {
	files, _, _ := code.ListDir(dir, 2) // it may be a file
	return len(files) > 1 || (len(files) == 1 && !strings.HasPrefix(files[0].Name(), "."))
}
