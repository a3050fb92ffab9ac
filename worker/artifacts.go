package worker

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// ownerFile lies beside a trial's artifacts and names the last attempt that they came from.
const ownerFile = ".attempt"

// moveArtifactsToTrialDir moves the artifacts of an attempt of the sweep to the artifacts of its trial, which the agents of a
// machine share, and returns their directory. The attempts of a trial add to each other's
// artifacts, as one resumes from the checkpoint of another. If two attempts have a file with the
// same name, the file of the later attempt stays, even if it was moved first. Artifacts of an
// older sweep with the same name move to NAME.ID. If the agent is killed meanwhile, the next agent
// can repeat the move.
func moveArtifactsToTrialDir(root, from, sweep string, ref sweeps.AttemptRef) (kept string, err error) {
	if left, err := os.ReadDir(from); err != nil || len(left) == 0 {
		return "", nil // there never was a directory, or nothing is in it
	}
	to := artifactsDir(root, sweep, ref.Index)
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return "", err
	}
	unlock, err := lockArtifacts(root)
	if err != nil {
		return "", err
	}
	defer unlock()
	owner, ours := artifactsOwner(to, ref)
	if ours && owner.Attempt > ref.Attempt {
		return to, mergeDirs(to, from, false)
	}
	if err := fileio.ReplaceJSON(filepath.Join(from, ownerFile), ref); err != nil {
		return "", err
	}
	if ours {
		return to, mergeDirs(to, from, true)
	}
	if err := moveArtifactsAside(to, owner); err != nil {
		return "", err
	}
	return to, os.Rename(from, to)
}

// archiveReplacedArtifacts moves a trial's artifacts into the directory of the result that a rerun replaces, because the coordinator may lack the large
// ones. A file that stayed would pass for one of the new result.
func archiveReplacedArtifacts(root, sweep string, ref sweeps.AttemptRef, replaced int) error {
	if replaced == 0 || keptArtifactsDir(root, sweep, ref) == "" {
		return nil
	}
	unlock, err := lockArtifacts(root)
	if err != nil {
		return err
	}
	defer unlock()
	dir := artifactsDir(root, sweep, ref.Index)
	owner, _ := artifactsOwner(dir, ref)
	if owner.Attempt > replaced {
		return nil // an earlier attempt of the rerun has done it
	}
	return fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == ownerFile || (sweeps.Artifact{Name: name}).IsReplaced() {
			return err
		}
		from, to := filepath.Join(dir, name), filepath.Join(dir, sweeps.ReplacedDir(owner.Attempt), name)
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}
		return os.Rename(from, to)
	})
}

// restoreReplacedArtifacts undoes archiveReplacedArtifacts after a crash, so that the retry's files replace those of the same name. The others must
// stay: a script that resumes from its own directory may have saved its best model before the crash.
func restoreReplacedArtifacts(root, sweep string, ref sweeps.AttemptRef, replaced int) error {
	dir := keptArtifactsDir(root, sweep, ref)
	archive := filepath.Join(dir, sweeps.ReplacedDir(replaced))
	if _, err := os.Stat(archive); dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	unlock, err := lockArtifacts(root)
	if err != nil {
		return err
	}
	defer unlock()
	if err := mergeDirs(dir, archive, false); err != nil {
		return err
	}
	err = fileio.RemoveTree(archive)
	_ = os.Remove(filepath.Dir(archive)) // it stays if it has the files of other attempts
	return err
}

// keptArtifactsDir returns the directory with the artifacts that earlier attempts of the trial left; empty for none.
func keptArtifactsDir(root, sweep string, ref sweeps.AttemptRef) string {
	dir := artifactsDir(root, sweep, ref.Index)
	if _, ours := artifactsOwner(dir, ref); !ours {
		return ""
	}
	return dir
}

