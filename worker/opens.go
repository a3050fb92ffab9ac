package worker

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/environ"
	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/worker/code"
	"swath/worker/exec"
	"swath/worker/sharedfiles"
)

// The Python of each attempt records the project's files that it opens; see [code.Overlay]. The record shows which version of an edited file
// a trial has read (keptcode.go), which files trials write themselves, which models they load (modeluse.go), and their inputs (inputs.go).

// openLog is what the worker has read of an attempt's record.
type openLog struct {
	overlay code.Overlay
	dir     string // the working directory in the project, and realDir the same without links
	realDir string
	began   time.Time // by the clock of that directory's file system

	mu         sync.Mutex
	opens      code.Opens
	offset     int
	freshReads []string // by name; see [code.OpFreshRead]
	// These are the last values of CUDA_VISIBLE_DEVICES that the script has set, and that an interpreter has started with.
	gpus, inheritedGPUs string
	poll                *time.Timer
}

// sweepOpens has what the records of a sweep's attempts on this worker show together.
type sweepOpens struct {
	mu      sync.Mutex
	running []*attempt
	written map[string]bool // by name; a file's time cannot tell such a write from the user's edit during the trial
	inputs  map[string]bool // the files that an attempt has found as they were before its start
	clocks  fileio.Clocks
}

// maxRememberedFiles bounds each set of a sweepOpens.
const maxRememberedFiles = 100_000

func (at *attempt) sweepOpens() *sweepOpens {
	return at.agent.sweepOpens.GetOrCompute(at.start.Ref.Sweep, func() *sweepOpens {
		return &sweepOpens{written: map[string]bool{}, inputs: map[string]bool{}}
	})
}

// canRecordOpens reports whether a trial would load an overlay, and run as it does without one. A fork loads none, and a wrapper may set
// PYTHONPATH only if that is empty.
func (at *attempt) canRecordOpens() bool {
	return at.task.Trainer == "" && !at.task.Warm && at.task.SavedFunctionDir() == "" && at.agent.recordsOpens.GetOrCompute(at.task, func() bool {
		program := at.agent.provenances.programIn(at, at.program.dir)
		hasPython := runsPython().MatchString(strings.Join(at.task.Command, " ")) || slices.ContainsFunc(program.Files(), func(file string) bool { return filepath.Ext(file) == ".py" })
		return hasPython && !strings.Contains(at.searchableText(), "PYTHONPATH")
	})
}

// pythonHooks writes an agent's Python modules, because another release may have left its own.
type pythonHooks struct {
	mu          sync.Mutex
	isInstalled bool
}

func (h *pythonHooks) install(dir string) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.isInstalled || !fileio.IsDir(dir) {
		err = code.InstallHooks(dir)
		h.isInstalled = err == nil
	}
	return err
}

// withOverlay returns the command with an overlay that has some copies. dir is its working directory in the project.
func (at *attempt) withOverlay(cmd exec.Command, dir string, files []code.OverlaidFile) (exec.Command, error) {
	hooks := filepath.Join(at.agent.home.dir, "python")
	if err := at.agent.pythonHooks.install(hooks); err != nil {
		return cmd, err
	}
	at.pooledDir = nil // the record is in the attempt's directory
	at.followOpens(dir, time.Now())
	overlay := at.opens.overlay
	overlay.RecordsFreshReads = at.task.Resources.AutoGPU
	variable, err := overlay.Create(files, at.recordedRoots(cmd, dir))
	cmd.Env = append(slices.Clip(cmd.Env), variable, environ.Prepend(append(os.Environ(), cmd.Env...), "PYTHONPATH", hooks))
	return cmd, err
}

// recordedRoots returns the project, and the paths outside it that the command or a parameter names.
func (at *attempt) recordedRoots(cmd exec.Command, dir string) []string {
	root := at.projectRoot(dir)
	roots := []string{root, fileio.ResolveLinks(root)}
	if at.view != nil {
		inProject, _ := filepath.Rel(dir, root) // one has the other
		roots = append(roots, filepath.Join(cmd.Dir, inProject))
	}
	return slices.Compact(append(roots, at.pathsOutsideProject(cmd, dir)...))
}

