package code

import (
	"cmp"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/sweeps"
)

// A file's stamp summarizes its metadata, and so changes with every write. Its digest summarizes its content, and is computed only when the
// stamp has changed. Each attempt scans the files when it begins and when it ends. A file that all attempts write is an output, not an edit.

// Checkout compares a directory with the files that a sweep has recorded. Its methods may be called by any goroutine.
type Checkout struct {
	dir         string
	sources     *sweeps.SourceText
	readSources func() sweeps.SourceText // reads the directory as the submitter did

	mu           sync.Mutex
	files        []*watchedFile
	changedFiles []*watchedFile // those that have ever differed or been written, in order of appearance
	codeScans    throttle
	dataScans    throttle
	isDataStable bool // no data changed during the attempt that ended last

	isOwnerKnown, isOwn bool   // isOwn caches isSubmittersDir
	mismatch            string // among the files that are compared only once

	texts             *sweeps.SourceText // of the changed files
	recordings        int                // how often texts was made
	areTextsCurrent   bool               // no content has changed since texts was made
	completedAttempts int
}

// watchedFile is a file, or a path of data.
type watchedFile struct {
	submitted     sweeps.SourceFile // as it was submitted
	stamp, digest string            // at the last scan
	writes        int               // how often the stamp has changed
	writers       int               // the completed attempts during which it did
	hasChanged    bool              // it is in changedFiles
	isOutput      bool              // every trial writes it, so it is no longer scanned
	isUploaded    bool              // data of which only the submitted files count
	listing       *chunk.Directory  // of data, when it got its digest
	grownStamp    string            // of data that has only gained files since then; otherwise empty
}

// NewCheckout returns the checkout of a task in a directory. If record is nil, the directory is a snapshot, and only its data can change.
// dataInPlace lists, by path, the submitted files of data that trials read in place although the coordinator has a copy.
func NewCheckout(dir string, task *sweeps.Task, dataInPlace map[string]*chunk.Directory, record func() sweeps.SourceText) *Checkout {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil { // paths may begin with ..
		dir = resolved
	}
	c := &Checkout{dir: dir, sources: task.Sources, readSources: record}
	for _, f := range task.Sources.Files {
		w := &watchedFile{submitted: f, digest: f.Digest}
		copied := slices.IndexFunc(task.Data, func(d sweeps.Data) bool { return d.Path == f.Path && d.Digest != "" })
		isCopiedData := f.Role == sweeps.FileOfData && copied >= 0
		switch {
		case isCopiedData:
			c.updateFile(w, "", task.Data[copied].Stamp)
			if listing := dataInPlace[f.Path]; listing != nil { // an edit reaches the trials that are running
				w.isUploaded, w.listing, w.stamp = true, listing, listing.Fingerprint()
				c.files = append(c.files, w)
			}
		case f.Role == sweeps.FileOfData, record != nil && (f.Role == sweeps.FileOfVersion || f.Role == sweeps.FileOfProject):
			c.files = append(c.files, w)
		}
	}
	return c
}

func (c *Checkout) abs(name string) string { return filepath.Join(c.dir, filepath.FromSlash(name)) }

// throttle spends at most 2% of the time on a scan, so that very short trials share one. The first ones get their own, unless it is slow.
type throttle struct {
	scans int
	next  time.Time
}

func (t *throttle) run(scan func()) (ran bool) {
	const unconditional, slow = 40, 100 * time.Millisecond
	began := time.Now()
	if began.Before(t.next) {
		return false
	}
	scan()
	t.scans++
	if t.scans > unconditional || (t.scans > 1 && time.Since(began) > slow) {
		t.next = time.Now().Add(50 * time.Since(began))
	}
	return true
}

func (c *Checkout) scanCode() {
	scan := func(files []*watchedFile) {
		for _, w := range files {
			if w.submitted.Role == sweeps.FileOfData || w.isOutput {
				continue
			}
			if info, stamp := stampOf(c.abs(w.submitted.Path)); stamp != w.stamp {
				_, digest := readContentAndDigest(c.abs(w.submitted.Path), info)
				c.areTextsCurrent = c.areTextsCurrent && digest == w.digest
				c.updateFile(w, stamp, digest)
			}
		}
	}
	if !c.codeScans.run(func() { scan(c.files) }) {
		scan(c.changedFiles) // otherwise, a file that every trial writes would not be recognized
	}
}

