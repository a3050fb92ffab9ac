package boltstore

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// artifactStore is the files.ArtifactStore in plain files. gathered/SWEEP/list has a line of JSON for each
// artifact; of two lines for the same artifact the later counts. The content is in gathered/SWEEP/INDEX/HASH. The
// file is named by a hash because trainers choose the names of artifacts, and this disk may not accept them. The
// artifacts directory of a home belongs to the workers.
type artifactStore struct {
	root     string
	readOnly bool

	mu          sync.Mutex // held while a list is written, or a content replaced
	isSizeKnown bool
	size        int64
}

// artifactDir is the directory in the home. listFile is the list in a sweep's directory.
const (
	artifactDir = "gathered"
	listFile    = "list"
	// linkSuffix ends the name of a large content that is a hard link to a worker's file.
	linkSuffix = ".link"
)

// artifactLine is a line of the list.
type artifactLine struct {
	Index   int64  `json:"i"`
	Name    string `json:"name"`
	Attempt int    `json:"attempt"`
	Size    int64  `json:"size"`
	SavedAt int64  `json:"saved"` // in milliseconds since 1970
	Worker  string `json:"worker,omitempty"`
	Kept    bool   `json:"kept"`             // the coordinator has a copy of the content
	Linked  bool   `json:"linked,omitempty"` // the content is in the file with linkSuffix, if that exists; Kept is false
	Deleted bool   `json:"gone,omitempty"`   // the artifact was deleted
}

func (s *artifactStore) sweepDir(id sweeps.SweepID) (string, error) {
	return filepath.Join(s.root, string(id)), checkFileName(string(id))
}

// contentPath returns the file with the content of an artifact.
func (s *artifactStore) contentPath(trial sweeps.TrialKey, name string) (string, error) {
	dir, err := s.sweepDir(trial.Sweep)
	hash := sha256.Sum256([]byte(name))
	return filepath.Join(dir, strconv.FormatInt(trial.Index, 10), hex.EncodeToString(hash[:16])), err
}

// Put implements files.ArtifactStore.
func (s *artifactStore) Put(a sweeps.Artifact, r io.Reader) error {
	path, err := s.contentPath(a.Ref.TrialKey, a.Name)
	if err != nil {
		return err
	}
	if s.readOnly {
		return storageError("write", path, syscall.EROFS)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return storageError("make the directory of", path, err)
	}
	partPath := ""
	a.Kept = r != nil
	if a.Kept {
		if partPath, a.Size, err = writePartFile(path, r, a.IsReplaced()); err != nil {
			return err
		}
	}
	return s.commitArtifact(a, path, partPath, newArtifactLine(a))
}

// Link implements files.ArtifactStore.
func (s *artifactStore) Link(a sweeps.Artifact, from string, modified time.Time, large bool) (linked bool, err error) {
	path, err := s.contentPath(a.Ref.TrialKey, a.Name)
	if err != nil || s.readOnly {
		return false, err
	}
	// A worker on another machine chooses from, so it must not reach any other file of the home.
	relativePath, ok := strings.CutPrefix(from, "worker/")
	if !ok || !filepath.IsLocal(relativePath) || !strings.HasSuffix(relativePath, "/artifacts/"+a.Name) || !filepath.IsLocal(a.Name) {
		return false, nil
	}
	workerDir := filepath.Join(filepath.Dir(s.root), "worker")
	source, err := statWithinDir(workerDir, relativePath)
	if err != nil || !source.Mode().IsRegular() || source.Size() != a.Size || !source.ModTime().Equal(modified) {
		return false, nil // the file is on another machine
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return false, storageError("make the directory of", path, err)
	}
	partPath := path + linkSuffix + partSuffix
	_ = os.Remove(partPath) // left by a crash
	if os.Link(filepath.Join(workerDir, relativePath), partPath) != nil {
		return false, nil // another file system, or one without hard links
	}
	defer func() { _ = os.Remove(partPath) }() // renaming a link onto the same file leaves both names
	if link, err := os.Lstat(partPath); err != nil || !os.SameFile(source, link) {
		return false, nil // the file was replaced meanwhile
	}

	// A small file counts as a copy. A large one gets linkSuffix, which keeps it out of the total size and of backups.
	a.Kept = !large
	if a.Kept {
		return true, s.commitArtifact(a, path, partPath, newArtifactLine(a))
	}
	line := newArtifactLine(a)
	line.Linked = true
	if err := os.Rename(partPath, path+linkSuffix); err != nil {
		return false, storageError("write", path, err)
	}
	return true, s.commitArtifact(a, path, "", line)
}

