package worker

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/environ"
	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/exec"
	"swath/worker/outputpaths"
	"swath/worker/view"
)

// An attempt of a sweep with outputs or settings runs in a view of its project. The view belongs to the attempt's checkpoint directory: it is created
// after that directory is claimed, and removed before it is released or salvaged. So its path, which frameworks store in checkpoints, is
// as stable as that of the checkpoint directory. If no attempt resumes, the script runs at the path of a slot instead; see view/slotpath.go.

// viewDirOf returns the directory for the view that belongs to a checkpoint directory.
func (h *home) viewDirOf(checkpointDir string) string {
	name := filepath.Base(checkpointDir)
	parent := filepath.Dir(checkpointDir)
	if checkpointDir == exec.PrivateCheckpointDir(parent) {
		name = filepath.Base(parent) + "." + filepath.Base(h.dir)
	}
	return filepath.Join(h.root, "worker", "views", name)
}

// fallbackDirIn returns the directory for the new files of a view that its project cannot take. They become artifacts.
func fallbackDirIn(attemptDir string) string {
	return filepath.Join(exec.ArtifactDir(attemptDir), "project")
}

// enterView creates the attempt's view, if it needs one, and returns the command as it runs there.
func (at *attempt) enterView(cmd exec.Command) (exec.Command, error) {
	if !at.task.NeedsView() {
		return cmd, nil
	}
	at.pooledDir = nil // the view may leave files anywhere in the attempt's directories
	store := at.uploads.CheckpointDir
	project := at.viewProject(cmd.Dir)
	project.StartingModels = at.task.StartingModels()
	for _, f := range at.delivery.Files {
		if f.InPlace {
			f.Keys = slices.DeleteFunc(slices.Clone(f.Keys), at.values.Program.HasOption)
			project.EditedFiles = append(project.EditedFiles, f)
		}
	}
	if at.task.Code.Config == sweeps.ConfigRedirect {
		written := outputpaths.OpenForDestinations(cmd.Dir, project.Root, at.task, at.start.Params).AbsoluteOutputOptions()
		project.Paths = view.NewPathFinder(at.task.Outputs, written, cmd.Dir, at.task.WorkDir)
		project.Outputs = project.Paths.Outputs // the script may expect such a directory to exist
		project.EditedFiles = append(project.EditedFiles, at.uneditedSettings(project)...)
	}
	// A restored checkpoint may have paths of the view that it was saved in. Anywhere else, the script would load another trial's files from there.
	project.Slot = at.uploads.RestoredViewSlot
	project.AwaitSlot = func(path string) bool {
		at.setWaitReason(fmt.Sprintf("its checkpoint was saved in %s, which another trial occupies; if that trial's worker has died, restart it", path))
		return retry.Wait(at.haltCtx, 20*time.Millisecond)
	}
	defer at.setWaitReason("")
	if at.task.ResumeDisabled && at.start.From == nil {
		project.Slot = view.AnySlot
	}
	v, err := view.Create(at.agent.home.viewDirOf(store), project, store, fmt.Sprintf("%s-%d", safeName(at.task.Sweep), at.start.Ref.Index))
	if errors.Is(err, sweeps.ErrInvalid) {
		return cmd, fmt.Errorf("%w: %w", exec.ErrSpec, err)
	}
	if err != nil {
		return cmd, fmt.Errorf("create the trial's view of %s: %w", cmd.Dir, err)
	}
	at.useView(v)
	at.warnOfLinkedSubdirs(v.PartialDirs)
	at.warnOfSearchInView(cmd.Dir)
	cmd.Argv, cmd.Env = at.withViewConfigPaths(cmd.Argv, cmd.Dir), at.withViewConfigPaths(cmd.Env, cmd.Dir)
	cmd.Path = v.SourceCopyOf(cmd.Path)
	cmd.Dir = v.Dir()
	cmd.Argv = slices.Clone(cmd.Argv)
	for i, word := range cmd.Argv {
		cmd.Argv[i] = v.SourceCopyOf(word)
	}
	if project.Paths != nil {
		cmd.Argv, cmd.Env = withViewOutputs(cmd.Argv, project.Paths, v), withViewOutputs(cmd.Env, project.Paths, v)
	}
	cmd.Env = slices.Concat(cmd.Env, viewEnv(v, project, append(os.Environ(), cmd.Env...)))
	return cmd, nil
}

// viewProject returns what the attempt's view of a working directory shows, apart from its config files.
func (at *attempt) viewProject(dir string) view.Project {
	p := view.Project{Dir: dir, Root: at.projectRoot(dir), Files: at.agent.provenances.programIn(at, dir).Files(), Outputs: at.task.Outputs}
	if k := at.program.kept; k.isInUse() {
		p.PinnedDir, p.PinnedFiles = k.dir, k.redirected
	}
	return p
}

// uneditedSettings returns the files of settings that get no parameter, but need a copy because they have absolute paths of outputs.
func (at *attempt) uneditedSettings(p view.Project) (files []code.EditedFile) {
	for _, name := range at.task.Settings {
		text, _ := os.ReadFile(filepath.Join(at.program.codeDir(), name)) // the delivery has read it
		isEdited := slices.ContainsFunc(p.EditedFiles, func(f code.EditedFile) bool { return f.Path == name })
		if !isEdited && len(p.Paths.Find(string(text))) > 0 {
			files = append(files, code.EditedFile{Path: name, Text: text})
		}
	}
	return files
}

