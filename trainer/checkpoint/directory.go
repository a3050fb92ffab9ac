package checkpoint

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/internal/fileio"
)

// DefaultKeep is the number of checkpoints that a directory keeps: the latest, and the one before it in case the latest
// turns out broken.
const DefaultKeep = 2

// A file's name is the step in decimal between prefix and suffix. Leading zeros make names sort like steps. While a
// file is being written, its name ends in tempSuffix.
const (
	prefix     = "step-"
	suffix     = ".ckpt"
	tempSuffix = ".tmp"
)

// Dir is a directory with the checkpoints of one training run. Only one process may use it at a time.
type Dir struct {
	Path     string
	Identity Identity
	// Keep is the number of checkpoints to keep; 0 stands for [DefaultKeep].
	Keep int
	// AdjustedParams are the parameters that may have other values in a checkpoint.
	AdjustedParams []string
}

// Latest returns the newest readable checkpoint of the directory, or nil if there is none. skipped has an error for each
// newer file that cannot be read; the next [Dir.Save] removes these files. If the checkpoint belongs to another
// training, err is a [*MismatchError]. Any other err means that the directory cannot be read.
func (f *Dir) Latest() (c *Checkpoint, skipped []error, err error) {
	files, err := f.listAndRemoveIncomplete()
	if err != nil {
		return nil, nil, err
	}
	for _, file := range files {
		path := filepath.Join(f.Path, file.name)
		b, err := os.ReadFile(path)
		if err == nil {
			c, err = Read(b)
		}
		if err != nil {
			skipped = append(skipped, fmt.Errorf("skipping checkpoint %s: %w", path, err))
			continue
		}
		if !c.Identity.withoutParams(f.AdjustedParams).equal(f.Identity.withoutParams(f.AdjustedParams)) {
			return nil, skipped, &MismatchError{Path: path, Want: f.Identity, Have: c.Identity}
		}
		return c, skipped, nil
	}
	return nil, skipped, nil
}

// ReadLatest reads the newest checkpoint in a directory, and changes nothing there. Unlike [Dir.Latest], it never falls back to an
// earlier checkpoint, which would be another model.
func ReadLatest(dir string) (*Checkpoint, error) {
	files, _, err := list(dir)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s has no checkpoint of a built-in trainer", dir)
	}
	path := filepath.Join(dir, files[0].name)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c, err := Read(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// Save writes a checkpoint, and then removes all but the newest ones up to its step. It also removes checkpoints of
// later steps: the training abandoned them when it resumed from an earlier one.
func (f *Dir) Save(c *Checkpoint) error {
	c.Identity = f.Identity
	if err := f.write(c); err != nil {
		return fmt.Errorf("saving a checkpoint of step %d in %s: %w", c.Step, f.Path, err)
	}
	files, err := f.listAndRemoveIncomplete()
	if err != nil {
		return err
	}
	keep := cmp.Or(f.Keep, DefaultKeep)
	var errs []error
	for _, file := range files {
		if file.step <= c.Step && keep > 0 {
			keep--
			continue
		}
		if err := os.Remove(filepath.Join(f.Path, file.name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, fmt.Errorf("removing an old checkpoint: %w", err))
		}
	}
	return errors.Join(errs...)
}

// FileName returns the name of the checkpoint file of a step.
func FileName(step int64) string { return fmt.Sprintf("%s%012d%s", prefix, step, suffix) }

// write puts a checkpoint under its name atomically.
func (f *Dir) write(c *Checkpoint) (err error) {
	name := filepath.Join(f.Path, FileName(c.Step))
	// All attempts at a step use the same temporary name. So what a crash leaves behind is overwritten, and does not
	// pile up.
	temp := name + tempSuffix
	file, err := os.OpenFile(temp, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(temp))
		}
	}()
	err = writeAndSync(file, c)
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	return fileio.RenameDurably(temp, name)
}

// syncInterval is the pause between the syncs of a file that is being written.
const syncInterval = 100 * time.Millisecond

// writeAndSync writes a checkpoint to disk. It also syncs during the write, because the system would otherwise leave the disk idle
// until gigabytes are waiting.
func writeAndSync(file *os.File, c *Checkpoint) error {
	written := make(chan error)
	go func() {
		w := bufio.NewWriterSize(file, 1<<18)
		written <- cmp.Or(Write(w, c), w.Flush())
	}()
	for {
		select {
		case err := <-written:
			return cmp.Or(err, file.Sync())
		case <-time.After(syncInterval):
			if err := file.Sync(); err != nil { // a later sync would not repeat the error
				return cmp.Or(<-written, err)
			}
		}
	}
}

type file struct {
	name string
	step int64
}

// listAndRemoveIncomplete returns the complete files of the directory, newest first. It removes the remains of interrupted writes.
func (f *Dir) listAndRemoveIncomplete() ([]file, error) {
	files, incomplete, err := list(f.Path)
	for _, name := range incomplete {
		if err := os.Remove(filepath.Join(f.Path, name)); err != nil {
			return nil, fmt.Errorf("removing an incomplete checkpoint: %w", err)
		}
	}
	return files, err
}

// list returns the complete files of a directory, newest first, and the names of interrupted writes.
func list(dir string) (files []file, incomplete []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("looking for checkpoints: %w", err)
	}
	for _, e := range entries {
		middle, ours := strings.CutPrefix(e.Name(), prefix)
		if !ours || e.IsDir() {
			continue
		}
		if strings.HasSuffix(middle, suffix+tempSuffix) {
			incomplete = append(incomplete, e.Name())
			continue
		}
		middle, complete := strings.CutSuffix(middle, suffix)
		step, err := strconv.ParseInt(middle, 10, 64)
		if !complete || err != nil || step < 0 {
			continue // not a checkpoint of this package
		}
		files = append(files, file{e.Name(), step})
	}
	slices.SortFunc(files, func(a, b file) int { return cmp.Compare(b.step, a.step) })
	return files, incomplete, nil
}
