//go:build linux && system

package faults_test

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/sharedstore"
)

// copies returns the intact checkpoints on all machines. It searches in the order in which they move, so that a checkpoint that is
// copied and then deleted during the search is found in one of the two places.
func (c *cluster) copies() (found []checkpoint) {
	for _, w := range c.workers {
		found = append(found, copiesBelow(w.home)...)
	}
	return slices.Concat(found, c.handedOverCopies(), storedCopies(c.coordinator.home, func(string) bool { return true }), c.sharedCopies(), c.replacedCopies())
}

// replacedCopies returns the checkpoints that a rerun has kept as artifacts. swath reruns trials itself if it takes the user's edits of a
// model for theirs. The store names an artifact's file by a digest.
func (c *cluster) replacedCopies() (found []checkpoint) {
	eachFile(filepath.Join(c.coordinator.home, "gathered"), func(_ string, content []byte) {
		found = append(found, inFile("state", content)...)
	})
	return found
}

func (c *cluster) handedOverCopies() (found []checkpoint) {
	for _, dir := range c.handovers() {
		found = append(found, copiesBelow(dir)...)
	}
	return found
}

// sharedCopies returns the checkpoints on shared storage that the coordinator's home refers to. Any other file there is of no use.
func (c *cluster) sharedCopies() (found []checkpoint) {
	eachFile(c.path("shared"), func(name string, content []byte) {
		digest := fmt.Sprintf("%x", sha256.Sum256(content))
		var at sharedstore.Copy
		if fileio.ReadJSON(filepath.Join(c.coordinator.home, "checkpoints", "shared", digest), &at) == nil && name == fmt.Sprintf("%s.%016x", digest, at.Serial) {
			found = append(found, inBundle(content)...)
		}
	})
	return found
}

// ownSharedFiles returns the files that the coordinator must delete eventually: all but those of the homes that it was restored from.
func (r *run) ownSharedFiles() []string {
	namespaces := r.glob(r.path("shared", "*", "*-*"))
	if len(namespaces) == 0 {
		return nil
	}
	return r.glob(filepath.Join(slices.Max(namespaces), "*"))
}

// copiesBelow returns the checkpoints anywhere below a directory, as files or in bundles.
func copiesBelow(dir string) (found []checkpoint) {
	eachFile(dir, func(name string, content []byte) {
		found = slices.Concat(found, inFile(name, content), inBundle(content))
	})
	return found
}

// storedCopies returns the checkpoints in the selected bundles of a coordinator's store. A bundle under another name than its digest is
// incomplete or damaged.
func storedCopies(home string, selected func(digest string) bool) (found []checkpoint) {
	eachFile(filepath.Join(home, "checkpoints"), func(name string, content []byte) {
		if selected(name) && name == fmt.Sprintf("%x", sha256.Sum256(content)) {
			found = append(found, inBundle(content)...)
		}
	})
	return found
}

// eachFile reads the regular files below a directory. It ignores errors, because files are moved and deleted concurrently.
func eachFile(dir string, visit func(name string, content []byte)) {
	filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			content, _ := os.ReadFile(path)
			visit(d.Name(), content)
		}
		return nil
	})
}

func inFile(name string, content []byte) []checkpoint {
	if !strings.HasPrefix(name, "state") {
		return nil
	}
	if c, ok := parseCheckpoint(string(content)); ok {
		return []checkpoint{c}
	}
	return nil
}

func inBundle(content []byte) (found []checkpoint) {
	archive := tar.NewReader(bytes.NewReader(content))
	for {
		header, err := archive.Next()
		if err != nil {
			return found
		}
		if file, err := io.ReadAll(archive); err == nil {
			found = append(found, inFile(filepath.Base(header.Name), file)...)
		}
	}
}

// covers reports whether one of the copies is the wanted checkpoint, or a later one of the same trial.
func covers(copies []checkpoint, want checkpoint) bool {
	return slices.ContainsFunc(copies, func(c checkpoint) bool {
		return c.index == want.index && c.x == want.x && c.seed == want.seed && c.compare(want) >= 0
	})
}

// missing returns the wanted checkpoints that no copy covers. A search can overlook a directory that is renamed meanwhile, but a
// directory is not renamed during each of several searches.
func (c *cluster) missing(wanted []checkpoint) []checkpoint {
	wanted = slices.Clone(wanted)
	for try := 0; try < 6 && len(wanted) > 0; try++ {
		time.Sleep(time.Duration(try) * 5 * time.Millisecond)
		copies := c.copies()
		wanted = slices.DeleteFunc(wanted, func(want checkpoint) bool { return covers(copies, want) })
	}
	return wanted
}
