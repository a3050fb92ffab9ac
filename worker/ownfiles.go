package worker

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/code"
	"swath/worker/exec"
)

// ownFiles has the pinned files that a sweep's trials were seen to write, such as a table of scores. A file's time cannot tell such a write
// from the user's edit during the trial, so the trial's overlay records it.
type ownFiles struct {
	mu      sync.Mutex
	paths   []string       // from the attempts that have ended
	running []code.Overlay // of the others
}

func (o *ownFiles) follow(overlay code.Overlay) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.running = append(o.running, overlay)
}

// release keeps the records of an attempt that has ended, if it had an overlay.
func (o *ownFiles) release(overlay code.Overlay) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if i := slices.Index(o.running, overlay); i >= 0 {
		o.running = slices.Delete(o.running, i, i+1)
		o.paths = slices.Compact(slices.Sorted(slices.Values(append(o.paths, overlay.WrittenFiles()...))))
	}
}

// isOwnFile reports whether a trial of the attempt's sweep has written a pinned file.
func (at *attempt) isOwnFile(name string) bool {
	o, path := &at.codePin().ownFiles, fileio.ResolveLinks(filepath.Join(at.program.dir, name))
	o.mu.Lock()
	defer o.mu.Unlock()
	hasWritten := func(overlay code.Overlay) bool { return slices.Contains(overlay.WrittenFiles(), path) }
	return slices.Contains(o.paths, path) || slices.ContainsFunc(o.running, hasWritten)
}

// withWatchedConfigs returns the command of an attempt that runs the project's own code, so that its writes to the pinned configs are recorded.
func (at *attempt) withWatchedConfigs(cmd exec.Command) (exec.Command, error) {
	pin := at.codePin()
	if pin == nil || at.view != nil {
		return cmd, nil
	}
	pin.mu.Lock()
	files, isEarly := pin.sources.Files, at.start.Ref.Index < firstTrials || pin.alwaysWritten == nil
	pin.mu.Unlock()
	var configs []code.OverlaidFile
	for _, f := range files {
		if f.Role == sweeps.FileOfVersion && !f.Omitted && !code.IsScript(f.Path) {
			configs = append(configs, code.OverlaidFile{Path: filepath.Join(at.program.dir, f.Path)})
		}
	}
	if configs == nil || !isEarly || !at.canWatchConfigs() { // the watch slows some of Python's functions, such as deepcopy
		return cmd, nil
	}
	return at.withOverlay(cmd, configs)
}

// canWatchConfigs reports whether a trial would load an overlay, and run as it does without one. A fork loads none, and a wrapper may set
// PYTHONPATH only if that is empty.
func (at *attempt) canWatchConfigs() bool {
	return !at.task.Warm && !strings.Contains(at.searchableText(), "PYTHONPATH")
}
