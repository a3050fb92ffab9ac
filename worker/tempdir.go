package worker

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"sync"

	"swath/internal/fileio"
	"swath/worker/warm"
)

// Each attempt has its own TMPDIR, which is removed when the attempt ends: a script that is stopped early never reaches its own cleanup.
// The directory is below the TMPDIR that the attempt would otherwise have, because users point that at a large or fast disk.

// maxTempDir is the maximum length of a TMPDIR. The path of a Unix socket has at most 103 bytes on macOS and 107 on Linux, and Python's
// multiprocessing appends 32 of them. A longer path is reached through a symbolic link in shortTempDir.
const (
	maxTempDir   = 64
	shortTempDir = "/tmp"
)

// chooseTempDir returns the path of the attempt's temporary directory, or "" if the sweep file sets TMPDIR itself.
func (at *attempt) chooseTempDir() string {
	if _, set := at.task.Env["TMPDIR"]; set || at.task.Trainer != "" {
		return ""
	}
	parent, _ := at.lookupEnv("TMPDIR")
	if parent != "" && !filepath.IsAbs(parent) {
		return "" // relative to the script's working directory
	}
	return at.agent.tempDirIn(parent, at.dir)
}

// tempDirIn returns the path of an attempt's temporary directory. Its name follows from the worker's random ID and the attempt's
// directory, so that the next agent finds it even without a record of the attempt.
func (a *Agent) tempDirIn(parent, attemptDir string) string {
	sum := sha256.Sum256([]byte(string(a.home.id) + attemptDir))
	return filepath.Join(cmp.Or(parent, os.TempDir()), warm.TempPrefix+strings.ToLower(base32.StdEncoding.EncodeToString(sum[:5])))
}

// makeTempDir creates the attempt's temporary directory, and returns the variables to add to the script's environment. If it fails, the
// script keeps the worker's TMPDIR.
func (at *attempt) makeTempDir(workDir string) []string {
	if at.tempDir == "" {
		return nil
	}
	if err := os.Mkdir(at.tempDir, 0o700); err != nil {
		at.log.Info("cannot create a temporary directory for the attempt", "err", err)
		return nil
	}
	at.linkStagedFiles(workDir)
	dir := at.tempDir
	if link := shortLinkPath(dir); link != "" && os.Symlink(dir, link) == nil {
		dir = link
	}
	env := []string{"TMPDIR=" + dir}
	// PyTorch caches compiled models below TMPDIR. Without the shared cache, every trial would compile its model again.
	const compileCache = "TORCHINDUCTOR_CACHE_DIR"
	if _, set := at.lookupEnv(compileCache); !set && at.task.Env[compileCache] == "" && userName() != "" {
		env = append(env, compileCache+"="+filepath.Join(filepath.Dir(at.tempDir), "torchinductor_"+userName()))
	}
	return env
}

var userName = sync.OnceValue(func() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return ""
})

// linkStagedFiles keeps files visible that the user put into $TMPDIR beforehand, as cluster jobs do with datasets. That takes time, so it
// is done only if TMPDIR is set and the script or its command refers to the variable.
func (at *attempt) linkStagedFiles(workDir string) {
	parent, _ := at.lookupEnv("TMPDIR")
	if parent == "" || filepath.Clean(parent) == shortTempDir {
		return
	}
	mentions := at.agent.mentionsTempDir.GetOrCompute(at.task, func() bool {
		text := strings.Join(at.task.Command, " ") + string(at.start.Params.JSON()) + openProgram(workDir, at.task).Text()
		return strings.Contains(text, "TMPDIR")
	})
	if !mentions {
		return
	}
	const maxLinks = 1000
	entries, _ := os.ReadDir(parent) // the script reports what it misses
	for _, e := range entries[:min(len(entries), maxLinks)] {
		if !strings.HasPrefix(e.Name(), warm.TempPrefix) {
			_ = os.Symlink(filepath.Join(parent, e.Name()), filepath.Join(at.tempDir, e.Name())) // likewise
		}
	}
}

// shortLinkPath returns the path of the link to a temporary directory whose own path is too long, or "".
func shortLinkPath(dir string) string {
	if len(dir) <= maxTempDir {
		return ""
	}
	return filepath.Join(shortTempDir, filepath.Base(dir))
}

// removeTempDir removes a temporary directory with its contents.
func removeTempDir(dir string) error {
	if !strings.HasPrefix(filepath.Base(dir), warm.TempPrefix) {
		return nil // none, or a damaged record
	}
	if link := shortLinkPath(dir); link != "" {
		_ = os.Remove(link) // it may never have been created
	}
	return fileio.RemoveTree(dir)
}
