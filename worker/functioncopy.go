package worker

import (
	"maps"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
)

// envFunctionCopy is set for a saved Python function that runs from its snapshot. With the value "data", the snapshot has the
// sweep's data, so the trial must stay in that directory: see python/swath/_trial.py.
const envFunctionCopy = "SWATH_FUNCTION_COPY"

// adaptFunctionTask adapts the task of a saved Python function to this machine, and returns other tasks unchanged. The sweep file names the
// function and the interpreter by the caller's paths, because it must stay the same when a local sweep moves to other machines.
func adaptFunctionTask(task *sweeps.Task) *sweeps.Task {
	if task.SavedFunctionDir() == "" || task.Code.Digest == "" {
		return task
	}
	adapted := *task
	usersData := slices.DeleteFunc(slices.Clone(task.Data), func(d sweeps.Data) bool { return strings.HasPrefix(d.Path, sweeps.FunctionArrays) })
	hasOriginal := fileio.IsFile(task.Program) && fileio.IsFile(task.Command[0]) && canEnterDir(task.WorkDir)
	if hasOriginal && len(task.Setup) == 0 { // the caller's interpreter would not find what a setup installs
		adapted.Code.Digest, adapted.Data = "", usersData
		return &adapted
	}
	adapted.Program = sweeps.FunctionProgram
	adapted.Command = []string{"${interpreter}", "${program}"}
	adapted.CodeSnapshot = true
	adapted.Env = map[string]string{envFunctionCopy: "code"}
	if len(usersData) > 0 {
		adapted.Env[envFunctionCopy] = "data"
	}
	maps.Copy(adapted.Env, task.Env)
	return &adapted
}

func isCopiedFunction(task *sweeps.Task) bool { return task.Env[envFunctionCopy] != "" }
