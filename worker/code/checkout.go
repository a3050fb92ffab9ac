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

// Checkout compares a directory with the files that a sweep has recorded. Its methods may be called by any goroutine.
type Checkout struct {
	dir     string
	sources *sweeps.SourceText
	record  func() sweeps.SourceText // reads the directory as the submitter did

	mu      sync.Mutex
	files   []*watched
	varying []*watched // those that have ever differed or been written, in order of appearance
	code    throttle
	data    throttle

	judged, isOwn bool
	mismatch      string // among the files that are compared only once

	texts      *sweeps.SourceText // of the changed files
	recordings int
	isRecorded bool // no content has changed since texts was made
	completed  int  // attempts
}

// watched is a file, or a path of data.
type watched struct {
	recorded      sweeps.SourceFile
	stamp, digest string
	writes        int // how often the stamp has changed
	writers       int // the completed attempts during which it did
	isVarying     bool
	isOutput      bool
	listing       *chunk.Folder // of data, when it got its digest
	grown         string
}

// NewCheckout returns the checkout of a task in a directory. If record is nil, the directory is a snapshot, and only its data can change.
func NewCheckout(dir string, task *sweeps.Task, record func() sweeps.SourceText) *Checkout {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil { // paths may begin with ..
		dir = resolved
	}
	c := &Checkout{dir: dir, sources: task.Sources, record: record}
	for _, f := range task.Sources.Files {
		w := &watched{recorded: f, digest: f.Digest}
		copied := slices.IndexFunc(task.Data, func(d sweeps.Data) bool { return d.Path == f.Path && d.Digest != "" })
		switch {
		case f.Role == sweeps.FileOfData && copied >= 0: // trials always get that copy
			c.set(w, "", task.Data[copied].Stamp)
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

func (t *throttle) run(scan func()) bool {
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

func (c *Checkout) lookAtCode() {
	look := func(files []*watched) {
		for _, w := range files {
			if w.recorded.Role == sweeps.FileOfData || w.isOutput {
				continue
			}
			if info, stamp := stampOf(c.abs(w.recorded.Path)); stamp != w.stamp {
				_, digest := contentOf(c.abs(w.recorded.Path), info)
				c.isRecorded = c.isRecorded && digest == w.digest
				c.set(w, stamp, digest)
			}
		}
	}
	if !c.code.run(func() { look(c.files) }) {
		look(c.varying) // otherwise, a file that every trial writes would not be recognized
	}
}

// lookAtData takes files that appear while the sweep runs for the trials' caches.
func (c *Checkout) lookAtData() {
	for _, w := range c.files {
		if w.recorded.Role != sweeps.FileOfData || w.isOutput {
			continue
		}
		listing, err := chunk.Scan(c.abs(w.recorded.Path))
		if err != nil {
			continue // a trial may be writing there, and the next look tells
		}
		switch stamp := listing.Fingerprint(); {
		case stamp == w.stamp:
		case w.listing != nil && listing.Keeps(w.listing):
			w.grown = stamp
			c.vary(w)
		default:
			w.listing, w.grown = listing, ""
			c.set(w, stamp, stamp)
		}
	}
}

func (c *Checkout) set(w *watched, stamp, digest string) {
	if w.stamp != "" {
		w.writes++
	}
	w.stamp, w.digest = stamp, digest
	if w.writes > 0 || digest != w.recorded.Digest {
		c.vary(w)
	}
}

func (c *Checkout) vary(w *watched) {
	if !w.isVarying {
		w.isVarying, c.varying = true, append(c.varying, w)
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
	if c.lookAtCode(); !c.judged {
		c.judged, c.isOwn = true, c.isSubmitters()
		if c.isOwn {
			return ""
		}
		c.mismatch = c.compareRest()
	}
	for _, w := range c.varying {
		if w.recorded.Role != sweeps.FileOfData && w.recorded.Digest != "" && w.digest != w.recorded.Digest {
			return "differs in " + w.recorded.Path
		}
	}
	return c.mismatch
}

// isSubmitters reports whether the sweep was submitted from this very directory. Hosts and paths say nothing on shared file systems and in
// containers. Git and editors rewrite some files without changing them, so half of the stamps suffice.
func (c *Checkout) isSubmitters() bool {
	unchanged, stamped := 0, 0
	for _, w := range c.files {
		if w.recorded.Role != sweeps.FileOfData && w.digest == w.recorded.Digest {
			unchanged++
			if w.stamp == w.recorded.Stamp {
				stamped++
			}
		}
	}
	inode, err := fileio.Inode(c.dir)
	return err == nil && inode == c.sources.Inode && stamped > 0 && 2*stamped >= unchanged
}

// compareRest compares the files that are neither scripts nor configs, such as prompts.
func (c *Checkout) compareRest() string {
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

	checkout *Checkout
	before   []watched // the varying files at its start
}

// Begin looks at the directory before an attempt starts.
func (c *Checkout) Begin() *Visit {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lookAtCode()
	c.data.run(c.lookAtData)
	const mostRecordings = 200 // if trials write a file now and then, its digest must do
	if !c.isRecorded && c.record != nil && c.recordings < mostRecordings {
		c.recordChanges()
	}
	v := &Visit{checkout: c, Texts: c.texts}
	for _, w := range c.varying {
		v.before = append(v.before, *w)
	}
	v.Changes = v.changes()
	return v
}

// recordChanges reads the text of the changed files, and finds the scripts that were added since the submission.
func (c *Checkout) recordChanges() {
	const mostAdded = 200 // some programs copy their sources for each run
	known := map[string]*watched{}
	for _, w := range c.files {
		known[w.recorded.Path] = w
	}
	var texts sweeps.SourceText
	for _, f := range c.record().Files {
		w := known[f.Path]
		isProjectInput := f.Role == sweeps.FileOfProject && (f.Tracked || !isConfig(f.Path))
		isInput := f.Role == sweeps.FileOfVersion || isProjectInput
		if w == nil && isInput && len(c.varying) < mostAdded {
			w = &watched{recorded: sweeps.SourceFile{Path: f.Path, Role: f.Role}}
			c.files = append(c.files, w)
			c.set(w, f.Stamp, f.Digest)
		}
		if w != nil && f.Digest != w.recorded.Digest && !f.Omitted && !w.isOutput {
			texts.Files = append(texts.Files, f)
		}
	}
	c.texts = nil
	c.isRecorded = true
	c.recordings = c.recordings + 1
	if len(texts.Files) > 0 {
		texts.Identify()
		c.texts = &texts
	}
}

// atStart returns a varying file as the attempt found it.
func (v *Visit) atStart(i int) watched {
	if i < len(v.before) {
		return v.before[i]
	}
	return watched{digest: v.checkout.varying[i].recorded.Digest}
}

func (v *Visit) changes() (list []sweeps.FileChange) {
	for i, w := range v.checkout.varying {
		was := v.atStart(i)
		change := sweeps.FileChange{Path: w.recorded.Path, Digest: was.digest, Grown: w.grown}
		if w.isOutput {
			change = sweeps.FileChange{Path: change.Path, Digest: sweeps.DigestOutput, After: sweeps.DigestOutput}
		} else if w.writes > was.writes {
			change.After = w.digest
		}
		if change.Digest != "" && (change.Digest != w.recorded.Digest || cmp.Or(change.After, change.Grown) != "") {
			list = append(list, change)
		}
	}
	return list
}

// End looks at the directory again, and returns the changes with the writes since Begin. completed says that the script ran to its end.
func (v *Visit) End(completed bool) []sweeps.FileChange {
	c := v.checkout
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lookAtCode()
	c.data.run(c.lookAtData)
	if completed {
		c.completed++
		for i, w := range c.varying {
			if w.writes > v.atStart(i).writes {
				w.writers++
			}
			isAlwaysWritten := w.writers == c.completed && min(w.writers, w.writes) >= sweeps.SampledTrials
			// From then on, the attempts can share one record again.
			if isAlwaysWritten && !IsScript(w.recorded.Path) {
				w.isOutput = true
			}
		}
	}
	return v.changes()
}
