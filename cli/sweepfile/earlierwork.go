package sweepfile

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"swath/cli/home"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// earlierWork is what a new sweep file inherits from the latest sweeps of its script in its directory.
type earlierWork struct {
	// outputs describes the latest sweep whose trials have stored their models under outputs; nil for none.
	outputs *outputpaths.Project
	// rankedSweep is the latest sweep with an objective that is not known to be mistyped. ranking is its file; nil unless the user has chosen that objective.
	rankedSweep string
	ranking     []byte
}

// findEarlierWork finds nothing if the sweeps cannot be read.
func (a *Loader) findEarlierWork(ctx context.Context, dir string, task *sweeps.Task) (found earlierWork) {
	routes := []func(context.Context, home.Purpose, ...string) (*home.Client, error){a.Config.ConnectToHome}
	if a.Config.SSHLoginAddress() != "" || a.Command == "submit" {
		routes = slices.Insert(routes, 0, a.Config.Connect)
	}
	for _, connect := range routes {
		if cl, err := connect(ctx, home.ToRead); cl != nil && err == nil {
			found.addSweepsOf(ctx, cl, dir, task)
			cl.Close()
		}
	}
	return found
}

// addSweepsOf fills in what is still missing from the sweeps of one coordinator.
func (w *earlierWork) addSweepsOf(ctx context.Context, cl *home.Client, dir string, task *sweeps.Task) {
	script := func(t *sweeps.Task) string {
		return filepath.Clean(command.MainScript(code.CommandWords(dir, t)).Name)
	}
	list, _ := cl.Sweeps(ctx) // the latest is first
	list = slices.DeleteFunc(list, func(st *sweeps.SweepStatus) bool { return !SameDirectory(st.WorkDir, dir) })
	const maxSweeps = 50
	for _, listed := range list[:min(len(list), maxSweeps)] {
		if w.outputs != nil && w.rankedSweep != "" {
			return
		}
		st, err := cl.Sweep(ctx, string(listed.ID)) // a list has no sweep files
		if err != nil {
			continue
		}
		f, err := ParseRecorded(st)
		if err != nil || script(f.Spec.Task()) != script(task) {
			continue
		}
		if w.outputs == nil && len(f.Spec.Outputs) > 0 && hasStoredAllOutputs(ctx, cl, st) {
			w.outputs = new(outputpaths.Open(dir, code.RepositoryOf(dir), f.Spec.Task(), f.firstParams()...))
		}
		trials := func(visit func(*sweeps.Trial) bool) error { return cl.Trials(ctx, string(st.ID), visit) }
		mayRank := w.rankedSweep == "" && IsSubmittedByUser(cl, st) && f.Spec.Objectives() != nil
		if mayRank && (st.Counts.Finished == 0 || !f.Spec.ObjectiveHasNoValue(trials)) {
			w.rankedSweep, w.ranking = st.Name, chosenRanking(st.Sweep, f.Spec, trials)
		}
	}
}

func hasStoredAllOutputs(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) bool {
	hasMissedFiles := slices.ContainsFunc([]sweeps.WarningKind{sweeps.WarnNotPrivate, sweeps.WarnHiddenInput, sweeps.WarnShared}, st.AllWarnings.Has)
	stored, _ := cl.Checkpoints(ctx, string(st.ID), "") // without the list, none is known
	return st.Counts.Finished > 0 && len(stored) > 0 && !hasMissedFiles
}

// chosenRanking returns the file that says how a sweep is ranked; nil if that is only swath's guess, which a new sweep repeats with its checks.
func chosenRanking(sw *sweeps.Sweep, file *spec.Spec, trials spec.TrialScan) []byte {
	source := sw.Source
	written, _ := os.ReadFile(PathOf(sw)) // a sweep need not have a file
	if r, err := resolve(sw.File, written, Options{NoCheck: true}); err == nil && slices.Equal(r.Spec.Objectives(), file.Objectives()) {
		source, file = written, r.Spec // only this has the rules that swath reread has applied
	}
	hasRule := slices.ContainsFunc(file.Metrics, func(r sweeps.MetricRule) bool { return r != sweeps.MetricRule{Name: r.Name} })
	if spec.WasEditedFromOpenMetric(sw) && !hasRule && file.MetricConstraints == nil {
		if guess, _ := sweeps.ChooseObjective(trials, false); guess.Objective == file.Objective && len(file.Objectives()) == 1 { // after an error, there is no guess
			return nil
		}
	}
	return source
}

// withSavedSettings returns a line's new file with the keys that the user has added to the last file of the same command, such as outputs and data.
func (a *Loader) withSavedSettings(source []byte, c *typedCommand) []byte {
	for _, file := range slices.Backward(c.savedFiles()) {
		earlier, _ := os.ReadFile(file) // an unreadable file has no comment
		if !IsSavedByLine(earlier) || !spec.HaveSameCommand(source, earlier) {
			continue
		}
		inherited, added, omitted := spec.WithSettingsOf(source, earlier, func(source []byte) bool {
			_, err := resolve(file, source, Options{NoCheck: true})
			return err == nil
		})
		if added != nil {
			a.Note("the new sweep file keeps the %s of %s", plural.List(added), file)
			info, err := os.Stat(file)
			c.inheritsPrivateKeys = err == nil && info.Mode().Perm()&0o004 == 0
		}
		if omitted != nil {
			a.Note("note: with this line, the %s of %s would be invalid, so the new sweep file has none", plural.List(omitted), file)
		}
		return inherited
	}
	return source
}
