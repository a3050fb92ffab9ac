package sweepfile

import (
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/code"
	"swath/worker/outputpaths"
	"swath/worker/view"
)

// addOutputs makes a draft give each trial its own outputs. source is the draft's file so far. typed is its command line, and earlier the
// script's last sweep with outputs; both may be nil.
func (a *Loader) addOutputs(draft *spec.Draft, source []byte, dir string, typed *typedCommand, earlier *outputpaths.Project) {
	task, trials := &sweeps.Task{Program: draft.Program, Command: []string{draft.Program}}, []sweeps.Params(nil)
	if typed != nil {
		task = taskOfLine(dir, typed.words)
	}
	if r, err := resolve("sweep.yaml", source, Options{NoCheck: true}); err == nil { // reading the file reports its errors
		task, trials = r.Spec.Task(), r.firstParams()
	}
	if command.RunsContainerEngine(task.Command) { // the container would not see the view
		return
	}
	proposal := outputpaths.Open(dir, code.RepositoryOf(dir), task, trials...).Propose(earlier)
	draft.Outputs = spec.DraftOutputs{Entries: proposal.Entries, Guess: proposal.Guess, OnRequest: proposal.OnRequest}
	for _, s := range proposal.Outside {
		if moveOutput(draft, typed, s, code.MacroValues(dir, task).Program) {
			draft.Outputs.UsesCheckpoints = true
			a.Note("each trial writes to its own checkpoint directory instead of %s\nhint: if the script needs the files there, replace ${checkpoints} in the sweep file", s.Path)
		}
	}
	if len(proposal.Entries) == 0 {
		return
	}
	script, text := code.Open(dir, code.CommandWords(dir, task)), ""
	if draft.Config == "" { // with a config file, trials run among links anyway
		text = view.SearchableText(script, task, trials...)
	}
	project := view.Project{Dir: dir, Root: code.RepositoryOf(dir), Files: script.Files(), Outputs: proposal.Entries}
	if err := view.Check(code.NearestDir(a.Config.Home, fileio.IsDir), project, text); err != nil { // the home need not exist yet
		draft.Outputs.IsDisabled = true
		a.Warn("trials share %s, and their models are not stored, because `outputs` cannot work here: %s", proposal.Entries[0], sweeps.BreakMessageIntoLines(err.Error()))
	}
}

// moveOutput gives an output option a path in the trial's checkpoint directory, and reports whether it could.
func moveOutput(draft *spec.Draft, typed *typedCommand, s command.PathSetting, program *command.Program) bool {
	private := outputpaths.PrivatePath(s)
	switch s.Source {
	case "parameters": // the user has chosen it for this sweep
		return false
	case "command", "env":
		before := draft.Command
		for i, word := range typed.args { // an input may have the same path
			followsName := s.Name == "" || (i > 0 && program.LongName(typed.args[i-1]) == s.Name)
			if word == s.Name+"="+s.Path || (word == s.Path && followsName) {
				typed.args[i] = strings.TrimSuffix(word, s.Path) + private
			}
		}
		draft.Command = quoteWithHome(typed.args)
		return draft.Command != before
	case "", draft.Config:
	default:
		if draft.Config != "" || !filepath.IsLocal(s.Source) || program.TakesAnyKey() {
			return false // the file gets a warning
		}
		draft.Config = s.Source
	}
	draft.Assignments = append(draft.Assignments, s.Name+"="+private)
	return true
}

// firstParams returns the parameters of the first trials.
func (f *File) firstParams() (trials []sweeps.Params) {
	for _, p := range f.firstPlanned(maxLintedTrials) {
		trials = append(trials, p.Params)
	}
	return trials
}
