package worker

import (
	"os"

	"swath/internal/memo"
	"swath/worker/code"
	"swath/worker/exec"
)

// interpreters has the Python interpreters of sweeps, so that each is asked only once where it finds packages.
var interpreters = memo.Cache[runKey, *code.Interpreter]{MaxEntries: 1000}

// importedPackages returns [sweeps.Provenance.Packages] for the attempt's program, which has a digest. A Python function checks its own packages.
func (at *attempt) importedPackages(cmd exec.Command, python string, program *code.Program, digest string) string {
	isFunction := at.task.SavedFunctionDir() != "" || isCopiedFunction(at.task)
	if python == "" || program == nil || isFunction {
		return ""
	}
	interpreter := interpreters.GetOrCompute(runKey{at.start.Ref.Sweep, cmd.Dir, python}, func() *code.Interpreter {
		return code.NewInterpreter(python, cmd.Dir, append(os.Environ(), cmd.Env...))
	})
	return interpreter.ImportedPackages(program, digest)
}
