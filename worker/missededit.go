package worker

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
)

// Nearly every edit happens while some trial runs, which has long loaded the file. Where Python's behavior shows that, the trial is not marked
// as edited. Its warning would be false, and a rerun would take the edit.

// restartsScript matches what makes Python read its main script again.
var restartsScript = lazyregexp.New(`\bspawn\b|forkserver|[lL]ightning|__file__.*(?:subprocess|exec)|sys\.executable|jit\.script`)

// hasMissedEdit reports whether a script that has ended cannot have read the edits of its pinned files.
func (at *attempt) hasMissedEdit(began time.Time) bool {
	pin := at.codePin()
	if pin == nil {
		return false
	}
	pin.mu.Lock()
	sources := pin.sources
	pin.mu.Unlock()
	var edited []string
	for _, f := range sources.Files {
		if f.Role == sweeps.FileOutside {
			return false // its path is not known
		}
		if path := filepath.Join(at.program.dir, f.Path); f.InVersion() && (isWrittenSince(path, began) || !fileio.Exists(path)) {
			edited = append(edited, f.Path)
		}
	}
	return edited != nil && !slices.ContainsFunc(edited, func(name string) bool { return at.mayHaveReadEdit(name, began) })
}

// mayHaveReadEdit reports whether the script may have read a file after its last write.
func (at *attempt) mayHaveReadEdit(name string, began time.Time) bool {
	const startup = time.Second // in which the interpreter opens its script
	path := filepath.Join(at.program.dir, name)
	info, err := os.Stat(path)
	if err != nil || filepath.Ext(name) != ".py" || info.ModTime().Before(began.Add(startup)) {
		return true
	}
	// An import of the edited module would have renewed its bytecode.
	bytecode, _ := fileio.Glob(filepath.Dir(path), filepath.Join("__pycache__", strings.TrimSuffix(filepath.Base(path), ".py")+".*.pyc")) // no match is fine
	if slices.ContainsFunc(bytecode, func(file string) bool { return isWrittenSince(file, info.ModTime()) }) {
		return true
	}
	program := at.agent.provenances.programIn(at, at.program.dir)
	words := command.Words(at.currentProvenance().Command)
	script := slices.IndexFunc(words, func(word string) bool { return namesFile(word, at.program.dir, name) })
	switch {
	case at.view != nil: // it has a copy, unless the project is installed
		return false
	case script < 0:
		isRunAsScript := strings.Contains(program.Text(), filepath.Base(name))
		return isRunAsScript || len(bytecode) == 0 || at.writesNoBytecode(words)
	}
	isStartedDirectly := isPython(at.currentProvenance().Program) && !slices.Contains(words[:script], "-m")
	return !isStartedDirectly || runtime.GOOS != "linux" || restartsScript().MatchString(program.Text()) // elsewhere, worker processes are spawned
}

func (at *attempt) writesNoBytecode(words []string) bool {
	const variable = "PYTHONDONTWRITEBYTECODE"
	value, _ := at.lookupEnv(variable)
	for _, word := range words { // they begin with the sweep file's variables
		if own, isSet := strings.CutPrefix(word, variable+"="); isSet {
			value = own
		}
	}
	return value != "" || slices.Contains(words, "-B")
}
