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
// the machine's copy, made of hard links. What trials add there stays as long as what they write in a snapshot.

// clonePrefix returns how the names of a copy's clones begin.
func clonePrefix(copyDir string) string { return "clone-" + filepath.Base(copyDir) + "-" }

// cloneData returns the attempt's clone of the data that ensureDataCopy returned.
func (dc *dirCache) cloneData(at *attempt, tree string) (string, error) {
	info, err := os.Lstat(tree)
	if err != nil {
		return "", err
	}
	if !info.IsDir() || at.task.Trainer != "" { // a single file, the user's own directory, or a trainer that adds nothing
		return tree, nil
	}
	copyDir := filepath.Dir(tree)
	manifest := filepath.Join(copyDir, "manifest")
	name := clonePrefix(copyDir) + chunk.Digest(fmt.Appendf(nil, "%s %s", at.start.Ref.Sweep, at.task.Code.Digest))[:16]
	if err := at.recordDataUse(name); err != nil {
		return "", err
	}
	complete := func(dir string) bool {
		found := dc.fingerprintOfTree(dir, manifest)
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
		return tree, nil
	}
	return filepath.Join(dir, "tree"), err
}

// unlinkClones removes the data of an evicted copy from its clones. The copy has been moved from copyDir to gone.
func (dc *dirCache) unlinkClones(copyDir, gone string) {
	m, err := readManifest(filepath.Join(gone, "manifest"))
	if err != nil {
		return // the clones expire later
	}
	trees, _ := fileio.Glob(dc.dir, clonePrefix(copyDir)+"*", "tree") // the only error is a malformed pattern
	for _, tree := range trees {
		_ = m.RemoveSharedFiles(filepath.Join(gone, "tree"), tree) // what remains expires with the clone
		dc.forgetFingerprint(filepath.Dir(tree))
	}
}
