package worker

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/memo"
	"swath/internal/textfile"
	"swath/proto/wire"
	"swath/scrape/logmetrics"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/exec"
)

// Some programs print no result, but write it to a file. What a trial wrote to such a file becomes the end of its output, so that it is read,
// kept and read again like anything that the program prints.
//
// The trial's private directories are searched first, and then the working directory, which trials share. If trials overlapped there, a
// file counts only if it is the trial's "own": its path has the trial's parameter values, as lr-0.1/result.json has.

// maxResultFile is the size in bytes above which no result is read from a file.
const maxResultFile = 256 << 10

// resultFiles remembers the files with results in the directories of programs.
type resultFiles struct {
	mu     sync.Mutex
	dirs   memo.Cache[string, *resultDir]
	clocks fileio.Clocks
}

type resultDir struct {
	lastEnd         time.Time           // when the last trial ended
	files           map[string]seenFile // as they were then
	lastNamePattern string              // that had the last result, with # for numbers
	// isPrivate says that only one trial writes there. That does not hold where its links lead.
	isPrivate bool
	// oversized has the paths of the latest trial's files that exceed maxResultFile.
	oversized []string

	// The last result file that concurrent trials wrote, and their sweep. Only the first trial to end sees that the file has changed.
	contestedFile  string
	contestedSweep sweeps.SweepID
}

type seenFile struct {
	text string
	used bool // a trial has taken the text for its result, or could not tell whose it is
}

// appendResultFile adds the file that has the objective to the output of an attempt that has ended and has no value of it. If other trials may have
// written the file, it adds nothing and says so.
func (at *attempt) appendResultFile(read exec.Position) (added bool, hint sweeps.Hint) {
	run := at.currentProvenance()
	objective := at.task.Objective
	if run == nil || run.Dir == "" || objective == "" || at.task.Trainer != "" || at.isSecondaryNode() || read.Has(objective) {
		return false, hint
	}
	_, began, ended := at.runInterval()
	all := &at.agent.results
	all.mu.Lock()
	defer all.mu.Unlock()
	workDir := all.dirs.GetOrCompute(run.Dir, func() *resultDir { return &resultDir{files: map[string]seenFile{}} })
	if workDir.lastNamePattern == "" && at.start.Ref.Index >= firstTrials {
		return false, hint // the first trials wrote none, and looking takes time
	}
	others := at.concurrentTrialParams(run.Dir)
	overlapped := workDir.lastEnd.After(began) || len(others) > 0
	if ended.After(workDir.lastEnd) { // trials are not examined in the order in which they ended
		workDir.lastEnd = ended
	}
	hasResult := func(text string) bool {
		_, forms, _, err := logmetrics.Parse(at.task.Metrics, strings.NewReader(withFileHeading("file", text)), strings.NewReader(""))
		return err == nil && forms[objective].Line != ""
	}

	var file, text string
	own := true
	workDir.oversized = nil
	for _, dir := range at.privateDirs() {
		if file == "" {
			private := &resultDir{files: map[string]seenFile{}, lastNamePattern: workDir.lastNamePattern, isPrivate: true}
			file, text, _ = private.findResultFile(dir, all.clocks.Offset, began, ended, at.paramsForPaths(), nil, hasResult)
			workDir.lastNamePattern = private.lastNamePattern
			workDir.oversized = append(workDir.oversized, private.oversized...)
		}
	}
	if file == "" {
		file, text, own = workDir.findResultFile(run.Dir, all.clocks.Offset, began, ended, at.paramsForPaths(), others, hasResult)
	}
	if file == "" && overlapped && workDir.contestedSweep == at.start.Ref.Sweep {
		file, own = workDir.contestedFile, false
	}
	switch {
	case file == "":
		return false, oversizedFileHint(workDir.oversized, objective)
	case overlapped && !own:
		workDir.contestedFile, workDir.contestedSweep = file, at.start.Ref.Sweep
		return false, sweeps.Hintf(sweeps.WarnShared, "it ended without a value of the objective %s. The file %s has one, but concurrent trials overwrite this file, so the value may be another trial's; "+
			"hint: %s", objective, file, at.privateCopyRemedy(run.Dir, []string{filepath.Join(run.Dir, file)}))
	}

	err := fileio.Append(filepath.Join(at.dir, wire.Stdout), []byte(withFileHeading(file, text)))
	if err != nil {
		at.log.Warn("cannot append a result file to the output", "file", file, "err", err)
	}
	return err == nil, hint
}

// oversizedFileHint returns a warning if one of the files is text that names the objective.
func oversizedFileHint(paths []string, objective string) sweeps.Hint {
	const maxSearched = 16 << 20
	for _, path := range paths {
		head, _ := fileio.ReadHead(path, maxSearched) // a part is enough
		if text := textfile.Decode(head); !strings.Contains(text, "\x00") && strings.Contains(text, objective) {
			return sweeps.Hintf(sweeps.WarnLimit, "the objective %s was not read from %s, because the file exceeds the limit of %d KiB; "+
				"hint: print the value, or write it to a smaller file", objective, filepath.Base(path), maxResultFile>>10)
		}
	}
	return sweeps.Hint{}
}

// withFileHeading returns a file's text as it is added to the output. There, a file with only a number, such as a counter, is no result.
func withFileHeading(file, text string) string { return fmt.Sprintf("\n==> %s <==\n%s\n", file, text) }

// privateDirs returns the directories in which no other trial writes. The checkpoint directory has the outputs of a view.
func (at *attempt) privateDirs() []string {
	if at.view == nil {
		return []string{exec.ArtifactDir(at.dir)}
	}
	return []string{exec.ArtifactDir(at.dir), at.uploads.CheckpointDir, at.view.Dir()}
}

