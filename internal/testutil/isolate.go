package testutil

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// EnvIsolated is the variable that marks an isolated environment. A test binary that a test starts inherits it, and so keeps the
// variables that the test has chosen.
const EnvIsolated = "TEST_ISOLATED_ENVIRONMENT"

// machineVariables has patterns for the variables with which a user, a scheduler or a terminal changes what swath or a trial does.
var machineVariables = []string{
	"SWATH_*", "XDG_*", "GIT_*", "BASH_ENV", "ZDOTDIR", "COLUMNS", "LINES", "NO_COLOR", "NOTIFY_SOCKET", "JOURNAL_STREAM",
	"*_PROXY", "*_proxy",
	"*_VISIBLE_DEVICES", "CUDA_DEVICE_ORDER", "GPU_DEVICE_ORDINAL", "TF_FORCE_GPU_ALLOW_GROWTH", "XLA_*",
	"SLURM*", "SBATCH_*", "SQUEUE_*", "PBS_*", "LSB_*", "SGE_*", "JOB_*", "RAY_*", "KUBERNETES_*",
	"*_NUM_THREADS", "VECLIB_MAXIMUM_THREADS", "PET_*", "GLOO_*", "TORCHINDUCTOR_*",
	"VIRTUAL_ENV", "CONDA_*", "UV_PROJECT*", "PYTHONPATH",
	"WANDB_*", "MLFLOW_*", "TRACKIO_*", "HF_*",
}

// testVariables has patterns for the exceptions: the variables that configure the tests, or that their tools need.
var testVariables = []string{
	"SWATH_TEST_*", "SWATH_CI_*", "SWATH_DATA", "SWATH_CORPUS", "SWATH_DEVICE_TESTS", "SWATH_CUDA_*",
	"SWATH_PYTHON", "SWATH_DATASETS", "SWATH_FRAMEWORKS", "SWATH_HYDRA", "SWATH_MLFLOW", "SWATH_OPTUNA", "SWATH_RAY", "SWATH_SB3",
	"SWATH_TENSORBOARD", "SWATH_TYPER", "SWATH_WANDB",
	"GIT_EXEC_PATH",
}

var (
	gpuTools     = []string{"nvidia-smi", "rocm-smi", "amd-smi"}
	gpuLibraries = []string{"libcuda.so.1", "libOpenCL.so.1"}
	slurmTools   = []string{"sbatch", "srun", "squeue", "scancel", "scontrol", "sinfo", "sacct"}
)

// Main is the TestMain of a package that needs only [Isolate].
func Main(m *testing.M) {
	defer Isolate()()
	m.Run()
}

// Isolate hides the user's settings, home directory, GPUs and scheduler from this process and its children. A TestMain calls it before
// it runs the tests, and calls cleanup after them.
func Isolate() (cleanup func()) {
	if os.Getenv(EnvIsolated) != "" {
		return func() {}
	}
	dir, err := os.MkdirTemp("", "swath-machine-")
	if err != nil {
		panic(err)
	}
	cleanup = func() { _ = os.RemoveAll(dir) } // a leftover in the temporary directory is no failure
	if err := isolateIn(dir); err != nil {
		cleanup()
		panic(err)
	}
	return cleanup
}

func isolateIn(dir string) error {
	hiddenTools := gpuTools
	errs := []error{
		os.Chmod(dir, 0o755), // some tests act as other users
		replaceHome(filepath.Join(dir, "home")),
		removeMachineVariables(),
		os.Setenv("TERM", "xterm"),
		os.Setenv("SWATH_TEST_GPU_ROOT", dir), // see gpu.SystemPath
		os.Setenv(EnvIsolated, "1"),
	}
	if !system { // the system tests use the real tools, with clusters of their own
		hiddenTools = slices.Concat(gpuTools, slurmTools)
		errs = append(errs, os.Unsetenv("KUBECONFIG"))
	}
	if os.Getenv("SWATH_DEVICE_TESTS") == "" {
		errs = append(errs, hideGPULibraries(dir))
	}
	return errors.Join(append(errs, hideTools(dir, hiddenTools))...)
}

// replaceHome makes a new home directory the user's. Go's caches and Python's user packages stay where they are.
func replaceHome(home string) error {
	settings := map[string]string{}
	// Without Go in PATH, no test can run it.
	if out, err := exec.Command("go", "env", "-json", "GOCACHE", "GOMODCACHE", "GOPATH", "GOENV").Output(); err == nil {
		if err := json.Unmarshal(out, &settings); err != nil {
			return err
		}
	}
	if oldHome, err := os.UserHomeDir(); err == nil && os.Getenv("PYTHONUSERBASE") == "" {
		settings["PYTHONUSERBASE"] = filepath.Join(oldHome, ".local")
	}
	settings["HOME"], settings["USERPROFILE"] = home, home
	err := os.Mkdir(home, 0o755)
	for name, value := range settings {
		err = errors.Join(err, os.Setenv(name, value))
	}
	return err
}

func removeMachineVariables() (err error) {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if matchesAny(machineVariables, name) && !matchesAny(testVariables, name) {
			err = errors.Join(err, os.Unsetenv(name))
		}
	}
	return err
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		isMatch, _ := path.Match(pattern, name) // the patterns are valid
		return isMatch
	})
}

// hideGPULibraries makes the loader find empty files before the drivers' libraries. Otherwise, a trial that gets a simulated GPU would
// compute on a real one.
func hideGPULibraries(dir string) (err error) {
	for _, name := range gpuLibraries {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), nil, 0o644))
	}
	dirs := append([]string{dir}, filepath.SplitList(os.Getenv("LD_LIBRARY_PATH"))...)
	return errors.Join(err, os.Setenv("LD_LIBRARY_PATH", strings.Join(dirs, string(os.PathListSeparator))))
}

// hideTools replaces each directory of PATH that has one of the tools with a directory of links to its other files. A failing tool at
// the front of PATH would not do, because swath distinguishes a broken tool from a missing one.
func hideTools(parent string, tools []string) error {
	dirs := filepath.SplitList(os.Getenv("PATH"))
	for i, dir := range dirs {
		hasTool := slices.ContainsFunc(tools, func(tool string) bool {
			_, err := exec.LookPath(filepath.Join(dir, tool))
			return err == nil
		})
		if !hasTool || !filepath.IsAbs(dir) { // Go runs no program from a relative directory of PATH
			continue
		}
		if runtime.GOOS == "windows" { // links need a privilege there, and the driver's tool is in the system's directory
			continue
		}
		links, err := os.MkdirTemp(parent, "bin")
		if err != nil {
			return err
		}
		if err := linkFilesExcept(dir, links, tools); err != nil {
			return err
		}
		dirs[i] = links
	}
	return os.Setenv("PATH", strings.Join(dirs, string(os.PathListSeparator)))
}

func linkFilesExcept(from, to string, tools []string) error {
	entries, err := os.ReadDir(from)
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return slices.Contains(tools, e.Name()) })
	for _, entry := range entries {
		err = errors.Join(err, os.Symlink(filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())))
	}
	return errors.Join(err, os.Chmod(to, 0o755))
}
