package sweepfile

import (
	"cmp"
	"context"
	"path"

	"swath/cli/home"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/code"
)

// sourceText returns the text of the program's files, whose version c has.
func (f *File) sourceText(c sweeps.Code) sweeps.SourceText {
	if c.Version == "" {
		return sweeps.SourceText{}
	}
	return sweeps.SourceText{Version: c.Version, Files: f.Program().SourceFiles(f.inputs())}
}

// ProgramOf returns how the script of a recorded sweep takes its parameters. It reads the user's own project if that is on this machine, which
// also finds the options of installed packages, and otherwise the stored source text. If neither is available, the program has no options.
func ProgramOf(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, file *spec.Spec) *command.Program {
	if file.Trainer != "" {
		return &command.Program{}
	}
	if isOwn(cl, st) && exists(st.WorkDir) {
		return code.Values(st.WorkDir, file.Task()).Program
	}
	text, _ := cl.SourceText(ctx, st.ID) // a viewer may not read it, and an older coordinator has none
	var files []command.Source
	for _, f := range text.Files {
		files = append(files, command.Source{Name: path.Base(f.Path), Text: []byte(f.Text)})
	}
	return cmp.Or(command.ReadProgram(files), &command.Program{})
}