// scanData looks for changed data. Added files do not change its digest, because they are probably the trials' caches.
func (c *Checkout) scanData() {
	for _, w := range c.files {
		if w.submitted.Role != sweeps.FileOfData {
			continue
		}
		listing, err := chunk.Scan(c.abs(w.submitted.Path))
		if err != nil {
			continue // a trial may be writing there, and the next scan tells
		}
		switch stamp := listing.Fingerprint(); {
		case stamp == w.stamp: // unchanged
		case w.listing != nil && listing.HasAllFilesOf(w.listing):
			w.grownStamp = stamp
			c.markChanged(w)
		default:
			if w.isUploaded { // otherwise, a rewritten cache would make the edit look like the trials' output
				listing = listing.WithoutAddedFiles(w.listing)
			}
			w.listing, w.grownStamp = listing, ""
			c.updateFile(w, stamp, stamp)
		}
	}
}

func (c *Checkout) updateFile(w *watchedFile, stamp, digest string) {
	if w.stamp != "" {
		w.writes++
	}
	w.stamp, w.digest = stamp, digest
	if w.writes > 0 || digest != w.submitted.Digest {
		c.markChanged(w)
	}
}

func (c *Checkout) markChanged(w *watchedFile) {
	if !w.hasChanged {
		w.hasChanged = true
		c.changedFiles = append(c.changedFiles, w)
	}
}

// Mismatch says why the directory must not run in place of the code that was sent; empty if it may. The submitter's own directory always
// may, because a copy would not behave the same, and the results name its edits.
func (c *Checkout) Mismatch() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isOwn {
		return ""
	}
	c.scanCode()
	if !c.isOwnerKnown {
		c.isOwnerKnown = true
		c.isOwn = c.isSubmittersDir()
		if c.isOwn {
			return ""
		}
		c.mismatch = c.mismatchInOtherFiles()
	}
	for _, w := range c.changedFiles {
		if w.submitted.Role != sweeps.FileOfData && w.submitted.Digest != "" && w.digest != w.submitted.Digest {
			return "differs in " + w.submitted.Path
		}
	}
	return c.mismatch
}

// isSubmittersDir reports whether the sweep was submitted from this very directory. Hosts and paths say nothing on shared file systems and in
// containers. Git and editors rewrite some files without changing them, so half of the stamps suffice.
func (c *Checkout) isSubmittersDir() bool {
	unchanged, stamped := 0, 0
	for _, w := range c.files {
		if w.submitted.Role != sweeps.FileOfData && w.digest == w.submitted.Digest {
			unchanged++
			if w.stamp == w.submitted.Stamp {
				stamped++
			}
		}
	}
	inode, err := fileio.Inode(c.dir)
	return err == nil && inode == c.sources.Inode && stamped > 0 && 2*stamped >= unchanged
}

// mismatchInOtherFiles compares the files that are neither scripts nor configs, such as prompts.
func (c *Checkout) mismatchInOtherFiles() string {
	if c.sources.Partial {
		return "has too many files to compare"
	}
	for _, f := range c.sources.Files {
		if f.Role == sweeps.FileOfSnapshot && DigestOf(c.abs(f.Path)) != f.Digest {
			return "differs in " + f.Path
		}
	}
	return ""
}

// Visit is an attempt's use of a [Checkout].
type Visit struct {
	Changes []sweeps.FileChange // at its start
	Texts   *sweeps.SourceText  // of those files; nil for none

	checkout     *Checkout
	filesAtStart []watchedFile // changedFiles at its start
}

