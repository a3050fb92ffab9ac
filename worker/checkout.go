package worker

import (
	"fmt"
	"path/filepath"
	"strings"

	"swath/internal/chunk"
	"swath/sweeps"
	"swath/worker/bundle"
	"swath/worker/code"
)

// checkoutKey identifies a directory and the record that it is compared with. An edit of the sweep may bring another one.
type checkoutKey struct {
	sources     *sweeps.SourceText
	dir         string
	dataInPlace string // after an edit, the same directory may lead to a copy instead
}

// checkout returns the comparison of a directory with the sweep's recorded files; nil if it has none.
func (at *attempt) checkout(dir string) *code.Checkout {
	a, task := at.agent, at.task
	if task.Sources == nil {
		return nil
	}
	dataInPlace := a.cache.dataReadInPlace(task, dir)
	return a.provenances.checkouts.GetOrCompute(checkoutKey{task.Sources, dir, fmt.Sprint(dataInPlace)}, func() *code.Checkout {
		listings := map[string]*chunk.Directory{}
		for _, d := range dataInPlace {
			listings[d.Path] = a.cache.listSubmittedFiles(d, filepath.Join(dir, d.Path))
		}
		isProject := task.Trainer == "" && task.SavedFunctionDir() == "" && !a.cache.contains(dir) && (dir == task.WorkDir || hasProgram(dir, task))
		if !isProject {
			return code.NewCheckout(dir, task, listings, nil)
		}
		var named []any // the files that parameters name keep their text
		for _, f := range task.Sources.Files {
			if f.Role == sweeps.FileOfVersion && !code.IsScript(f.Path) {
				named = append(named, f.Path)
			}
		}
		return code.NewCheckout(dir, task, listings, func() sweeps.SourceText {
			return openProgram(dir, task).Record(code.RecordOptions{Task: task, Values: named})
		})
	})
}

// dataReadInPlace returns the uploaded data whose path in dir leads to the user's own files, not to a copy.
func (dc *dirCache) dataReadInPlace(task *sweeps.Task, dir string) (inPlace []sweeps.Data) {
	for _, d := range task.Data {
		target, err := filepath.EvalSymlinks(filepath.Join(dir, d.Path))
		cache, cacheErr := filepath.EvalSymlinks(dc.dir)
		isCopy := cacheErr == nil && strings.HasPrefix(target, cache+string(filepath.Separator))
		if bundle.IsDigest(d.Digest) && err == nil && !isCopy {
			inPlace = append(inPlace, d)
		}
	}
	return inPlace
}

// listSubmittedFiles lists the data at path without the files that it has gained since the submission; nil if that is not possible.
func (dc *dirCache) listSubmittedFiles(d sweeps.Data, path string) *chunk.Directory {
	if manifest, err := readManifest(filepath.Join(dc.dir, dataPrefix+d.Digest[:16], "manifest")); err == nil {
		listing, _ := findDataAt(manifest, d, path)
		return listing
	}
	// The manifest is fetched only if the fingerprint differs.
	if listing, err := chunk.Scan(path); err == nil && listing.Fingerprint() == d.Stamp {
		return listing
	}
	return nil
}

// codeMismatch says why a directory that is not the submitter's must not run in place of the submitted code; empty if it may.
func (at *attempt) codeMismatch(dir string) string {
	if c := at.checkout(dir); c != nil && at.task.SavedFunctionDir() == "" {
		return c.Mismatch()
	}
	return ""
}

// filesAtStart describes what the attempt found when it started; nil if the sweep records no files.
func (at *attempt) filesAtStart() (*sweeps.RunFiles, *sweeps.SourceText) {
	if at.visit == nil {
		return nil, nil
	}
	files := &sweeps.RunFiles{
		Sources: at.task.Sources.ID, Changes: at.visit.Changes, InSnapshot: at.program.snapshot != "", Mismatch: at.program.mismatch,
		WritesUnknown: true,
	}
	if at.visit.Texts != nil {
		files.Texts = at.visit.Texts.ID
	}
	return files, at.visit.Texts
}

// recordFileChanges records the files that were written while the attempt ran.
func (at *attempt) recordFileChanges(out sweeps.Outcome) {
	if at.visit == nil {
		return
	}
	changes := at.visit.End(out.Class == sweeps.ClassOK)
	at.mu.Lock()
	defer at.mu.Unlock()
	at.provenance = at.provenance.WithChanges(changes)
}
