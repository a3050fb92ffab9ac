package upload

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// Artifacts come to the coordinator while a trial runs, so that the images of an epoch can be seen
// before the next one ends. One goroutine looks for new files in the artifact directories and uploads
// them, many in one call. The files themselves stay on the worker.

// Gatherer takes artifacts to the coordinator; *wire.Client is one.
type Gatherer interface {
	// UploadArtifacts returns when all files are recorded. moved is called whenever the upload makes
	// progress.
	UploadArtifacts(ctx context.Context, worker sweeps.WorkerID, files []wire.ArtifactFile, moved func()) error
}

const (
	// quietFor is how long a file of a running trial must be unchanged before it is uploaded.
	// The time doubles after each upload of the file, so that a growing log is not sent again
	// and again.
	quietFor = time.Second
	// gatherShare limits the share of time that looking for files takes: the next look waits
	// gatherShare times as long as the last one took.
	gatherShare = 50
	// gatherFiles and gatherBytes are roughly how much is uploaded in one call.
	gatherFiles = 1000
	gatherBytes = 16 << 20
	// MaxArtifacts is how many files of a trial are uploaded at most.
	MaxArtifacts = 10_000
	// unsupportedPause is the pause before artifacts are offered again to a coordinator that is too old to
	// accept them.
	unsupportedPause = time.Minute
)

// gathering is the state of an attempt's artifact uploads. Only the goroutine that gathers uses it.
type gathering struct {
	looked time.Time           // see isDue
	next   time.Time           // when to look for files again
	sent   map[string]sentFile // by name
	full   bool                // more than MaxArtifacts were found
	failed int                 // how often the coordinator failed to take them, in a row
}

// sentFile is a file as it was when it was uploaded.
type sentFile struct {
	size     int64
	modified time.Time
	times    int // how often it was uploaded
}

// gathered are an attempt's new files.
type gathered struct {
	at    *Attempt
	final bool // the attempt has ended, and its end waits for them
	files []wire.ArtifactFile
	state []sentFile
	names int // how many of the files are uploaded for the first time
}

// gatherArtifacts uploads artifacts until ctx is done.
func (u *Uploader) gatherArtifacts(ctx context.Context) {
	if u.Gatherer == nil {
		return
	}
	tick := time.NewTicker(u.Gather)
	defer tick.Stop()
	var refused time.Time // when the coordinator said that it is too old
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-u.gathering:
		}
		old := time.Since(refused) < unsupportedPause
		var batch []gathered
		files, size := 0, int64(0)
		flush := func() {
			if len(batch) > 0 && u.upload(ctx, batch) {
				refused, old = time.Now(), true
			}
			batch, files, size = nil, 0, 0
		}
		for _, at := range u.current() {
			_, need := at.needs()
			g := gathered{at: at, final: need == last}
			if need == nothing || (need == latest && !at.isDue(&at.gathering.looked)) {
				continue
			}
			if old {
				at.artifactsDone(g.final)
				continue
			}
			if g.look(); len(g.files) == 0 {
				at.artifactsDone(g.final)
				continue
			}
			batch = append(batch, g)
			files += len(g.files)
			for _, f := range g.files {
				size += f.Size
			}
			if files >= gatherFiles || size >= gatherBytes {
				flush()
			}
		}
		flush()
	}
}

// look finds the files that are new, or changed since they were uploaded.
func (g *gathered) look() {
	at, began := g.at, time.Now()
	s := &at.gathering
	if !g.final && began.Before(s.next) {
		return
	}
	dir := exec.ArtifactDir(at.Dir)
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, _ error) error { // what cannot be read is left out
		switch {
		case d == nil, path == dir:
			return nil
		case strings.HasPrefix(d.Name(), ".") && d.IsDir():
			return fs.SkipDir
		case strings.HasPrefix(d.Name(), "."), !d.Type().IsRegular():
			return nil
		}
		if info, err := d.Info(); err == nil { // else it was removed meanwhile
			g.add(dir, path, info, began)
		}
		return nil
	})
	if g.final {
		g.addRemoved(dir)
	}
	s.next = time.Now().Add(gatherShare * time.Since(began))
}

