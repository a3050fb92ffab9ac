package code

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

// Environ returns the variables of a virtual environment of Python or Conda, as its activate script sets
// them; nothing if the directory is no such environment.
func Environ(dir string) []string {
	bin := filepath.Join(dir, "bin")
	if runtime.GOOS == "windows" {
		bin = filepath.Join(dir, "Scripts")
	}
	if dir == "" || !isFile(filepath.Join(bin, "python")) && !isFile(filepath.Join(bin, "python.exe")) {
		return nil
	}
	name := "VIRTUAL_ENV"
	if isDir(filepath.Join(dir, "conda-meta")) {
		name = "CONDA_PREFIX"
	}
	path := bin
	if rest := os.Getenv("PATH"); rest != "" {
		path = strings.Join([]string{bin, rest}, string(os.PathListSeparator))
	}
	return []string{name + "=" + dir, "PATH=" + path}
}

// EnvironTime is when packages were last installed into a virtual environment or removed from it; zero if
// it has none. If a directory with the same name on another machine has the same time, it is the same
// directory, or a copy.
func EnvironTime(dir string) (last time.Time) {
	if dir == "" {
		return last
	}
	for _, name := range packagesIn(dir) {
		if st, err := os.Stat(name); err == nil && st.ModTime().After(last) {
			last = st.ModTime()
		}
	}
	return last
}

// packagesIn returns the directories of the packages that are installed into an environment, or with the system's Python.
func packagesIn(dir string) (dirs []string) {
	for _, pattern := range []string{"lib/python*/site-packages", "Lib/site-packages", "lib/python3/dist-packages", "local/lib/python*/dist-packages"} {
		names, _ := filepath.Glob(filepath.Join(dir, filepath.FromSlash(pattern))) // the only error is a malformed pattern
		dirs = append(dirs, names...)
	}
	return dirs
}
