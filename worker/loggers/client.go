package loggers

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/worker/exec"
)

// client is how a logger's client writes files, and how they are read. To support another one, write a file with its client, and add it to
// clients.
type client struct {
	tool  tool
	title string // for display
	// read returns the next values in a file, and the offset behind them. The offset does not move if nothing is new.
	read func(*file) (values []loggedValue, next int64, err error)

	// The other fields are of clients that can keep their runs in the attempt's directory.

	locationVars []string                         // the variables by which a user says where the client keeps its runs
	idVars       []string                         // variables that refer to something in the user's own store, unless they are 0, the default in every store
	environ      func(attemptDir string) []string // makes the client keep them in the directory, which is absolute
	findFiles    func(*trial)                     // adds new files in the directory to those of the trial
	// artifactGlobs are the directories with files that a program gave to the client, below the attempt's directory. artifactName names such a
	// directory.
	artifactGlobs []string
	artifactName  func(dir string) string
}

func clients() []client { return []client{tensorBoardClient, mlflowClient, trackioClient} }

func clientOf(t tool) client {
	for _, c := range clients() {
		if c.tool == t {
			return c
		}
	}
	return client{read: func(f *file) ([]loggedValue, int64, error) { return nil, f.Offset, nil }} // a later version of the worker knows it
}

// Environ returns the variables by which clients keep their runs in an attempt's directory, which is absolute. A client is left alone if the
// user has set where it keeps them, for the worker or in the sweep file (added).
func Environ(attemptDir string, added []string) (env []string) {
	for _, c := range clients() {
		if c.environ != nil && !isAnyVariableSet(c.locationVars, added) && !hasIDFromUserStore(c.idVars, added) {
			env = append(env, c.environ(attemptDir)...)
		}
	}
	return env
}

func isAnyVariableSet(names, added []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, set := os.LookupEnv(name)
		return set || slices.ContainsFunc(added, func(kv string) bool { return strings.HasPrefix(kv, name+"=") })
	})
}

// hasIDFromUserStore reports whether one of the variables has an ID that a new store lacks. mlflow.set_experiment exports one.
func hasIDFromUserStore(names, added []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		id := os.Getenv(name)
		for _, kv := range added {
			if value, ok := strings.CutPrefix(kv, name+"="); ok {
				id = value
			}
		}
		return id != "" && id != "0"
	})
}

// moveLoggedArtifacts moves the files and models that the program gave to loggers to the trial's artifacts, for example to
// mlflow/RUN.
func (t *trial) moveLoggedArtifacts() error {
	var errs []error
	for _, c := range clients() {
		for _, pattern := range c.artifactGlobs {
			found, _ := fileio.Glob(t.Dir, filepath.FromSlash(pattern)) // the pattern is valid
			for _, dir := range found {
				if os.Remove(dir) == nil {
					continue // it was empty
				}
				to := filepath.Join(exec.ArtifactDir(t.Dir), string(c.tool), c.artifactName(dir))
				errs = append(errs, os.MkdirAll(filepath.Dir(to), 0o755), os.Rename(dir, to))
			}
		}
	}
	return errors.Join(errs...)
}
