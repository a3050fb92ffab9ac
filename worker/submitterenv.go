package worker

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/environ"
	"swath/internal/fileio"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// environFile has the environment of the process that submitted a sweep to a worker of another process.
func environFile(root string, id sweeps.SweepID) string {
	return filepath.Join(root, "code", environPrefix+safeName(string(id)))
}

const environPrefix = "environ-"

// takeoverFile is locked by a process that stands by for a sweep. It names the protocol, because an older release cannot open this one's home.
func takeoverFile(root string, id sweeps.SweepID) string {
	return fmt.Sprintf("%s.takeover-%d", environFile(root, id), wire.Protocol)
}

// SaveEnviron notes the environment of this process for the trials of a sweep. So they see it in the slots of another process of the home, too.
// Only this user can read the file.
func SaveEnviron(root string, id sweeps.SweepID) error {
	file := environFile(root, id)
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(strings.Join(exec.BaseEnv(), "\x00")), 0o600))
}

// ForgetEnviron removes what SaveEnviron has noted.
func ForgetEnviron(root string, id sweeps.SweepID) {
	_ = errors.Join(os.Remove(environFile(root, id)), os.Remove(takeoverFile(root, id))) // else they are removed when they are old
}

// OfferTakeover tells the process that runs the trials of a sweep that this one can take them over, until the returned file is closed.
func OfferTakeover(root string, id sweeps.SweepID) (*os.File, error) {
	f, err := os.OpenFile(takeoverFile(root, id), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	return f, fileio.Lock(f)
}

// CanHandOver reports whether the agent can exit silently, because another process of the home stands by for the sweep: the agent's trials
// keep running, and the agent of that process adopts them.
func (a *Agent) CanHandOver(id sweeps.SweepID) bool {
	// The next process would take the edited code.
	keepsPinnedCode := func(at *attempt) bool { return at.start.Ref.Sweep == id && at.hasEditedPin() }
	return a.launcher.currentKeeper() != nil && fileio.IsLocked(takeoverFile(a.home.root, id)) && !slices.ContainsFunc(a.heldAttempts(), keepsPinnedCode)
}

// submitterEnv returns the variables in which the environment of the submitting process differs from that of this one.
func (at *attempt) submitterEnv() []string {
	b, err := os.ReadFile(environFile(at.agent.home.root, at.start.Ref.Sweep))
	if err != nil {
		return nil // the sweep was submitted in another way
	}
	// This process keeps its other variables, such as those that hide GPUs.
	return slices.DeleteFunc(environ.Changes(exec.BaseEnv(), strings.Split(string(b), "\x00")), func(entry string) bool {
		return !strings.Contains(entry, "=") && entry != "VIRTUAL_ENV" && entry != "CONDA_PREFIX"
	})
}