// statWithinDir describes a file below dir. Symbolic links must not lead out of dir.
func statWithinDir(dir, name string) (fs.FileInfo, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }() // it was only read
	return root.Lstat(name)
}

// Forget implements files.ArtifactStore.
func (s *artifactStore) Forget(a sweeps.Artifact) error {
	path, err := s.contentPath(a.Ref.TrialKey, a.Name)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return storageError("make the directory of", path, err)
	}
	a.Kept = false
	line := newArtifactLine(a)
	line.Deleted = true
	return s.commitArtifact(a, path, "", line)
}

// commitArtifact moves the content of a kept artifact from partPath to path, removes its earlier content, and appends its line to the list.
// partPath is empty if no content is kept, and equals path if the content was written in place.
func (s *artifactStore) commitArtifact(a sweeps.Artifact, path, partPath string, line artifactLine) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !line.Linked {
		_ = os.Remove(path + linkSuffix) // few artifacts have one
	}
	size, err := s.totalSize()
	if err != nil {
		return errors.Join(err, removePartFile(partPath))
	}
	if partPath != path { // otherwise there was no earlier content
		if info, err := os.Stat(path); err == nil {
			size -= info.Size()
		}
		if a.Kept {
			err = os.Rename(partPath, path)
		} else if err = os.Remove(path); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		if err != nil {
			return errors.Join(storageError("write", path, err), removePartFile(partPath))
		}
	}
	if a.Kept {
		size += a.Size
	}
	s.size = size
	return s.appendToList(a.Ref.Sweep, line)
}

// writePartFile writes a content to a temporary file beside path. If path does not exist, it writes
// there at once: no list names the content yet. Only a content without another copy must be durable.
func writePartFile(path string, r io.Reader, durable bool) (partPath string, size int64, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if errors.Is(err, fs.ErrExist) {
		f, err = os.CreateTemp(filepath.Dir(path), "*"+partSuffix)
	}
	if err != nil {
		return "", 0, storageError("write", path, err)
	}
	size, err = io.Copy(f, r)
	if durable && err == nil {
		err = errors.Join(f.Sync(), fileio.SyncDir(filepath.Dir(path)))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return "", 0, errors.Join(storageError("write", path, err), removePartFile(f.Name()))
	}
	return f.Name(), size, nil
}

func removePartFile(part string) error {
	if part == "" {
		return nil
	}
	return os.Remove(part)
}

func newArtifactLine(a sweeps.Artifact) artifactLine {
	return artifactLine{Index: a.Ref.Index, Name: a.Name, Attempt: a.Ref.Attempt, Size: a.Size, SavedAt: a.Saved.UnixMilli(), Worker: a.Worker, Kept: a.Kept}
}

// appendToList adds a line to the list of a sweep. The caller holds mu.
func (s *artifactStore) appendToList(id sweeps.SweepID, l artifactLine) (err error) {
	line, err := json.Marshal(l)
	if err != nil {
		return err
	}
	path := filepath.Join(s.root, string(id), listFile)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err == nil {
		// The first newline ends a line that a crash cut short. Readers skip the empty line
		// that it makes otherwise.
		_, err = f.Write(append(append([]byte{'\n'}, line...), '\n'))
		if err == nil && (sweeps.Artifact{Name: l.Name}).IsReplaced() {
			err = f.Sync()
		}
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return storageError("write", path, err)
	}
	return nil
}

// List implements files.ArtifactStore.
func (s *artifactStore) List(id sweeps.SweepID) ([]sweeps.Artifact, error) {
	return s.readList(id, true)
}

