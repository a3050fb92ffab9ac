package worker

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/exec"
)

// maxWorkers bounds how many agents may share a home.
const maxWorkers = 1000

// home is the directory that an agent owns while it runs.
type home struct {
	root   string // shared by the agents of a machine
	dir    string // this agent's
	number int
	id     sweeps.WorkerID
	lock   *os.File
	// fileIdentity distinguishes this directory from copies of it; empty where the system cannot
	// tell.
	fileIdentity string
	// coordinator is the home of the coordinator whose attempts are in here, as its Welcome
	// names it; empty if that is not known.
	coordinator string
	generation  sweeps.Generation // the latest of the coordinators with this home that the worker has met
}

// Files in the directory.
const (
	lockName        = "lock"
	idFile          = "id"
	machineFile     = "machine"     // the machine whose agents use the directory: see fileio.ClaimOwnership
	coordinatorFile = "coordinator" // keeps home.coordinator
	generationFile  = "reign"       // keeps home.generation
)

// claimHome takes the first directory under root that no other agent holds, and no other machine has used. Machines may
// share the root, and the trainers of an agent that has gone may still run on its machine. It tries the preferred numbers first.
func claimHome(root string, preferred ...int) (*home, error) {
	if err := fileio.MakePrivate(root); err != nil {
		return nil, homeError(root, err)
	}
	for i := range len(preferred) + maxWorkers {
		n := i - len(preferred) // the preferred numbers, and then 0, 1, 2…
		if n < 0 {
			n = preferred[i]
		}
		h := &home{root: root, dir: filepath.Join(root, "worker", strconv.Itoa(n)), number: n}
		if err := os.MkdirAll(h.attemptsDir(), 0o755); err != nil {
			return nil, homeError(root, err)
		}
		f, err := os.OpenFile(filepath.Join(h.dir, lockName), os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			return nil, homeError(root, err)
		}
		if err := fileio.TryLock(f); err != nil {
			_ = f.Close() // nothing was written
			if errors.Is(err, fileio.ErrLocked) {
				continue
			}
			return nil, fmt.Errorf("%w: the worker cannot lock its home directory: %w", sweeps.ErrStorage, fileio.ExplainLock(root, err))
		}
		h.lock = f
		mine, err := fileio.ClaimOwnership(filepath.Join(h.dir, machineFile))
		if err != nil {
			h.release()
			return nil, homeError(root, err)
		}
		if !mine {
			_ = f.Close() // nothing was written
			continue
		}
		return h.load()
	}
	return nil, fmt.Errorf("%w: %d workers already use the home directory %s, which is the maximum; hint: give this worker a different --home", sweeps.ErrConflict, maxWorkers, root)
}

// load reads the identity of a locked directory.
func (h *home) load() (_ *home, err error) {
	if h.id, err = loadOrCreateWorkerID(h.idFile()); err != nil {
		h.release()
		return nil, homeError(h.root, err)
	}
	h.fileIdentity = exec.FileIdentity(h.lock.Name())
	if b, err := os.ReadFile(filepath.Join(h.dir, coordinatorFile)); err == nil {
		h.coordinator = string(b)
		_ = fileio.ReadJSON(filepath.Join(h.dir, generationFile), &h.generation) // most coordinators were never replaced
	}
	return h, nil
}

func homeError(root string, err error) error {
	return fmt.Errorf("%w: the worker cannot use the home directory %s: %w; hint: free disk space, repair the directory, or pass a different --home",
		sweeps.ErrStorage, root, err)
}

// setCoordinator saves which coordinator the attempts in this home belong to from now on.
func (h *home) setCoordinator(coordinator string, generation sweeps.Generation) error {
	if coordinator != "" && generation.Term != h.generation.Term {
		if err := fileio.ReplaceJSON(filepath.Join(h.dir, generationFile), generation); err != nil {
			return err
		}
		h.generation = generation
	}
	if coordinator == "" || coordinator == h.coordinator {
		return nil
	}
	if err := fileio.ReplaceDurably(filepath.Join(h.dir, coordinatorFile), []byte(coordinator)); err != nil {
		return err
	}
	h.coordinator = coordinator
	return nil
}

func (h *home) idFile() string { return filepath.Join(h.dir, idFile) }

func (h *home) attemptsDir() string { return filepath.Join(h.dir, "attempts") }

// release frees the directory for the next agent: for one of any machine, if no attempt is left in it.
func (h *home) release() {
	if left, err := os.ReadDir(h.attemptsDir()); err == nil && len(left) == 0 {
		_ = fileio.Disown(filepath.Join(h.dir, machineFile)) // if it stays, the directory stays this machine's
	}
	fileio.Unlock(h.lock)
}

// CountLeftoverAttempts returns how many attempts earlier agents have left in the home at root: trainers
// that are still running, or ends that the coordinator does not know yet. Attempts of agents that still
// run there are counted, too.
func CountLeftoverAttempts(root string) int {
	return len(leftoverDirs(root, "attempts"))
}

// IDsInHome returns the identities of the workers that use a home.
func IDsInHome(root string) (ids []sweeps.WorkerID) {
	files, _ := fs.Glob(os.DirFS(root), "worker/*/"+idFile) // the only error is a malformed pattern
	for _, file := range files {
		if id, err := os.ReadFile(filepath.Join(root, file)); err == nil {
			ids = append(ids, sweeps.WorkerID(id))
		}
	}
	return ids
}

// leftoverDirs returns the entries of a subdirectory of all agents of a home, except for the empty directories of their pools.
func leftoverDirs(root, name string) []string {
	dirs, _ := fileio.Glob(root, "worker", "*", name, "*") // the only error is a malformed pattern
	return slices.DeleteFunc(dirs, func(dir string) bool { return strings.HasPrefix(filepath.Base(dir), pooledPrefix) })
}

var validID = regexp.MustCompile(`^[0-9a-f]{16}$`)

// loadOrCreateWorkerID reads the identity in the file, or draws one and writes it.
func loadOrCreateWorkerID(file string) (sweeps.WorkerID, error) {
	b, err := os.ReadFile(file)
	switch {
	case err == nil && validID.Match(b):
		return sweeps.WorkerID(b), nil
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", err
	}
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		return "", err
	}
	id := hex.EncodeToString(random[:])
	return sweeps.WorkerID(id), fileio.ReplaceDurably(file, []byte(id))
}