// pathsOutsideProject returns the existing paths that the command or a parameter names, absolutely or through a parent directory.
func (at *attempt) pathsOutsideProject(cmd exec.Command, dir string) (paths []string) {
	root, words := at.projectRoot(dir), slices.Clone(cmd.Argv[1:])
	for _, leaf := range at.start.Params.Leaves() {
		if text, isText := leaf.Value.(string); isText {
			words = append(words, text)
		}
	}
	for _, word := range words {
		path := word[strings.IndexByte(word, '=')+1:]
		if strings.HasPrefix(path, "..") {
			path = filepath.Join(fileio.ResolveLinks(cmd.Dir), path)
		}
		if filepath.IsAbs(path) && !fileio.Contains(path, root) && !strings.Contains(path, "\n") && fileio.Exists(path) {
			paths = append(paths, filepath.Clean(path))
		}
	}
	return paths
}

// followOpens begins to read the record of an attempt that runs in a directory of the project from a time on.
func (at *attempt) followOpens(dir string, began time.Time) {
	attemptDir, _ := filepath.Abs(at.dir) // the command has been made with it
	log, all := &openLog{overlay: code.Overlay{Dir: attemptDir}, dir: dir, realDir: fileio.ResolveLinks(dir), began: began}, at.sweepOpens()
	at.opens = log
	all.mu.Lock()
	all.running = append(all.running, at)
	if fileio.IsNetworkDisk(dir) {
		log.began = began.Add(all.clocks.Offset(dir))
	}
	all.mu.Unlock()

	// The content of an input must be known before the user saves the file again, or an unchanged one would count as edited.
	log.mu.Lock()
	defer log.mu.Unlock()
	pause, digested := 200*time.Millisecond, 0
	log.poll = time.AfterFunc(pause, func() {
		opens := at.readOpens()
		at.digestInputs(opens[digested:])
		digested = len(opens)
		log.mu.Lock()
		defer log.mu.Unlock()
		pause = min(pause*3/2, time.Minute)
		if log.poll != nil {
			log.poll.Reset(pause)
		}
	})
}

// readOpens returns the attempt's record so far.
func (at *attempt) readOpens() code.Opens {
	log := at.opens
	if log == nil {
		return nil
	}
	log.mu.Lock()
	defer log.mu.Unlock()
	if log.poll != nil {
		var added code.Opens
		added, log.offset = log.overlay.ReadOpens(log.offset)
		at.addOpens(added)
	}
	return log.opens
}

// addOpens adds entries to the attempt's record. The caller holds the mutex of that.
func (at *attempt) addOpens(added code.Opens) {
	all := at.sweepOpens()
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, f := range added {
		switch log := at.opens; f.Operation {
		case code.OpGPUs:
			log.gpus = f.Path
		case code.OpFreshRead:
			if name, isShared := at.nameOfOpened(f.Path); isShared { // a view moves later
				log.freshReads = append(log.freshReads, name)
			}
		case code.OpInheritedGPUs:
			log.inheritedGPUs = f.Path
		default:
			log.opens = append(log.opens, f)
		}
		if name, isShared := at.nameOfOpened(f.Path); isShared && f.Operation == code.OpWrite && len(all.written) < maxRememberedFiles {
			all.written[name] = true
		}
	}
}

// endOpens reads the rest of the record of a script that has ended. A Python function has its own kind of record.
func (at *attempt) endOpens() {
	log := at.opens
	if log == nil {
		return
	}
	at.readOpens()
	log.mu.Lock()
	defer log.mu.Unlock()
	if log.poll == nil {
		return
	}
	log.poll.Stop()
	log.poll = nil
	if function := at.readFunctionSummary(); function != nil {
		at.addOpens(function.Opens)
	}
	all := at.sweepOpens()
	all.mu.Lock()
	defer all.mu.Unlock()
	all.running = slices.DeleteFunc(all.running, func(other *attempt) bool { return other == at })
}

