package worker

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/internal/memo"
	"swath/sweeps"
	"swath/worker/code"
)

// sharedFiles remembers what trials wrote in the directories of their programs. Trials that run in one directory write to the same files,
// unless a file's name tells them apart. Then one trial may read what another has written, and only the last trial's file stays.
type sharedFiles struct {
	mu sync.Mutex
	of memo.Cache[string, *writtenFiles]
}

// writtenFiles are the files that trials have written in a directory.
type writtenFiles struct {
	ended time.Time // when the last trial ended
	files map[string]bool
}

// shared is a file that an earlier trial has written, too. It is empty if there is none.
type shared struct {
	file     string
	together bool   // the trials ran at the same time
	loaded   bool   // the trial did not write the file, but read it
	param    string // the parameter that names a directory above the file; empty for none
}

// look returns a file that a trial shares with an earlier one, in the project directory or at a path that a parameter names. Only files
// count that the script's source names, and models at such a path. The source may be large, so it is searched only for files that trials
// have written.
func (s *sharedFiles) look(dir string, began, ended time.Time, params sweeps.Params, source func() string) shared {
	found := s.lookBelow(dir, dir, began, ended, params, source)
	for _, name := range slices.Sorted(maps.Keys(params)) {
		outside, below := outsideProject(dir, name, params[name])
		if outside == "" {
			continue
		}
		relative := maps.Clone(params)
		relative[name] = below
		if other := s.lookBelow(dir, outside, began, ended, relative, source); found.file == "" && other.file != "" {
			found, found.file = other, filepath.Join(dir, other.file)
		}
	}
	return found
}

// outsideProject returns the path that a parameter names, also relative to the project directory, if it is outside that directory. Caches
// and datasets are meant to be shared, so they are ignored.
func outsideProject(dir, name string, value any) (outside, relative string) {
	outside, _ = value.(string)
	if name = strings.ToLower(name); strings.Contains(name, "cache") || strings.Contains(name, "data") || strings.Contains(outside, "${") {
		return "", ""
	}
	if !filepath.IsAbs(outside) {
		outside = filepath.Join(dir, outside)
	}
	relative, err := filepath.Rel(dir, outside)
	if err != nil || filepath.IsLocal(relative) || filepath.Base(relative) == ".." { // a parent of the project has many other files
		return "", ""
	}
	return filepath.Clean(outside), filepath.ToSlash(relative)
}

// lookBelow is look for the files below root. Their names are relative to dir.
func (s *sharedFiles) lookBelow(dir, root string, began, ended time.Time, params sweeps.Params, source func() string) (found shared) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.of.Of(root, func() *writtenFiles { return &writtenFiles{files: map[string]bool{}} })
	together := before.ended.After(began)
	before.ended = ended // not now: the next trial may have begun before this one's end is looked at
	const (
		entries = 2000 // a directory with more has data
		deepest = 8
	)
	seen := 0
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error { // a directory that cannot be read has nothing
		if seen++; seen > entries {
			return filepath.SkipAll
		}
		if err != nil || path == root && entry.IsDir() {
			return nil //nolint:nilerr // see above
		}
		below, _ := filepath.Rel(dir, path)
		if entry.IsDir() {
			depth := strings.Count(strings.TrimPrefix(path, root+string(filepath.Separator)), string(filepath.Separator))
			if strings.ContainsAny(entry.Name()[:1], "._") || depth >= deepest || code.OwnedBySwath(path) {
				return filepath.SkipDir
			}
			return nil
		}
		param, rest := folderGiven(below, params)
		if ownName(rest, params) {
			return nil
		}
		st, err := entry.Info()
		if err != nil || !st.Mode().IsRegular() || st.Size() == 0 {
			return nil //nolint:nilerr // it was removed
		}
		written, read := st.ModTime().After(began), fileio.ReadAt(st)
		if !written && !before.files[below] {
			return nil
		}
		if n := named(source(), entry.Name()); (param == "" || !isModel(below)) && (n == 0 || n == 1 && !isModel(below)) { // another file than a model counts if the source writes and reads it
			return nil
		}
		switch {
		case !written && read.After(began) && (found.file == "" || !found.loaded):
			found = shared{below, together, true, param}
		case written && before.files[below] && found.file == "":
			found = shared{below, together, false, param}
		case !written:
			return nil
		}
		before.files[below] = true
		if !read.Before(st.ModTime()) && !read.After(ended) { // so that the system notes the time of the next read, too
			_ = os.Chtimes(path, st.ModTime().Add(-time.Second), st.ModTime()) // else a read is not noticed
		}
		return nil
	})
	return found
}

