package exec

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"swath/internal/fileio"
)

// startError explains why the system did not start a program that exists. It names a cause only
// if it has found the cause.
func startError(c Command, env []string, err error) error {
	if err := checkWorkDir(c.Dir); err != nil {
		return err
	}
	switch {
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%w: program %s is neither a binary for this machine nor a script with a #! line", ErrSpec, c.Path)
	case errors.Is(err, os.ErrNotExist):
		if why := describeInterpreterProblem(c.Path); why != "" {
			return fmt.Errorf("%w: program %s: %s", ErrSpec, c.Path, why)
		}
	case errors.Is(err, syscall.EINVAL) && slices.ContainsFunc(slices.Concat([]string{c.Path, c.Dir}, c.Argv, env), hasNULByte):
		return fmt.Errorf("%w: the command line or the environment of %s contains a NUL byte", ErrSpec, c.Path)
	case errors.Is(err, syscall.E2BIG):
		return fmt.Errorf("%w: the command line and the environment of %s are too long; hint: pass the parameters in a file, with ${args_json_file}", ErrSpec, c.Path)
	case !errors.Is(err, os.ErrPermission):
		return fmt.Errorf("start %s: %w", c.Path, err) // the machine's fault, as far as we know
	}
	return fmt.Errorf("%w: program %s: %w", ErrSpec, c.Path, err)
}

// checkWorkDir returns an error if a working directory does not exist. It is called only after a start has
// failed, as most directories exist.
func checkWorkDir(dir string) error {
	if !fileio.IsDir(dir) {
		return fmt.Errorf("%w: the working directory %s does not exist on this machine", ErrSpec, dir)
	}
	return nil
}

func hasNULByte(s string) bool { return strings.IndexByte(s, 0) >= 0 }

// describeInterpreterProblem says what is wrong with a program's interpreter, which is the program of its #!
// line, or the loader of a binary. A loader is missing if the binary was built for another
// system's libraries. The result is empty if nothing wrong is found.
func describeInterpreterProblem(path string) string {
	name := ""
	if f, err := elf.Open(path); err == nil {
		for _, p := range f.Progs {
			b := make([]byte, min(p.Filesz, 4096))
			if _, err := p.ReadAt(b, 0); p.Type == elf.PT_INTERP && err == nil {
				name = string(bytes.TrimRight(b, "\x00"))
			}
		}
		_ = f.Close() // opened for reading
	} else if b, _ := readPart(path, 0, 512); bytes.HasPrefix(b, []byte("#!")) { // a file that cannot be read has no first line
		line, _, _ := strings.Cut(string(b[2:]), "\n")
		if strings.HasSuffix(line, "\r") {
			return "its #! line ends with a carriage return; hint: save the file with Unix line endings"
		}
		name, _, _ = strings.Cut(strings.TrimSpace(line), " ")
	}
	if name == "" || fileio.Exists(name) {
		return ""
	}
	return "its interpreter " + name + " does not exist on this machine"
}