// paramsForPaths returns the parameters as paths may have them: with the trial's id in place of ${trial}.
func (at *attempt) paramsForPaths() sweeps.Params {
	return command.NamesOf(at.start.TrialID, at.start.Ref.Index, at.task.Sweep).ExpandParams(at.start.Params)
}

// concurrentTrialParams returns the parameters of the other attempts that ran in a directory while this one did.
func (at *attempt) concurrentTrialParams(dir string) (others []sweeps.Params) {
	_, began, ended := at.runInterval()
	for _, other := range at.agent.heldAttempts() {
		if where, from, to := other.runInterval(); other != at && where == dir && from.Before(ended) && to.After(began) {
			others = append(others, other.paramsForPaths())
		}
	}
	return others
}

// findResultFile returns the file with a result that changed last between two moments, and what was written to it then. A file whose path has the values
// of the trial's parameters, and fewer of the other trials that ran, is the trial's own, and comes before others. clockOffset returns the offset
// of the clock that dates the files of a directory.
func (r *resultDir) findResultFile(dir string, clockOffset func(dir string) time.Duration, began, ended time.Time, params sweeps.Params, others []sweeps.Params,
	hasResult func(string) bool,
) (file, text string, own bool) {
	const (
		tick    = 10 * time.Millisecond // the clock of a file system may be late
		maxSkew = 24 * time.Hour
	)
	const ( // each outweighs those above it together
		rankJSON      = 1
		rankOwn       = 2
		rankUsualName = 4 // as in the trials before
	)
	bestRank := -1
	var bestModified time.Time
	consider := func(path string, entry fs.DirEntry) {
		name, _ := filepath.Rel(dir, path)
		st, err := entry.Info()
		if err != nil || !st.Mode().IsRegular() || isOwnStdoutOrStderr(st) {
			return
		}
		if began.Sub(st.ModTime()) > maxSkew { // measuring a clock writes to the directory, which may be a linked dataset
			return
		}
		modified := st.ModTime().Add(-clockOffset(filepath.Dir(path)))
		if modified.Before(began.Add(-tick)) || modified.After(ended.Add(tick)) {
			return
		}
		if st.Size() > maxResultFile {
			r.oversized = append(r.oversized, path)
			return
		}

		b, _ := os.ReadFile(path) // a file that cannot be read has no result
		content := textfile.Decode(b)
		known := r.files[name]
		before := known.text
		paramCount := countParamsInPath(name, params)
		isOwn := paramCount > 0 && !slices.ContainsFunc(others, func(other sweeps.Params) bool { return countParamsInPath(name, other) >= paramCount })
		if isOwn && !known.used {
			before = "" // whoever saw the file before did not write it
		}
		if content == before {
			return // an earlier trial wrote it
		}
		r.files[name] = seenFile{text: content}
		if added, ok := strings.CutPrefix(content, before); ok && before != "" { // each trial adds a row to a table
			headings, _, _ := strings.Cut(before, "\n")
			content = headings + "\n" + added
		}

		rank := 0
		if digitRun().ReplaceAllString(name, "#") == r.lastNamePattern {
			rank = rankUsualName
		}
		content, isJSON := exec.ResultFileAsOutput(name, content)
		if isJSON {
			rank += rankJSON
		}
		if isOwn {
			rank += rankOwn
		}
		isBest := rank > bestRank || (rank == bestRank && modified.After(bestModified))
		if isBest && hasResult(content) {
			file = name
			text = content
			own = isOwn
			bestRank = rank
			bestModified = modified
		}
	}
	// A file that is overwritten does not change its directory. If this search is incomplete, so is that for shared files, which reports it.
	code.Search{Roots: []string{dir}, Since: began.Add(min(clockOffset(dir), 0) - tick), Links: !r.isPrivate}.Run(func(l code.Listing) {
		files := l.Files
		if name, _ := filepath.Rel(dir, l.Dir); !l.Complete && resultsName().MatchString(name) {
			files, _ = os.ReadDir(l.Dir) // its series are the results of earlier runs, which may have the same names
		}
		for _, e := range files {
			consider(filepath.Join(l.Dir, e.Name()), e)
		}
	})
	if file != "" {
		r.files[file] = seenFile{r.files[file].text, true}
		r.lastNamePattern = digitRun().ReplaceAllString(file, "#")
	}
	return file, text, own
}

var resultsName = lazyregexp.New(`(?i)^\.$|result|out|metric|score|eval|log`)

var digitRun = lazyregexp.New(`\d+`)

// isOwnStdoutOrStderr reports whether a file has the output of this process, which quotes results.
func isOwnStdoutOrStderr(file fs.FileInfo) bool {
	for _, f := range []*os.File{os.Stdout, os.Stderr} {
		if st, err := f.Stat(); err == nil && os.SameFile(st, file) {
			return true
		}
	}
	return false
}

// countParamsInPath returns how many parameters have their value in a path, as block-16/result.txt has that of block.
func countParamsInPath(path string, params sweeps.Params) (n int) {
	words := strings.FieldsFunc(path, func(r rune) bool { return strings.ContainsRune("/\\-_= ", r) })
	for _, value := range params {
		text := sweeps.FormatValue(value)
		isParentDir := strings.Contains(text, "/") && strings.HasPrefix(path, strings.TrimSuffix(filepath.Clean(text), "/")+"/")
		isValue := func(word string) bool {
			word = fileExtension().ReplaceAllString(word, "")
			return word == text || strings.TrimLeft(word, letters) == text
		}
		if isParentDir || slices.ContainsFunc(words, isValue) {
			n++
		}
	}
	return n
}

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

// fileExtension matches the extension of a file's name, which begins with a letter: 0.1 has none.
var fileExtension = lazyregexp.New(`\.[A-Za-z]\w*$`)
