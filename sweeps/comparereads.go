package sweeps

// This file is the rule for inputs: results are not comparable if their attempts read different content of a file that no trial writes.
// [RunFiles.Reads] names the record of an attempt's reads.

// readHistory has what all states together show about the files that Python has read.
type readHistory struct {
	isWritten     map[string]bool // by trials; it has all files that were read
	newestDigests map[string]string
	changeCache   map[*SourceText][]string // most attempts share their record
}

func newReadHistory(states []CodeState) *readHistory {
	h := &readHistory{isWritten: map[string]bool{}, newestDigests: map[string]string{}, changeCache: map[*SourceText][]string{}}
	// Python does not see what native code writes. But unlike a user's edit, such a write happens during every complete attempt that reads the file.
	isChanging, wasLeftAlone := map[string]bool{}, map[string]bool{}
	isCounted := map[*SourceText]bool{}
	for _, s := range states {
		if s.Reads == nil || isCounted[s.Reads] {
			continue
		}
		isCounted[s.Reads] = s.Completed
		for _, f := range s.Reads.Files {
			h.isWritten[f.Path] = h.isWritten[f.Path] || f.Digest == DigestOutput
			if f.Role == FileReadWhileWritten {
				isChanging[f.Path] = true
			} else if s.Completed {
				wasLeftAlone[f.Path] = true
			}
		}
	}
	for file := range isChanging {
		h.isWritten[file] = h.isWritten[file] || !wasLeftAlone[file]
	}
	return h
}

// isKnown reports whether an attempt's record has a file, so that this rule decides about it.
func (h *readHistory) isKnown(file string) bool {
	_, has := h.isWritten[file]
	return has
}

// changedSince returns the inputs that differ from the newest state that has read them. It must be called with the states in their order.
func (h *readHistory) changedSince(s CodeState) (changed []string) {
	changed, isKnown := h.changeCache[s.Reads]
	if isKnown || s.Reads == nil {
		return changed
	}
	for _, f := range s.Reads.Files {
		if newest, has := h.newestDigests[f.Path]; !has {
			h.newestDigests[f.Path] = f.Digest
		} else if newest != f.Digest && !h.isWritten[f.Path] {
			changed = append(changed, f.Path)
		}
	}
	h.changeCache[s.Reads] = changed
	return changed
}

// InputsOfResults returns the files that the results among some states have read, and that no trial writes.
func InputsOfResults(states []CodeState) (paths []string) {
	h := newReadHistory(states)
	for _, s := range states {
		if s.Use == StateResult {
			h.changedSince(s)
		}
	}
	for file := range h.newestDigests {
		if !h.isWritten[file] {
			paths = append(paths, file)
		}
	}
	return sortedCleanPaths(paths)
}
