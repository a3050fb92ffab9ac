package code

import (
	"cmp"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"swath/internal/environ"
	"swath/internal/fileio"
)

// binDir returns the directory of a virtual environment's programs.
func binDir(dir string) string {
	if runtime.GOOS == "windows" {
		return filepath.Join(dir, "Scripts")
	}
	return filepath.Join(dir, "bin")
}

// HasPython reports whether a directory is a usable environment of Python or Conda.
func HasPython(dir string) bool {
	python := filepath.Join(binDir(dir), "python")
	return dir != "" && (fileio.IsFile(python) || fileio.IsFile(python+".exe"))
}

// ActivationEnv returns the changes to env that activate the environment in a directory.
func ActivationEnv(env []string, dir string) []string {
	if runtime.GOOS == "windows" { // where the variable is spelled Path
		env = append([]string{"PATH=" + os.Getenv("PATH")}, env...)
	}
	path := environ.Prepend(env, "PATH", binDir(dir))
	if fileio.IsDir(filepath.Join(dir, "conda-meta")) {
		return []string{path, "CONDA_PREFIX=" + dir, "CONDA_DEFAULT_ENV=" + filepath.Base(dir), "VIRTUAL_ENV"}
	}
	return []string{path, "VIRTUAL_ENV=" + dir}
}

// ActivePythonEnv returns the environment that variables activate, or "". If there are two, PATH decides.
func ActivePythonEnv(env []string) string {
	venv, conda := environ.Get(env, "VIRTUAL_ENV"), environ.Get(env, "CONDA_PREFIX")
	if venv != "" && conda != "" && filepath.Dir(FindPython(env)) == binDir(conda) {
		return conda
	}
	return cmp.Or(venv, conda)
}

// IsCondaBase reports whether a directory is Conda's base environment.
func IsCondaBase(env []string, dir string) bool {
	if name := environ.Get(env, "CONDA_DEFAULT_ENV"); name != "" && dir == environ.Get(env, "CONDA_PREFIX") {
		return name == "base"
	}
	return fileio.IsDir(filepath.Join(dir, "condabin"))
}

// RelativeToHome returns a path relative to the user's home directory, with slashes; empty if it is elsewhere.
func RelativeToHome(path string) string {
	home, _ := os.UserHomeDir()                // without one, Rel fails
	resolved, _ := filepath.EvalSymlinks(home) // likewise
	for _, dir := range []string{home, resolved} {
		if name, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(name) {
			return filepath.ToSlash(name)
		}
	}
	return ""
}

// FindPythonEnv returns where this machine has an environment: at the same path, or else at the same place in the user's home directory.
func FindPythonEnv(dir, inHome string) string {
	if HasPython(dir) {
		return dir
	}
	if home, err := os.UserHomeDir(); err == nil && inHome != "" && HasPython(filepath.Join(home, inHome)) {
		return filepath.Join(home, inHome)
	}
	return ""
}

// FindPython returns the interpreter in the PATH of env, or "". The preferred names come before python and python3.
func FindPython(env []string, preferred ...string) string {
	dirs := filepath.SplitList(cmp.Or(environ.Get(env, "PATH"), os.Getenv("PATH")))
	for _, name := range append(preferred, "python", "python3") {
		if runtime.GOOS == "windows" {
			name += ".exe"
		}
		for _, dir := range dirs {
			if file := filepath.Join(dir, name); filepath.IsAbs(dir) && fileio.IsFile(file) {
				return file
			}
		}
	}
	return ""
}

// LastInstallTime is when packages were last installed into a virtual environment or removed from it; zero if
// it has none. If a directory with the same name on another machine has the same time, it is the same
// directory, or a copy.
func LastInstallTime(dir string) (last time.Time) {
	if dir == "" {
		return last
	}
	for _, name := range sitePackagesIn(dir) {
		if st, err := os.Stat(name); err == nil && st.ModTime().After(last) {
			last = st.ModTime()
		}
	}
	return last
}

// sitePackagesIn returns the directories of the packages that are installed into an environment, or with the system's Python.
func sitePackagesIn(dir string) (dirs []string) {
	for _, pattern := range []string{"lib/python*/site-packages", "Lib/site-packages", "lib/python3/dist-packages", "local/lib/python*/dist-packages"} {
		names, _ := fileio.Glob(dir, filepath.FromSlash(pattern)) // the only error is a malformed pattern
		dirs = append(dirs, names...)
	}
	return dirs
}

// IsPython reports whether a program is named like a Python interpreter.
func IsPython(program string) bool {
	return strings.TrimRight(strings.TrimSuffix(filepath.Base(program), ".exe"), "0123456789.") == "python"
}