// Begin looks at the directory before an attempt starts.
func (c *Checkout) Begin() *Visit {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scanCode()
	c.dataScans.run(c.scanData)
	const maxRecordings = 200 // if trials write a file now and then, its digest must do
	if !c.areTextsCurrent && c.readSources != nil && c.recordings < maxRecordings {
		c.recordChanges()
	}
	v := &Visit{checkout: c, Texts: c.texts}
	for _, w := range c.changedFiles {
		v.filesAtStart = append(v.filesAtStart, *w)
	}
	v.Changes = v.changes()
	return v
}

// recordChanges reads the text of the changed files, and finds the scripts that were added since the submission.
func (c *Checkout) recordChanges() {
	const maxAdded = 200 // some programs copy their sources for each run
	known := map[string]*watchedFile{}
	for _, w := range c.files {
		known[w.submitted.Path] = w
	}
	var texts sweeps.SourceText
	for _, f := range c.readSources().Files {
		w := known[f.Path]
		isProjectInput := f.Role == sweeps.FileOfProject && (f.Tracked || !isConfig(f.Path))
		isInput := f.Role == sweeps.FileOfVersion || isProjectInput
		if w == nil && isInput && len(c.changedFiles) < maxAdded {
			w = &watchedFile{submitted: sweeps.SourceFile{Path: f.Path, Role: f.Role}}
			c.files = append(c.files, w)
			c.updateFile(w, f.Stamp, f.Digest)
		}
		if w != nil && f.Digest != w.submitted.Digest && !f.Omitted && !w.isOutput {
			texts.Files = append(texts.Files, f)
		}
	}
	c.texts = nil
	c.areTextsCurrent = true
	c.recordings++
	if len(texts.Files) > 0 {
		texts.ComputeID()
		c.texts = &texts
	}
}

// fileAtStart returns changedFiles[i] as the attempt found it.
func (v *Visit) fileAtStart(i int) watchedFile {
	if i < len(v.filesAtStart) {
		return v.filesAtStart[i]
	}
	return watchedFile{digest: v.checkout.changedFiles[i].submitted.Digest}
}

func (v *Visit) changes() (list []sweeps.FileChange) {
	for i, w := range v.checkout.changedFiles {
		initial := v.fileAtStart(i)
		change := sweeps.FileChange{Path: w.submitted.Path, Digest: initial.digest, GrownDigest: w.grownStamp}
		if w.isOutput {
			change = sweeps.FileChange{Path: change.Path, Digest: sweeps.DigestOutput, DigestAfter: sweeps.DigestOutput}
		} else if w.writes > initial.writes {
			change.DigestAfter = w.digest
		}
		if change.Digest != "" && (change.Digest != w.submitted.Digest || cmp.Or(change.DigestAfter, change.GrownDigest) != "") {
			list = append(list, change)
		}
	}
	return list
}

// hasDataChanged reports whether data was written, or has gained files, since Begin.
func (v *Visit) hasDataChanged() bool {
	for i, w := range v.checkout.changedFiles {
		initial := v.fileAtStart(i)
		hasChanged := w.writes > initial.writes || w.grownStamp != initial.grownStamp
		if w.submitted.Role == sweeps.FileOfData && hasChanged {
			return true
		}
	}
	return false
}

// End looks at the directory again, and returns the changes with the writes since Begin. completed says that the script ran to its end.
func (v *Visit) End(completed bool) []sweeps.FileChange {
	c := v.checkout
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scanCode()
	if !c.dataScans.run(c.scanData) && !c.isDataStable {
		c.scanData() // otherwise, what this trial wrote would later look like an edit
	}
	c.isDataStable = !v.hasDataChanged()
	if completed {
		c.completedAttempts++
		for i, w := range c.changedFiles {
			if w.writes > v.fileAtStart(i).writes {
				w.writers++
			}
			isAlwaysWritten := w.writers == c.completedAttempts && min(w.writers, w.writes) >= sweeps.SampledTrials
			// From then on, the attempts can share one record again. Data keeps its digest, which shows a later edit.
			if isAlwaysWritten && !IsScript(w.submitted.Path) && w.submitted.Role != sweeps.FileOfData {
				w.isOutput = true
			}
		}
	}
	return v.changes()
}
