package worker

import (
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"swath/sweeps/command"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// resumeMacroLookup returns the attempt's lookup for ${resume}. It records what the script is told, because a script that was given its
// checkpoint has probably loaded it.
func (at *attempt) resumeMacroLookup() func(pattern string) string {
	find := checkpointFinder(at.macroValues()["checkpoints"], exec.ReportFile(at.dir))
	return func(pattern string) string {
		found := find(pattern)
		at.uploads.RecordResumeMacro(found != "")
		return found
	}
}

// checkpointFinder returns the lookup for ${resume} in a restored checkpoint directory. The entry that the program named in its report takes
// precedence over a guess from file names.
func checkpointFinder(dir, report string) func(pattern string) string {
	var entries []command.Entry
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error { // an unreadable entry is no checkpoint
		if err == nil && path != "." && !isEmptyDir(filepath.Join(dir, path), d) {
			entries = append(entries, command.Entry{Path: path, Dir: d.IsDir()})
		}
		return nil
	})
	named := filepath.ToSlash(filepath.Clean(namedCheckpoint(report)))
	hasNamed := slices.ContainsFunc(entries, func(e command.Entry) bool { return e.Path == named })
	return func(pattern string) string {
		found := command.NewestCheckpoint(entries, pattern)
		switch {
		case hasNamed && pattern == "":
			found = named
		case hasNamed && pattern == command.WholeDirectory:
			found = pattern
		}
		if found == "" {
			return ""
		}
		return filepath.Join(dir, filepath.FromSlash(found))
	}
}

func isEmptyDir(path string, d fs.DirEntry) bool {
	if !d.IsDir() {
		return false
	}
	entries, err := os.ReadDir(path)
	return err != nil || len(entries) == 0
}

// namedCheckpoint returns the checkpoint that a restored report names; empty for none. Such a report ends with that line, so only its end is read.
func namedCheckpoint(report string) string {
	f, err := os.Open(report)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }() // only read
	if st, err := f.Stat(); err == nil {
		_, _ = f.Seek(max(0, st.Size()-2*protocol.MaxLine), io.SeekStart) // at worst, the whole file is read
	}
	end, _ := io.ReadAll(f) // a partial line is no JSON
	for _, line := range slices.Backward(bytes.Split(end, []byte("\n"))) {
		var message struct {
			Checkpoint string `json:"checkpoint"`
		}
		if json.Unmarshal(line, &message) == nil && message.Checkpoint != "" {
			return message.Checkpoint
		}
	}
	return ""
}
