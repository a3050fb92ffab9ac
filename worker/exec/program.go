package exec

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	osexec "os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

// program is a command that was found.
type program struct {
	path string   // of the executable, absolute
	argv []string // the command as it is run
	note string   // what was replaced; empty where nothing was
}

// lastLookup is the last program that was found in a search path. The trials of a sweep ask for the same
// program, and searching the path is a good part of a short trial's cost. An entry is valid for a
// second, so a program that is installed earlier in the path is soon noticed.
var lastLookup struct {
	sync.Mutex
	name, dir, path string // what was asked
	file            string
	at              time.Time
}

// lookProgramCached is lookProgram, but it knows the last answer.
func lookProgramCached(name, dir, path string) (file string, err error) {
	lastLookup.Lock()
	defer lastLookup.Unlock()
	if lastLookup.name == name && lastLookup.dir == dir && lastLookup.path == path && time.Since(lastLookup.at) < time.Second && checkExecutable(lastLookup.file) == nil {
		return lastLookup.file, nil
	}
	if file, err = lookProgram(name, dir, path); err == nil {
		lastLookup.name = name
		lastLookup.dir = dir
		lastLookup.path = path
		lastLookup.file = file
		lastLookup.at = time.Now()
	}
	return file, err
}

// findProgram looks the command's program up in the search path of the trainer's environment,
// then in dir. /usr/bin/env, which W&B's commands begin with, is skipped: it would only
// repeat this look-up, and a missing interpreter should be noticed before anything starts.
// If there is no python, python3 is run instead: ${interpreter} stands for python, and many
// systems have only python3.
func findProgram(argv []string, dir, path string) (program, error) {
	p := program{argv: argv}
	if filepath.Base(argv[0]) == "env" && len(argv) > 1 && isProgramName(argv[1]) {
		p.argv = argv[1:]
	}
	var err error
	p.path, err = lookProgramCached(p.argv[0], dir, path)
	if err != nil && p.argv[0] == "python" {
		if python3, err3 := lookProgram("python3", dir, path); err3 == nil {
			p.note = "python is not installed on this machine; using python3"
			p.path, err = python3, nil
			p.argv = slices.Concat([]string{"python3"}, p.argv[1:])
		}
	}
	return p, err
}

// isProgramName reports whether env would take the argument for a program to be found in
// PATH, rather than an option, a variable or a path.
func isProgramName(arg string) bool {
	return arg != "" && !strings.HasPrefix(arg, "-") && !strings.ContainsAny(arg, "=/\\")
}

// lookProgram returns the absolute path of a program: of a name, the first one in the search path, or else that in dir.
func lookProgram(name, dir, path string) (string, error) {
	file, looked := name, "in PATH and in "+dir
	if !filepath.IsAbs(file) {
		file = filepath.Join(dir, name)
	}
	isWindowsPath := runtime.GOOS == "windows" && strings.Contains(name, `\`)
	if strings.Contains(name, "/") || isWindowsPath {
		path, looked = "", "for "+file
	} else if runtime.GOOS == "windows" { // knows the extensions
		if file, err := osexec.LookPath(name); err == nil {
			return file, nil
		}
	}
	for _, d := range filepath.SplitList(path) {
		if file := filepath.Join(d, name); filepath.IsAbs(d) && checkExecutable(file) == nil { // the meaning of others depends on the working directory
			return file, nil
		}
	}
	err := checkExecutable(file)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w: program %q not found; looked %s", ErrSpec, name, looked)
	} else if err != nil {
		return "", fmt.Errorf("%w: program %q cannot be run: %w", ErrSpec, name, err)
	}
	return file, nil
}

// checkExecutable returns nil for a file that may be run.
func checkExecutable(file string) error {
	st, err := os.Stat(file)
	switch {
	case err != nil:
		return err
	case st.IsDir():
		return fmt.Errorf("%s is a directory", file)
	case runtime.GOOS != "windows" && st.Mode()&0o111 == 0:
		return fmt.Errorf("%s is not executable; hint: run chmod +x on it, or add its interpreter to the command", file)
	}
	return nil
}