// ArtifactsDirIncluding is like keptArtifactsDir, but only if the directory includes the files of this attempt.
func ArtifactsDirIncluding(root, sweep string, ref sweeps.AttemptRef) string {
	dir := artifactsDir(root, sweep, ref.Index)
	if owner, ours := artifactsOwner(dir, ref); !ours || owner.Attempt < ref.Attempt {
		return ""
	}
	return dir
}

func artifactsDir(root, sweep string, index int64) string {
	return filepath.Join(root, "artifacts", safeName(sweep), strconv.FormatInt(index, 10))
}

// artifactsOwner returns the last attempt that left its artifacts in the directory, and whether it was one of the same trial.
func artifactsOwner(dir string, ref sweeps.AttemptRef) (owner sweeps.AttemptRef, ours bool) {
	err := fileio.ReadJSON(filepath.Join(dir, ownerFile), &owner)
	return owner, err == nil && owner.TrialKey == ref.TrialKey
}

// mergeDirs moves the files of a directory into another one, with all directories below it. If both
// have an entry with the same name, and not both entries are directories, replace decides: the
// moved entry replaces the other, or stays behind.
func mergeDirs(to, from string, replace bool) error {
	files, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, f := range files {
		source, target := filepath.Join(from, f.Name()), filepath.Join(to, f.Name())
		there, err := os.Lstat(target)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		switch taken := err == nil; {
		case taken && f.IsDir() && there.IsDir():
			if err := mergeDirs(target, source, replace); err != nil {
				return err
			}
			continue
		case taken && !replace:
			continue
		case taken && f.IsDir() != there.IsDir(): // Rename replaces a file with a file, but not a file with a directory
			if err := fileio.RemoveTree(target); err != nil {
				return err
			}
		}
		if err := os.Rename(source, target); err != nil {
			return err
		}
	}
	return nil
}

// lockArtifacts waits until no other agent, nor another attempt of this one, moves artifacts.
func lockArtifacts(root string) (unlock func(), err error) {
	f, err := os.OpenFile(filepath.Join(root, "artifacts", ".lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := fileio.Lock(f); err != nil {
		return nil, errors.Join(fmt.Errorf("locking %s: %w", f.Name(), err), f.Close())
	}
	return func() { _ = f.Close() }, nil // nothing was written
}

// RemoveArtifacts removes the artifacts that the workers of a home have kept of each sweep before its time.
func RemoveArtifacts(root string, before map[sweeps.SweepID]time.Time) error {
	all := filepath.Join(root, "artifacts")
	names, err := os.ReadDir(all)
	if len(names) == 0 || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	unlock, err := lockArtifacts(root)
	if err != nil {
		return err
	}
	defer unlock()
	for _, name := range names {
		list, _ := os.ReadDir(filepath.Join(all, name.Name())) // the lock is no directory
		for _, trial := range list {
			dir := filepath.Join(all, name.Name(), trial.Name())
			var owner sweeps.AttemptRef
			st, statErr := os.Stat(filepath.Join(dir, ownerFile))
			if statErr == nil && fileio.ReadJSON(filepath.Join(dir, ownerFile), &owner) == nil && st.ModTime().Before(before[owner.Sweep]) {
				err = errors.Join(err, fileio.RemoveTree(dir))
			}
		}
		if name.IsDir() {
			_ = os.Remove(filepath.Join(all, name.Name())) // fails if other sweeps have something there
		}
	}
	return err
}

// moveArtifactsAside frees the path of a trial's artifacts if it has those of another sweep with the same name. They may be the only copy.
func moveArtifactsAside(dir string, owner sweeps.AttemptRef) error {
	if err := os.Remove(dir); err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	aside := filepath.Join(filepath.Dir(dir)+"."+safeName(cmp.Or(string(owner.Sweep), "unknown")), filepath.Base(dir))
	if err := os.MkdirAll(aside, 0o755); err != nil {
		return err
	}
	if err := mergeDirs(aside, dir, true); err != nil {
		return err
	}
	return fileio.RemoveTree(dir)
}
