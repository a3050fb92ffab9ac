package sweepfile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/bundle"
	"swath/worker/code"
)

// maxSnapshotSize is how large the copy of a program's directory may be.
const maxSnapshotSize = 256 << 20

// sendCode uploads the program's directory to the coordinator for workers that do not have it, and returns its
// description. If mayRunRemotely is false, only this machine runs trials, so a copy is needed only if the sweep file requests a
// snapshot. Without such a request, a directory that cannot be copied is only reported, because the workers may have
// it.
func (a *Loader) sendCode(ctx context.Context, cl *home.Client, id sweeps.SweepID, f *File, mayRunRemotely bool) (sweeps.Code, error) {
	if f.Spec.Trainer != "" {
		return sweeps.Code{}, nil
	}
	program := f.Program()
	c := sweeps.Code{Env: activeVirtualEnv(f.Spec), Version: f.codeVersion()}
	c.EnvTime = code.LastInstallTime(c.Env)
	if c.Env != "" {
		c.Host, _ = os.Hostname() // without the host's name, workers compare the time
		c.EnvInHome = code.RelativeToHome(c.Env)
	}
	if !f.Spec.CodeSnapshot && !(mayRunRemotely && f.canSnapshot()) {
		return c, nil
	}
	if word := program.AbsolutelyNamedFile(); f.Spec.CodeSnapshot && word != "" {
		return c, f.Spec.ErrorAt("code", "code: snapshot: the command names %s by an absolute path, which does not exist in a copy\n"+
			"hint: use a path relative to the directory in which you run swath", word)
	}
	err := a.uploadSnapshot(ctx, cl, id, f, &c)
	switch {
	case err == nil:
		return c, nil
	case ctx.Err() != nil, errors.Is(err, sweeps.ErrUnavailable):
		return c, err
	case f.savedFunctionDir() != "":
		a.Warn("other machines cannot run the sweep, because its function was not copied: %s", console.ErrorLine(err))
		return c, nil
	case f.Spec.CodeSnapshot:
		return c, f.Spec.ErrorAt("code", "code: snapshot: %s", console.ErrorLine(err))
	}
	c.NoSnapshotReason = console.ErrorLine(err)
	a.Warn("machines that do not have the directory %s cannot run the sweep, because it was not copied: %s", f.WorkDir, c.NoSnapshotReason)
	return c, nil
}

// Program returns the program that the command runs, as far as its files are on this machine.
func (f *File) Program() *code.Program {
	if f.code == nil {
		f.code = code.Open(f.WorkDir, code.CommandWords(f.WorkDir, f.Spec.Task()))
	}
	return f.code
}

// codeVersion returns the version of the program; empty for a built-in trainer, or if the command names no file.
func (f *File) codeVersion() string {
	if f.Spec.Trainer != "" {
		return ""
	}
	return strings.TrimSpace(f.Program().Version().Digest + code.NamedFilesVersion(f.WorkDir, f.possibleInputFiles(), ""))
}

// possibleInputFiles returns the values that may name files which belong to the version of the program.
func (f *File) possibleInputFiles() []any {
	var names []string
	for _, p := range f.Spec.Space.Parameters() {
		if p.When == "" { // where a parameter does not exist, the option has its default
			names = append(names, p.Name)
		}
	}
	return code.WithConfigFiles(f.WorkDir, f.Spec.Task(), names, f.Spec.Space.PossibleInputFiles())
}

// CurrentCodeVersion returns the version of the program that the next attempts of a sweep run; empty if it is not known.
func CurrentCodeVersion(st *sweeps.SweepStatus) string {
	f, err := ParseRecorded(st)
	if err != nil || f.Spec.CodeSnapshot || !fileio.Exists(f.WorkDir) {
		return st.Code.Version
	}
	return f.codeVersion()
}

