package view

import (
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"swath/sweeps"
	"swath/worker/code"
)

// maxHidden bounds the work if a listed directory has very many files.
const maxHidden = 10_000

// HiddenFiles returns the user's files that the outputs hide from the trials of a working directory, as paths relative to it. more says that
// the list is incomplete.
func HiddenFiles(dir string, outputs sweeps.Outputs) (files []string, more bool) {
	var s state
	if s.chooseLayout(Project{Dir: dir, Root: dir, Outputs: outputs}) != nil {
		return nil, false // the trials report it
	}
	more = s.eachHiddenFile(func(name string, _ fs.FileInfo) {
		files = append(files, relativeName(s.inProject(s.Work), s.inProject(name)))
	})
	return files, more
}

// eachHiddenFile visits the project's files at the output paths, except source files and placeholders such as .gitkeep. It follows the
// links that lead to outputs, as the view does.
func (s *state) eachHiddenFile(visit func(name string, info fs.FileInfo)) (more bool) {
	left := maxHidden
	for queue := []string{"."}; len(queue) > 0; queue = queue[1:] {
		dir := queue[0]
		entries, _ := os.ReadDir(s.inProject(dir)) // what cannot be read is hidden anyway
		for _, e := range entries {
			name := path.Join(dir, e.Name())
			isOutput := s.Outputs.Covers(name)
			leadsToOutput := s.Outputs.MayBeInside(name)
			if (!isOutput && !leadsToOutput) || e.Name() == "__pycache__" {
				continue
			}
			left--
			if left < 0 {
				return true
			}
			switch info, err := os.Stat(s.inProject(name)); {
			case err != nil: // it is gone, or a dangling link
			case info.IsDir() && (e.IsDir() || leadsToOutput || !s.Outputs.Covers(dir)):
				queue = append(queue, name)
			case isOutput && !code.IsScript(name) && !strings.HasPrefix(filepath.Base(name), ".git"):
				visit(name, info)
			}
		}
	}
	return false
}

func (s *state) hiddenSignature() uint64 {
	hash := fnv.New64a()
	s.eachHiddenFile(func(name string, info fs.FileInfo) { _, _ = fmt.Fprintln(hash, name, stampOf(info)) }) // never fails
	return hash.Sum64()
}

// HasLeakedOutputs reports whether the project's own files at the output paths have changed since the view was created. A script that reaches
// them, as through an absolute path, shares them with the other trials.
func (v *View) HasLeakedOutputs() bool { return v.hiddenSignature() != v.Hidden }
