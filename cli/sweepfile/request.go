package sweepfile

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"swath/cli/app"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// PrepareRequest checks and completes a submission that came over HTTP, as submit does. It uploads nothing, and expands no globs or
// tables, which would read the server's files. mayReadFiles says that the sender may see the contents of the script and its config files.
func PrepareRequest(sub *sweeps.Submission, mayReadFiles bool, workers func() ([]sweeps.WorkerStatus, error)) (warnings spec.FileErrors, notes []string, err error) {
	loader := &Loader{
		App:           &app.App{Stderr: io.Discard},
		reportWarning: func(w *spec.FileError) { warnings = append(warnings, w) },
		reportNote:    func(note string) { notes = append(notes, strings.TrimPrefix(note, "note: ")) },
	}
	f, err := loader.prepare(sub.File, sub.Source, Options{workDir: cmp.Or(sub.WorkDir, "."), hidesFiles: !mayReadFiles})
	if err != nil {
		return warnings, notes, err
	}
	sub.Source = f.Source
	if err := f.checkRequest(); err != nil {
		return warnings, notes, err
	}
	if script := f.missingScript(); script != "" {
		warnings = append(warnings, f.Spec.ErrorAt("command", "script %s: no such file in %s\nhint: correct the command or the working directory, unless only the workers have it", script, f.WorkDir))
	}
	loader.warnOfGPUOverrideOnWorkers(f, workers)
	sub.Program = f.ProgramDigest()
	f.recordDelivery(&sub.Code)
	if _, err := strconv.Atoi(sub.Code.Seed); err != nil && !mayReadFiles { // no answer has the number, but added seeds must skip it
		sub.Code.Seed = ""
	}
	hasLocalProgram := f.Spec.Trainer == "" && f.Program().IsRelocatable()
	if hasLocalProgram || len(f.Spec.Data) > 0 {
		notes = append(notes, fmt.Sprintf("Only machines that have the directory %s can run the sweep. Unlike `swath submit`, the dashboard does not copy it.", sub.WorkDir))
	}
	if len(f.Spec.Data) > 0 {
		notes = append(notes, "Do not edit the data while the sweep runs: swath notices that only in sweeps from the command line.")
	}
	return warnings, notes, nil
}

// missingScript returns the script of a command such as "python train.py" if it does not exist, and no setup command could create it.
func (f *File) missingScript() string {
	task := f.Spec.Task()
	script := command.MainScript(task.Command)
	isLiteralFile := script.IsStarted && script.Index == 1 && !script.IsModule && !strings.Contains(script.Name, "$")
	if !isLiteralFile || len(task.Setup) > 0 || fileio.IsFile(f.projectPath(script.Name)) {
		return ""
	}
	return script.Name
}

// checkRequest returns an error if the sweep cannot run without an upload.
func (f *File) checkRequest() error {
	if f.Spec.CodeSnapshot {
		return f.Spec.ErrorAt("code", "code: snapshot: the dashboard cannot copy the script's directory\nhint: use `swath submit FILE`")
	}
	if err := f.CheckSubmission(false); err != nil {
		return err
	}
	_, err := f.ScanData()
	return err
}

// lintWithoutQuotingFiles checks only the seed, because the other warnings may quote a script or a config file.
func (a *Loader) lintWithoutQuotingFiles(f *File) {
	if f.Spec.Trainer != "" {
		return
	}
	for _, w := range f.lintSeeds() {
		a.reportWarning(w.withHint())
	}
	if text := f.Spec.UncheckedBaselineWarning(); text != "" {
		a.reportWarning(f.Spec.ErrorAt("baseline", "%s", text))
	}
	a.reportLostSeed(f)
	a.reportNote("The parameters were not compared with the script, because only admins may read the server's files.")
}