// withViewOutputs replaces the absolute paths of outputs with those in the view.
func withViewOutputs(words []string, paths *view.PathFinder, v *view.View) (changed []string) {
	for i, word := range words {
		var quote func(...string) string
		if command.IsShellScript(words, i) {
			quote = shell.Quote
		}
		changed = append(changed, paths.Redirect(word, v.Dir(), quote))
	}
	return changed
}

// withViewConfigPaths replaces the absolute paths of the user's config files, here or where the sweep was submitted, with those in the view.
func (at *attempt) withViewConfigPaths(words []string, dir string) []string {
	resolved, _ := filepath.EvalSymlinks(dir) // the view has been made of it
	for _, file := range at.task.Settings {
		for _, base := range []string{cmp.Or(at.task.WorkDir, dir), dir, cmp.Or(resolved, dir)} {
			words = command.ReplaceWord(words, filepath.Join(base, file), filepath.Join(at.view.Dir(), file))
		}
	}
	return words
}

// viewEnv returns the variables that change in a view. env has those that the script would get in the project itself.
func viewEnv(v *view.View, p view.Project, env []string) []string {
	changed := []string{"PWD=" + v.Dir()}
	if list, set := environ.Lookup(env, "PYTHONPATH"); set {
		changed = append(changed, "PYTHONPATH="+v.SearchPath(list))
	}
	// `uv run` would install the view's copy of the project into the user's environment, which all trials share.
	hasProject := fileio.IsFile(filepath.Join(p.Dir, "pyproject.toml")) || fileio.IsFile(filepath.Join(p.Root, "pyproject.toml"))
	if _, set := environ.Lookup(env, "UV_PROJECT"); hasProject && !set {
		changed = append(changed, "UV_PROJECT="+p.Dir)
	}
	return changed
}

// projectRoot returns the snapshot or the repository that has a working directory.
func (at *attempt) projectRoot(dir string) string {
	if !at.agent.cache.contains(dir) {
		return code.RepositoryOf(dir)
	}
	if root := snapshotSourceDir(dir, at.task.Code); root != "" {
		return root
	}
	return dir
}

// adoptView finds the view of an attempt that an earlier agent started.
func (at *attempt) adoptView() {
	if !at.task.NeedsView() {
		return
	}
	if v, err := view.Open(at.agent.home.viewDirOf(at.uploads.CheckpointDir)); err != nil {
		at.log.Warn("cannot read the attempt's view of the project, so its outputs are not stored", "err", err)
	} else if v != nil {
		at.useView(v)
	}
}

func (at *attempt) useView(v *view.View) {
	at.view, at.uploads.Refresh, at.uploads.ViewSlot = v, v.Sync, v.Slot
}

// closeView stores the outputs of an attempt whose script has ended, and warns if they were not private.
func (at *attempt) closeView(out sweeps.Outcome) {
	if file, keys := at.view.UnreadConfigFile(); file != "" && !at.isSecondaryNode() {
		at.program.warn(sweeps.WarnUnread, "the script did not read its copy of %s, so it did not get %s; "+
			"hint: list the file that it reads under `settings`, and let it use a relative path, not an absolute one or that of an installed package",
			file, strings.Join(keys, ", "))
	}
	listed := strings.Join(at.task.Outputs, ", ")
	err := at.view.Close(fallbackDirIn(at.dir))
	at.endWatching() // only now does the project have the new files of the view
	switch hiddenInput := at.hiddenInputHint(out); {
	case err != nil:
		at.unstoredHint = sweeps.Hintf(sweeps.WarnOutput, "worker %s cannot store all files that the trial wrote, and keeps them in %s: %v",
			at.agent.cfg.Name, filepath.Dir(at.agent.home.viewDirOf(at.uploads.CheckpointDir)), err)
	case len(at.task.AddedOutputs) > 0: // the user has not listed them, and modelUse checks that they work
	case at.view.HasLeakedOutputs():
		at.program.warn(sweeps.WarnNotPrivate, "a path of outputs (%s) changed in the project itself while the trial ran, so trials may share it; "+
			"hint: make the script use a relative path, or pass it ${checkpoints}", listed)
	case hiddenInput.Text != "":
		at.program.warn(hiddenInput.Kind, "%s", hiddenInput.Text)
	case out.OK() && listed != "" && !at.view.HasOutput(at.task.Outputs):
		at.program.warn(sweeps.WarnNotPrivate, "the script finished without writing to a path of outputs (%s), so its files may be shared or lost; "+
			"hint: list the paths that it writes, relative to its working directory, or remove `outputs` if it writes none", listed)
	}
}

// removeView removes the view that belongs to a checkpoint directory, after the directory has got its outputs.
func (a *Agent) removeView(checkpointDir, fallbackDir string) {
	if err := view.Remove(a.home.viewDirOf(checkpointDir), fallbackDir); err != nil {
		a.log.Error("cannot remove a trial's view of the project", "err", err)
	}
}

// salvageCheckpointDir frees the path of a checkpoint directory whose attempt cannot be taken over, and keeps what its script may have saved.
func (a *Agent) salvageCheckpointDir(checkpointDir, attemptName string) error {
	a.removeView(checkpointDir, fallbackDirIn(checkpointDir))
	return a.uploads.Salvage(checkpointDir, attemptName)
}
