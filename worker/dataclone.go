package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"swath/internal/chunk"
	"swath/internal/fileio"
)

// Scripts often write caches beside their data, and permissions do not stop root. So each sweep and version of its code gets a clone of
// the machine's copy, in which small files are writable copies and the others are hard links. What trials write there stays as long as
// what they write in a snapshot. Other clones and other workers only ever read from the machine's copy.

// clonePrefix returns how the names of a copy's clones begin.
func clonePrefix(copyDir string) string { return "clone-" + filepath.Base(copyDir) + "-" }

// cloneData returns the attempt's clone of the data that ensureDataCopy returned. file is its name if it is a single file.
func (dc *dirCache) cloneData(at *attempt, path, file string) (string, error) {
	tree := path
	if file != "" {
		tree = filepath.Dir(path)
	}
	// The user's own directory is not reached through the link, which a copy replaces after an edit, even while trials run.
	if usersDir, err := os.Readlink(tree); err == nil {
		return filepath.Join(usersDir, file), nil
	}
	if at.task.Trainer != "" { // it writes nothing
		return path, nil
	}
	copyDir := filepath.Dir(tree)
	manifest := filepath.Join(copyDir, "manifest")
	name := clonePrefix(copyDir) + chunk.Digest(fmt.Appendf(nil, "%s %s", at.start.Ref.Sweep, at.task.Code.Digest))[:16]
	if err := at.recordDataUse(name); err != nil {
		return "", err
	}
	complete := func(dir string) bool {
		found := dc.cachedFingerprintOf(dir, func() (*chunk.Directory, error) {
			m, err := readManifest(manifest)
			if err != nil {
				return nil, err
			}
			return m.StatClone(tree, filepath.Join(dir, "tree"))
		})
		return found != "" && found == dc.fingerprintOfCopy(copyDir)
	}
	waiting := func() { at.setWaitReason("worker " + at.agent.cfg.Name + " is linking the data") }
	dir, _, err := dc.ensure(at, name, complete, waiting, func(ctx context.Context, dir string) error {
		defer dc.forgetFingerprint(dir)
		m, err := readManifest(manifest)
		if err != nil {
			return err
		}
		return m.Clone(ctx, tree, filepath.Join(dir, "tree"))
	})
	if linkErr := (*os.LinkError)(nil); errors.As(err, &linkErr) { // some file systems have no hard links
		at.log.Info("cannot clone the data, so the trial uses the read-only copy that all sweeps share", "err", err)
		return path, nil
	}
	return filepath.Join(dir, "tree", file), err
}

// unlinkClones removes the data of an evicted copy from its clones. The copy has been moved from copyDir to gone.
func (dc *dirCache) unlinkClones(copyDir, gone string) {
	m, err := readManifest(filepath.Join(gone, "manifest"))
	if err != nil {
		return // the clones expire later
	}
	trees, _ := fileio.Glob(dc.dir, clonePrefix(copyDir)+"*", "tree") // the only error is a malformed pattern
	for _, tree := range trees {
		_ = m.RemoveUnchangedFiles(filepath.Join(gone, "tree"), tree) // what remains expires with the clone
		dc.forgetFingerprint(filepath.Dir(tree))
	}
}
