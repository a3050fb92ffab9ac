package sweeps

import "path/filepath"

// The files in the directory of a saved Python function: see python/swath/_function.py.
const (
	FunctionProgram = "trial.py"
	FunctionSource  = ".source" // the code that the function can reach
	FunctionArrays  = "array-"  // the prefix of its large arrays
)

// SavedFunctionDir returns the directory, on the caller's machine, of the function that swath.run or swath.optimize saved for the task. It
// is empty for other tasks. The snapshot of such a task is of that directory, and not of the working directory.
func (t *Task) SavedFunctionDir() string {
	dir := filepath.Dir(t.Program)
	isSaved := filepath.IsAbs(dir) && filepath.Base(t.Program) == FunctionProgram && filepath.Base(filepath.Dir(dir)) == "functions"
	if !isSaved || len(t.Command) != 2 || t.CodeSnapshot {
		return ""
	}
	return dir
}