// readList reads the list of a sweep. withLinks says whether large linked contents count as kept.
func (s *artifactStore) readList(id sweeps.SweepID, withLinks bool) ([]sweeps.Artifact, error) {
	dir, err := s.sweepDir(id)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, listFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, storageError("read", path, err)
	}
	type key struct {
		index int64
		name  string
	}
	positions := map[key]int{}
	var list []sweeps.Artifact
	for text := range bytes.Lines(b) {
		var l artifactLine
		if json.Unmarshal(text, &l) != nil || l.Name == "" {
			continue // cut short by a crash
		}
		a := sweeps.Artifact{
			Ref:  sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: id, Index: l.Index}, Attempt: l.Attempt},
			Name: l.Name, Size: l.Size, Saved: time.UnixMilli(l.SavedAt), Worker: l.Worker, Kept: l.Kept,
		}
		if l.Linked && withLinks {
			content, _ := s.contentPath(a.Ref.TrialKey, a.Name) // the id was checked above
			_, err := os.Stat(content + linkSuffix)
			a.Kept = err == nil // a restored home has no links
		}
		if l.Deleted {
			a.Name = "" // replaces the earlier line, and is dropped below
		}
		k := key{l.Index, l.Name}
		if i, exists := positions[k]; exists {
			list[i] = a
			continue
		}
		positions[k] = len(list)
		list = append(list, a)
	}
	list = slices.DeleteFunc(list, func(a sweeps.Artifact) bool { return a.Name == "" })
	slices.SortFunc(list, sweeps.CompareArtifacts)
	return list, nil
}

// Open implements files.ArtifactStore.
func (s *artifactStore) Open(trial sweeps.TrialKey, name string) (io.ReadSeekCloser, error) {
	path, err := s.contentPath(trial, name)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		f, err = os.Open(path + linkSuffix)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: artifact %.200q of trial %d is not stored on the coordinator", sweeps.ErrNotFound, name, trial.Index)
	}
	if err != nil {
		return nil, storageError("read", path, err)
	}
	return f, nil
}

// Size implements files.ArtifactStore.
func (s *artifactStore) Size() (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.totalSize()
}

// totalSize returns the size of all contents, and computes it only the first time. The caller holds mu.
func (s *artifactStore) totalSize() (int64, error) {
	if s.isSizeKnown {
		return s.size, nil
	}
	size := int64(0)
	err := s.forEachArtifact(func(a sweeps.Artifact) {
		if a.Kept {
			size += a.Size
		}
	})
	s.size = size
	s.isSizeKnown = err == nil
	return size, err
}

// forEachArtifact calls fn with the artifacts of all sweeps.
func (s *artifactStore) forEachArtifact(fn func(sweeps.Artifact)) error {
	entries, err := os.ReadDir(s.root)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return storageError("read", s.root, err)
	}
	for _, e := range entries {
		list, err := s.readList(sweeps.SweepID(e.Name()), false)
		if err != nil {
			return err
		}
		for _, a := range list {
			fn(a)
		}
	}
	return nil
}

// ListCopies implements files.ArtifactStore.
func (s *artifactStore) ListCopies() (kept []sweeps.Artifact, err error) {
	err = s.forEachArtifact(func(a sweeps.Artifact) {
		if a.Kept {
			kept = append(kept, a)
		}
	})
	slices.SortStableFunc(kept, func(a, b sweeps.Artifact) int { return cmp.Compare(a.Saved.UnixMilli(), b.Saved.UnixMilli()) })
	return kept, err
}

// Evict implements files.ArtifactStore.
func (s *artifactStore) Evict(a sweeps.Artifact) error {
	path, err := s.contentPath(a.Ref.TrialKey, a.Name)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if info, err := os.Stat(path); err != nil || info.Size() != a.Size {
		return nil // it was removed or replaced
	}
	if err := os.Remove(path); err != nil {
		return storageError("remove", path, err)
	}
	s.size -= a.Size
	a.Kept = false
	return s.appendToList(a.Ref.Sweep, newArtifactLine(a))
}

// Remove implements files.ArtifactStore.
func (s *artifactStore) Remove(id sweeps.SweepID) error {
	dir, err := s.sweepDir(id)
	if err != nil {
		return err
	}
	if s.readOnly {
		return storageError("remove", dir, syscall.EROFS)
	}
	defer s.invalidateSize()
	if err := os.RemoveAll(dir); err != nil {
		return storageError("remove", dir, err)
	}
	return nil
}

// invalidateSize makes the next call of totalSize compute it again.
func (s *artifactStore) invalidateSize() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isSizeKnown = false
}
