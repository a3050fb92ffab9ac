package code

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"time"

	"swath/internal/environ"
)

//go:embed snapshot.py
var snapshotProbe string

// Snapshot is a copy of a project, in which trials run.
type Snapshot struct {
	Root           string
	Dir            string // the working directory
	FirstImportDir string // the directory that Python searches first, relative to Dir; empty if it is not known
	Links          string // a directory for links to packages
	SetupEnv       string // the environment that a setup has made for this snapshot; empty for none
}

// Imports says how Python gets a snapshot's code.
type Imports struct {
	Roots    []string `json:"roots"`    // for the beginning of PYTHONPATH
	Problems []string `json:"problems"` // the code that still comes from elsewhere
}

// Imports asks an interpreter where it finds the snapshot's packages. Only it knows, because each build tool has its own kind of editable
// installation.
func (s Snapshot) Imports(python string, env []string) (found Imports, err error) {
	if python == "" || !hasPythonFiles(s.Root) {
		return found, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// The working directory leaves the path first, because it may have modules with the names of the standard library's.
	const start = "import sys; sys.path = [p for p in sys.path if p]; exec(sys.argv.pop(1))"
	cmd := exec.CommandContext(ctx, python, "-c", start, snapshotProbe, s.Root, s.FirstImportDir, s.Links, s.SetupEnv)
	cmd.Dir, cmd.WaitDelay = s.Dir, time.Second
	cmd.Env = environ.DropUnset(env)
	out, err := cmd.Output()
	if err != nil {
		return found, fmt.Errorf("%s: %w", python, err)
	}
	out = bytes.TrimSpace(out)
	err = json.Unmarshal(out[bytes.LastIndexByte(out, '\n')+1:], &found)
	return found, err
}

func hasPythonFiles(root string) (found bool) {
	_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error { // Python cannot import what is unreadable
		found = filepath.Ext(path) == ".py"
		if found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}