// named returns how often a program's source names a file. Digits may differ, as in model_12.pt.
func named(source, file string) int {
	stem := strings.TrimRight(strings.TrimSuffix(file, filepath.Ext(file)), "0123456789_-.")
	if n := strings.Count(source, file); n > 0 || len(stem) < 3 || !strings.Contains(source, stem) {
		return n
	}
	return 1
}

// isModel reports whether a program may read a file again that it has written, as it reads models and checkpoints.
func isModel(name string) bool {
	name = strings.TrimRight(name, ".0123456789") // mammals.pth.3
	return slices.Contains([]string{
		".pt", ".pth", ".ckpt", ".pkl", ".pickle", ".joblib", ".npz", ".npy", ".h", ".hdf", ".keras", ".onnx", ".safetensors", ".bin", ".model", ".tar", ".params",
	}, strings.ToLower(filepath.Ext(name)))
}

// folderGiven returns the parameter that names a directory above a file, and the file's path from there. Without such a parameter, it
// returns the whole path. Libraries choose the names of files in such a directory, so the program's source does not have them.
func folderGiven(below string, params sweeps.Params) (param, rest string) {
	for name, value := range params {
		folder, is := value.(string)
		if is && filepath.ToSlash(below) == path.Clean(folder) {
			return name, ""
		}
		if rest, inside := strings.CutPrefix(filepath.ToSlash(below), path.Clean(folder)+"/"); is && inside {
			return name, rest
		}
	}
	return "", below
}

// ownName reports whether a file's name may tell a trial from others. Such a name has the value of a parameter, or a long number such as a
// time.
func ownName(name string, params sweeps.Params) bool {
	digits := 0
	for _, r := range name {
		if digits++; r < '0' || r > '9' {
			digits = 0
		}
		if digits >= 6 {
			return true
		}
	}
	for _, value := range params {
		if text := sweeps.FormatValue(value); len(text) > 1 && strings.Contains(name, text) {
			return true
		}
	}
	return false
}

// sharedModel says which file the attempt shares with another trial, and how to keep the trials apart.
func (at *attempt) sharedModel() (hint sweeps.Hint) {
	run := at.runInfo()
	if run == nil || at.start.Ref.Index >= firstTrials || at.task.Trainer != "" {
		return hint
	}
	if f := at.function(); f != nil {
		return at.sharedByFunction(f)
	}
	_, began, ended := at.span()
	s := at.agent.shared.look(run.Dir, began, ended, at.start.Params, sync.OnceValue(openProgram(run.Dir, at.task).Text))
	if s.file == "" {
		return hint
	}
	remedy := "save it in `$SWATH_ARTIFACT_DIR`, which is separate for each trial"
	line := code.Values(run.Dir, at.task).Program.Moves(filepath.ToSlash(s.file))
	if s.param != "" {
		own := "${artifacts}"
		if given, _ := at.start.Params[s.param].(string); filepath.Base(given) == filepath.Base(s.file) { // the parameter names the file itself
			own += "/" + filepath.Base(s.file)
		}
		line = fmt.Sprintf("%s: {value: %q}", s.param, own)
	}
	if line != "" {
		remedy = "to give each trial its own copy, add to `parameters` in the sweep file: " + line
	}
	return s.hint(remedy)
}

// hint describes how the file is shared.
func (s shared) hint(remedy string) sweeps.Hint {
	text := "each trial overwrites %s, so only the last trial's file remains, and a script that loads it starts from the previous trial's model"
	switch {
	case s.loaded:
		text = "the trial read %s, which another trial had written, so it may have resumed from that trial's model"
	case s.together:
		text = "concurrent trials overwrite %s, so a trial that reads it back may get another trial's file"
	}
	return sweeps.Hintf(sweeps.WarnShared, "%s; hint: %s", fmt.Sprintf(text, s.file), remedy)
}