// addRemoved adds the large files that the script has deleted since they were recorded, such as old checkpoints. Their records would
// make the trial's artifacts look incomplete.
func (g *gathered) addRemoved(dir string) {
	for name, was := range g.at.gathering.sent {
		if was.size < sweeps.MinLinkedArtifact {
			continue
		}
		if _, err := os.Lstat(filepath.Join(dir, name)); errors.Is(err, fs.ErrNotExist) {
			g.files = append(g.files, wire.ArtifactFile{Artifact: sweeps.Artifact{Ref: g.at.Ref, Name: name, Size: was.size}, Removed: true})
			g.state = append(g.state, was)
		}
	}
}

// add adds a file of the artifact directory, unless it has not changed since its upload, or is being
// written.
func (g *gathered) add(dir, path string, info fs.FileInfo, now time.Time) {
	name, err := filepath.Rel(dir, path)
	was := g.at.gathering.sent[filepath.ToSlash(name)]
	sent := was.times > 0 && was.size == info.Size() && was.modified.Equal(info.ModTime())
	var offer *wire.ArtifactOffer
	if g.final && info.Size() >= sweeps.MinLinkedArtifact { // only now, because a linked file must not change any more
		inHome, _ := filepath.Rel(g.at.up.Home, path) // without a path, the file is copied
		offer = &wire.ArtifactOffer{Path: filepath.ToSlash(inHome), Modified: info.ModTime(), Sent: sent, Finished: g.at.finished()}
	}
	isUpToDate := sent && offer == nil
	isBeingWritten := !g.final && now.Sub(info.ModTime()) < quietFor<<min(was.times, 20)
	if err != nil || isUpToDate || isBeingWritten {
		return
	}
	if was.times == 0 {
		if s := &g.at.gathering; len(s.sent)+g.names >= MaxArtifacts {
			if !s.full {
				g.at.Log.Warn("the attempt has too many artifacts; the rest remain in this worker's home directory", "uploaded", MaxArtifacts)
			}
			s.full = true
			return
		}
		g.names++
	}
	g.files = append(g.files, wire.ArtifactFile{
		Artifact: sweeps.Artifact{Ref: g.at.Ref, Name: filepath.ToSlash(name), Size: info.Size(), Worker: g.at.up.Name},
		Open:     func() (io.ReadCloser, error) { return os.OpenInRoot(dir, name) },
		Offer:    offer,
	})
	g.state = append(g.state, sentFile{info.Size(), info.ModTime(), was.times + 1})
}

// upload sends a batch, and reports whether the coordinator is too old to take it.
func (u *Uploader) upload(ctx context.Context, batch []gathered) (old bool) {
	var files []wire.ArtifactFile
	for _, g := range batch {
		files = append(files, g.files...)
	}
	err := u.Gatherer.UploadArtifacts(ctx, u.Worker, files, u.progressed)
	if ctx.Err() != nil || errors.Is(err, sweeps.ErrUnavailable) {
		return false // it is tried again
	}
	old = errors.Is(err, errors.ErrUnsupported)
	for _, g := range batch {
		s := &g.at.gathering
		if err != nil && !old {
			s.failed++
			if s.failed < MaxTries {
				continue
			}
			g.at.Log.Warn("uploading artifacts failed repeatedly; they remain in this worker's home directory", "files", len(g.files), "err", err)
		}
		s.failed = 0
		if s.sent == nil {
			s.sent = map[string]sentFile{}
		}
		for i, f := range g.files {
			s.sent[f.Name] = g.state[i]
		}
		g.at.artifactsDone(g.final)
	}
	return old
}

// leftArtifacts reports whether anything is in the artifact directory.
func (at *Attempt) leftArtifacts() bool {
	return at.up.Gatherer != nil && at.Dir != "" && !isEmpty(exec.ArtifactDir(at.Dir))
}

// artifactsDone says that the artifacts of an attempt that has ended have arrived, or never will.
func (at *Attempt) artifactsDone(final bool) {
	if !final {
		return
	}
	at.set(func() { at.artifacts = nothing })
	nudge(at.Changed)
}
