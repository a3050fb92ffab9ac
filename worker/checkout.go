package worker

import (
	"swath/sweeps"
	"swath/worker/code"
)

// checkoutKey identifies a directory and the record that it is compared with. An edit of the sweep may bring another one.
type checkoutKey struct {
	sources *sweeps.SourceText
	dir     string
}

// checkout returns the comparison of a directory with the sweep's recorded files; nil if it has none.
func (at *attempt) checkout(dir string) *code.Checkout {
	a, task := at.agent, at.task
	if task.Sources == nil {
		return nil
	}
	return a.provenances.checkouts.GetOrCompute(checkoutKey{task.Sources, dir}, func() *code.Checkout {
		isProject := task.Trainer == "" && task.SavedFunctionDir() == "" && !a.cache.contains(dir) && (dir == task.WorkDir || hasProgram(dir, task))
		if !isProject {
			return code.NewCheckout(dir, task, nil)
		}
		var named []any // the files that parameters name keep their text
		for _, f := range task.Sources.Files {
			if f.Role == sweeps.FileOfVersion && !code.IsScript(f.Path) {
				named = append(named, f.Path)
			}
		}
		return code.NewCheckout(dir, task, func() sweeps.SourceText {
			return openProgram(dir, task).Record(code.RecordOptions{Task: task, Values: named})
		})
	})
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
