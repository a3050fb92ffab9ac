package worker

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/environ"
	"swath/sweeps/command"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// recordedVariables select a trial's packages, devices and data. Other variables are never recorded, because they may be secrets.
var recordedVariables = []string{
	"PATH", "VIRTUAL_ENV", "CONDA_PREFIX", "UV_PROJECT_ENVIRONMENT", "PYTHONPATH", "LD_LIBRARY_PATH",
	"CUDA_DEVICE_ORDER", "CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL",
	protocol.EnvData, protocol.EnvCPUs,
}

// recordedEnv returns the Env of an attempt's provenance: what a fresh shell on this machine needs in order to run the recorded command.
func (at *attempt) recordedEnv(cmd exec.Command) (env []string) {
	for _, name := range recordedVariables {
		value, set := environ.Lookup(cmd.Env, name)
		if _, inFile := at.task.Env[name]; inFile && set {
			continue
		}
		if unset := slices.Contains(cmd.Env, name); !set && !unset {
			value, set = os.LookupEnv(name)
		}
		if name == "PATH" {
			value = at.recordedPath(value, cmd)
		}
		if set {
			env = append(env, name+"="+value)
		}
	}
	// The recorded command sets the sweep file's other variables.
	for _, name := range slices.Sorted(maps.Keys(at.task.Env)) {
		if _, set := environ.Lookup(cmd.Env, name); set && command.UsesEnvVar(at.task.Env[name]) {
			env = append(env, name+"="+at.task.Env[name])
		}
	}
	return env
}

// recordedPath returns a search path that finds the attempt's program. Search paths are long, so the shell's own replaces the
// directories after that of the program.
func (at *attempt) recordedPath(path string, cmd exec.Command) string {
	dirs := filepath.SplitList(path)
	programDir := filepath.Dir(cmd.Path)
	found := slices.Index(dirs, programDir)
	switch {
	case at.task.Trainer != "":
		dirs = []string{programDir}
	case found >= 0:
		dirs = dirs[:found+1]
	case cmd.Argv[0] == filepath.Base(cmd.Path): // unlike a shell, swath also searches the working directory
		dirs = append(dirs, programDir)
	}
	return strings.Join(append(dirs, "${envvar:PATH}"), string(os.PathListSeparator))
}