// activeVirtualEnv returns the active virtual environment; empty for none. A worker that has it skips the installations of the sweep's
// setup. Conda's base environment is active for everybody, so it does not count if there are setup commands.
func activeVirtualEnv(s *spec.Spec) string {
	active := code.ActivePythonEnv(os.Environ())
	if len(s.Setup) > 0 && code.IsCondaBase(os.Environ(), active) {
		return ""
	}
	return active
}

// canSnapshot reports whether this machine has the program, and whether the program can run in a copy.
func (f *File) canSnapshot() bool {
	if dir := f.savedFunctionDir(); dir != "" {
		return fileio.Exists(dir)
	}
	return f.Spec.Trainer == "" && f.Program().IsRelocatable()
}

// snapshotTree chooses the files of the program's copy. They do not include the data.
func (f *File) snapshotTree(ctx context.Context) (code.Tree, error) {
	if f.savedFunctionDir() != "" {
		return f.prepareFunctionSnapshot(ctx)
	}
	own := f.Program().Files()
	for _, file := range f.Spec.Settings { // git may ignore it
		own = append(own, filepath.Join(f.WorkDir, file))
	}
	tree, err := code.FindTree(f.WorkDir, own, f.Spec.Data, maxSnapshotSize)
	if len(tree.Credentials) > 0 {
		tree.AddNamedCredentials(f.possiblePaths())
	}
	return tree, err
}

// possiblePaths returns the words of the command, the setup, the variables and the parameters. The value of --key=server.pem is a word too.
func (f *File) possiblePaths() []string {
	texts := slices.Concat(f.Spec.Command, f.Spec.Setup, slices.Collect(maps.Values(f.Spec.Env)))
	texts = append(texts, fmt.Sprintln(f.Spec.Space.PossibleInputFiles()...))
	for _, params := range f.firstParams() { // they also have the constants
		for _, value := range params {
			texts = append(texts, fmt.Sprint(value))
		}
	}
	return strings.FieldsFunc(strings.Join(texts, " "), func(r rune) bool { return strings.ContainsRune(" \t\n=,;<'\"()[]", r) })
}

// uploadSnapshot packs the directory of a program and uploads it, unless the coordinator has it.
func (a *Loader) uploadSnapshot(ctx context.Context, cl *home.Client, id sweeps.SweepID, f *File, c *sweeps.Code) error {
	tree, err := f.snapshotTree(ctx)
	if err != nil {
		return err
	}
	if len(tree.OmittedFiles) > 0 {
		a.Note("the copy of %s for other machines leaves out data and checkpoints: %s", tree.Root, code.DescribeLargest(tree.OmittedFiles))
	}
	if len(tree.Credentials) > 0 {
		const maxListed = 10
		a.Note("the copy of %s for other machines leaves out what looks like credentials: %s\nhint: if trials need them, %s",
			tree.Root, plural.JoinAtMost(tree.Credentials, maxListed), command.CredentialsHint)
	}
	tmp, err := os.MkdirTemp("", "swath-code-")
	if err != nil {
		return fmt.Errorf("pack the program's directory: %w", err)
	}
	defer func() { _ = os.RemoveAll(tmp) }() // the system clears up there, too
	file := filepath.Join(tmp, bundle.Archive)
	info, parts, err := bundle.PackTree(file, tree.Root, tree.Files)
	if err != nil {
		return err
	}
	archive, err := chunk.Scan(file)
	if err != nil {
		return err
	}
	archive.Parts = parts
	d := DataDir{sweeps.Data{Path: tree.Root, Size: info.Size}, archive}
	if err := a.uploadDirectory(ctx, cl, id, &d, "", func(string, ...any) {}); err != nil {
		return err
	}
	now := f.Program().Version()
	f.uploadedTree = tree
	c.Digest = info.Digest
	c.Size = info.Size
	c.ManifestDigest = d.Digest
	c.Dir = tree.Dir
	c.Commit = now.Commit
	c.Dirty = now.Dirty
	return nil
}