// nameOfOpened returns the path of a recorded file relative to the working directory, with slashes; that of a distant one stays absolute.
// isShared is false for the files that each attempt has for itself.
func (at *attempt) nameOfOpened(path string) (name string, isShared bool) {
	log := at.opens
	isOwnDir := func(dir string) bool { return dir != "" && fileio.Contains(dir, path) }
	if path == "" || slices.ContainsFunc([]string{log.overlay.Dir, at.uploads.CheckpointDir, at.tempDir}, isOwnDir) {
		return "", false
	}
	if at.view != nil {
		if name, isInView := at.view.NameInWorkDir(path); isInView {
			return name, !at.task.Outputs.Covers(name) && !slices.Contains(at.task.Settings, name)
		}
	}
	name, err := filepath.Rel(log.realDir, path)
	if fileio.Contains(log.dir, path) {
		name, err = filepath.Rel(log.dir, path)
	}
	name = filepath.ToSlash(name)
	if err != nil || strings.HasPrefix(name, "../../../") {
		return filepath.ToSlash(path), true
	}
	return name, true
}

// pathInProject reverses nameOfOpened.
func (log *openLog) pathInProject(name string) string {
	if path := filepath.FromSlash(name); filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(log.dir, name)
}

// hasArisenMeanwhile reports whether Python found a version of a file that is not older than the attempt.
func (log *openLog) hasArisenMeanwhile(f code.FileOpen) bool {
	return f.Copy == "" && f.LastChange().After(log.began.Add(-clockLag))
}

// isOwnFile reports whether a trial of the attempt's sweep has written a file of the project, such as a table of scores.
func (at *attempt) isOwnFile(name string) bool {
	all := at.sweepOpens()
	all.mu.Lock()
	running := slices.Clone(all.running)
	all.mu.Unlock()
	for _, other := range running {
		other.readOpens()
	}
	return all.isWritten(name)
}

func (all *sweepOpens) isWritten(name string) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.written[name]
}

// readsOf returns the entries for the attempt's reads of a file of the project.
func (at *attempt) readsOf(name string) (reads code.Opens) {
	for _, f := range at.readOpens() {
		isRead := f.Operation == code.OpRead && filepath.Base(f.Path) == filepath.Base(name)
		if opened, _ := at.nameOfOpened(f.Path); isRead && (opened == name || fileio.SameFile(f.Path, at.opens.pathInProject(name))) {
			reads = append(reads, f)
		}
	}
	return reads
}

// pythonReads returns the models that Python has read in the project.
func (at *attempt) pythonReads() (found sharedfiles.PythonReads) {
	opens := at.readOpens()
	var copied []sharedfiles.PythonRead
	isListed, hasLoaded := map[string]bool{}, false
	for _, f := range opens {
		if (f.Operation != code.OpRead && f.Operation != code.OpCopy) || !sharedfiles.MayBeModel(f.Path) {
			continue
		}
		hasLoaded = hasLoaded || f.Operation == code.OpRead
		name, isShared := at.nameOfOpened(f.Path)
		if !isShared || isListed[name] {
			continue
		}
		modTime := time.Unix(0, f.Modified)
		read := sharedfiles.PythonRead{Path: at.opens.pathInProject(name), Size: f.Size, ModTime: modTime, IsOlder: modTime.Before(at.opens.began)}
		if f.Operation == code.OpCopy {
			copied = append(copied, read)
		} else {
			found.Models, isListed[name] = append(found.Models, read), true
		}
	}
	if hasLoaded { // perhaps the copy
		found.Models = append(found.Models, copied...)
	}
	run := at.currentProvenance()
	found.IsComplete = opens.IsComplete() && run != nil && !at.mayOpenUnseen(run.Program, at.opens.dir)
	return found
}

// opensUnseen matches Python code that starts other programs, which may have no record, and TorchScript's native loader.
var opensUnseen = lazyregexp.New(`\bsubprocess(?:\.| import)|\bos\.(?:system|popen|exec\w+|spawn\w+)\(|\bjit\.load\(`)

// mayOpenUnseen reports whether a trial that starts a program in a directory may open files that its Python usually opens, but past the record.
func (at *attempt) mayOpenUnseen(program, dir string) bool {
	return !code.IsPython(program) || at.agent.opensUnseen.GetOrCompute(at.task, func() bool {
		return opensUnseen().MatchString(at.agent.provenances.programIn(at, dir).Text())
	})
}
