package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"swath/internal/chunk"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// No analysis finds all modules and configs that a script reads. So the worker of a local run also keeps those outside the code version, as the first
// attempt after the user's last command found them. Their text stays in memory, because the sweep stores no config that may be secret.
// An edit of one that no trial opens has no effect.

// readOtherSources returns the text of a project's modules and configs outside the code version, by name.
func readOtherSources(dir string, sources *sweeps.SourceText) map[string][]byte {
	texts, bytesLeft := map[string][]byte{}, int64(sweeps.MaxSourceText)
	for _, f := range sources.Files {
		path := filepath.Join(dir, f.Path)
		if f.Role != sweeps.FileOfProject || (code.IsScript(f.Path) && filepath.Ext(f.Path) != ".py") || !code.MayBeInput(f.Path) {
			continue
		}
		if info, err := os.Stat(path); err != nil || info.Size() > min(bytesLeft, code.MaxWholeInput) {
			continue
		}
		if text, err := os.ReadFile(path); err == nil && (code.IsScript(f.Path) || !command.IsCredentialsFile(path, text)) {
			texts[f.Path] = text
			bytesLeft -= int64(len(text))
		}
	}
	return texts
}

// keepOtherSources returns the copies of those files that the user has edited since, except the pinned ones.
func (at *attempt) keepOtherSources(program string) (files []code.OverlaidFile, err error) {
	pin, k := at.codePin(), at.program.kept
	if pin == nil || at.visit == nil || at.program.dir != at.task.WorkDir {
		return nil, nil
	}
	pin.mu.Lock()
	if pin.otherSources == nil {
		pin.otherSources = readOtherSources(at.program.dir, at.task.Sources)
	}
	texts, alwaysWritten := pin.otherSources, pin.alwaysWritten
	pin.mu.Unlock()
	for _, c := range at.visit.Changes {
		text, isKept := texts[c.Path]
		isPinned := k.isInUse() && slices.ContainsFunc(k.files, func(f sweeps.SourceFile) bool { return f.Path == c.Path })
		if !isKept || isPinned || c.Digest == chunk.Digest(text) || c.Digest == sweeps.DigestOutput || at.isOwnFile(c.Path) {
			continue
		}
		if at.mayOpenUnseen(program, at.program.dir) && (alwaysWritten == nil || alwaysWritten[c.Path]) {
			continue // a trial that read the kept text might write it back
		}
		attemptDir, _ := filepath.Abs(at.dir) // the command has been made with it
		file := code.OverlaidFile{Path: filepath.Join(at.program.dir, c.Path), Copy: filepath.Join(attemptDir, fmt.Sprint("kept", len(files)))}
		if at.view != nil {
			file.Path = filepath.Join(at.view.Dir(), c.Path)
		}
		if err := os.WriteFile(file.Copy, text, 0o600); err != nil {
			return nil, err
		}
		files = append(files, file)
		at.program.keptOthers = append(at.program.keptOthers, sweeps.FileChange{Path: c.Path, Digest: chunk.Digest(text)})
	}
	return files, nil
}

// keptOthersInUse returns those files of keepOtherSources whose copy the script has read.
func (at *attempt) keptOthersInUse() []sweeps.FileChange {
	return slices.DeleteFunc(slices.Clone(at.program.keptOthers), func(c sweeps.FileChange) bool { return !at.hasReadCopy(c.Path) })
}

// withKeptOthers returns the changes of an attempt's project as its script has found them.
func (at *attempt) withKeptOthers(changes []sweeps.FileChange) []sweeps.FileChange {
	for _, kept := range at.keptOthersInUse() {
		changes = slices.DeleteFunc(changes, func(c sweeps.FileChange) bool { return c.Path == kept.Path })
		if !slices.ContainsFunc(at.task.Sources.Files, func(f sweeps.SourceFile) bool { return f.Path == kept.Path && f.Digest == kept.Digest }) {
			changes = append(changes, kept)
		}
	}
	return changes
}
